/**
 * Tests the rules of the check-up that no lab provokes. The answers of Corosync and Pacemaker are recorded ones. The files of
 * Proxmox VE follow pvesm(1) and datacenter.cfg(5), and the lines of ha-manager follow src/PVE/API2/HA/Status.pm.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { newConf, setValue } from '../../../agent/conf/index.ts';
import { checkUp, uncheckedWords, verdictWords, type Checkup } from '../../../agent/health/checkup/checkup.ts';
import type { CheckupFacts } from '../../../agent/health/checkup/facts.ts';
import { flappingLinks, type LinkEnd } from '../../../agent/health/cluster/flaps.ts';
import type { Answer } from '../../../agent/health/readers/sections.ts';
import { questionsFor } from '../../../agent/inspect/checkup/questions.ts';
import { readExamination } from '../../../agent/inspect/checkup/read-answers.ts';
import { foundIn } from '../../node/provoked-faults.ts';

const recorded = (name: string): string => readFileSync(join(import.meta.dirname, '../../fixtures', name), 'utf8');
const NOW_MS = 1_800_000_000_000;

const listed = (address = (id: number): string => `10.243.114.${id}`) =>
  [1, 2, 3].map((nodeId) => ({
    nodeId,
    name: `db${nodeId}`,
    votes: 1,
    addresses: [{ link: 0, address: address(nodeId) }],
  }));
const CONF = setValue(
  newConf({ clusterName: 'payroll', transport: 'knet', nodes: listed(), secauth: 'on' }),
  'totem',
  'token',
  '1000',
);
const COROSYNC = `${recorded('adopt/knet.cmap.txt')}${recorded('adopt/knet.stats.txt')}`;

type Answers = Readonly<Record<string, string | Answer>>;

/** Three nodes with a bridge on one card. `more` gives the answers that differ. */
function checked(
  more: (id: number) => Answers = () => ({}),
  members = listed(),
  others: Partial<CheckupFacts> = {},
  hasAgent = false,
): Checkup {
  const examined = members.map((node) => {
    const subject = { node, members, hasAgent, usesCorosync: true };
    const given: Answers = {
      conf: CONF,
      corosync: COROSYNC,
      addresses: `4: vmbr0    inet 10.243.114.${node.nodeId}/24 scope global vmbr0\n5: vmbr0.50    inet 10.50.0.${node.nodeId}/24 scope global vmbr0.50\n3: eno2    inet 10.60.0.${node.nodeId}/24 scope global eno2`,
      interfaces: ['vmbr0/lower_eno1', 'vmbr0/lower_tap100i0', 'vmbr0.50/lower_vmbr0']
        .map((one) => `/sys/class/net/${one}`)
        .join('\n'),
      ...more(node.nodeId),
    };
    const answers = new Map(
      questionsFor(subject).map(({ name }): [string, Answer] => {
        const answer = given[name] ?? '';
        return [name, typeof answer === 'string' ? { kind: 'said', code: 0, text: answer } : answer];
      }),
    );
    return readExamination(subject, { answers, nowMs: NOW_MS, clock: { leastMs: -5, mostMs: 5 } }, null);
  });
  const quorum = { quorate: true, expectedVotes: 3, totalVotes: 3, quorum: 2, flags: [] };
  const nodes = members.map((one) => ({ ...one, state: 'works' as const }));
  const cluster = {
    nodes,
    quorum,
    deciding: 'corosync',
    hasFiles: false,
    apart: [],
    linksDown: [],
    witnessAway: false,
    underWay: [],
  } as const;
  return checkUp({ cluster, members, witness: null, live: [], examined, silent: [], ...others });
}

const ids = ({ findings }: Checkup): string[] => findings.map(({ id, severity }) => `${severity} ${id}`);

const proxmox =
  ({ storage = '', ceph = '', datacenter = '', resources = 0 }, more: Answers = {}) =>
  (): Answers => ({
    proxmox: 'proxmox\nwatchdog\n',
    tree: [CONF, '2\n', storage, ceph, datacenter, `${resources}\n`].join('\f'),
    ...more,
  });

test('a healthy cluster has notes only, also Proxmox VE with HA and one card for the ring and the guests', () => {
  assert.deepEqual(
    [ids(checked()), checked().verdict, verdictWords(checked())],
    [['info one-link'], 'healthy', 'No warning, 1 note'],
  );
  const storage =
    'dir: local\nnfs: nas\n\tserver 10.60.0.9\npbs: backup\n\tserver 10.243.114.9\nnfs: old\n\tdisable\n\tserver 10.243.114.8\n';
  const usual = checked((id) =>
    proxmox(
      { storage, resources: 2 },
      { names: `db${id} 10.243.114.${id}`, 'proxmox-ha': 'fencing armed (CRM watchdog active)' },
    )(),
  );
  assert.deepEqual(ids(usual), ['info migration', 'info one-link']);
});

test('a node that does not answer and a check that cannot be made are named', () => {
  const checkup = checked((id) => (id < 3 ? { pings: { kind: 'missing' } } : {}), listed(), {
    silent: [{ name: 'db4', reason: 'it is off' }],
  });
  assert.equal(checkup.verdict, 'incomplete');
  assert.equal(uncheckedWords(checkup)[0], 'Everything on db4: it is off.');
  assert.ok(uncheckedWords(checkup).includes('On db1 and db2, large packets: ping is not installed.'));
});

test('the files of /etc/pve are read as people type and save them', (context) => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-checkup-'));
  context.after(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'etc/pve'), { recursive: true });
  const files = {
    'corosync.conf': CONF,
    'storage.cfg': '\uFEFF iscsi : san\r\n  portal 10.50.0.9:3260 # old\r\n  password secret\r\n',
    'ceph.conf': '[global]\n  public-network = 10.243.114.1/24 ; front\n#cluster network = 10.1.0.0/24\n',
    'datacenter.cfg': 'keyboard: de\r  migration: secure,network=10.50.0.0/24\r',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, 'etc/pve', name), text);
  const node = { nodeId: 1, name: 'pve1', addresses: [] };
  const question = questionsFor({ node, members: [], hasAgent: false, usesCorosync: true }).find(
    ({ name }) => name === 'tree',
  );
  const tree = execFileSync('sh', ['-c', question?.command ?? ''], {
    env: { ...process.env, RINGMASTER_ROOT: root },
    encoding: 'utf8',
  });
  assert.doesNotMatch(tree, /secret/);
  const checkup = checked(proxmox({}, { tree }));
  assert.match(foundIn(checkup, 'storage', 'warning'), /also the storage san \(10.50.0.9\) and Ceph/);
  assert.match(foundIn(checkup, 'migration', 'warning'), /also the migration network 10.50.0.0\/24/);
});

test('storage and migration share the card of the ring through a VLAN on its bridge', () => {
  const checkup = checked(
    proxmox({
      storage: 'iscsi: san\n\tportal 10.50.0.9:3260\n',
      ceph: '\tpublic_network = 10.243.114.1/24\n',
      datacenter: 'migration: secure,network=10.50.0.0/24\n',
    }),
  );
  assert.match(
    foundIn(checkup, 'storage', 'warning'),
    /eno1 carries link 0, and also the storage san \(10.50.0.9\) and Ceph/,
  );
  assert.match(
    foundIn(checkup, 'migration', 'warning'),
    /eno1 carries link 0, and also the migration network 10.50.0.0\/24/,
  );
  assert.deepEqual(ids(checked(proxmox({ datacenter: 'migration: network=10.60.0.0/24\n' }))), ['info one-link']);
});

test('the note on a shared card goes when the free link has the higher priority', () => {
  const members = listed().map((one) => ({
    ...one,
    addresses: [...one.addresses, { link: 1, address: `10.60.0.${one.nodeId}` }],
  }));
  const plain = newConf({ clusterName: 'payroll', transport: 'knet', nodes: members, secauth: 'on' });
  const hasNote = (conf: string): boolean =>
    ids(checked(proxmox({ datacenter: 'migration: network=10.50.0.0/24\n' }, { conf }), members)).includes(
      'info migration',
    );
  assert.deepEqual([plain, plain.replace('linknumber: 1', 'linknumber: 1\n    knet_link_priority: 9')].map(hasNote), [
    true,
    false,
  ]);
});

test('on our nodes a migration setting that would refuse, or has no effect, is named', () => {
  const found = (datacenter: string): string[] =>
    checked(() => ({ tree: [CONF, '0', '', '', datacenter].join('\f') }), listed(), {}, true)
      .findings.filter(({ id }) => id === 'migration-setting')
      .map(({ message, severity }) => `${severity}: ${message}`);
  assert.deepEqual(found('migration: network=10.60.0.0/24'), []);
  assert.match(
    found('migration: network=10.70.0.0/24').join(),
    /^warning: .* to db1, db2 and db3: there is no address/,
  );
  assert.match(found('migration: network=storage').join(), /^warning: .*write the network as a CIDR/);
  assert.match(found('migration_unsecure: 1').join(), /^info: .*has no effect/);
});

test('names in corosync.conf that do not resolve, mean loopback or differ are errors, and so is a host name on Proxmox VE a warning', () => {
  const names = [
    'ring1 127.0.1.1\nring2 10.0.0.2\nring3 10.0.0.3',
    'ring1 10.0.0.1\nring2 10.0.0.2\nring3',
    'ring1 10.0.0.1\nring2 10.0.9.2\nring3 10.0.0.3',
  ];
  const checkup = checked(
    (id) => ({ names: names[id - 1] ?? '' }),
    listed((id) => `ring${id}`),
  );
  assert.match(foundIn(checkup, 'local-address-loopback', 'error'), /ring1 .* loopback address on db1/);
  assert.match(foundIn(checkup, 'unresolvable', 'error'), /ring3 .* does not resolve on db2/);
  assert.match(foundIn(checkup, 'name-differs', 'error'), /ring2 .* another one on db3 than on db1/);
  assert.match(
    foundIn(checked(proxmox({}, { names: 'db2 127.0.1.1' })), 'local-address-loopback', 'warning'),
    /db2 .* on db2\. pve-cluster/,
  );
});

test('HA of Proxmox VE without a watchdog, disarmed, or with a token timeout that outlasts the watchdog', () => {
  assert.match(
    foundIn(checked(proxmox({ resources: 1 }, { proxmox: 'proxmox\n' })), 'no-fencing', 'error'),
    /watchdog-mux/,
  );
  const status = 'quorum OK\nfencing disarmed, resource mode: freeze (CRM watchdog released)\n';
  assert.match(
    foundIn(checked(proxmox({ resources: 1 }, { 'proxmox-ha': status })), 'no-fencing', 'warning'),
    /disarmed/,
  );
  const corosync = COROSYNC.replace('token (u32) = 1650', 'token (u32) = 30000').replace('= 1980', '= 36000');
  assert.match(
    foundIn(checked(proxmox({ resources: 1 }, { corosync })), 'token-long', 'error'),
    /for 66 s.* after 60 s/,
  );
  assert.ok(!ids(checked(proxmox({}, { corosync }))).includes('error token-long'));
});

test('Pacemaker without fencing, with a device that does not run, and with a node that no device names', () => {
  const [cib, monitor] = [recorded('pacemaker/mixed-cib.xml'), recorded('pacemaker/mixed-monitor.xml')];
  const withCib = (text: string): Checkup => checked(() => ({ pacemaker: `${text}\f${monitor}` }));
  assert.match(foundIn(withCib(cib), 'no-fencing', 'error'), /stonith-enabled is false/);
  const enabled = cib.replace('name="stonith-enabled" value="false"', 'name="stonith-enabled" value="true"');
  assert.match(foundIn(withCib(enabled), 'no-fencing', 'warning'), /The fence device f1 does not work/);
  const device = /<primitive id="f1"[^]*?<\/primitive>/;
  assert.match(foundIn(withCib(enabled.replace(device, '')), 'no-fencing', 'error'), /no way to fence/);
  const other =
    '<primitive id="f1" class="stonith" type="fence_ipmilan"><instance_attributes><nvpair name="pcmk_host_list" value="other"/></instance_attributes></primitive>';
  assert.match(foundIn(withCib(enabled.replace(device, other)), 'no-fencing', 'error'), /Pacemaker cannot fence \w+/);
  const mapped = other.replace('pcmk_host_list" value="other', 'pcmk_host_map" value="PVE1=1');
  assert.ok(!ids(withCib(enabled.replace(device, mapped))).includes('error no-fencing'));
  const templated = `${other.replaceAll('primitive', 'template').replace('"f1"', '"ipmi"')}<primitive id="f1" template="ipmi"/>`;
  assert.match(foundIn(withCib(enabled.replace(device, templated)), 'no-fencing', 'error'), /cannot fence \w+/);
});

test('a pause is a warning for a day, retransmits while they last, and a disk before it is full', () => {
  const paused = (agoMs: number): Checkup =>
    checked(() => ({
      corosync: `${COROSYNC}stats.schedmiss.0.delay (flt) = 10399.5\nstats.schedmiss.0.timestamp (u64) = ${NOW_MS - agoMs}\n`,
    }));
  assert.match(foundIn(paused(60_000), 'token-short', 'warning'), /paused for 10.4 s/);
  assert.equal(paused(2 * 86_400_000).verdict, 'healthy');
  assert.match(
    foundIn(
      checked(() => ({ corosync: `${COROSYNC}retransmits.1 (u64) = 30\nretransmits.2 (u64) = 47\n` })),
      'retransmits',
      'warning',
    ),
    /rising by 17 a second/,
  );
  const withFree = (blocks: number): Checkup =>
    checked((id) => (id === 2 ? { disks: `64768 4096 1000000 ${blocks} 9000 800 rw /var/lib/corosync` } : {}));
  assert.match(foundIn(withFree(0), 'disk-full', 'warning'), /^On db2, the disk of \/var\/lib\/corosync is full/);
  assert.match(foundIn(withFree(20_000), 'disk-low', 'warning'), /78 of 3906 MiB/);
  assert.equal(withFree(100_000).verdict, 'healthy');
});

test('a link flaps only as often as no restart and no pause explains', () => {
  const end = (nodeId: number, downs: number, more: Partial<LinkEnd> = {}): LinkEnd => ({
    nodeId,
    name: `db${nodeId}`,
    links: [{ peer: 3 - nodeId, link: 0, downs }],
    pauses: [],
    runsForS: 600,
    returnsOf: () => 0,
    ...more,
  });
  const found = (...ends: LinkEnd[]): string[] =>
    flappingLinks(
      ends,
      (id) => `db${id}`,
      () => false,
    ).map(({ severity }) => severity);
  const pauses = [1, 2, 3].map((atMs) => ({ atMs, ms: 10_000 }));
  assert.deepEqual(found(end(1, 3), end(2, 3)), ['warning']);
  assert.deepEqual(found(end(1, 9), end(2, 0)), []);
  assert.deepEqual(found(end(1, 3), end(2, 3, { pauses })), []);
  assert.deepEqual([found(end(1, 3)), found(end(1, 3, { returnsOf: () => 3 }))], [['warning'], []]);
  assert.deepEqual(found(end(1, 3, { runsForS: 9e6 }), end(2, 3, { runsForS: 9e6 })), ['info']);
});

test('machines that a node cannot run are found, also before its upgrade to Debian 13', () => {
  const machines = {
    100: ['bios: ovmf', 'efidisk0: local:100/vm-100-disk-1.raw,size=128K'],
    101: ['bios: ovmf', 'efidisk0: local:101/vm-101-disk-1.raw,size=528K', 'cpu: EPYC-Rome'],
    102: ['machine: pc-i440fx-2.3'],
    103: ['ostype: win10'],
    104: ['cpu: EPYC-Rome-v2'],
  };
  const files = Object.entries(machines)
    .flatMap(([vmid, lines]) => lines.map((line) => `local/qemu-server/${vmid}.conf:${line}\n`))
    .join('');
  const found = (...releases: number[]): string[] =>
    checked(
      (id) => ({
        'vm-support': `${recorded(`vm-support-debian-${releases[id - 1]}.txt`)}features aes\n`,
        files: id === 1 ? files : '',
      }),
      listed(),
      {},
      true,
    ).findings.flatMap(({ id, message, severity }) => (/^(?:vm|debian)-/.test(id) ? `${severity}: ${message}` : []));
  assert.deepEqual(found(12, 12, 12), [
    'error: VM 104 cannot start, because of cpu.',
    'warning: VM 100 will not start after an upgrade to Debian 13, because of efidisk0.',
    'warning: VM 102 will get another machine type on Debian 13, and cannot migrate there while running.',
    'info: Windows in VM 103 may see other hardware after an upgrade to Debian 13.',
    'info: VM 104 cannot migrate to all nodes, because of cpu.',
  ]);
  assert.deepEqual(found(13, 12, 12), [
    'error: VM 100 cannot start, because of efidisk0.',
    'info: VM 104 cannot migrate to all nodes, because of cpu.',
  ]);
});
