/** Commands that carry the QDevice certificates from node to node, encrypted with a key that only the receiver has, and only meanwhile. */

export const NODE_CERTIFICATES = '/etc/corosync/qdevice/net/nssdb';

const KEY = '/run/ringmaster-qdevice.key';
const TEMPORARY = `file=$(mktemp) && trap 'rm -f "$file"' EXIT`;

export const TRANSFER = {
  /** On the receiver. Prints its certificate. */
  offer: `(umask 077 && openssl genrsa -out ${KEY} 2048 2>/dev/null && openssl req -new -x509 -key ${KEY} -subj /CN=node) || { echo 'openssl is missing or has failed.' >&2; exit 1; }`,
  /** On the sender. Reads that certificate, and prints the encrypted archive. */
  encrypt: `${TEMPORARY} && cat > "$file" && tar -C / -cf - ${NODE_CERTIFICATES.slice(1)} | openssl cms -encrypt -binary -aes256 -outform PEM -recip "$file" -keyopt rsa_padding_mode:oaep`,
  /** On the receiver. Reads the archive, and exits unless it is whole. */
  decrypt: `${TEMPORARY} && openssl cms -decrypt -inform PEM -inkey ${KEY} > "$file" && rm ${KEY} && tar -tf "$file" >/dev/null || exit`,
  unpack: 'tar -C / -xpf "$file"',
} as const;
