/** Opens reports and status output. Each may say less than the full capture of the same moment, and never anything else. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import { readCfgTool } from '../../../agent/core/read-host/observation/read-tools.ts';
import type { CaptureFile, ClusterView } from '../../../electron/host/api.ts';
import { clustersOf, openApp, readSample } from '../app/capture-samples.ts';
import { CRM_REPORT, CUT_OFF, HEALTHY, MAJORITY, outputOf, PROXMOX, PCS, PVEREPORT } from './sent-texts.ts';
import { sosReportOf, withPrompt, type Output } from './sent-texts.ts';

const toFiles = (texts: Readonly<Record<string, string>>): CaptureFile[] =>
  Object.entries(texts).map(([name, text]) => ({ name, text }));

const listFindings = ({ checkup, health }: ClusterView) => [
  ...health.checks.flatMap(({ results }) => results.flatMap(({ finding }) => finding ?? [])),
  ...(checkup.last?.findings ?? []),
];

async function review(context: TestContext, given: string | CaptureFile[]) {
  const { app } = openApp(context);
  const { clusterId } = await app.api.openCapture(typeof given === 'string' ? toFiles({ post: given }) : given);
  const [cluster = assert.fail('no cluster'), ...others] = clustersOf(app);
  assert.equal(cluster.checkup.error, null);
  return {
    app,
    clusterId,
    cluster,
    others,
    nodes: cluster.members
      .map(({ name, state, status }) => `${name} ${status.state === 'unknown' ? 'unknown' : state}`)
      .join(', '),
    label: cluster.health.label,
    faults: [...new Set(listFindings(cluster).map(({ id }) => id))].filter(
      (id) => !/^(unverified|state-unknown)$/.test(id),
    ),
    notes: app.snapshot().captures?.[0]?.partial?.notes.join(' '),
  };
}

const SUBSETS: readonly Output[][] = [
  ['quorum'],
  ['links'],
  ['quorum', 'links'],
  ['conf', 'links'],
  ['conf', 'quorum', 'links'],
];

for (const [sample, nodes] of Object.entries({ proxmox: HEALTHY, pacemaker: PCS }))
  test(`no part of the capture of ${sample} is healthy, has a repair, or has a fault that the whole lacks`, async (context) => {
    const whole = await review(context, readSample(sample));
    const members = whole.cluster.members.map(({ nodeId }) => nodeId);
    const texts = [nodes.slice(0, 1), nodes.slice(2), nodes].flatMap((some) => [
      ...SUBSETS.map((outputs) => toFiles({ post: some.map((node) => withPrompt(node, ...outputs)).join('') })),
      some.flatMap((node) => toFiles(sosReportOf(node))),
    ]);
    for (const files of texts) {
      const { app, cluster, clusterId, faults, label, others } = await review(context, files);
      assert.deepEqual([faults.filter((id) => !whole.faults.includes(id)), others], [[], []]);
      assert.ok(cluster.members.every(({ nodeId }) => members.includes(nodeId)));
      assert.ok(label !== 'Healthy' && !cluster.health.isSound, label);
      assert.deepEqual(
        cluster.health.checks.slice(1).filter(({ answer }) => answer === 'yes'),
        [],
      );
      assert.notEqual(cluster.capabilities.procedures.repair.unavailable, undefined);
      await assert.rejects(app.api.planRepair(clusterId, {}), /partial capture lacks the evidence/);
    }
  });

test('status output names only the nodes that it has, and counts the missing votes', async (context) => {
  const majority = await review(context, outputOf(MAJORITY, 'quorum'));
  assert.deepEqual([majority.nodes, majority.label], ['hp1 member, hp2 member', 'Degraded']);
  assert.match(
    listFindings(majority.cluster)
      .map(({ message }) => message)
      .join(),
    /1 of 3 expected votes is missing/,
  );
  await assert.rejects(majority.app.api.openConf(majority.clusterId), /no corosync\.conf/);

  const alone = await review(context, outputOf(CUT_OFF, 'quorum') + outputOf(CUT_OFF, 'conf'));
  assert.deepEqual(
    [alone.nodes, alone.label, alone.faults],
    ['hp1 unknown, hp2 unknown, hp3 member', 'No quorum on hp3', ['no-quorum']],
  );
  assert.equal((await alone.app.api.openConf(alone.clusterId)).file.text.trim(), outputOf(CUT_OFF, 'conf').trim());

  const links = await review(context, withPrompt(MAJORITY, 'links'));
  assert.deepEqual(
    [links.nodes, links.label, links.faults],
    ['hp1 unknown, node 2 unknown, node 3 unknown', 'Unknown', ['link-down']],
  );

  const both = await review(context, outputOf(CUT_OFF, 'quorum') + outputOf(MAJORITY, 'quorum'));
  assert.deepEqual(
    both.cluster.islands.map(({ nodeIds, quorate }) => `${nodeIds.join()} ${quorate}`),
    ['1,2 true', '3 false'],
  );
});

const eachLine = (change: (line: string) => string) => (text: string) => text.split('\n').map(change).join('\n');
const COPIES: Readonly<Record<string, (text: string) => string | Buffer>> = {
  quoted: eachLine((line) => `> > ${line}`.trimEnd()),
  indented: eachLine((line) => `    ${line}`.padEnd(120)),
  trimmed: eachLine((line) => line.trim().replace(/\s+/g, ' ')),
  'double-spaced': (text) => text.replaceAll('\n', '\n\n'),
  'no-break spaces': (text) => text.replaceAll('\t', '    ').replaceAll(' ', '\u00a0'),
  Markdown: (text) => `Any idea?\n\n\`\`\`console\n${text}\`\`\`\nThanks: Quorum is hard.`,
  'escaped Markdown': (text) => text.replace(/[_~#]/g, '\\$&'),
  BBCode: (text) => `[QUOTE="a, post: 1"][CODE=bash]${text.trim()}[/CODE][/QUOTE]`,
  Notepad: (text) => `\uFEFF${text.replaceAll('\n', '\r\n')}`,
  PowerShell: (text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le'),
};

test('a copy from a mail, a forum or Windows gives the same result', async (context) => {
  const summarize = async (bytes: string | Buffer) => {
    const { cluster, faults, nodes, notes } = await review(context, [
      { name: 'a', gzip: gzipSync(bytes).toString('base64') },
    ]);
    const unused = notes?.replace(/ ?Not used: "Any idea\?"; "Thanks: Quorum is hard\."\./, '');
    return [nodes, faults, unused, cluster.name, cluster.health.headline, cluster.links];
  };
  for (const text of [PVEREPORT, withPrompt(MAJORITY, 'quorum', 'links', 'conf') + withPrompt(CUT_OFF, 'quorum')]) {
    const expected = await summarize(text);
    for (const [name, copy] of Object.entries(COPIES)) assert.deepEqual(await summarize(copy(text)), expected, name);
  }
});

test('a pvereport has the cluster, its file and the addresses of its node', async (context) => {
  const { app, cluster, clusterId, faults, label, nodes } = await review(context, PVEREPORT);
  assert.deepEqual([nodes, label, faults], ['hp1 member, hp2 member, hp3 member', 'Quorate, health unknown', []]);
  assert.equal(cluster.adopted?.manager, 'proxmox');
  assert.match((await app.api.openConf(clusterId)).file.text, /^logging \{[^]*\}\n$/);
  const moved = await review(context, PVEREPORT.replace(/inet 10\.10\.10\./, 'inet 10.10.99.'));
  assert.match(
    listFindings(moved.cluster)
      .map(({ message }) => message)
      .join(),
    /10\.10\.10\.\d+/,
  );
  const stopped = await review(
    context,
    PVEREPORT.replace(outputOf(PROXMOX, 'quorum'), 'Cannot initialize CMAP service\n'),
  );
  assert.match(
    stopped.cluster.health.headline,
    /^Corosync is not running on hp1\. The files do not show the state of hp2 and hp3\./,
  );
  await assert.rejects(
    review(context, PVEREPORT.split('==== info about cluster')[0] ?? ''),
    /pvereport of hp1 has neither/,
  );
});

test('a pvereport beyond the limit of lines keeps its cluster, wherever its bulk is', async (context) => {
  const guests = Array.from(
    { length: 3000 },
    (_, id) => `# cat /etc/pve/qemu-server/${id}.conf\n${'cores: 2\n'.repeat(11)}`,
  );
  const filler = 'filler\n'.repeat(40_000);
  for (const bulk of [guests.join(''), `# lsblk --ascii\n${filler}`, filler]) {
    const { nodes, notes } = await review(context, PVEREPORT.replace('==== info', `${bulk}$&`));
    assert.equal(nodes, 'hp1 member, hp2 member, hp3 member');
    assert.match(notes ?? '', /the outputs of other commands/);
  }
});

test('a crm report has the members that Pacemaker names, and the node whose Corosync does not run', async (context) => {
  const { cluster, nodes } = await review(context, toFiles(CRM_REPORT));
  assert.deepEqual([nodes, cluster.adopted?.manager], ['hp1 member, hp2 member, hp3 absent', 'pacemaker']);
  assert.match(cluster.members[2]?.status.why ?? '', /^Corosync is not running/);
});

test('an old crm report without a nodelist has the nodes of its CIB, and lists the files that are not read', async (context) => {
  const conf = 'totem {\n  version: 2\n  interface {\n    ringnumber: 0\n    bindnetaddr: 10.10.10.0\n  }\n}\n';
  const files = { ...CRM_REPORT, 'report/corosync.conf': conf, 'report/hp1/dlm_dump.txt': 'none\n' };
  const { nodes, notes } = await review(context, toFiles(files));
  assert.deepEqual([nodes, notes], ['hp1 member, hp2 member, hp3 absent', 'Not used: dlm_dump.txt.']);
});

test('Pacemaker as a plugin of Corosync 1 runs without pacemakerd', async (context) => {
  const sysstats = CRM_REPORT['report/hp1/sysstats.txt'].replace('/usr/sbin/pacemakerd', '/usr/lib/heartbeat/crmd');
  const { faults } = await review(context, toFiles({ ...CRM_REPORT, 'report/hp1/sysstats.txt': sysstats }));
  assert.deepEqual(faults, (await review(context, toFiles(CRM_REPORT))).faults);
});

test('outputs that are cut off, or of different times, show no fault', async (context) => {
  const cut = await review(
    context,
    `${outputOf(PROXMOX, 'conf')}${outputOf(PROXMOX, 'quorum')
      .replace(/Nodes: .*\n/, '')
      .replace(/.*hp3.*\n/, '')}`,
  );
  assert.deepEqual([cut.label, cut.faults], ['Quorate, health unknown', []]);
  assert.match(cut.notes ?? '', /lacks rows/);

  const forced = outputOf(CUT_OFF, 'quorum')
    .replace(/(Expected votes: +|Highest expected: +|Quorum: +)\d.*/g, '$11')
    .replace(/(Quorate: +)No/, '$1Yes');
  assert.ok((await review(context, outputOf(MAJORITY, 'quorum') + forced)).faults.includes('split-brain'));
  const yesterday = await review(context, outputOf(MAJORITY, 'quorum') + forced.replace(/(Date: .*) \d{4}/, '$1 2020'));
  assert.ok(!yesterday.faults.includes('split-brain'));
  assert.match(yesterday.notes ?? '', /hp3 is older/);

  const snipped = await review(
    context,
    outputOf(PROXMOX, 'quorum') + outputOf(PROXMOX, 'conf').replace('quorum {', '(snip)'),
  );
  assert.deepEqual(snipped.faults, []);
});

test('the host that a node was before its join is a cluster of its own', async (context) => {
  const single =
    'root@new:~# pvecm status\nQuorum information\nNodes: 1\nNode ID: 0x00000001\nQuorate: Yes\nExpected votes: 1\nTotal votes: 1\nQuorum: 1\n';
  const { faults, others } = await review(context, withPrompt(PROXMOX, 'quorum') + single);
  assert.deepEqual([faults, others.length], [[], 1]);
});

test('further files complete a partial capture only when they are meant for it', async (context) => {
  const { app, open } = openApp(context);
  await open(outputOf(CUT_OFF, 'quorum'));
  await open(outputOf(MAJORITY, 'quorum'));
  const [first] = app.snapshot().captures ?? [];
  await app.api.openCapture(toFiles({ conf: outputOf(CUT_OFF, 'conf') }), first?.id);
  assert.deepEqual(
    clustersOf(app)
      .map(({ members }) => members.length)
      .sort(),
    [2, 3],
  );
});

test('corosync-cfgtool is read with -n, with -sb, and on udpu', () => {
  const states = (text: string, ids?: number[]): string[] =>
    readCfgTool(text, ids).flatMap(
      ({ fault, link, peers }) => fault ?? peers.map((peer) => `${link} ${peer.nodeId} ${peer.connected}`),
    );
  const byNode =
    'Local node ID 1, transport knet\nnodeid: 5 reachable\n   LINK: 0 udp (10.0.0.1->10.0.0.5) enabled connected mtu: 1397\n   LINK: 1 udp (10.1.0.1->10.1.0.5) enabled mtu: 1397\n';
  assert.deepEqual(states(byNode), ['0 5 true', '1 5 false']);
  const brief = 'Local node ID 2, transport knet\nLINK ID 0 udp\n\taddr\t= 10.0.0.2\n\tstatus\t= 3n1\n';
  assert.deepEqual(
    [states(brief, [1, 2, 7]), states(brief, [2, 3, 4]), states(brief)],
    [['0 1 true', '0 7 false'], [], []],
  );
  assert.deepEqual(states(brief.replace('3n1', 'OK')), []);
});
