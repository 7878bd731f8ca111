/** Decides whether a server is trusted: by its certificate or its key, by the lists of revoked keys, and by StrictHostKeyChecking. */
import { messageOf } from '../../../agent/core/result.ts';
import { saveLine } from '../saving.ts';
import { ANY_CERTIFICATE } from './algorithms.ts';
import { decodeCertificate } from './certificates.ts';
import { routeLabel, serverLabel } from './credentials.ts';
import { findCertificateProblem } from './host-certificates.ts';
import { isRsaKeyTooShort } from './key-policy.ts';
import {
  fingerprintOf,
  judgeKey,
  keyTypeOf,
  knownHostsLine,
  listAuthorities,
  readKnownHosts,
  recordedTypes,
  recordsOf,
} from './known-hosts.ts';
import type { ConnectFailure } from './login-failures.ts';
import { planKeyReplacement } from './replace-host-key.ts';
import { isRevoked } from './revoked-keys.ts';
import type { ResolvedTarget } from './target.ts';

/** `appFiles`: the app's own known_hosts files, which are read before those of the SSH settings. */
export function listRecordedTypes(target: ResolvedTarget, appFiles: readonly string[]): string[] {
  const files = readKnownHosts([...appFiles, ...target.knownHostsFiles]);
  const hostEntry = serverLabel(target);
  const hasAuthority = listAuthorities(files, hostEntry).length > 0;
  return [...recordedTypes(files, hostEntry, routeLabel(target)), ...(hasAuthority ? [ANY_CERTIFICATE] : [])];
}

/** `presented` is a key or a certificate. Resolves to null when the server is trusted. */
export async function verifyHost(
  target: ResolvedTarget,
  appFiles: readonly string[],
  presented: Buffer,
): Promise<ConnectFailure | null> {
  // The files are read now, because the key may have been added while the connection waited for the host to start.
  const files = readKnownHosts([...appFiles, ...target.knownHostsFiles]);
  const hostEntry = serverLabel(target);
  const route = routeLabel(target);
  const certificate = decodeCertificate(presented);
  const key = certificate?.key ?? presented;
  const shown = { server: hostEntry, keyType: keyTypeOf(key), fingerprint: fingerprintOf(key) };
  const revokedIn = (where: string): ConnectFailure => ({ kind: 'changed-key', ...shown, knownHostsLine: where });

  if (isRsaKeyTooShort(target, key)) {
    const reason = `The RSA host key of ${hostEntry} is too short: your SSH setting RequiredRSASize requires ${target.minRsaBits} bits.`;
    return { kind: 'login-refused', reason };
  }
  const { revokedKeysFile } = target;
  try {
    const keys = certificate === null ? [] : [key, certificate.authority];
    if (revokedKeysFile !== null && (await isRevoked(revokedKeysFile, presented, keys)))
      return revokedIn(`${revokedKeysFile} (RevokedHostKeys)`);
  } catch (error) {
    const reason = `The file of RevokedHostKeys, ${revokedKeysFile}, cannot be read, so the key of ${hostEntry} cannot be checked: ${messageOf(error)}`;
    return { kind: 'login-refused', reason };
  }

  const verdict = await judgeKey(files, hostEntry, key, route);
  if (verdict.kind === 'changed' && verdict.isRevoked) return revokedIn(verdict.line);
  const notes = [...target.hostKeyNotes];
  if (certificate !== null) {
    const authority = certificate.authority.toString('base64');
    const names = [hostEntry, hostEntry.replace(/^\[(.+)\]:\d+$/, '$1')];
    const records = (await Promise.all(names.map((name) => recordsOf(files, name)))).flat();
    const revoked = records.find((line) => line.revoked && line.key === authority);
    if (revoked !== undefined) return revokedIn(`${revoked.where} (revoked certificate authority)`);
    if (listAuthorities(files, hostEntry).some((line) => line.key === authority)) {
      const problem = findCertificateProblem(certificate, target, Date.now());
      if (problem === null) return null;
      notes.push(`The host certificate ${problem}.`);
    }
  }
  if (verdict.kind === 'known') return null;
  if (verdict.kind === 'unknown' && target.acceptsNewKeys) {
    // Users switch the record off with "UserKnownHostsFile /dev/null", for hosts that are often reinstalled.
    if (appFiles[0] !== undefined && !target.knownHostsFiles.includes('/dev/null'))
      saveLine(appFiles[0], knownHostsLine(route ?? hostEntry, key));
    return null;
  }
  if (target.acceptsNewKeys) notes.push('The app refuses a changed host key, whatever StrictHostKeyChecking says.');
  const note = notes.length > 0 && { note: notes.join(' ') };
  if (verdict.kind === 'unknown')
    return { kind: 'unknown-key', ...shown, ...note, line: knownHostsLine(hostEntry, key) };
  const planned = await planKeyReplacement(files, route === null ? [hostEntry] : [hostEntry, route], verdict.line, key);
  return { kind: 'changed-key', ...shown, ...note, knownHostsLine: verdict.line, ...planned };
}
