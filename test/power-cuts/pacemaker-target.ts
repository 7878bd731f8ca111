/** The cuts on a cluster with Pacemaker, whether pcs or our agent has set it up. One cluster serves all cuts of a run. */
import assert from 'node:assert/strict';
import { quote } from '../../agent/core/shell-word.ts';
import { until } from '../../agent/os/wait.ts';
import { NODES } from '../broken-states/cluster.ts';
import { waitFor, writeFile } from '../broken-states/fault.ts';
import { killUnits } from '../broken-states/restore.ts';
import type { HostLab } from '../hosts/lab/host-lab.ts';
import type { Host } from '../hosts/lab/host.ts';
import type { PowerSwitch } from '../hosts/power-switch.ts';
import { LOG_ADDRESSES, LOG_ALL_STOPPED, LOG_RESOURCES } from '../hosts/resource-log.ts';
import { TWO_DRAINED, type Choices, type Cut } from './cuts.ts';
import { FLAWS, formatNodes, listSoundResources, REMOVE_RESOURCES, type Resources } from './pacemaker-workloads.ts';
import { shutDown } from './run-cut.ts';
import {
  assignRoles,
  listRoles,
  OFF_ON_PURPOSE,
  type Roles,
  type Scene,
  type Target,
  type ToolReading,
} from './target.ts';

/** On the first node. It has the fence devices and no other resources. */
export const BASE_CIB = '/root/base-cib.xml';
export const FENCE_AGENT = 'fence_outlet';
const WRONG_PASSWORD = '/etc/fence-password-changed';
const CIB = '/var/lib/pacemaker/cib/cib.xml';
const REST_MS = 150_000;

/** Unlike fence_lab, it logs in for every action, as a real agent does. */
const FENCE_SCRIPT = `#!/bin/bash
input=$(cat)
if [ "$*" = '-o metadata' ] || grep -qx action=metadata <<< "$input"; then
  echo '<resource-agent name="${FENCE_AGENT}" shortdesc="Power switch"><longdesc>Power switch of test hosts</longdesc><parameters>
    <parameter name="plug" unique="0" required="1"><content type="string"/><shortdesc lang="en">Host</shortdesc></parameter></parameters>
    <actions><action name="on"/><action name="off"/><action name="reboot"/><action name="status"/><action name="monitor"/>
    <action name="metadata"/></actions></resource-agent>'
elif [ -e ${WRONG_PASSWORD} ]; then
  echo 'Unable to connect/login to fencing device' >&2
  exit 1
else
  fence_lab <<< "$input"
fi
`;

export const PREPARE_AGENTS = `set -e
${writeFile(`/usr/sbin/${FENCE_AGENT}`, FENCE_SCRIPT)}
chmod 755 /usr/sbin/${FENCE_AGENT}
${LOG_RESOURCES}
${LOG_ADDRESSES}`;

/** All but the last only save time. Pacemaker would otherwise run one action at a time on a busy machine. */
const PROPERTIES = {
  'dc-deadtime': '2s',
  'load-threshold': '10000%',
  'stonith-max-attempts': '2',
  'placement-strategy': 'utilization',
};

export interface PacemakerCluster {
  readonly lab: HostLab;
  readonly nodes: readonly [Host, Host, ...Host[]];
  readonly power: PowerSwitch;
  readonly bundleDirectory?: string;
  /** The IDs of the fence devices. */
  readonly devices: readonly string[];
  /** The units that must restart with Corosync. */
  readonly moreUnits: string;
  close(): Promise<void>;
}

const standby = (...hosts: Host[]): string =>
  hosts.map(({ name }) => `crm_standby --node ${name} --update on`).join('\n');

const setRole = ({ devices }: PacemakerCluster, role: string): string =>
  devices.map((id) => `crm_resource --resource ${id} --meta -p target-role -v ${role}`).join('\n');

const changePassword = ({ nodes }: PacemakerCluster): Promise<unknown> =>
  Promise.all(nodes.map((host) => host.runOnConsole(`touch ${WRONG_PASSWORD}`)));

const STATES: Readonly<Record<string, (roles: Roles, cluster: PacemakerCluster) => Promise<unknown>>> = {
  'node-down'({ other }, { power }) {
    power.withoutSupply.add(other);
    return other.cutPower();
  },
  [OFF_ON_PURPOSE]: ({ other }) => shutDown(other),
  'one-in-standby': ({ other, third }) => third.runOnConsole(standby(other)),
  'others-in-standby': ({ other, third }) => third.runOnConsole(standby(other, third)),
  [TWO_DRAINED]: ({ other, third, victim }) => third.runOnConsole(standby(other, victim)),
  'maintenance-mode': ({ third }) => third.runOnConsole('crm_attribute --name maintenance-mode --update true'),
  'victim-in-maintenance': ({ third, victim }) =>
    third.runOnConsole(`crm_attribute --node ${victim.name} --name maintenance --update true`),
  'fencing-off': ({ third }) => third.runOnConsole('crm_attribute --name stonith-enabled --update false'),
  'shutdown-lock': ({ third }) => third.runOnConsole('crm_attribute --name shutdown-lock --update true'),
  'fence-device-disabled': ({ third }, cluster) => third.runOnConsole(setRole(cluster, 'Stopped')),
  // Pacemaker learns of it only at the next monitor.
  'fence-password-changed': (_, cluster) => changePassword(cluster),
  // The monitor of the device succeeds if it runs on the victim.
  'fence-login-only-on-victim': ({ other, third }) =>
    Promise.all([other, third].map((host) => host.runOnConsole(`touch ${WRONG_PASSWORD}`))),
  async 'fence-device-failed'({ third }, cluster) {
    await third.runOnConsole(setRole(cluster, 'Stopped'));
    await waitForRest(cluster, third);
    await changePassword(cluster);
    await third.runOnConsole(setRole(cluster, 'Started'));
  },
};

/** With two nodes, these would leave no node on, or equal another state or flaw. */
const NEED_THREE = ['node-down', OFF_ON_PURPOSE, TWO_DRAINED, 'others-in-standby', 'unit-missing-on-one'];
const isPossible = (name: string): boolean => NODES.length > 2 || !NEED_THREE.includes(name);

export const PACEMAKER_CHOICES: Choices = {
  degradedStates: Object.keys(STATES).filter(isPossible),
  flaws: Object.keys(FLAWS).filter(isPossible),
};

/** `crm_resource --wait` would never return while an action is blocked. */
const READ_IF_IDLE = `dc=$(timeout 5 crmadmin --dc_lookup --quiet) &&
timeout 5 crmadmin --status "$dc" 2>&1 | grep -q S_IDLE && timeout 10 crm_mon -1 --inactive --output-as=xml --exclude=operations`;

/** A promotable clone counts where it is promoted, as in the run log. */
function readPlaces(xml: string, online: readonly string[]): Map<string, string> {
  const found = xml.matchAll(/<resource id="([^"]+)"[^>]* role="(?:Started|Promoted)"[^>]*[^/]>\s*<node name="(\w+)"/g);
  return new Map([...found].flatMap(([, id = '', node = '']) => (online.includes(node) ? [[id, node] as const] : [])));
}

/** At rest, the DC is idle, counts just the hosts that are on as online, and reports the same twice. */
async function waitForRest({ nodes }: PacemakerCluster, reader: Host): Promise<ToolReading> {
  let xml = '';
  let last = '';
  const listOn = (): string[] => nodes.flatMap(({ isOn, name }) => (isOn ? name : []));
  const isAtRest = async (): Promise<boolean> => {
    xml = (await reader.attemptOnConsole(READ_IF_IDLE)).stdout;
    const online = [...xml.matchAll(/<node name="(\w+)"[^>]* online="true"[^>]* pending="false"/g)];
    const earlier = last;
    last = /<nodes>[^]*<\/resources>/.exec(xml)?.[0] ?? '';
    return last === earlier && online.map(([, name]) => name).join() === listOn().join();
  };
  const hasRested = await until(isAtRest, REST_MS, 1000);
  const { stdout: text } = await reader.attemptOnConsole('timeout 10 crm_mon -1 --inactive');
  assert.ok(hasRested, `Pacemaker has not come to rest:\n${text}`);
  const { stdout: votes } = await reader.attemptOnConsole('corosync-quorumtool -s');
  return { isQuorate: /^Quorate: +Yes/m.test(votes), places: readPlaces(xml, listOn()), text };
}

function composeCib({ nodes }: PacemakerCluster, roles: Roles, resources: readonly Resources[]): Promise<string> {
  const fill = (verb: string, scope: string, xml: string): string =>
    `cibadmin --${verb} --scope ${scope} --xml-text ${quote(`<${scope}>${xml}</${scope}>`)}`;
  return nodes[0].runOnConsole(`set -e
export CIB_file=/root/next-cib.xml
cp ${BASE_CIB} $CIB_file
${fill('replace', 'nodes', formatNodes(roles))}
${fill('create', 'resources', resources.map(({ xml }) => xml).join(''))}
${fill('create', 'constraints', resources.map(({ constraints }) => constraints).join(''))}
cat $CIB_file`);
}

async function restart(cluster: PacemakerCluster, roles: Roles, resources: readonly Resources[]): Promise<void> {
  const { moreUnits, nodes, power } = cluster;
  // The last node to be killed would fence the others.
  power.isEnabled = false;
  power.withoutSupply.clear();
  await power.waitForBoots();
  await Promise.all(nodes.map((host) => host.start()));
  const cib = await composeCib(cluster, roles, resources);
  const install = (role: keyof Roles): Promise<string> =>
    roles[role].runOnConsole(`${killUnits('pacemaker corosync')}
${moreUnits && `systemctl stop ${moreUnits}`}
${REMOVE_RESOURCES}
${LOG_ALL_STOPPED}
set -e
rm -rf /dev/shm/qb-* /var/lib/pacemaker/cib/* ${WRONG_PASSWORD}
${resources.map(({ scripts }) => scripts?.[role] ?? '').join('\n')}
systemctl daemon-reload
${writeFile(CIB, cib)}
chown hacluster:haclient ${CIB}
chmod 600 ${CIB}`);
  await Promise.all(listRoles(roles).map(install));
  // With the short dc-deadtime, Pacemaker would fence a node that has not joined yet.
  const start = `systemctl start corosync ${moreUnits} && ${waitFor(`corosync-quorumtool -s | grep -q "^Nodes: *${nodes.length}"`, 90)}`;
  await Promise.all(nodes.map((host) => host.runOnConsole(start)));
  await Promise.all(nodes.map((host) => host.runOnConsole('systemctl start pacemaker')));
  power.isEnabled = true;
}

async function build(cluster: PacemakerCluster, cut: Cut, log: (line: string) => void): Promise<Scene> {
  const { bundleDirectory, lab, nodes, power } = cluster;
  const roles = assignRoles(nodes, cut);
  const resources = [...listSoundResources(roles), ...cut.flaws.flatMap((flaw) => FLAWS[flaw]?.(roles) ?? [])];
  await restart(cluster, roles, resources);
  log('Pacemaker has started');
  let { places } = await waitForRest(cluster, roles.third);
  const degrade = STATES[cut.state];
  if (degrade !== undefined) {
    await degrade(roles, cluster);
    ({ places } = await waitForRest(cluster, roles.third));
  }
  const fencedBefore = power.fenced.length;
  const sound = listSoundResources(roles).flatMap(({ workloads }) => workloads.map(({ name }) => name));
  return {
    lab,
    ...(bundleDirectory !== undefined && { bundleDirectory }),
    roles,
    // A standby stops a flawed resource that has no other node.
    workloads: resources
      .flatMap(({ workloads }) => workloads)
      .filter(({ name }) => degrade === undefined || sound.includes(name) || places?.has(name)),
    listResets: () => power.fenced.slice(fencedBefore),
    unplug: (host) => void power.withoutSupply.add(host),
    waitForRest: () => waitForRest(cluster, roles.third),
    async bootVictim() {
      power.isEnabled = false;
      await roles.victim.start();
      await roles.victim.attemptOnConsole(waitFor(`[ -z "$(systemctl list-jobs --no-legend 'shop-*')" ]`, 30));
    },
  };
}

/** The nodes must have run `PREPARE_AGENTS`, and the first must have `BASE_CIB`. */
export async function toPacemakerTarget(cluster: PacemakerCluster): Promise<Target> {
  const settings = Object.entries(PROPERTIES).map(([name, value]) => `crm_attribute --name ${name} --update ${value}`);
  await cluster.nodes[0].runOnConsole(`set -e; export CIB_file=${BASE_CIB}\n${settings.join('\n')}`);
  return { build: (cut, log) => build(cluster, cut, log), close: () => cluster.close() };
}
