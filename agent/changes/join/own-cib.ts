/** Keeps the CIB of a joining node from replacing the cluster's, now or when HA is set up later. */
import type { Node } from '../../node/node.ts';
import {
  LIST_CIBS_SHELL,
  moveCibAdvice,
  readCibCopies,
  whyCibIsInUse,
  type CibCopy,
} from '../../core/pacemaker/cib-copies.ts';
import { hasCibFiles, leavePacemaker } from '../../pacemaker/pacemaker.ts';
import { CONFIGURATION_FILE } from '../../core/pacemaker/read-cib.ts';
import { runToolWell } from '../../pacemaker/run-command.ts';

async function listOwnCibs(): Promise<CibCopy[]> {
  const copies = readCibCopies(await runToolWell('sh', ['-c', LIST_CIBS_SHELL]));
  if (!copies.ok) throw new Error(`${CONFIGURATION_FILE} cannot be checked: ${copies.error}`);
  return copies.value;
}

/** Rejects when the node has a CIB that the join must not delete. A CIB from a cluster that removed this node may be deleted. */
export async function refuseOwnCib(node: Node): Promise<void> {
  if (node.leftCluster() !== null || !hasCibFiles()) return;
  const why = whyCibIsInUse(node.hostname, await listOwnCibs());
  if (why !== null) throw new Error(why);
  if (!node.packages.hasProgram('pacemakerd'))
    throw new Error(
      `A previous Pacemaker installation left ${CONFIGURATION_FILE} behind. ${moveCibAdvice(node.hostname)}`,
    );
}

/** Only after refuseOwnCib. Even the empty CIB of Debian's example cluster wins if its epoch is the higher one. */
export async function deleteOwnCib(node: Node): Promise<void> {
  if (hasCibFiles()) await leavePacemaker(node.services);
}
