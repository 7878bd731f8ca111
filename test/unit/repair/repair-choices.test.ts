/** The repairs that need a decision: strays, unloaded edits, host names, quick fixes and QDevice certificates. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { withDevice } from '../../../agent/core/conf/index.ts';
import { known, unreadable } from '../../../agent/core/health/observation/observation.ts';
import type { StoreEvidence } from '../../../agent/core/repair/evidence.ts';
import { listLosses } from '../../../agent/core/repair/merge.ts';
import type { RepairPlan } from '../../../agent/core/repair/plan-types.ts';
import { changesOf, FAULTS, SimulatedCluster } from './simulated-cluster.ts';
import { qnetdWith, type HostChange, type HostState } from './simulated-host.ts';

const kindsOf = ({ causes }: RepairPlan): string[] => causes.map(({ kind }) => kind);
const idsOf = ({ confirmations }: RepairPlan): string[] => confirmations.map(({ id }) => id);

const storeWith = (...paths: string[]): StoreEvidence => ({
  generation: 0,
  counter: 10,
  entries: new Map(paths.map((path) => [path, { stamp: 'same', changedAt: 1 }])),
});

test('a reinstalled Pacemaker node loses its CIB before Pacemaker starts there, or is removed', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  FAULTS.reinstalled(cluster, cluster.node(1));
  const plan = cluster.plan();
  assert.deepEqual(
    [kindsOf(plan), idsOf(plan), plan.strayNodes?.selected],
    [['not-a-member'], ['rejoin:n2'], 'rejoin'],
  );
  assert.match(plan.confirmations[0]?.text ?? '', /only in the backup: stale\./);
  assert.deepEqual(
    changesOf(plan),
    ['copy-files', 'copy-key', 'clear-cib', 'install-file', 'start corosync', 'start pacemaker'].map(
      (change) => `n2 ${change}`,
    ),
  );
  const removal = cluster.plan({ strayNodes: 'remove' });
  assert.deepEqual([idsOf(removal), removal.blockers, removal.conf.text.includes('n2')], [['remove:n2'], [], false]);
  assert.ok(removal.steps.every(({ where }) => where !== 'n2'));
});

test('a separated Proxmox VE node first loses its HA configuration and the guests that HA would start twice', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  FAULTS.reinstalled(cluster, cluster.node(2));
  const store = storeWith(
    ...['n1/qemu-server/101', 'n3/qemu-server/102', 'n3/lxc/103'].map((path) => `nodes/${path}.conf`),
  );
  const ha = { resources: [{ id: 'vm:102', nodes: ['n3'] }], hasFencing: true };
  const running = (...guests: string[]) =>
    cluster.evidence(({ hostname }) => ({ store, ha, guests: hostname === 'n3' ? guests : [] }));
  const evidence = running('vm:101', 'vm:102', 'ct:103');
  const plan = cluster.plan({}, evidence);
  assert.deepEqual(changesOf(plan).slice(0, 4), [
    'n3 clear-ha',
    'n3 copy-key',
    'n3 stop-guests',
    'n3 replace-database',
  ]);
  assert.ok(plan.steps.some(({ title }) => title === 'Stop vm:101 and vm:102'));
  assert.match(plan.causes[0]?.details.join() ?? '', /copy of the HA configuration, and can start vm:102/);
  const removal = cluster.plan({ strayNodes: 'remove' }, evidence);
  assert.deepEqual(
    changesOf(removal).filter((change) => change.startsWith('n3')),
    ['n3 clear-ha'],
  );
  assert.match(
    cluster.plan({}, running('vm:200')).blockers.join(),
    /vm:200 is running on n3, and the cluster has no such guest/,
  );
});

test('a guest of a reinstalled host is never stopped as a copy because it has the ID of a guest of the cluster', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  FAULTS.reinstalled(cluster, cluster.node(2));
  const evidenceWith = (ownCa: string) =>
    cluster.evidence(({ hostname }) => {
      const [owner, ca, guests] = hostname === 'n3' ? ['n3', ownCa, ['vm:100']] : ['n1', 'cluster', []];
      const entries = new Map([
        [`nodes/${owner}/qemu-server/100.conf`, { stamp: owner, changedAt: 1 }],
        ['pve-root-ca.pem', { stamp: ca, changedAt: 1 }],
      ]);
      return { store: { generation: 0, counter: 1, entries }, guests };
    });
  const reinstalled = evidenceWith('new');
  assert.match(cluster.plan({}, reinstalled).blockers.join(), /vm:100 is running on n3, .* another one with that ID/);
  assert.ok(cluster.plan({ strayNodes: 'remove' }, reinstalled).causes.every(({ commands }) => commands === undefined));
  assert.ok(changesOf(cluster.plan({}, evidenceWith('cluster'))).includes('n3 stop-guests'));
});

test('a rebuilt Pacemaker node needs the packages of the others', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  FAULTS.reinstalled(cluster, cluster.node(2));
  const blockersWith = (...names: string[]): string => {
    const evidence = cluster.evidence(({ hostname }) => {
      const installed = hostname === 'n3' ? names : ['corosync', 'pacemaker', 'pcs', 'crmsh'];
      const packages = Object.fromEntries(installed.map((name) => [name, '1']));
      const software = { corosync: '3.1.9', proxmox: null, packages, missingTools: [], toolSigns: [] };
      return { observation: { software: known(software, 0) } };
    });
    return cluster.plan({}, evidence).blockers.join();
  };
  assert.match(blockersWith(), /^n3 lacks corosync, pacemaker, pcs and crmsh\./);
  assert.match(blockersWith('corosync', 'pacemaker'), /^n3 lacks pcs and crmsh\./);
  assert.equal(blockersWith('corosync', 'pacemaker', 'pcs'), '');
});

test('a rebuilt node is not cleared while its guests are unknown, or while it has the only CIB', () => {
  const blockersOn = (kind: 'proxmox' | 'pacemaker', change: HostChange): string => {
    const cluster = new SimulatedCluster(kind, 3);
    FAULTS.reinstalled(cluster, cluster.node(2));
    return cluster.plan({}, cluster.evidence(change)).blockers.join();
  };
  assert.match(
    blockersOn('proxmox', () => ({ observation: { guests: unreadable('timed out', 0) } })),
    /guests that run on n3 could not be read/,
  );
  assert.match(
    blockersOn('pacemaker', ({ hostname }) => (hostname === 'n3' ? {} : { store: null })),
    /the copy on n3 is not deleted/,
  );
});

test('a node that has lost its name in every file gets the name of the host with its address', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  // Corosync requires names only with several links.
  const twoLinks = cluster.conf.replace(/ring0_addr: 192\.0\.2\.(\d)/g, '$&\n    ring1_addr: 198.51.100.$1');
  const nameless = twoLinks.replace('name: n2', '#ame: n2');
  for (const node of cluster.nodes) {
    cluster.stop(node);
    Object.assign(node, { disk: nameless, shared: nameless });
  }
  const { blockers, conf } = cluster.plan(
    {},
    cluster.evidence(() => ({ startCheck: null })),
  );
  assert.deepEqual(blockers, []);
  assert.match(conf.text, /^ +name: n2$/m);
});

test('a host that forms a cluster with other hosts is never changed', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  FAULTS.reinstalled(cluster, cluster.node(2));
  const diskConf = cluster.conf.replace('demo', 'other').replace('name: n1', 'name: x1');
  // Its CIB still has a node of this cluster.
  const pacemaker = {
    dc: null,
    isQuorate: false,
    isPaused: false,
    resources: [],
    nodes: [{ name: 'n1', nodeId: 1, state: 'offline' }],
  };
  const evidence = cluster.evidence(({ hostname }) => (hostname === 'n3' ? { diskConf, pacemaker } : {}));
  assert.deepEqual(cluster.plan({}, evidence).steps, []);
  assert.equal(
    cluster.plan({}, evidence).causes[0]?.title,
    'n3 is listed as a node and is reachable, but belongs to another cluster, "other"',
  );
  const { steps } = cluster.plan({ strayNodes: 'remove' }, evidence);
  assert.ok(steps.length > 0 && steps.every(({ where }) => where !== 'n3'));
});

test('a node that was cut down to a cluster of its own does not become the source while the others are down', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  for (const node of cluster.nodes) cluster.stop(node);
  Object.assign(cluster.node(0), {
    disk: cluster.conf.replace(/ {2}node \{\n {4}name: n[23]\n[^}]*\}\n/g, ''),
    key: 'own key',
  });
  cluster.reboot([cluster.node(0)]);
  const plan = cluster.plan();
  assert.equal(plan.conf.text, cluster.conf);
  for (const step of plan.steps) assert.ok(cluster.apply(step, plan), step.id);
  assert.deepEqual([cluster.membersOf(cluster.node(0)).length, cluster.node(0).key], [3, 'first key']);
});

test('an edit that the cluster has not loaded is undone only with a confirmation, or completed', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  cluster.node(1).disk = cluster.conf.replace('token: 3000', 'token: 5000');
  const undone = cluster.plan();
  assert.deepEqual(
    [kindsOf(undone), idsOf(undone), undone.conf.text],
    [['unloaded-edit'], ['undo-edit:n2'], cluster.conf],
  );
  assert.match(undone.causes[0]?.details.join() ?? '', /5000/);
  const completed = cluster.plan({ fileEdit: 'complete' });
  assert.deepEqual([idsOf(completed), changesOf(completed)], [[], ['n1 install-file', 'n3 install-file', 'n1 reload']]);

  cluster.write(cluster.node(0), cluster.conf.replaceAll('192.0.2', '198.51.100'));
  assert.deepEqual(idsOf(cluster.plan()), ['undo-edit:n1,n2,n3']);
  assert.match(
    cluster.plan({ fileEdit: 'complete' }).blockers.join(),
    /cannot be reached at ring0_addr 198\.51\.100\.1/,
  );
});

test('of two files that equally many nodes have, the one whose addresses fit the hosts wins', () => {
  const cluster = new SimulatedCluster('pacemaker', 2);
  for (const node of cluster.nodes) cluster.stop(node);
  cluster.node(0).disk = cluster.conf.replace('192.0.2.2', '192.0.2.77');
  assert.deepEqual(kindsOf(cluster.plan()), ['files-differ', 'service-stopped']);
});

test('an error gets its quick fix as the proposal, also while nothing is quorate', () => {
  for (const [damage, fix] of [
    [(text: string) => text.replace(/quorum \{[^}]*\}/, ''), /corosync_votequorum/],
    [(text: string) => text.replace('nodelist {', 'nodelist'), /syntax corrected/],
    [(text: string) => text.replace('  version: 2\n', ''), /quick fixes/],
    [(text: string) => text.replace('nodelist {', 'nodelsit {'), /Change to "nodelist"/],
    [(text: string) => text.replace('totem {', 'totme {'), /Change to "totem"/],
    [(text: string) => text.replace('quorum {', 'qourum {'), /Change to "quorum"/],
    [(text: string) => text.replaceAll('ring0_addr', 'ring0_adr'), /Change to "ring0_addr"/],
  ] as const) {
    const cluster = new SimulatedCluster('pacemaker', 3);
    cluster.write(cluster.node(0), damage(cluster.conf));
    for (const node of cluster.nodes) cluster.stop(node);
    const plan = cluster.plan(
      {},
      cluster.evidence(() => ({ startCheck: null })),
    );
    assert.match(plan.conf.source, fix);
    for (const step of plan.steps) assert.ok(cluster.apply(step, plan), step.id);
    assert.ok(cluster.isQuorate(cluster.node(2)));
  }
});

function misresolving(found: string | null): RepairPlan {
  const cluster = new SimulatedCluster('pacemaker', 3);
  cluster.stop(cluster.node(2));
  const withNames = (text: string): string => text.replace(/192\.0\.2\./g, 'ring');
  const change = ({ hostname, ring }: HostState): Partial<HostState> => {
    const resolved = new Map([1, 2, 3].map((id) => [`ring${id}`, `192.0.2.${id}`]));
    if (hostname === 'n3' && found === null) resolved.delete('ring2');
    if (hostname === 'n3' && found !== null) resolved.set('ring2', found);
    const cmap = new Map([...(ring?.cmap ?? [])].map(([key, value]) => [key, withNames(value)]));
    return { resolved, diskConf: withNames(cluster.conf), ring: ring && { ...ring, cmap } };
  };
  return cluster.plan({}, cluster.evidence(change));
}

test('a name that resolves wrongly on one node gets a line in its /etc/hosts, and the others keep running', () => {
  for (const found of [null, '127.0.1.1', '192.0.2.77']) {
    const plan = misresolving(found);
    assert.deepEqual(changesOf(plan), ['n3 fix-hosts', 'n3 start corosync', 'n3 start pacemaker']);
    assert.deepEqual(kindsOf(plan), ['name-resolution']);
    assert.deepEqual(plan.causes[0]?.details, ['/etc/hosts on n3 must map ring2 to 192.0.2.2.']);
    assert.match(plan.confirmations[0]?.text ?? '', /^Add "192\.0\.2\.2 ring2" to \/etc\/hosts on n3/);
  }
});

test(
  'the line in /etc/hosts keeps its domain, other names and comments',
  { skip: process.platform === 'win32' && 'it needs a POSIX shell' },
  (context) => {
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-hosts-'));
    context.after(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'etc-hosts');
    const before = '# ring2\n127.0.1.1\tother ring2 ring22 # note\n192.0.2.77 ring2.example.com ring2\n::1  localhost';
    writeFileSync(file, before);
    const { command = '' } = misresolving('127.0.1.1').steps.find(({ action }) => action.kind === 'fix-hosts') ?? {};
    const script = command.replaceAll('/etc/hosts', file).replace('/backups', folder);
    for (let run = 1; run <= 2; run++) execFileSync('sh', ['-c', `getent() { echo 192.0.2.2; }\n${script}`]);
    assert.equal(
      readFileSync(file, 'utf8'),
      '# ring2\n127.0.1.1 other ring22 # note\n::1  localhost\n192.0.2.2 ring2.example.com ring2\n',
    );
    assert.equal(readFileSync(join(folder, 'hosts'), 'utf8'), before);
  },
);

test('QDevice certificates are issued again without a restart of the server, or copied from a node that has good ones', () => {
  const cluster = new SimulatedCluster('pacemaker', 2);
  cluster.write(cluster.node(0), withDevice(cluster.conf, '192.0.2.9'));
  cluster.reboot();
  const qnetd = qnetdWith([], 'new');
  const evidenceWith = (first: string) =>
    cluster.evidence(({ hostname, services }) => ({
      certificates: hostname === 'n1' ? { ca: first, isValid: true } : null,
      services: { ...services, qdevice: { isRunning: false, boot: 'enabled' } },
    }));
  assert.deepEqual(changesOf(cluster.plan({}, { ...evidenceWith('old'), qnetd })).slice(0, 5), [
    'n1 request-certificate',
    'q sign-certificate',
    'n1 import-certificate',
    'n1 encrypt-certificates',
    'n2 copy-certificates',
  ]);
  assert.equal(changesOf(cluster.plan({}, { ...evidenceWith('new'), qnetd }))[1], 'n2 copy-certificates');
  const none = cluster.evidence(({ services }) => ({
    certificates: null,
    services: { ...services, qdevice: { isRunning: false, boot: 'enabled' } },
  }));
  const { causes, steps } = cluster.plan({}, none);
  assert.deepEqual(steps, []);
  assert.match(causes[0]?.advice ?? '', /^Reconnect the QDevice, so that 192\.0\.2\.9 signs/);
  assert.deepEqual(causes[0]?.action, { kind: 'add-qdevice' });
});

test('a QDevice server outside the app that turns its clients away leads to the dialog', () => {
  const cluster = new SimulatedCluster('pacemaker', 2);
  cluster.write(cluster.node(0), withDevice(cluster.conf, '192.0.2.9'));
  cluster.reboot();
  const causeOf = (reachesQnetd: boolean, ...lines: string[]) => {
    const log = lines.map((line) => `n1 corosync-qdevice[7]: ${line}`);
    const evidence = cluster.evidence(({ services }) => ({
      log,
      reachesQnetd,
      certificates: { ca: 'old', isValid: true },
      services: { ...services, qdevice: { isRunning: true, boot: 'enabled' } },
    }));
    const [cause] = cluster.plan({}, evidence).causes;
    return `${cause?.title}: ${cause?.action?.kind}`;
  };
  const brokenOff = 'Unhandled error when reading from server. Disconnecting from server';
  const rejected = "Server certificate verification failure. (-8182): Peer's certificate has an invalid signature.";
  assert.match(causeOf(true, brokenOff), /accepts connections, but does not vote: add-qdevice/);
  assert.match(causeOf(true, rejected, brokenOff), /certificates are missing or do not match .*: add-qdevice/);
  assert.match(causeOf(false, brokenOff), /does not accept connections.*: add-qdevice/);
});

test('the failed client of a half-removed QDevice is named and disabled, and that of a mere package is not', () => {
  const planOn = (kind: 'proxmox' | 'pacemaker'): RepairPlan => {
    const cluster = new SimulatedCluster(kind, 2);
    const qdevice = { isRunning: false, boot: 'enabled', hasFailed: true } as const;
    return cluster.plan(
      {},
      cluster.evidence(({ services }) => ({ certificates: null, services: { ...services, qdevice } })),
    );
  };
  assert.match(planOn('proxmox').causes[0]?.title ?? '', /^corosync-qdevice\.service is still set up on n1/);
  assert.deepEqual(changesOf(planOn('proxmox')), ['n1 remove-qdevice-client', 'n2 remove-qdevice-client']);
  assert.deepEqual(planOn('pacemaker').causes, []);
});

test('a guest that HA has moved is no loss of the fenced node', () => {
  const kept = storeWith('nodes/n1/qemu-server/101.conf');
  assert.deepEqual(listLosses(storeWith('nodes/n3/qemu-server/101.conf', 'nodes/n3/lxc/102.conf'), kept, false), [
    'nodes/n3/lxc/102.conf',
  ]);
});

for (const [size, stale] of [
  [2, 0],
  [2, 1],
  [3, 0],
] as const)
  test(`node ${stale + 1} of ${size} has missed a change of a file without a version, and gets it`, () => {
    const cluster = new SimulatedCluster('pacemaker', size);
    const text = cluster.conf.replace('token: 3000', 'token: 5000');
    const { name } = cluster.node(stale);
    for (const node of cluster.nodes.filter((other) => other.name !== name))
      Object.assign(node, { disk: text, loaded: { text, key: node.key, expected: null } });
    const evidence = cluster.evidence(({ hostname }) => ({ diskChangedAt: hostname === name ? 100 : 200 }));
    const plan = cluster.plan({}, evidence);
    assert.match(plan.conf.text, /token: 5000/);
    assert.deepEqual(
      changesOf(plan).filter((change) => change.endsWith('install-file')),
      [`${name} install-file`],
    );
    assert.ok(!kindsOf(plan).includes('unloaded-edit'));
  });
