/** The cluster that pcs created, as a target of the apply matrix. */
import type { Reset } from '../apply-matrix/availability.ts';
import type { Target, TargetNode } from '../apply-matrix/target.ts';
import type { Host } from './lab/host.ts';
import { mapNodes, setEnabled, toFencedNode, unitFacts, unitLogs } from './matrix-hosts.ts';
import { listReadyFacts, PACEMAKER_FACTS, type PcsCluster, type PcsNodes } from './pcs-cluster.ts';
import { FIRST_CIB } from './pcs-setup.ts';
import { LOG_RESOURCES } from './resource-log.ts';

const STACK = 'corosync corosync-qdevice pacemaker';
/** For an election, the fencing and the starts, on a busy machine. */
export const FAILOVER_MS = 30_000;
/** The default of RHEL 9. Without it, resources would also move whenever a node joins or returns. */
const SET_STICKINESS = `pcs -f ${FIRST_CIB} resource defaults update resource-stickiness=1`;
export const FIND_DC = `timeout 10 crm_mon -1 --output-as=xml | sed -n 's/.*<current_dc .* name="\\([^"]*\\)".*/\\1/p'`;

export async function toPcsTarget(cluster: PcsCluster<PcsNodes>, hasSpare = false): Promise<Target> {
  const { lab, nodes, power, qnetd } = cluster;
  const conf = await nodes[0].run('cat /etc/corosync/corosync.conf');
  // pcsd takes many seconds of processor time at each boot, and only pcs itself talks to it.
  await Promise.all(nodes.map((host) => host.run(`${setEnabled('pcsd pcsd-ruby', false)}\n${SET_STICKINESS}`)));
  await Promise.all([...nodes, ...(hasSpare ? [cluster.spare] : [])].map((host) => host.run(LOG_RESOURCES)));
  const resets: Reset[] = [];
  power.onFence = ({ name }) => resets.push({ node: name, atMs: Date.now(), by: 'fence device' });
  const toNode = (host: Host): TargetNode => toFencedNode(lab, host, power);
  return {
    nodes: mapNodes(nodes, toNode),
    ...(hasSpare && {
      spare: {
        node: toNode(cluster.spare),
        reset() {
          power.withoutSupply.delete(cluster.spare);
          return cluster.resetSpare();
        },
      },
    }),
    knownHostsFile: lab.knownHostsFile,
    bundleDirectory: null,
    conf,
    qnetd: { host: qnetd.address, tls: 'off' },
    sharedConf: null,
    factsScript: unitFacts(STACK) + PACEMAKER_FACTS,
    readyFacts: listReadyFacts(nodes),
    startScript: 'systemctl start corosync pacemaker',
    logsScript: unitLogs(`${STACK} ringmaster-trial`),
    async reset({ conf: text, hasQDevice, isEnabledAtBoot }) {
      await cluster.restart(text);
      const atBoot =
        setEnabled('corosync pacemaker', isEnabledAtBoot) +
        setEnabled('corosync-qdevice', isEnabledAtBoot && hasQDevice);
      await Promise.all(nodes.map((host) => host.run(atBoot)));
    },
    resourceManager: {
      failoverMs: FAILOVER_MS,
      findMaster: async () => (await nodes[0].attempt(FIND_DC)).stdout.trim(),
      readHistory: async () => ({ ids: ['address', 'app', 'db'], runs: await lab.readRuns(), resets }),
    },
    close: () => cluster.down(),
  };
}
