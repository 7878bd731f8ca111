/** Checks a file of /etc/pve before it is written, with the rules of the health check. */
import { findIgnoredLines, findNewTypes } from '../../../agent/core/guests/conf/proxmox-sections.ts';
import { CLUSTER_FILES, faultsOfFile, fileBehind } from '../../../agent/core/guests/conf/unreadable-files.ts';
import { toSentence } from '../../../agent/core/typography.ts';
import { backend } from '../../shared/connection/backend.ts';

/** A sentence for each error of `text`. `onProxmox`: Proxmox VE reads the file, and not our agent. */
export async function findFileErrors(
  hostId: string,
  path: string,
  text: string,
  onProxmox: boolean,
): Promise<string[]> {
  // A file that is missing counts as empty. Any other failure also stops the write that follows.
  const read = (own: string): Promise<string> =>
    backend.readFile(hostId, own).then(
      (base64) => new TextDecoder().decode(Uint8Array.fromBase64(base64)),
      () => '',
    );
  const behind = onProxmox ? null : fileBehind(path);
  const ofAgent = onProxmox
    ? []
    : faultsOfFile(path, text, behind === null || behind === path ? text : await read(behind));
  const isReadByAgent = !onProxmox && CLUSTER_FILES.includes(path);
  const ofTypes = findNewTypes(path, '', text).length > 0 ? findNewTypes(path, await read(path), text) : [];
  return [...ofAgent, ...(isReadByAgent ? [] : findIgnoredLines(path, text)), ...ofTypes].map((clause) =>
    toSentence(clause),
  );
}
