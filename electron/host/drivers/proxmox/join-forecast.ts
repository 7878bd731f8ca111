/** Predicts corosync.conf and the membership while hosts join a Proxmox VE cluster. Pure. */
import { deviceOf, withoutDevice } from '../../../../agent/core/conf/index.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { addNodes } from '../../../../agent/core/conf/predicted-conf.ts';
import { quorumRisk, type ConfStep } from '../../../../agent/core/conf/watchdogs/quorum-risk.ts';
import { nodeId as toNodeId } from '../../../../agent/core/totem/ids.ts';
import type { NewNode } from '../adopted/new-node.ts';
import type { Survey } from '../adopted/survey.ts';

type Votes = Pick<Survey['status'], 'members' | 'quorum'>;
type Added = Pick<NewNode, 'addresses' | 'name' | 'nodeId'>;

/** corosync.conf as pvecm will write it, as far as the votes and the timeouts go. */
export function predictConf(conf: string, nodes: readonly Added[]): string {
  const added = addNodes(conf, nodes);
  if (!added.ok)
    throw new Error(`${listed(nodes.map(({ name }) => name))} cannot be added to corosync.conf: ${added.error}.`);
  return added.value;
}

/** One entry for each "pvecm add". The QDevice is removed by then, and the earlier hosts vote. */
export function predictJoins<Status extends Votes>(
  { present, status }: { readonly present: string; readonly status: Status },
  nodes: readonly Added[],
): { readonly status: Status; readonly step: ConfStep }[] {
  const start = deviceOf(present) === null ? present : withoutDevice(present);
  return nodes.map((node, index) => {
    const earlier = nodes.slice(0, index);
    const before = predictConf(start, earlier);
    const joined = earlier.map(({ addresses, name, nodeId }) => {
      return { addresses, name, nodeId: toNodeId(nodeId), votes: 1, state: 'member', local: false } as const;
    });
    return {
      status: { ...status, members: [...status.members, ...joined] },
      step: { before, after: predictConf(before, [node]), restarts: false },
    };
  });
}

/** Why HA must be disarmed, or null. pvecm has no rollback timer: quorum would stay lost if the new node did not come. */
export function whyQuorumAtRisk(...joins: Parameters<typeof predictJoins>): string | null {
  const [risk] = predictJoins(...joins).flatMap(({ status, step }) => quorumRisk(status, step) ?? []);
  return risk === undefined ? null : `The join may cause a loss of quorum: ${risk}.`;
}
