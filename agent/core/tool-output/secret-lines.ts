/** A pattern for "grep -viE". It keeps the log lines that may have a secret from leaving their node. */
export const SECRET_LINES = 'passw|passphrase|pwd|secret|credential|token=|key *[=:]|://[^ ]*@| -p |[A-Za-z0-9+/]{38}';
