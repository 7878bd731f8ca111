/** The cluster that pcs created, as a target of the apply matrix. */
import type { Target } from '../apply-matrix/target.ts';
import { setEnabled, toTargetNode, toTargetNodes, unitFacts, unitLogs } from './matrix-hosts.ts';
import { PACEMAKER_FACTS, PACEMAKER_READY, type PcsCluster } from './pcs-cluster.ts';

const STACK = 'corosync corosync-qdevice pacemaker';

export async function toPcsTarget(cluster: PcsCluster, hasSpare = false): Promise<Target> {
  const { lab, nodes, power, qnetd } = cluster;
  const conf = await nodes[0].run('cat /etc/corosync/corosync.conf');
  // pcsd takes many seconds of processor time at each boot, and only pcs itself talks to it.
  await Promise.all(nodes.map((host) => host.run(setEnabled('pcsd pcsd-ruby', false))));
  return {
    nodes: toTargetNodes(lab, nodes),
    ...(hasSpare && {
      spare: {
        node: toTargetNode(lab, cluster.spare),
        reset: () => cluster.resetSpare(),
        cutPower: () => cluster.spare.cutPower(),
      },
    }),
    knownHostsFile: lab.knownHostsFile,
    bundleDirectory: null,
    conf,
    qnetd: { host: qnetd.address, tls: 'off' },
    sharedConf: null,
    factsScript: unitFacts(STACK) + PACEMAKER_FACTS,
    readyFacts: PACEMAKER_READY,
    logsScript: unitLogs(`${STACK} ringmaster-trial`),
    async reset({ conf: text, hasQDevice, isEnabledAtBoot }) {
      await cluster.restart(text);
      const atBoot =
        setEnabled('corosync pacemaker', isEnabledAtBoot) +
        setEnabled('corosync-qdevice', isEnabledAtBoot && hasQDevice);
      await Promise.all(nodes.map((host) => host.run(atBoot)));
      power.fenced.length = 0;
    },
    listFenced: () => power.fenced,
    close: () => cluster.down(),
  };
}
