/** Refuses to join a host that already serves a cluster through Pacemaker Remote. */
import { describeRemoteKind, findRemoteNode } from '../../../../agent/core/health/topology/remote-nodes.ts';
import type { Check, ClusterView } from '../../api.ts';
import type { TrialHost } from './trial/trial-host.ts';

const ASK_MS = 30_000;

/** The cluster may know a remote node by any name, so the host is asked too. */
export async function checkRemoteNode(
  cluster: ClusterView,
  host: TrialHost,
  names: readonly string[],
): Promise<Check[]> {
  const [name] = names;
  const node = findRemoteNode(cluster.topology, names);
  const runsRemote = async (): Promise<boolean> =>
    (await host.shell('pidof pacemaker-remoted pacemaker_remoted || true', ASK_MS)).trim() !== '';
  if (node === undefined && (cluster.adopted?.manager !== 'pacemaker' || !(await runsRemote()))) return [];
  const role = node === undefined ? 'may be a remote node' : `is a ${describeRemoteKind(node)} of ${cluster.name}`;
  return [
    {
      id: 'remote-node',
      title: 'The host is not a Pacemaker Remote node',
      state: 'fail',
      detail: `${name} ${role}: it runs resources through Pacemaker Remote, without Corosync or a vote. To make it a full node, first remove it as a remote node, and disable pacemaker_remote there.`,
    },
  ];
}
