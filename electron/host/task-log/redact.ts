/** Removes keys and passwords from the entries of the command log. In doubt it removes too much. Pure. */
import { hideInlineKey } from '../../../agent/core/conf/inline-key.ts';
import { REMOVED } from '../../../agent/core/tool-output/secrets.ts';
import { SecretFilter } from '../../../agent/core/support-report/secrets.ts';
import { visibleText } from '../../../agent/core/visible-text.ts';

const MAX_COMMAND = 20_000;
const MAX_OUTPUT = 4000;

/** Keys and archives travel between nodes as the output of base64(1), whose last line is too short to recognize alone. */
const BASE64_BLOCK = /(?:^[A-Za-z0-9+/]{76}\n)+(?:[A-Za-z0-9+/]+=*$)?/gm;

function redact(text: string, secrets: readonly string[], maxLength: number): string {
  // The text is shortened after the secrets are gone, because half a secret is not recognized. Whole lines are cut before, for speed.
  const lines = text.length <= 4 * maxLength ? text : text.slice(0, Math.max(0, text.lastIndexOf('\n', 4 * maxLength)));
  const known = secrets.reduce((rest, secret) => rest.replaceAll(secret, REMOVED), lines);
  const clean = visibleText(new SecretFilter().text(hideInlineKey(known.replace(BASE64_BLOCK, `${REMOVED}\n`)))).trim();
  return lines === text && clean.length <= maxLength ? clean : `${clean.slice(0, maxLength)}\n[truncated]`;
}

export const redactCommand = (command: string, secrets: readonly string[]): string =>
  redact(command, secrets, MAX_COMMAND);

/** Any value in a CIB may be a password, whatever its name is. */
export const redactOutput = (output: string, secrets: readonly string[]): string =>
  output.includes('\0')
    ? '[binary output]'
    : redact(output.replace(/(<nvpair [^>]*value=)"[^"]*"/g, `$1"${REMOVED}"`), secrets, MAX_OUTPUT);
