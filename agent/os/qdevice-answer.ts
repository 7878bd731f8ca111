/** Reads the output of the command that qdevice-host.ts gives a QDevice server, as it comes out of a terminal, a mail or a file. */
import { createHash, createPublicKey, publicEncrypt, X509Certificate } from 'node:crypto';
import { stripVTControlCharacters } from 'node:util';
import type { EngineKind } from '../core/conf/engines.ts';
import { err, ok, type Result } from '../core/result.ts';

/** `publicKey` is that of the request: SPKI in base64, as qdevice-key.sh prints it. */
export type QDeviceAnswer = { readonly publicKey: string } & (
  | { readonly kind: 'certificate'; readonly authority: string; readonly certificate: string }
  | { readonly kind: 'key'; readonly encrypted: string }
);

const KEY_LABEL = 'QDEVICE KEY';
const DIGEST_BYTES = 32;
/** Both for RSA with 2048 bits. */
const PUBLIC_KEY_BYTES = 294;
const ENCRYPTED_BYTES = 256;

const COPY_AGAIN = 'Copy the whole output of the command again.';
const OTHER_REQUEST = 'The output answers a request that no node of this cluster has made. Run the command shown here.';

/** The contents between each BEGIN and its END. Line ends, quotation marks of a mail and the NULs of UTF-16 are dropped first. */
function listBlocks(text: string, label: string): string[] {
  const name = label.replaceAll(' ', '');
  const [, ...parts] = stripVTControlCharacters(text.replaceAll('\0', ''))
    .replace(/[^A-Za-z0-9+/=]/g, '')
    .split(`BEGIN${name}`);
  return parts.map((part) => part.split(`END${name}`)[0] ?? '');
}

function parseCertificate(base64: string): X509Certificate | null {
  try {
    return new X509Certificate(Buffer.from(base64, 'base64'));
  } catch {
    return null;
  }
}

const publicKeyOf = ({ publicKey }: X509Certificate): string =>
  publicKey.export({ type: 'spki', format: 'der' }).toString('base64');

function readCertificateAnswer(
  text: string,
  clusterName: string,
  publicKeys: readonly string[],
): Result<QDeviceAnswer, string> {
  const blocks = listBlocks(text, 'CERTIFICATE');
  // An echoed command has the same markers. Only a certificate begins with these letters.
  const parsed = blocks.filter((block) => block.startsWith('MII')).map(parseCertificate);
  const certificates = parsed.filter((certificate) => certificate !== null);
  const issued = certificates.filter(({ ca }) => !ca);
  const own = issued.findLast((certificate) => publicKeys.includes(publicKeyOf(certificate)));
  if (own === undefined) {
    // corosync-qnetd-certutil reports success for a damaged request, and writes an empty file.
    if (blocks.includes(''))
      return err('The server has written an empty certificate. Copy the whole command, and run it there again.');
    if (parsed.includes(null)) return err(`A certificate is incomplete or damaged. ${COPY_AGAIN}`);
    if (issued.length > 0) return err(OTHER_REQUEST);
    return err(
      certificates.length > 0
        ? `The output has the server's CA, but no certificate for the cluster. ${COPY_AGAIN}`
        : 'The output contains no certificate. Check the command for errors on the server, and copy all that it prints.',
    );
  }
  const name = own.toLegacyObject().subject.CN;
  if (name !== clusterName)
    return err(
      `The certificate is for the cluster ${String(name)}, not for ${clusterName}. Run the command shown here.`,
    );
  const authority = certificates.find(({ ca, publicKey }) => ca && own.verify(publicKey));
  if (authority === undefined || !authority.verify(authority.publicKey))
    return err(
      `The CA that has signed the certificate is missing from the output, or one of them is damaged. ${COPY_AGAIN}`,
    );
  return ok({
    kind: 'certificate',
    publicKey: publicKeyOf(own),
    authority: authority.toString(),
    certificate: own.toString(),
  });
}

const digestOf = (...parts: readonly Buffer[]): Buffer => createHash('sha256').update(Buffer.concat(parts)).digest();

/** The answer of the bundled engine's QDevice: the shared key, which only the node with the request can decrypt. */
export function formatKeyAnswer(key: Buffer, publicKey: string): string {
  const der = Buffer.from(publicKey, 'base64');
  if (der.length !== PUBLIC_KEY_BYTES) throw new Error('the request is incomplete: copy the whole command');
  const encrypted = publicEncrypt(createPublicKey({ key: der, format: 'der', type: 'spki' }), key);
  const lines = Buffer.concat([digestOf(der, encrypted), encrypted])
    .toString('base64')
    .replace(/.{64}/g, '$&\n');
  return `-----BEGIN ${KEY_LABEL}-----\n${lines.trimEnd()}\n-----END ${KEY_LABEL}-----\n`;
}

function readKeyAnswer(text: string, publicKeys: readonly string[]): Result<QDeviceAnswer, string> {
  const block = listBlocks(text, KEY_LABEL).at(-1);
  if (block === undefined)
    return err('The output contains no key. Check the command for errors on the server, and copy all that it prints.');
  const bytes = Buffer.from(block, 'base64');
  const encrypted = bytes.subarray(DIGEST_BYTES);
  if (encrypted.length !== ENCRYPTED_BYTES) return err(`The key is incomplete or damaged. ${COPY_AGAIN}`);
  const publicKey = publicKeys.find((own) =>
    digestOf(Buffer.from(own, 'base64'), encrypted).equals(bytes.subarray(0, DIGEST_BYTES)),
  );
  return publicKey === undefined
    ? err(OTHER_REQUEST)
    : ok({ kind: 'key', publicKey, encrypted: encrypted.toString('base64') });
}

/** `publicKeys`: those of the open requests of the cluster's nodes. */
export const readAnswer = (
  text: string,
  { clusterName, engine }: { readonly clusterName: string; readonly engine: EngineKind },
  publicKeys: readonly string[],
): Result<QDeviceAnswer, string> =>
  engine === 'corosync' ? readCertificateAnswer(text, clusterName, publicKeys) : readKeyAnswer(text, publicKeys);
