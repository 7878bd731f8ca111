/** The search of the manual. The queries are model-written, in the style of thread titles in Proxmox VE and Pacemaker forums. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSources } from '../../../agent/cli/manual/manual.ts';
import { htmlPage, type Product } from '../../../renderer/features/help/manual-plugin.ts';
import { listPassages, searchManual, type Passage } from '../../../renderer/features/help/manual-search.ts';

const QUERIES: Readonly<Record<string, string>> = {
  'change-address': `change ip address; changing the IP of a cluster node; move cluster to a new subnet; new ip range for all nodes
    renumber nodes; change management ip proxmox`,
  'split-brain': `split brain; split-brain after network outage; both nodes think they are master; vm running on two nodes at once
    cluster split into two partitions; resource active on both nodes`,
  'failed-fencing': `stonith failed; unclean; node UNCLEAN (offline); fencing failed no such device; pending fencing action
    resources not failing over when node loses power; fence_ipmilan timeout; ha stuck in fence state`,
  'set-up-fencing': `stonith-enabled=false; configure stonith; add ipmi fence device; no stonith resources have been defined`,
  'lost-quorum': `no quorum; cluster not ready - no quorum? (500); lost quorum after power outage; /etc/pve is read-only
    pvecm expected 1; activity blocked; partition WITHOUT quorum; corosync won't start after editing the config`,
  'rename-node': `rename host; change hostname of a cluster node; renaming a pve node; wrong node name`,
  'failure-drill': `test failover; failure drill; test fencing; pull the plug`,
  'off-node': `wake on lan; node powered off most of the time; shut down one node to save power; cold spare node`,
  'shut-down-cluster': `shut down the whole cluster; power off all nodes; ups shutdown; cold start after power work`,
  'replace-node': `delnode; remove dead node from cluster; deleted node still shows in the GUI; replace failed server
    decommission a node`,
  'add-node': `add node; join cluster; add a third server to the cluster; cluster join failed; pcs cluster node add`,
  'join-with-guests': `this host already contains virtual guests; join cluster with existing VMs; add node without losing containers
    vmid conflict when joining`,
  'add-qdevice': `qdevice; 2 node cluster; raspberry pi as third vote; qnetd setup; tie breaker for two nodes; qdevice not voting`,
  'add-link': `add second ring; redundant corosync link; ring1_addr; corosync fallback network`,
  'move-network': `separate cluster network; move corosync to a dedicated nic; corosync on its own vlan`,
  'token-timeout': `token timeout; increase totem token; token has not been received; a processor failed, forming new configuration
    edit corosync.conf safely; nodes reboot during backup`,
  'encrypted-knet': `udpu to knet; enable corosync encryption; upgrade to corosync 3.2; Invalid transport type`,
  'design-file': `validate corosync.conf; corosync.conf example; check config syntax`,
  'build-cluster': `create a new cluster; first cluster; two-node cluster from scratch; pcs cluster setup`,
  connect: `connect to my proxmox cluster; getting started; manage existing pacemaker cluster`,
};

const sources = readSources();
const passages = listPassages(new Map([...sources].map(([page, markdown]) => [page, htmlPage(markdown)])));

test('each guide is among the first three results for the words that administrators use', () => {
  const guides = [...sources.keys()].filter((page) => page.startsWith('guides/'));
  assert.deepEqual(
    Object.keys(QUERIES)
      .map((name) => `guides/${name}.md`)
      .sort(),
    guides,
  );
  const missed = Object.entries(QUERIES).flatMap(([name, queries]) =>
    queries.split(/[;\n] */).flatMap((query) => {
      const pages = searchManual(passages, query)
        .slice(0, 3)
        .map(({ page }) => page);
      return pages.includes(`guides/${name}.md`) ? [] : `${query}: ${pages.join(', ')}`;
    }),
  );
  assert.deepEqual(missed, []);
});

const SYMPTOMS: readonly (readonly [Product, string, string])[] = [
  ['proxmox', 'two node cluster one node down cannot start vm', 'guides/lost-quorum.md#'],
  ['proxmox', 'uninstall', 'installing.md#uninstall'],
  ['proxmox', 'unexpected reboot', 'incidents.md#'],
  ['proxmox', 'all nodes suddenly rebooted', 'incidents.md#'],
  ['proxmox', 'node has a grey question mark', 'recovery.md#faults-of-a-proxmox-ve-node'],
  ['proxmox', 'ipcc_send_rec failed: Connection refused', 'recovery.md#faults-of-a-proxmox-ve-node'],
  ['proxmox', 'knet link down no active links', 'network.md#network-test'],
  ['proxmox', 'upgrade cluster without downtime', 'rolling.md#'],
  ['proxmox', 'reinstalled node same name', 'recovery.md#a-rebuilt-node'],
  ['pacemaker', 'resource stopped and will not start', 'health-check.md#ha-guests-and-pacemaker-resources'],
  ['pacemaker', 'node does not rejoin after reboot', 'recovery.md#repair-a-cluster'],
  ['pacemaker', 'which ports to open', 'network.md#ports'],
];

/** Titles of public posts in the Proxmox forum, the ClusterLabs lists and GitHub issues. The expected pages are model-labelled. */
const POST_TITLES: readonly (readonly [Product | null, string, string])[] = [
  ['proxmox', 'Restore one cluster node', 'recovery.md#a-rebuilt-node'],
  ['proxmox', 'nsscrypto : Incorrect packet size', 'recovery.md#'],
  ['proxmox', 'cluster node stuck in ui', 'guides/replace-node.md#'],
  [null, 'Favor one node during stonith?', 'guides/split-brain.md#prevent-the-next-split-brain'],
  [null, 'Network redundancy between qnetd and qdevice - possible?', 'guides/add-qdevice.md#before-you-begin'],
  [null, 'Network split during corosync startup results in split brain', 'guides/split-brain.md#'],
  [null, 'corosync with two-link knet fails after "ifdown eth1"', 'guides/failure-drill.md#'],
  [null, 'set port number for each ring', 'network.md#ports'],
];

const findTopThree = (query: string, product: Product | null): string[] =>
  searchManual(passages, query, product)
    .slice(0, 3)
    .map(({ anchor, page }) => `${page}#${anchor}`);

test('a symptom leads to its section within the first three results', () => {
  const missed = [...SYMPTOMS, ...POST_TITLES].flatMap(([product, query, wanted]) => {
    const places = findTopThree(query, product);
    return places.includes(wanted) ? [] : `${query}: ${places.join(', ')}`;
  });
  assert.deepEqual(missed, []);
});

test('a symptom does not lead to the reference of a command or to the long list of files', () => {
  const places = POST_TITLES.flatMap(([product, query]) => findTopThree(query, product));
  assert.deepEqual(
    places.filter((place) => /^(commands\/|security\.md#files)/.test(place)),
    [],
  );
  assert.match(findTopThree('resize disk', 'agent').join(), /qm-resize/);
  assert.match(findTopThree('files on a node', null).join(), /security\.md#files/);
});

test('a short section beats a long one, and adjacent words beat scattered ones', () => {
  const rank = (first: string, second: string, query: string): string[] => {
    const markdown = `# Page\n\n## First\n\n${first}\n\n## Second\n\n${second}`;
    return searchManual(listPassages(new Map([['a.md', htmlPage(markdown)]])), query).map(({ anchor }) => anchor);
  };
  assert.deepEqual(rank(`Quorum, quorum. ${'Filler. '.repeat(300)}`, 'Quorum.', 'quorum'), ['second', 'first']);
  assert.deepEqual(rank('Brain, cable, split.', 'Cable, split brain.', 'split brain'), ['second', 'first']);
  assert.deepEqual(rank('It stopped.', 'Two retries.', 'stop retry'), ['first', 'second']);
});

test('the type of the cluster decides between passages, and the commands belong to the agent', () => {
  const findFirst = (query: string, product: Product): Passage =>
    searchManual(passages, query, product)[0] ?? assert.fail(query);
  assert.deepEqual(findFirst('vm is locked', 'agent').products, ['agent']);
  assert.ok(findFirst('vm is locked', 'proxmox').products.includes('proxmox'));
  const commands = passages.filter(({ page }) => page.startsWith('commands/'));
  assert.deepEqual([...new Set(commands.flatMap(({ products }) => products))], ['agent']);
  assert.throws(() => htmlPage('# Page\n\n<!-- applies to: pve -->\n'), /Use agent, proxmox, pacemaker/);
});

test('the id of a finding and the name of a command lead to their entries', () => {
  assert.equal(searchManual(passages, 'sbd-msgwait')[0]?.anchor, 'sbd-msgwait');
  assert.equal(searchManual(passages, 'qm resize')[0]?.anchor, 'qm-resize');
});

test('the search prefers titles, completes the last word, and ignores markup', () => {
  const markdown =
    '# Page\n\n## Links\n\nSet the `token` \\<timeout>.\n\n## Token\n\nA timeout.\n\n## Other\n\nA node.';
  const small = listPassages(new Map([['a.md', htmlPage(markdown)]]));
  assert.deepEqual(
    searchManual(small, 'Tokens timeo').map(({ anchor, text }) => [anchor, text]),
    [
      ['token', 'A timeout.'],
      ['links', 'Set the token <timeout>.'],
    ],
  );
  for (const query of ['code', 'the', '?']) assert.deepEqual(searchManual(small, query), [], query);
});
