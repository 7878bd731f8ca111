/** The files of the job that each node gets for a cluster shutdown (node-scripts/shutdown.sh). Pure. */
import { DOWN_S } from '../../../../agent/core/guests/conf/startup.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import { HARMLESS_LOCKS } from '../../../../agent/core/tool-output/guest-locks.ts';
import type { ShutdownRequest } from '../../api.ts';
import { SHUTDOWN_SHELL } from '../../node-scripts/scripts.ts';
import {
  listBootUnits,
  listOrders,
  setsNoout,
  usesPacemaker,
  WAIT_MINUTES,
  type ShutdownFacts,
  type ShutdownNode,
} from './plan.ts';

interface Order extends ShutdownRequest {
  readonly id: string;
  readonly author: string;
}

const formatFlag = (isSet: boolean): string => (isSet ? 'yes' : 'no');
const formatIds = (nodes: readonly { readonly nodeId: number }[]): string =>
  quote(nodes.map(({ nodeId }) => nodeId).join(' '));

export function formatJobFiles(facts: ShutdownFacts, node: ShutdownNode, order: Order): Record<string, string> {
  const { disarming, kind, nodes } = facts;
  const orders = listOrders(facts);
  const steps = orders.length + 1;
  const { voters } = facts.rules;
  // Corosync fails at boot if its network is late, and only the job tries again.
  const units = new Set([...(kind === 'pacemaker' ? ['corosync'] : []), ...listBootUnits(facts, node)]);
  const settings = `kind=${quote(kind)}
prefix=ringmaster-shutdown-${quote(order.id)}
author=${quote(order.author)}
self=${node.nodeId}
nodes=${formatIds(nodes)}
absent=${formatIds(voters.filter(({ name }) => facts.offline.includes(name)))}
monitors=${formatIds(nodes.filter(({ ceph }) => ceph?.isMonitor))}
ha=${(disarming.ok && disarming.value) || 'none'}
has_pacemaker=${formatFlag(usesPacemaker(facts))}
has_ceph=${formatFlag(node.ceph !== null)}
sets_noout=${formatFlag(setsNoout(node))}
boot_units=${quote([...units].join(' '))}
harmless_locks=${quote(HARMLESS_LOCKS.join(' '))}
steps=${steps}
kill_after=${quote(String(order.killAfterS ?? ''))}
down_s=${DOWN_S}
wait_s=${WAIT_MINUTES * 60}
`;
  // A guest may migrate until HA is suspended, so each node gets the settings of all.
  const lines = nodes
    .flatMap(({ guests }) => guests)
    .map(({ startup: { down, order: own, up }, vmid }) =>
      [vmid, own === null ? steps : orders.indexOf(own) + 1, up, down ?? DOWN_S].join(' '),
    );
  return {
    'job.sh': `${SHUTDOWN_SHELL}\nrun_shutdown_job\n`,
    settings,
    nodes: voters.map(({ name, nodeId }) => `${nodeId} ${name}\n`).join(''),
    order: `${lines.join('\n')}\n`,
  };
}
