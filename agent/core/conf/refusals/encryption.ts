/** Refuses a move to encrypted knet that a running cluster could not complete. */
import { isOrAre } from '../../counted.ts';
import { transportOf } from '../defaults.ts';
import { isKeyOf } from '../difference.ts';
import { encryptionOf, startsToUseAuthkey } from '../encryption.ts';
import { model } from '../model.ts';
import { listed, nameOrId } from '../named-node.ts';
import { MAX_KNET_NODE_ID } from '../rings-to-links.ts';
import { print } from '../syntax.ts';
import type { RefusalRule } from './refusal.ts';

/** A node that is off on purpose has its own rule (off-nodes.ts). */
export const encryptsWithoutNode: RefusalRule = ({ after, before, changes, facts: { dialect, ring } }) => {
  const kept = model(after).nodelist.map(({ nodeId }) => nodeId);
  const offline = (ring?.members ?? [])
    .filter(({ isOff, nodeId, state }) => state === 'absent' && isOff !== true && kept.includes(nodeId))
    .map(nameOrId);
  if (offline.length === 0) return null;
  const [was, is] = [before, after].map((document) => encryptionOf(model(document).totem, dialect).cipher !== 'none');
  if ((was || !is) && !startsToUseAuthkey({ before: print(before), after: print(after) })) return null;
  return {
    rule: 'encrypts-without-node',
    problem: `${listed(offline)} ${isOrAre(offline)} offline and could not rejoin after this change, because a node without the new encryption settings cannot reach the others.`,
    advice:
      'Bring every node online first, or remove it from the cluster. If a node was already upgraded to Corosync 3.2, install its previous Corosync package.',
    causes: changes.filter((change) =>
      isKeyOf(change, 'totem', 'secauth', 'crypto_cipher', 'crypto_hash', 'key', 'keyfile'),
    ),
  };
};

/** Without knet, Corosync derives a missing nodeid from the IPv4 address. Such an ID is too large for knet. */
export const replacesGeneratedId: RefusalRule = ({ after, changes, facts: { dialect, ring } }) => {
  const hasLargeId = ring?.members.some(({ nodeId, state }) => state === 'member' && nodeId > MAX_KNET_NODE_ID);
  if (hasLargeId !== true || transportOf({ dialect, document: after }) !== 'knet') return null;
  // A node without a name counts as removed when its ID changes.
  const causes = changes.filter(({ kind }) => kind === 'node-renumbered' || kind === 'node-removed');
  return causes.length === 0
    ? null
    : {
        rule: 'member-renumbered',
        problem: `knet needs node IDs up to ${MAX_KNET_NODE_ID}, and a running node cannot change its ID.`,
        advice: 'Stop the cluster on all nodes, copy the new file and the same authkey to each, and start it again.',
        causes,
      };
};
