/** The cluster of agent-target.ts after `pvecm ha add`, with a fence device for each node and three services. */
import assert from 'node:assert/strict';
import type { Reset } from '../apply-matrix/availability.ts';
import type { Target, TargetNode } from '../apply-matrix/target.ts';
import { writeFile } from '../broken-states/fault.ts';
import { killUnits } from '../broken-states/restore.ts';
import { FENCE_AGENT, PREPARE_AGENTS } from '../power-cuts/pacemaker-target.ts';
import { COROSYNC_PACKAGES, createAgentTarget } from './agent-target.ts';
import { HostLab, RUN_LOG } from './lab/host-lab.ts';
import { DISABLE, type Host } from './lab/host.ts';
import { mapNodes, setEnabled, toFencedNode, unitFacts, unitLogs } from './matrix-hosts.ts';
import { PACEMAKER_PACKAGES } from './pacemaker-hosts.ts';
import { FAILOVER_MS, FIND_DC } from './pcs-target.ts';
import { PowerSwitch } from './power-switch.ts';

const SERVICES = ['shop-a', 'shop-b', 'shop-c'];
/** Our agent does not roll back when a node fails, so HA stays paused until the countdown of that fault has ended. */
const COUNTDOWN_MS = 60_000;
const CIB = '/var/lib/pacemaker/cib/cib.xml';
const FIRST_CIB = '/root/first-cib.xml';

const LOG_RUN = `#!/bin/sh\necho "$(date +%s%3N) $1 $2 $(uname -n)" >> ${RUN_LOG}\n`;
const UNIT = `[Service]
ExecStartPre=/bin/sh /root/log-run start %N
ExecStart=/bin/sleep infinity
ExecStopPost=/bin/sh /root/log-run stop %N
`;

/** Debian's packages start an example cluster of one node. */
const STOP_EXAMPLE = `${DISABLE} --now pacemaker; rm -f /var/lib/pacemaker/cib/*`;

const INSTALL_SERVICES = [
  writeFile('/root/log-run', LOG_RUN),
  ...SERVICES.map((name) => writeFile(`/etc/systemd/system/${name}.service`, UNIT)),
  'systemctl daemon-reload',
].join('\n');

/** Prints the CIB. Without the load-threshold, Pacemaker would run one action at a time on a busy machine. */
const SET_UP_HA = `set -e
pvecm ha add ${SERVICES.map((name) => `service:${name}`).join(' ')} --fence ${FENCE_AGENT} >&2
cibadmin --query > ${FIRST_CIB}
export CIB_file=${FIRST_CIB}
cibadmin --replace --scope status --xml-text '<status/>' >&2
crm_attribute --name load-threshold --update 10000% >&2
cat $CIB_file`;

/** The CIB is deleted, so that the agent takes the starting file without regard to HA. */
const KILL_HA = `${killUnits('pacemaker')}
systemctl stop ${SERVICES.join(' ')}
rm -f /var/lib/pacemaker/cib/*`;

const HA_FACTS = String.raw`
xml=$(timeout 5 crm_mon -1 --output-as=xml 2> /dev/null)
echo "maintenance mode=$(echo "$xml" | sed -n 's/.*<cluster_options.* maintenance-mode="\([a-z]*\)".*/\1/p')"
echo "online nodes=$(echo "$xml" | grep -c ' online="true" standby="false".* pending="false" unclean="false"')"
echo "started resources=$(echo "$xml" | grep -c '<resource .* role="Started".* managed="true".* failed="false"')"`;

async function addHa(lab: HostLab, nodes: readonly [Host, Host, Host], power: PowerSwitch): Promise<Target> {
  await Promise.all(lab.hosts.map((host) => host.run(`${STOP_EXAMPLE}\n${PREPARE_AGENTS}\n${INSTALL_SERVICES}`)));
  const base = await createAgentTarget(lab);
  const cib = await nodes[0].run(SET_UP_HA);
  const resets: Reset[] = [];
  power.onFence = ({ name }) => resets.push({ node: name, atMs: Date.now(), by: 'fence device' });
  const onAll = (script: string): Promise<string[]> => Promise.all(nodes.map((host) => host.runOnConsole(script)));
  return {
    ...base,
    nodes: mapNodes(nodes, (host): TargetNode => toFencedNode(lab, host, power)),
    factsScript: base.factsScript + unitFacts('pacemaker') + HA_FACTS,
    readyFacts: [...base.readyFacts, 'maintenance mode=false', 'online nodes=3', 'started resources=6'],
    startScript: 'systemctl start corosync pacemaker',
    logsScript: `${base.logsScript}${unitLogs('pacemaker')}\ntimeout 10 crm_mon -1`,
    async reset(start) {
      // The last node to be killed would fence the others.
      power.isEnabled = false;
      await power.waitForBoots();
      await Promise.all(nodes.map((host) => host.start()));
      await onAll(KILL_HA);
      await base.reset(start);
      await onAll(`set -e
${writeFile(CIB, cib)}
chown hacluster:haclient ${CIB}
${setEnabled('pacemaker', start.isEnabledAtBoot)}
systemctl start pacemaker`);
      power.isEnabled = true;
    },
    resourceManager: {
      failoverMs: FAILOVER_MS + COUNTDOWN_MS,
      findMaster: async () => (await nodes[0].attempt(FIND_DC)).stdout.trim(),
      readHistory: async () => ({ ids: SERVICES, runs: await lab.readRuns(), resets }),
      manualPause: {
        pause: async () => void (await nodes[0].run('pvecm ha pause')),
        async resume() {
          const { code, stderr } = await (nodes.find(({ isOn }) => isOn) ?? nodes[0]).attemptOnConsole(
            'pvecm ha resume',
          );
          return code === 0 ? null : stderr.trim();
        },
      },
    },
    async close() {
      await power.close();
      await base.close();
    },
  };
}

export async function openAgentHaTarget(): Promise<Target> {
  const lab = await HostLab.up(4, [...new Set([...COROSYNC_PACKAGES, ...PACEMAKER_PACKAGES])]);
  try {
    const [hp1, hp2, hp3] = lab.hosts;
    assert.ok(hp1 && hp2 && hp3);
    const nodes = [hp1, hp2, hp3] as const;
    return await addHa(lab, nodes, await PowerSwitch.install(nodes));
  } catch (error) {
    await lab.down();
    throw error;
  }
}
