/** Which copy of a guest or resource is stopped. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { finding } from '../../../agent/core/health/finding.ts';
import type { PacemakerResource, PacemakerStatus } from '../../../agent/core/health/observation/observation.ts';
import { known } from '../../../agent/core/health/observation/observation.ts';
import { formatGuestStop } from '../../../agent/core/tool-output/proxmox-guests.ts';
import { withAssessedCauses } from '../../../agent/core/repair/assessed-causes.ts';
import type { StoreEvidence } from '../../../agent/core/repair/evidence.ts';
import { withFixes } from '../../../agent/core/repair/fixes.ts';
import type { RepairRequest } from '../../../agent/core/repair/plan-types.ts';
import { FAULTS, SimulatedCluster } from './simulated-cluster.ts';
import type { HostChange } from './simulated-host.ts';

const STOP = formatGuestStop('vm:100');

const storeOf = (owner: string, counter = 1): StoreEvidence => ({
  generation: 0,
  counter,
  entries: new Map([100, 10].map((vmid) => [`nodes/${owner}/qemu-server/${vmid}.conf`, { stamp: '', changedAt: 1 }])),
});

const runningOn =
  (...names: string[]): HostChange =>
  ({ hostname }) => ({ store: storeOf('n3'), guests: names.includes(hostname) ? ['vm:100'] : ['vm:10'] });

function listCommands(
  cluster: SimulatedCluster,
  id: string,
  change: HostChange,
  request: RepairRequest = {},
): string[] {
  const evidence = cluster.evidence(change);
  const found = { ...finding('running-twice', 'error', `${id} is running twice.`), subjects: [id] };
  const { causes } = withAssessedCauses(cluster.plan(request, evidence), [found], evidence);
  return (causes[0]?.commands ?? []).map(({ command, where }) => `${where}: ${command}`);
}

function statusWith(resource: Partial<PacemakerResource>, isPaused = false): PacemakerStatus {
  const flags = { isFenceDevice: false, isClone: false, needsPromotion: false, isWanted: true, isManaged: true };
  return {
    dc: 'n1',
    isQuorate: true,
    isPaused,
    nodes: [1, 2, 3].map((nodeId) => ({ name: `n${nodeId}`, nodeId, state: 'online' })),
    resources: [{ ...flags, id: 'web', state: 'running', nodes: [], promotedOn: [], ...resource }],
  };
}

/** n3 is cut off. */
const splitOff =
  (change: HostChange): HostChange =>
  (node) => ({
    ring: node.ring && {
      ...node.ring,
      members: node.hostname === 'n3' ? [3] : [1, 2],
      isQuorate: node.hostname !== 'n3',
    },
    ...change(node),
  });

test('of a guest that runs twice, the copy without the configuration file is stopped', () => {
  assert.deepEqual(listCommands(new SimulatedCluster('proxmox', 3), 'vm:100', runningOn('n2', 'n3')), [`n2: ${STOP}`]);
});

test('a database in local mode does not decide which copy stays', () => {
  const change: HostChange = (node) => ({
    ...runningOn('n1', 'n3')(node),
    ...(node.hostname === 'n1' && { isLocalMode: true, store: storeOf('n1', 900) }),
  });
  assert.deepEqual(listCommands(new SimulatedCluster('proxmox', 3), 'vm:100', change), [`n1: ${STOP}`]);
});

test('in a split brain the copy stays whose config.db the administrator keeps', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  FAULTS['other key'](cluster, cluster.node(2));
  const change: HostChange = (node) => ({
    ...runningOn('n1', 'n3')(node),
    ring: node.ring && { ...node.ring, isQuorate: true },
    store: node.hostname === 'n3' ? storeOf('n3', 900) : storeOf('n1'),
  });
  const findHold = (request: RepairRequest, name: string): string =>
    cluster.plan(request, cluster.evidence(change)).steps.find(({ where }) => where === name)?.command ?? '';
  assert.deepEqual(listCommands(cluster, 'vm:100', change), [], 'the steps stop the copy');
  assert.match(findHold({}, 'n3'), /grep -vxF -e ''\n/, 'the kept data has no guest on n3');
  assert.match(findHold({ keepDataOf: 'n3' }, 'n1'), /grep -vxF -e ''\n/);
  assert.doesNotMatch(findHold({}, 'n1'), /list_guests/);
});

test('without a readable config.db no copy is chosen, and Proxmox VE gets no Pacemaker command', () => {
  const change: HostChange = (node) => ({ ...runningOn('n2', 'n3')(node), store: null });
  assert.deepEqual(listCommands(new SimulatedCluster('proxmox', 3), 'vm:100', change), []);
});

test('the step on a rebuilt node does not hide the command for a copy on a member', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  FAULTS.reinstalled(cluster, cluster.node(1));
  assert.deepEqual(listCommands(cluster, 'vm:100', runningOn('n2', 'n3')), []);
  assert.deepEqual(listCommands(cluster, 'vm:100', runningOn('n1', 'n2', 'n3')), [`n1: ${STOP}`]);
});

test('a resource that Pacemaker does not manage is stopped through its agent', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  const forceStop = 'crm_resource --resource web --force-stop';
  const nodes = ['n1', 'n3'];
  assert.deepEqual(
    listCommands(cluster, 'web', () => ({ pacemaker: statusWith({ nodes }) })),
    ['n1: crm_resource --refresh'],
  );
  for (const pacemaker of [
    statusWith({ nodes, isManaged: false }),
    statusWith({ nodes, state: 'blocked' }),
    statusWith({ nodes }, true),
  ])
    assert.deepEqual(
      listCommands(cluster, 'web', () => ({ pacemaker })),
      [`n1 or n3: ${forceStop}`, 'n1: crm_resource --refresh'],
    );
  const paused = splitOff(() => ({ pacemaker: statusWith({ nodes }, true) }));
  assert.deepEqual(listCommands(cluster, 'web', paused), [`n3: ${forceStop}`, 'n3: systemctl stop pacemaker']);
});

/** The commands of the finding, and those of each cause that Repair makes of it. */
function compareCommands(cluster: SimulatedCluster, change: HostChange, request: RepairRequest = {}): string[][] {
  const evidence = cluster.evidence(change);
  const { allFindings, findings } = evidence.assessment;
  const sources = { findings: allFindings, news: [], logins: new Map() };
  const fixed = withFixes(cluster.plan(request, evidence), sources, request, evidence);
  const causes = withAssessedCauses(fixed, findings, evidence).causes.filter(
    (cause) => cause.finding?.id === 'running-twice',
  );
  const { steps = [] } = findings.find(({ id }) => id === 'running-twice')?.remedy ?? assert.fail();
  return [
    steps.map(({ command, node }) => `${node}: ${command}`),
    ...causes.map(({ commands = [] }) => commands.map(({ command, where }) => `${where}: ${command}`)),
  ];
}

test('beside a node without quorum, the finding has the commands of Repair', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  cluster.node(2).network = 1;
  const change: HostChange = ({ hostname }) => ({
    pacemaker: statusWith({ nodes: [hostname === 'n3' ? 'n3' : 'n1'] }, true),
  });
  const stops = ['n3: crm_resource --resource web --force-stop', 'n3: systemctl stop pacemaker'];
  assert.deepEqual(compareCommands(cluster, change), [stops, stops]);
});

test('in a split brain neither the finding nor Repair has commands, because HA would undo them', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  cluster.node(2).network = 1;
  const change: HostChange = (node) => {
    const owner = node.hostname === 'n3' ? 'n3' : 'n1';
    const pmxcfsView = known({ nodeName: node.hostname, changes: 1, cluster: { isQuorate: true }, nodes: [] }, 0);
    return {
      guests: node.hostname === owner ? ['vm:100'] : [],
      ring: node.ring && { ...node.ring, isQuorate: true },
      store: storeOf(owner, owner === 'n3' ? 900 : 1),
      observation: { guestOwners: known({ 'vm:100': owner }, 0), pmxcfsView },
    };
  };
  assert.deepEqual(compareCommands(cluster, change), [[], []]);
});
