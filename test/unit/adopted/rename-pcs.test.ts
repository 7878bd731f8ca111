/** The rules and the job of a rename with pcs. The CIBs and files are written for these tests. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { formatEdits, sortUses } from '../../../agent/core/changes/rename/name-uses.ts';
import {
  checkPcsRename,
  findCibUses,
  listConfirmations,
} from '../../../electron/host/drivers/pacemaker/pcs/rename-rules.ts';
import { readRenameStatus, renameHost, stageEdits } from '../../../electron/host/drivers/pacemaker/pcs/rename-rules.ts';
import { whyPcsCannotRename, type PcsRenameFacts } from '../../../electron/host/drivers/pacemaker/pcs/rename-rules.ts';
import { RENAME_PCS_SHELL } from '../../../electron/host/node-scripts/scripts.ts';
import { FakeNode, formatConf, withFailingStep } from './fake-node.ts';

const NAMES = { from: 'old', to: 'new', addresses: ['192.0.2.2'] };

const formatDevice = (settings: Readonly<Record<string, string>>): string =>
  `<primitive id="power" class="stonith"><instance_attributes id="set">${Object.entries(settings)
    .map(([name, value]) => `<nvpair id="${name}" name="${name}" value="${value}"/>`)
    .join('')}</instance_attributes></primitive>`;
const findUses = (elements: string) => findCibUses(`<configuration>${elements}</configuration>`, 'old');
const readStatus = (elements: string) => readRenameStatus(`<pacemaker-result>${elements}</pacemaker-result>`);

function listRefusals(facts: Partial<PcsRenameFacts>): string {
  const plain = { uses: findUses(''), status: readStatus(''), resolved: [], sbdDevices: [], dependents: [] };
  return checkPcsRename({ rename: NAMES, addresses: ['192.0.2.2'], ...plain, ...facts })
    .map(({ detail }) => detail)
    .join(' ');
}

test('the pcs of Debian 12 and 13 is refused with the versions that can rename a node', () => {
  for (const version of ['0.11.5', '0.12.0'])
    assert.equal(
      whyPcsCannotRename('old', `${version}\nbooth cluster.config.uuid cluster.rename node.add node.attributes`),
      `old has pcs ${version}, but the commands "pcs cluster node rename-corosync" and "rename-cib" require pcs 0.12.3 or later (0.11.12 in the 0.11 series). Upgrade pcs, or remove the node, rename the host, and join it again.`,
    );
  assert.match(whyPcsCannotRename('old', 'sh: 1: pcs: not found') ?? '', /fails on old: sh: 1: pcs: not found$/);
  assert.equal(whyPcsCannotRename('old', '0.11.9\ncluster.node.rename-cib cluster.node.rename-corosync'), null);
});

test('the elements that pcs renames are told from the others', () => {
  const { following, others } = findUses(`<nodes><node id="2" uname="old"/></nodes>
    ${formatDevice({ pcmk_host_map: 'peer:1;old:2', ip: 'old-ipmi' })}
    <nvpair id="mail" name="server" value="old.example.com"/>
    <rsc_location id="home" node="old"/><rsc_location id="old" node="older"/>
    <rule id="rule"><expression id="uname" attribute="#uname" value="old"/></rule>
    <fencing-level id="level" target="old"/>`);
  assert.deepEqual([following, others], [['pcmk_host_map', 'home', 'uname', 'level'], ['mail']]);
});

test('hosts that Pacemaker reads and pcs would miss must be rewritten first', () => {
  const refuse = (settings: Record<string, string>) => listRefusals({ uses: findUses(formatDevice(settings)) });
  assert.match(refuse({ pcmk_host_list: 'peer old' }), /pcs stonith update power pcmk_host_list=peer,old$/);
  assert.match(refuse({ pcmk_host_list: 'peer,OLD' }), /pcmk_host_list=peer,old$/);
  assert.match(refuse({ pcmk_host_map: 'peer:1 old=2,3' }), /'pcmk_host_map=peer:1;old:2,3'$/);
  assert.equal(refuse({ pcmk_host_list: 'peer,old', pcmk_host_map: 'peer:1;old:2' }), '');
});

test('fencing that may depend on the old name needs a confirmation', () => {
  const confirm = (elements: string) => listConfirmations(NAMES, findUses(elements)).map(({ id }) => id);
  assert.deepEqual(confirm(formatDevice({})), ['outage', 'fencing']);
  assert.deepEqual(confirm(formatDevice({ pcmk_host_list: 'old' })), ['outage', 'fencing']);
  assert.deepEqual(confirm(formatDevice({ pcmk_host_list: 'peer' })), ['outage']);
  assert.deepEqual(confirm(formatDevice({ pcmk_host_map: 'old:2' })), ['outage']);
  assert.deepEqual(confirm('<fencing-level id="level" target-pattern="ol.*"/>'), ['outage', 'fencing-levels']);
});

test('a name in use, unmanaged resources, sbd and DRBD block the rename', () => {
  assert.equal(listRefusals({ resolved: ['192.0.2.2', '127.0.1.1'] }), '');
  assert.match(listRefusals({ resolved: ['192.0.2.9'] }), /^new resolves to 192\.0\.2\.9/);
  assert.match(listRefusals({ status: readStatus('<nodes><node name="New"/></nodes>') }), /already has a node/);
  for (const element of [
    'cluster_options maintenance-mode="true"',
    'node maintenance="true"',
    'resource managed="false"',
  ])
    assert.match(listRefusals({ status: readStatus(`<${element}/>`) }), /maintenance mode/);
  assert.match(listRefusals({ sbdDevices: ['/dev/sdb'] }), /^sbd has a slot/);
  const dependents = [
    { path: '/etc/default/sbd', line: 'SBD_OPTS="-n old"' },
    { path: '/etc/drbd.d/web.res', line: '  on old {' },
    { path: '/etc/drbd.conf', line: 'threshold 1; # the old value' },
  ];
  assert.match(listRefusals({ dependents }), /^old is named in \/etc\/default\/sbd and \/etc\/drbd\.d\/web\.res,/);
});

test('a node that is in standby already stays there', () => {
  const { active } = readStatus('<nodes><node name="old" standby="false"/><node name="peer" standby="true"/></nodes>');
  assert.deepEqual(active, ['old']);
});

test('the host name follows only if it is the name of the node', () => {
  assert.deepEqual(
    ['old', 'old.example.com', 'older'].map((hostname) => renameHost(hostname, NAMES)),
    ['new', 'new.example.com', null],
  );
  assert.equal(renameHost('old.example.com', { from: 'old.example.com', to: 'new.example.com' }), 'new.example.com');
  assert.equal(renameHost('old.example.com', { from: 'old', to: 'old.example.com' }), null);
});

const CONF = '/etc/corosync/corosync.conf';
const BEFORE = formatConf(['peer', 1], ['old', 2]);
const AFTER = formatConf(['peer', 1], ['new', 2]);
const HOSTS_LINE = '192.0.2.2 old.example.com old # rack 2';
const CHANGES = /^pcs (?!cluster corosync)/;

/** `failing`: a pattern of the shell for the arguments with which pcs fails. */
function openNode(context: TestContext, failing = 'none', files: Record<string, string> = {}): FakeNode {
  const edits = stageEdits(sortUses([{ path: '/etc/hosts', line: HOSTS_LINE }], NAMES).edits);
  const node = new FakeNode(context, {
    '/job/settings': 'old=old new=new new_hostname=new\n',
    '/job/peers': 'peer\n',
    '/job/active': 'old\n',
    '/job/edits.done': formatEdits(edits.done),
    '/job/edits.undone': formatEdits(edits.undone),
    '/etc/hostname': 'old\n',
    '/etc/hosts': `${edits.add[0]?.next}\n`,
    '/var/lib/pcsd/known-hosts': '"old": {}, "new": {}',
    [CONF]: BEFORE,
    '/run/peer.conf': BEFORE,
    '/run/renamed.conf': AFTER,
    ...files,
  });
  node.fake(
    'pcs',
    `case $* in ${failing}) exit 1 ;;
  *rename-corosync*) cp /run/renamed.conf ${CONF}; cp ${CONF} /run/peer.conf ;;
  'cluster corosync peer') cat /run/peer.conf ;;
esac`,
  );
  node.fake('crm_mon', `sed -n 's/.*name: \\(.*\\)/<node name="\\1" online="true" pending="false"/p' ${CONF}`);
  return node;
}

test('the job completes the rename after a crash, and does not stop the cluster again', (context) => {
  const node = openNode(context, 'none', { '/run/crash-after': '/etc/hostname\n' });
  assert.equal(node.runJob(RENAME_PCS_SHELL), 'crashed');
  assert.deepEqual(node.takeCalls(CHANGES), [
    'pcs node standby --all --wait=1800',
    'pcs cluster stop --all',
    'pcs cluster node rename-corosync old new',
  ]);
  assert.equal(node.runJob(RENAME_PCS_SHELL), 'done', node.log);
  assert.doesNotMatch(node.log, /^Failed: /m);
  assert.deepEqual(node.takeCalls(CHANGES), [
    'pcs cluster start --all',
    'pcs cluster node rename-cib old new',
    'pcs node unstandby new',
    'pcs host deauth old',
  ]);
  assert.deepEqual(
    [node.read('/etc/hostname'), node.read('/etc/hosts')],
    ['new\n', '192.0.2.2 new.example.com new # rack 2\n'],
  );
});

test('the job starts the cluster under the old name when pcs cannot write corosync.conf', (context) => {
  const node = openNode(context, "*rename-corosync* | 'cluster sync'");
  assert.equal(node.runJob(RENAME_PCS_SHELL), 'undone', node.log);
  assert.equal(node.read('/run/calls')?.match(/rename-corosync/g)?.length, 3);
  assert.deepEqual(node.takeCalls(CHANGES).slice(-3), [
    'pcs cluster start --all',
    'pcs node unstandby old',
    'pcs host deauth new',
  ]);
  assert.deepEqual([node.read('/etc/hostname'), node.read('/etc/hosts')], ['old\n', `${HOSTS_LINE}\n`]);
});

test('the job changes nothing if the other nodes have got another corosync.conf meanwhile', (context) => {
  const node = openNode(context, 'none', { '/job/mark.begun': '', '/run/peer.conf': formatConf(['peer', 1]) });
  assert.equal(node.runJob(RENAME_PCS_SHELL), 'stuck');
  assert.match(node.log, /peer has another corosync\.conf/);
  assert.deepEqual(node.takeCalls(CHANGES), []);
});

const BOTH_ACTIVE = { '/job/active': 'old\npeer\n', '/run/fault': '' };

for (const [title, outcome, active] of [
  ['Put all nodes in standby', 'undone', 'old peer'],
  ['Stop the cluster', 'undone', 'old peer'],
  ['Write the new name to corosync.conf', 'undone', 'old peer'],
  ['Set the host name', 'stuck', 'new peer'],
  ['Wait until all nodes are online', 'done', 'new peer'],
  ['Rename the node in the CIB', 'stuck', 'peer'],
  ['Remove the pcsd token for old', 'done', 'new peer'],
  ['Remove old from the files of this node', 'done', 'new peer'],
] as const)
  test(`the cluster runs again when "${title}" fails`, (context) => {
    const node = openNode(context, 'none', BOTH_ACTIVE);
    const script = withFailingStep(RENAME_PCS_SHELL, title);
    assert.equal(node.runJob(script), outcome, node.log);
    assert.ok(node.log.includes(`Failed: ${title}`), node.log);
    assert.deepEqual(node.takeCalls(/^pcs (cluster st|node \w*standby)/).slice(-2), [
      'pcs cluster start --all',
      `pcs node unstandby ${active}`,
    ]);
    if (outcome !== 'stuck') return;
    node.remove('/run/fault');
    assert.equal(node.runJob(script), 'done', node.log);
    assert.equal(node.read('/etc/hostname'), 'new\n');
    assert.deepEqual(
      node.takeCalls(/cluster stop|unstandby/),
      active === 'peer' ? ['pcs node unstandby new peer'] : [],
    );
  });

test('a name that hostname(1) refuses does not reach /etc/hostname, and the old name still resolves', (context) => {
  const node = openNode(context);
  node.fake('hostname', 'exit 1');
  assert.equal(node.runJob(RENAME_PCS_SHELL), 'stuck');
  assert.equal(node.read('/etc/hostname'), 'old\n');
  assert.match(node.read('/etc/hosts') ?? '', / old /);
});

test('a node that pcs does not know leaves only itself in standby', (context) => {
  const node = openNode(context, "'node unstandby new'*", BOTH_ACTIVE);
  assert.equal(node.runJob(RENAME_PCS_SHELL), 'stuck');
  assert.ok(node.takeCalls(/unstandby/).includes('pcs node unstandby peer'));
});

test('the node takes the file of its peer when pcs has renamed it on only one of them', (context) => {
  for (const [own, theirs, outcome] of [
    [AFTER, BEFORE, 'undone'],
    [BEFORE, AFTER, 'done'],
  ] as const) {
    const node = openNode(context, 'none', { '/job/mark.begun': '', [CONF]: own, '/run/peer.conf': theirs });
    assert.equal(node.runJob(RENAME_PCS_SHELL), outcome, node.log);
    assert.equal(node.read(CONF), theirs);
    assert.deepEqual(node.takeCalls(/^pcs cluster st/), ['pcs cluster stop --force', 'pcs cluster start --all']);
  }
});

test('the other nodes start without the one that has missed the new name', (context) => {
  const node = openNode(context, 'none', { '/job/peers': 'peer\nlate\n', '/run/late.conf': BEFORE });
  node.fake(
    'pcs',
    `case $* in 'cluster sync') exit 1 ;;
  *rename-corosync*) cp /run/renamed.conf ${CONF}; cp ${CONF} /run/peer.conf; exit 1 ;;
  'cluster corosync '*) cat "/run/$3.conf" ;;
esac`,
  );
  assert.equal(node.runJob(RENAME_PCS_SHELL), 'stuck');
  assert.deepEqual(node.takeCalls(/cluster start|unstandby/), ['pcs cluster start new peer', 'pcs node unstandby new']);
  assert.match(node.log, /^late stayed stopped .* "pcs cluster sync"/m);
});

test('the job starts the cluster when no peer shows its file, and changes the CIB only if they come online', (context) => {
  const node = openNode(context, "'cluster corosync'*", { '/job/mark.begun': '', [CONF]: AFTER });
  node.fake('crm_mon', '');
  assert.equal(node.runJob(RENAME_PCS_SHELL), 'stuck');
  assert.deepEqual(node.takeCalls(CHANGES), ['pcs cluster start --all']);
});
