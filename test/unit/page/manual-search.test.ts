/** The search of the manual. The queries are model-written, in the style of thread titles in Proxmox VE and Pacemaker forums. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSources } from '../../../agent/cli/manual/manual.ts';
import { htmlPage } from '../../../renderer/help/manual-plugin.ts';
import { listPassages, searchManual } from '../../../renderer/help/manual-search.ts';

const QUERIES: Readonly<Record<string, string>> = {
  'change-address': `change ip address; changing the IP of a cluster node; move cluster to a new subnet; new ip range for all nodes
    renumber nodes; change management ip proxmox`,
  'split-brain': `split brain; split-brain after network outage; both nodes think they are master; vm running on two nodes at once
    cluster split into two partitions; resource active on both nodes`,
  'failed-fencing': `stonith failed; unclean; node UNCLEAN (offline); fencing failed no such device; pending fencing action
    resources not failing over when node loses power; fence_ipmilan timeout; ha stuck in fence state`,
  'lost-quorum': `no quorum; cluster not ready - no quorum? (500); lost quorum after power outage; /etc/pve is read-only
    pvecm expected 1; activity blocked; partition WITHOUT quorum; corosync won't start after editing the config`,
  'rename-node': `rename host; change hostname of a cluster node; renaming a pve node; wrong node name`,
  'off-node': `wake on lan; node powered off most of the time; shut down one node to save power; cold spare node`,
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
  'design-file': `validate corosync.conf; corosync.conf example; check config syntax`,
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
