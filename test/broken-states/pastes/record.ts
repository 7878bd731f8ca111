/** Records the pastes of the rigs: `record.ts DIRECTORY RIG...`. test/fixtures/broken-states/README.md describes the files. */
import assert from 'node:assert/strict';
import { CrmCluster } from '../../hosts/crm-cluster.ts';
import { openPcsTarget } from '../../hosts/health/pcs-states-target.ts';
import type { Host } from '../../hosts/lab/host.ts';
import { PveCluster } from '../../hosts/proxmox/pve-cluster.ts';
import { CONF, formatConf, type ClusterType } from '../cluster.ts';
import { readTools, resetCluster, waitUntilStill } from '../drive-cluster.ts';
import { waitFor, writeFile } from '../fault.ts';
import { hasHeldStill } from '../oracle.ts';
import { killUnits } from '../restore.ts';
import {
  CRM_STATES,
  PCS_STATES,
  PROXMOX_STATES,
  QDEVICE_STATES,
  type PasteState,
  type PasteStep,
} from './paste-states.ts';
import { RIGS, savePastes, type PastedOutput, type PastedState, type RigName } from './recorded-pastes.ts';

interface Rig {
  readonly type: ClusterType;
  readonly origin: string;
  readonly nodes: readonly Host[];
  readonly commands: readonly string[];
  readonly states: readonly PasteState[];
  close(): Promise<void>;
}

const OF_COROSYNC = ['corosync-quorumtool -s', 'corosync-cfgtool -s', 'corosync-cfgtool -n', `cat ${CONF}`];
const OF_PACEMAKER = ['crm_mon -1', 'crm_mon -1rfA', 'systemctl status corosync pacemaker', ...OF_COROSYNC];
const OF_PROXMOX = ['pvecm status', 'ha-manager status', 'systemctl status corosync pve-cluster pve-ha-lrm pve-ha-crm'];
const OF_QDEVICE = ['pvecm nodes', 'corosync-qdevice-tool -s', 'systemctl status corosync-qdevice'];

const ofPackages = async ([host]: readonly Host[], names: string): Promise<string> =>
  (await host?.runOnConsole(`dpkg-query -W -f '\${Package} \${Version}, ' ${names}`))?.replace(/, $/, '') ?? '';

async function openPcs(count: number): Promise<Rig> {
  const target = await openPcsTarget();
  await resetCluster(target, console.log);
  await target.prepare({ id: '', faults: [], hosts: [], fencing: 'fails' });
  const nodes = target.nodes.slice(0, count);
  if (count === 2) {
    const conf = formatConf('pcs', ['hp1', 'hp2']).replace('votequorum\n', '$&  two_node: 1\n');
    const forget = `${killUnits('pacemaker corosync')}
rm -f /run/Dummy-*.state /run/Stateful-*.state /var/lib/pacemaker/cib/*
install -o hacluster -g haclient -m 600 /root/first-cib.xml /var/lib/pacemaker/cib/cib.xml
${writeFile(CONF, conf)}`;
    const start = `systemctl start corosync; ${waitFor('corosync-quorumtool -s | grep -q "^Nodes: *2"', 30)}
systemctl start pacemaker; ${waitFor('crm_mon -1 | grep -q " Promoted: "', 60)}`;
    await Promise.all(target.nodes.map((host) => host.attemptOnConsole(forget)));
    await Promise.all(nodes.map((host) => host.runOnConsole(start)));
  }
  const origin = await ofPackages(nodes, 'pcs pacemaker corosync');
  const commands = ['pcs status', ...OF_PACEMAKER];
  return { type: 'pcs', origin, nodes, commands, states: PCS_STATES, close: () => target.close() };
}

async function openCrm(): Promise<Rig> {
  const cluster = await CrmCluster.up();
  cluster.power.isEnabled = false;
  const nodes = cluster.lab.hosts.slice(0, 2);
  const origin = await ofPackages(nodes, 'crmsh pacemaker corosync');
  const commands = ['crm status', 'crm status full', ...OF_PACEMAKER];
  return { type: 'pcs', origin, nodes, commands, states: CRM_STATES, close: () => cluster.down() };
}

async function setUpQDevice({ members: [first = assert.fail()], qnetd }: PveCluster): Promise<void> {
  const key = await first.runOnConsole('cat /root/.ssh/id_rsa.pub');
  await qnetd.runOnConsole(`echo '${key.trim()}' >> /root/.ssh/authorized_keys`);
  await first.runOnConsole(
    `ssh-keyscan ${qnetd.address} >> /root/.ssh/known_hosts; pvecm qdevice setup ${qnetd.address}`,
  );
}

async function openProxmox(nodeCount: number, hasQnetd = false): Promise<Rig> {
  const cluster = await PveCluster.up({ nodeCount, hasQnetd, hasSecondLink: true, hasShortHaRounds: true });
  const nodes = cluster.members;
  if (hasQnetd) await setUpQDevice(cluster);
  await cluster.addGuests(nodes.slice(0, 1).map((node) => ({ vmid: 101, node, isHa: true })));
  // watchdog-mux keeps writing to the deleted file, so no node is reset.
  await Promise.all(nodes.map((host) => host.attemptOnConsole('rm /var/lib/watchdog-device')));
  const origin = `${cluster.isReal ? 'the real programs' : 'stand-ins'}: ${await ofPackages(nodes, 'corosync')}`;
  const commands = [...OF_PROXMOX, ...OF_COROSYNC, ...(hasQnetd ? OF_QDEVICE : [])];
  const states = hasQnetd ? QDEVICE_STATES : PROXMOX_STATES;
  return { type: 'proxmox', origin, nodes, commands, states, close: () => cluster.down() };
}

const OPEN: Readonly<Record<RigName, () => Promise<Rig>>> = {
  'pcs-3': () => openPcs(3),
  'pcs-2': () => openPcs(2),
  'crm-2': openCrm,
  'proxmox-3': () => openProxmox(3),
  'proxmox-2': () => openProxmox(2),
  'proxmox-qdevice': () => openProxmox(2, true),
};

async function runSteps({ nodes }: Rig, steps: readonly PasteStep[] = []): Promise<void> {
  const hosts = { first: nodes.slice(0, 1), last: nodes.slice(-1), all: nodes };
  for (const { on, script } of steps) await Promise.all(hosts[on].map((host) => host.attemptOnConsole(script)));
}

async function readOutputs(host: Host, commands: readonly string[]): Promise<PastedOutput[]> {
  const script = commands.map((command) => `echo @@; LC_ALL=C.UTF-8 timeout -s KILL 30 ${command} 2>&1 < /dev/null`);
  const outputs = (await host.attemptOnConsole(script.join('\n'))).stdout.split(/^@@\n/m).slice(1);
  return commands.map((command, index) => ({ node: host.name, command, output: outputs[index] ?? '' }));
}

/** Resolves to null if the cluster keeps changing. */
async function readState(rig: Rig, name: string): Promise<PastedState | null> {
  const { commands, nodes, origin, type } = rig;
  for (let attempt = 1; attempt <= 3; attempt += 1) {
    const before = await waitUntilStill(rig);
    const outputs = (await Promise.all(nodes.map((host) => readOutputs(host, commands)))).flat();
    const after = await readTools(rig);
    if (hasHeldStill(type, before.nodes, after.nodes)) return { type, name, origin, tools: after.outputs, outputs };
  }
  return null;
}

const [directory = assert.fail('The first argument is the directory.'), ...names] = process.argv.slice(2);
for (const name of names) {
  const rigName = RIGS.find((known) => known === name) ?? assert.fail(`The rigs are ${RIGS.join(', ')}.`);
  const rig = await OPEN[rigName]();
  const recorded: PastedState[] = [];
  try {
    for (const { name: state, steps, undo } of rig.states) {
      await runSteps(rig, steps);
      const read = await readState(rig, state);
      console.log(`${process.uptime().toFixed(0)} s: ${name}, ${state}: ${read ? 'recorded' : 'keeps changing'}`);
      if (read !== null) recorded.push(read);
      savePastes(directory, rigName, recorded);
      await runSteps(rig, undo);
    }
  } finally {
    await rig.close();
  }
}
