/** Tests what the files of a guest's firewall mean, and which rules a node keeps. test/node sends the packets. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { diagnoseFirewall } from '../../../agent/core/firewall/conf/index.ts';
import { planGuest } from '../../../agent/core/firewall/guests/plan.ts';
import { guestReached } from '../../../agent/core/firewall/guests/reaches.ts';
import { guestTables } from '../../../agent/core/firewall/guests/tables.ts';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../../agent/core/guests/conf/guest-file.ts';
import { allCards, protectedCards } from '../../../agent/guests/firewall/cards.ts';
import { firewallFiles } from '../../../agent/guests/firewall/firewall-texts.ts';
import { follow, protect, type FirewallHost, type Wanted } from '../../../agent/guests/firewall/guest-firewalls.ts';
import type { LoadedGuests } from '../../../agent/guests/firewall/guest-kernel.ts';
import { holdEarlierFiles, holdNothing } from '../../../agent/guests/firewall/held-files.ts';
import { keepGoodTexts } from '../../../agent/guests/firewall/last-good.ts';
import { publishGuests } from '../../../agent/guests/reports/published-guests.ts';
import { memoryNode } from '../members/memory-node.ts';

const ON = '[OPTIONS]\nenable: 1\n';
const CARD = 'net0: virtio=02:00:00:00:00:01,bridge=vmbr0,firewall=1\n';

const machine = (vmid: number, text = CARD): GuestFile => {
  return { vmid, node: 'pve1', kind: 'vm', path: `${vmid}.conf`, text, conf: readGuest(text) };
};

function answer(guest: string, cluster: string, source: string, port: string, conf = CARD): string {
  const cards = allCards(machine(100, conf), 'prod');
  assert.ok(cards.ok);
  const texts = { cluster, guest, host: '' };
  const plan = planGuest({ vmid: 100, cards: cards.value.filter((one) => one.hasFirewall), texts, localNetwork: [] });
  if (!plan.ok) return `${plan.error.path}:${plan.error.line}: ${plan.error.reason}`;
  const found = guestReached(plan.value, { vmid: 100, cards: cards.value, source, port });
  return found.ok ? found.value.sentence : found.error;
}

test("a guest's names come before the cluster's, and a group sees only the cluster's", () => {
  const cluster = `${ON}[ALIASES]\noffice 10.1.0.0/24\n[group db]\nIN MySQL(ACCEPT) -source office\n[IPSET blacklist]\n10.2.0.66\n`;
  const guest = `${ON}[ALIASES]\noffice 10.2.0.0/24\n[RULES]\nIN SSH(ACCEPT) -source office\nGROUP db\n`;
  assert.equal(answer(guest, cluster, '10.2.0.1', 'ssh'), 'Yes: line 6 of 100.fw.');
  assert.match(answer(guest, cluster, '10.1.0.1', 'ssh'), /^No: no rule/);
  assert.equal(answer(guest, cluster, '10.1.0.1', '3306'), 'Yes: line 6 of cluster.fw.');
  assert.match(answer(guest, cluster, '10.2.0.1', '3306'), /^No: no rule/);
  assert.match(answer(guest, cluster, '10.2.0.66', 'ssh'), /^No: .*blacklist/);
});

test('the answer names each card, and a rule that depends on an address which nobody knows', () => {
  const cards = `${CARD}net1: virtio,bridge=vmbr1\n`;
  assert.match(answer(ON, ON, '10.0.0.1', '22', cards), /^No on net0: .* Yes on net1: .* firewall=1\.$/);
  const guest = `${ON}[RULES]\nIN SSH(ACCEPT) -dest 10.0.0.2\n`;
  assert.match(answer(guest, ON, '10.0.0.1', '22'), /^No: .* However, line 4 of 100\.fw may change the result/);
});

test('only a correct file switches the firewall off', () => {
  assert.match(answer('[OPTIONS]\nenable: 0\n', ON, '10.0.0.1', '22'), /^Yes: guest 100 has no firewall/);
  assert.match(answer(ON, '', '10.0.0.1', '22'), /^Yes: guest 100 has no firewall/);
  assert.match(answer('[OPTIONS]\nenabel: 1\n', ON, '10.0.0.1', '22'), /^firewall\/100\.fw:2: /);
  assert.match(answer(ON, '[OPTIONS]\nenabel: 1\n', '10.0.0.1', '22'), /^firewall\/cluster\.fw:2: /);
  assert.match(answer(ON, ON, '10.0.0.1', '22', 'net0: virtio,firewall=1\n'), /net0 .* is not attached to a bridge/);
});

test("the check names what a guest's file cannot have", () => {
  const text = `${ON}ips: 1\nlayer2_protocols: nonsense\n[group x]\n[RULES]\nFORWARD DROP\nIN DROP -i eth0\nIN DROP -i net0\n`;
  assert.deepEqual(
    diagnoseFirewall(text, { file: 'guest.fw', cluster: ON }).map(({ line, rule }) => `${line} ${rule}`),
    ['3 not-used-here', '4 wrong-value', '5 cluster-only', '7 forward-of-guest', '8 no-card'],
  );
});

test('a running guest keeps the address with which it was started, and gets firewall=1 at once', () => {
  const started = readGuest('net0: virtio=02:00:00:00:00:09,bridge=vmbr0\n');
  const cards = protectedCards(machine(100), 'prod', started);
  assert.deepEqual(cards.ok && cards.value.map(({ device, mac }) => [device, mac]), [
    ['tap100i0', '02:00:00:00:00:09'],
  ]);
});

test('a guest whose rules fail keeps its old ones, and holds no other guest back', async () => {
  let loaded: LoadedGuests = new Map();
  const text = (guests = loaded): string => guestTables([...guests.values()].map(({ rules }) => rules));
  const host: Pick<FirewallHost, 'cluster' | 'kernel' | 'localNetwork'> = {
    cluster: async () => 'prod',
    localNetwork: () => [],
    kernel: {
      loaded: () => loaded,
      isWhole: () => Promise.resolve(true),
      load: (guests) => {
        if (text(guests).includes('666')) return Promise.reject(new Error('nft: no'));
        loaded = guests;
        return Promise.resolve();
      },
    },
  };
  const wanted = (vmid: number, port: string): Wanted => ({
    here: { guest: machine(vmid), started: null },
    texts: { cluster: ON, host: '', guest: `${ON}[RULES]\nIN ACCEPT -p tcp -dport ${port}\n` },
  });
  const ports = (): string[] => [...text().matchAll(/tcp dport \{ (\d+)/g)].map(([, port = '']) => port).sort();
  await follow(
    host,
    [wanted(100, '1'), wanted(101, '2'), wanted(102, '3'), wanted(103, '4'), wanted(104, '5')],
    new Set(),
  );
  const refusals = await follow(host, [wanted(100, 'x'), wanted(101, '666'), wanted(102, '7')], new Set([103]));
  assert.deepEqual(ports(), ['1', '2', '4', '7']);
  assert.deepEqual([...refusals.keys()], [100, 101]);
});

const homes = mkdtempSync(join(tmpdir(), 'ringmaster-guest-firewall-'));
after(() => rmSync(homes, { recursive: true, force: true }));
const allowing = (port: number | string): string => `${ON}[RULES]\nIN ACCEPT -p tcp -dport ${port}\n`;

/** Nodes that share a tree, in which guest 100 has a file. */
function sharedTree() {
  const shared = memoryNode('pve1');
  shared.running.pmxcfs = true;
  const { tree } = shared.ports;
  const write = (name: string, text: string): void => void shared.tree?.set(`firewall/${name}.fw`, text);
  write('cluster', ON);
  write('100', allowing(443));
  const nodeOf = (node: string, kind: 'fresh' | 'upgraded') => {
    const layout = { home: mkdtempSync(join(homes, node)) };
    if (kind === 'fresh') holdNothing(layout);
    let loaded: LoadedGuests = new Map();
    const host: FirewallHost = {
      node,
      tree,
      cluster: async () => 'prod',
      localNetwork: () => [],
      alone: (work) => work(),
      holdEarlierFiles: () => holdEarlierFiles(layout, shared.ports),
      kernel: { loaded: () => loaded, isWhole: async () => true, load: async (guests) => void (loaded = guests) },
    };
    return async (isUnattended = false): Promise<{ said: string | null; rules: string }> => {
      const said = await protect(host, { guest: machine(100), started: null }, isUnattended);
      return { said, rules: loaded.get(100)?.rules.chains.join('\n') ?? '' };
    };
  };
  return { tree, write, nodeOf };
}

test('a file from before an upgrade is in force on no node until somebody changes or applies it', async () => {
  const { nodeOf, tree, write } = sharedTree();
  const first = nodeOf('pve1', 'upgraded');
  const second = nodeOf('pve2', 'fresh');
  assert.deepEqual([(await first()).rules, (await second()).rules], ['', '']);
  const applied = await firewallFiles(tree, [{ path: 'firewall/100.fw', text: allowing(443) }]);
  assert.equal((await applied.ofGuest(100, 'pve1')).guest, allowing(443));
  write('100', allowing(80));
  for (const start of [first, second, nodeOf('pve3', 'upgraded')]) assert.match((await start()).rules, /dport \{ 80/);
});

test('a fresh node holds no file back, and an upgrade none that another node follows', async () => {
  const { nodeOf, tree } = sharedTree();
  assert.match((await nodeOf('pve1', 'fresh')()).rules, /dport \{ 443/);
  await publishGuests(tree, 'pve1', (told) => ({
    ...told,
    firewalls: { 100: { isOn: true, files: '', refusal: null } },
  }));
  assert.match((await nodeOf('pve2', 'upgraded')()).rules, /dport \{ 443/);
});

test('a typo stops a person, but a failover takes the last correct files, or closes the cards', async () => {
  const { nodeOf, tree, write } = sharedTree();
  const start = nodeOf('pve2', 'fresh');
  const keep = async (): Promise<void> => keepGoodTexts(tree, await firewallFiles(tree), [100]);
  write('100', allowing('htps'));
  await keep();
  await assert.rejects(start(), /cannot be loaded on pve2: firewall\/100\.fw line 4/);
  const closed = await start(true);
  assert.match(closed.said ?? '', /^guest 100 starts with its firewalled NICs blocked: firewall\/100\.fw line 4/);
  assert.match(closed.rules, /drop comment "policy_in"[^]*drop comment "policy_out"/);
  assert.doesNotMatch(closed.rules, /dport/);

  write('100', allowing(443));
  await keep();
  for (const [name, text] of [
    ['100', allowing('htps')],
    ['cluster', '[OPTIONS]\nenabel: 1\n'],
  ] as const) {
    write(name, text);
    await keep();
    const { rules, said } = await start(true);
    assert.match(said ?? '', new RegExp(`last valid firewall rules: firewall/${name}\\.fw`));
    assert.match(rules, /dport \{ 443/);
  }
});
