/** Tests the health check of sbd, of Pacemaker's fencing and of the operating systems. The dump is that of sbd 1.5.2. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checked, CONF, ids, listed, recorded, type Answers } from './checked-cluster.ts';

const dump = (watchdogS = 15, msgwaitS = 30, uuid = '3b959396-eaad-4f75-881a-96ae58392aa8'): string => `disk /dev/sdb
==Dumping header on disk /dev/sdb
Header version     : 2.1
UUID               : ${uuid}
Number of slots    : 255
Sector size        : 512
Timeout (watchdog) : ${watchdogS}
Timeout (allocate) : 2
Timeout (loop)     : 1
Timeout (msgwait)  : ${msgwaitS}
==Header on disk /dev/sdb is dumped
`;

const NODES = [1, 2, 3].map((id) => `<node name="db${id}" id="${id}" online="true" type="member"/>`);

type Pairs = Readonly<Record<string, string>>;
const toXml = (pairs: Pairs): string =>
  Object.entries(pairs)
    .map(([name, value]) => `<nvpair id="${name}" name="${name}" value="${value}"/>`)
    .join('');

interface Setup {
  readonly settings?: string;
  /** The lines that follow the settings in the answer. */
  readonly details?: string;
  readonly properties?: Pairs;
  readonly device?: Pairs;
  readonly more?: Answers;
}

function answersOf({
  details = dump(),
  device = {},
  more,
  properties,
  settings = 'SBD_DEVICE=/dev/sdb',
}: Setup): Answers {
  const set = toXml({ 'stonith-timeout': '150', ...properties });
  return {
    running: 'corosync\npacemakerd\nsbd\n',
    monitor: `<pacemaker-result><summary><current_dc present="true" name="db1" with_quorum="true"/></summary>
<nodes>${NODES.join('')}</nodes><resources>
<resource id="fence" resource_agent="stonith:fence_sbd" role="Started" active="true" managed="true"><node name="db1"/></resource></resources></pacemaker-result>`,
    sbd: `sbd-runs\nsbd-enabled\nsbd-file\n${settings}\n`,
    'sbd-details': `${settings}\nstart-timeout 1min 30s\n${details}`,
    cib: `<cib><configuration><crm_config><cluster_property_set id="cib-bootstrap-options">${set}</cluster_property_set></crm_config><nodes/>
<resources><primitive id="fence" class="stonith" type="fence_sbd"><instance_attributes id="a">${toXml(device)}</instance_attributes></primitive></resources>
<constraints/></configuration><status/></cib>`,
    ...more,
  };
}

const USUAL = ids(checked(() => answersOf({})));
const listNew = (setupOf: (id: number) => Setup, members = listed()): string[] =>
  ids(checked((id) => answersOf(setupOf(id)), members)).filter((id) => !USUAL.includes(id));

const DISKLESS = { settings: 'SBD_WATCHDOG_TIMEOUT=15', details: '' };
const host = (text: string): Setup => ({ more: { 'host-settings': text } });

test('a cluster with an sbd disk as crmsh sets it up has no finding on fencing', () => {
  assert.deepEqual(USUAL, ['info one-link']);
});

test('a fault that all nodes share is found', () => {
  const cases: Readonly<Record<string, Setup>> = {
    'warning sbd-ignores-pacemaker': { settings: 'SBD_DEVICE=/dev/sdb\nSBD_PACEMAKER=no' },
    'warning sbd-msgwait': { details: dump(15, 20) },
    'warning sbd-disk-count': { details: dump().repeat(4) },
    'warning sbd-start-timeout': { settings: 'SBD_DEVICE=/dev/sdb\nSBD_DELAY_START=120' },
    'warning watchdog-missing': { details: `watchdog missing\n${dump()}` },
    'warning watchdog-not-at-boot': { details: `watchdog softdog-until-reboot\n${dump()}` },
    'info watchdog-softdog': { details: `watchdog softdog\n${dump()}` },
    'warning watchdog-wait': { ...DISKLESS, properties: { 'stonith-watchdog-timeout': '20' } },
    'warning fencing-timeout': { properties: { 'stonith-timeout': '30s' } },
    'info fencing-timeout': { properties: { 'stonith-timeout': '50' } },
    'warning quorum-ignored': { properties: { 'no-quorum-policy': 'ignore' } },
    'warning dlm-quorum-policy': { more: { running: 'corosync\npacemakerd\ndlm_controld\n' } },
    'warning fence-option': { device: { method: 'cycle' } },
    'info sbd-start-delay': host('platform vm\ntime-service chrony\n'),
    'info time-service': host('platform metal\n'),
    'warning unsupported-version': { more: { packages: 'pacemaker 1.1.24-1 install ok installed\n' } },
    'info corosync-defect': { more: { packages: 'corosync 3.1.9-pve2 install ok installed\n' } },
  };
  for (const [id, setup] of Object.entries(cases))
    assert.deepEqual(
      listNew(() => setup),
      [id],
    );
});

test('a node that differs from the others is found', () => {
  const usual = host('architecture x86_64\nutc-offset +0000\n');
  const cases: Readonly<Record<string, Setup>> = {
    'warning sbd-inactive': { more: { sbd: 'sbd-file\nSBD_DEVICE=/dev/sdb\n' } },
    'warning sbd-settings-differ': { settings: 'SBD_DEVICE=/dev/sdb\nSBD_STARTMODE=clean' },
    'warning sbd-disk-unreadable': { details: 'disk /dev/sdb\n==Dumping header on disk /dev/sdb\n' },
    'warning sbd-disks-differ': { details: dump(15, 30, 'another') },
    'info time-zones': host('utc-offset +0100\n'),
    'info mixed-architecture': host('architecture aarch64\n'),
  };
  for (const [id, odd] of Object.entries(cases))
    assert.deepEqual(
      listNew((node) => (node === 3 ? odd : usual)),
      [id],
    );
});

test('versions and interface names that differ between the nodes are noted', () => {
  const installed = (name: string, version: string): string => `${name} ${version} install ok installed\n`;
  const cases: Readonly<Record<string, (isOdd: boolean, id: number) => Answers>> = {
    'info mixed-sbd': (isOdd) => ({ packages: installed('sbd', isOdd ? '1.5.1-1' : '1.5.2-1') }),
    'info mixed-knet': (isOdd) => ({ packages: installed('libknet1', isOdd ? '1.25-1' : '1.31-1') }),
    'info mixed-distribution': (isOdd, id) => ({ system: `db${id}\n`, os: `Debian GNU/Linux ${isOdd ? 12 : 13}` }),
    'info nic-names': (isOdd, id) => ({
      addresses: `2: ${isOdd ? 'eno1' : 'vmbr0'}    inet 10.243.114.${id}/24 scope global`,
    }),
  };
  for (const [id, answer] of Object.entries(cases))
    for (const odd of [0, 3])
      assert.equal(listNew((node) => ({ more: answer(node === odd, node) })).includes(id), odd === 3, id);
});

test('on Proxmox VE, the address of a host name must be on one interface only', () => {
  const isFound = (second: string): boolean =>
    ids(
      checked((id) => ({
        'tree-mount': '/dev/fuse /etc/pve fuse rw 0 0',
        packages: 'pve-cluster 9.1.6 install ok installed\n',
        addresses: `4: vmbr0    inet 10.243.114.${id}/24 scope global vmbr0\n3: eno2    inet ${second}.${id}/24 scope global eno2`,
        names: `db${id} 10.243.114.${id}\n`,
      })),
    ).includes('warning host-name-address');
  assert.deepEqual([isFound('10.60.0'), isFound('10.243.114')], [false, true]);
});

test('quorum settings that do not fit the fencing are found', () => {
  const pair = CONF.replace(/ {2}node \{[^}]*db3[^}]*\}\n/, '').replace('votequorum', '$&\n  two_node: 1');
  const ofPair = (setup: Setup): string[] => listNew(() => ({ ...setup, more: { conf: pair } }), listed().slice(0, 2));
  assert.ok(ofPair({}).includes('info fence-race'));
  assert.ok(!ofPair({ device: { pcmk_delay_max: '30s' } }).includes('info fence-race'));
  assert.ok(ofPair(DISKLESS).includes('warning sbd-tie-breaker'));

  const device = 'device {\nmodel: net\nnet {\nhost: q\nalgorithm: lms\n}\nheuristics {\nmode: on\n}\n}';
  const more = { conf: CONF.replace('votequorum', `$&\n${device}`), 'host-settings': 'missing-heuristic /bin/up\n' };
  const found = listNew(() => ({ ...DISKLESS, more }));
  for (const id of ['warning sbd-qdevice-timeout', 'warning heuristics-missing']) assert.ok(found.includes(id), id);
});

test('a node that only Pacemaker still knows is found', () => {
  const monitor = recorded('pacemaker/mixed-monitor.xml').replace(/(<node name="[^"]*" id=")1"/, '$19"');
  assert.ok(listNew(() => ({ more: { monitor } })).includes('warning manager-nodes'));
});
