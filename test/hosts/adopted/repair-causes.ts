/**
 * The causes from public reports, on a cluster that its own tool created. The cluster has link 0 on the hosts' own addresses and link 1
 * on net10. Each test leaves it healthy for the next one.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { waitFor } from '../../broken-states/fault.ts';
import { RepairThroughApp } from '../../node/repair/repair-through-app.ts';
import { appOn } from '../app-on-host.ts';
import type { HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

export interface RepairedCluster {
  readonly name: string;
  readonly lab: HostLab;
  readonly nodes: readonly Host[];
  readonly isProxmox: boolean;
  /** Succeeds on every node of the healthy cluster. It uses the cluster's own tools. */
  readonly works: string;
  /** Makes the node a host on which the packages were just installed. */
  wipe(host: Host): Promise<unknown>;
  down(): Promise<void>;
}

export interface Session {
  readonly cluster: RepairedCluster;
  readonly backend: HostApp;
  readonly app: RepairThroughApp;
  readonly first: Host;
  readonly last: Host;
}

const CONF = '/etc/corosync/corosync.conf';
export const NODE_CERTIFICATES = '/etc/corosync/qdevice/net/nssdb';
const LINKS_UP = '! corosync-cfgtool -s | grep -q disconnected';

const runOn = (hosts: readonly Host[], script: string): Promise<string[]> =>
  Promise.all(hosts.map((host) => host.runOnConsole(script)));

async function expectHealthy({ nodes, works }: RepairedCluster): Promise<void> {
  const hasAll = `corosync-quorumtool -s | grep -q '^Nodes: *${nodes.length}$'`;
  await runOn(nodes, waitFor(`{ ${hasAll} && ${LINKS_UP} && ${works}; } > /dev/null 2>&1`, 180));
}

/** The Corosync of the first node runs through the whole repair. */
async function keepsRunning({ cluster, first }: Session, repair: () => Promise<unknown>): Promise<void> {
  const pid = await first.runOnConsole('pidof corosync');
  await repair();
  await expectHealthy(cluster);
  assert.equal(await first.runOnConsole('pidof corosync'), pid);
}

const stopStack = ({ isProxmox }: RepairedCluster): string => `systemctl stop ${isProxmox ? '' : 'pacemaker'} corosync`;

/** Registers the tests, and returns the session for further ones. */
export function testRepairCauses(open: () => Promise<RepairedCluster>): () => Session {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-repair-'));
  let cluster: RepairedCluster | undefined;
  let current: Session | undefined;
  const session = (): Session => current ?? assert.fail('the cluster did not start');

  before(async () => {
    cluster = await open();
    const backend = await appOn(cluster.lab, settings);
    const [first] = cluster.nodes;
    const last = cluster.nodes.at(-1);
    assert.ok(first && last);
    current = { cluster, backend, app: new RepairThroughApp(backend, cluster.name), first, last };
  });
  after(async () => {
    await current?.app.close();
    current?.backend.close();
    await cluster?.down();
    rmSync(settings, { recursive: true, force: true });
  });

  test('a rebuilt node cannot join a second time, and comes back with its identity', () => rebuildNode(session()));
  test('faults that would show only at the next start are in the status, and are repaired', () =>
    plantFaults(session()));
  test('an edit on one node is completed on all', () => completeEdit(session()));
  test('each network fault is named, and its command ends it', () => breakNetwork(session()));
  test('a node with a new address rejoins while the others keep running', () => moveNode(session()));
  test('a missing quorum section gets its quick fix, and a name that does not resolve a line in /etc/hosts', () =>
    breakFileAndName(session()));
  return session;
}

async function rebuildNode(session: Session): Promise<void> {
  const { app, backend, cluster, last } = session;
  await cluster.wipe(last);
  const hostId = backend.snapshot().hosts.find(({ host }) => host.address === last.address)?.id ?? '';
  await backend.api.reconnect(hostId);
  await app.plan(['not-a-member']);
  const clusterId = backend.snapshot().clusters.find(({ name }) => name === cluster.name)?.id ?? '';
  const { checks } = await backend.api.preflightJoin(clusterId, [hostId]);
  assert.match(checks.find(({ state }) => state === 'fail')?.detail ?? '', /still listed as a node/);
  await keepsRunning(session, () => app.repairInPage(['not-a-member']));
}

async function plantFaults({ app, backend, cluster, last }: Session): Promise<void> {
  const listFindings = (): string[] =>
    backend.snapshot().clusters.flatMap(({ findings }) => findings.map(({ id }) => id));
  for (const [id, cause, hosts, script] of [
    ['masked', 'service-masked', [last], 'systemctl mask --runtime corosync'],
    ['key-invalid', 'authkey', cluster.nodes, 'truncate -s 20 /etc/corosync/authkey'],
  ] as const) {
    await runOn(hosts, script);
    assert.ok(await until(() => listFindings().includes(id), 30_000, 250), `no ${id} in ${listFindings().join()}`);
    await app.repair([cause]);
    await expectHealthy(cluster);
    assert.ok(await until(() => !listFindings().includes(id), 30_000, 250), `${id} has remained`);
  }
}

async function completeEdit(session: Session): Promise<void> {
  const { app, cluster, last } = session;
  await last.runOnConsole(`sed -i '/^\\s*max_messages:/d; s/^totem {/&\\n  max_messages: 19/' ${CONF}`);
  assert.match((await app.plan(['unloaded-edit'])).confirmations[0]?.text ?? '', /^Discard the edit/);
  // On Proxmox VE a local edit is only a warning, without an alarm to click on.
  const repair = cluster.isProxmox ? 'repair' : 'repairInPage';
  await keepsRunning(session, () => app[repair](['unloaded-edit'], { fileEdit: 'complete' }));
  await runOn(
    cluster.nodes,
    `corosync-cmapctl -g runtime.config.totem.max_messages | grep -w 19 && grep 'max_messages: 19' ${CONF}`,
  );
}

const NETWORK_FAULTS: readonly (readonly [RegExp, string])[] = [
  [
    /policy rule sends the cluster traffic through vpn0/,
    'ip link add vpn0 up type veth peer name vpn1 && ip link set vpn1 up && ip route add 10.10.10.0/24 dev vpn0 table 52 && ip rule add priority 5270 lookup 52',
  ],
  [
    /static neighbor entry for 10\.10\.10\.1 is wrong/,
    'ip neighbor replace 10.10.10.1 dev net10 lladdr 02:00:00:00:00:99 nud permanent',
  ],
  [
    /firewall drops incoming packets to UDP port 5406/,
    `nft 'add table inet filter; add chain inet filter input { type filter hook input priority 0; policy drop; }; add rule inet filter input iifname { lo, host0 } accept'`,
  ],
];

async function breakNetwork({ app, cluster, last }: Session): Promise<void> {
  for (const [title, script] of NETWORK_FAULTS) {
    await last.runOnConsole(script);
    const { causes, steps } = await app.plan(['network']);
    assert.deepEqual([causes.map(({ nodes }) => nodes), steps], [[[last.name]], []]);
    assert.match(causes[0]?.title ?? '', title);
    for (const { command } of causes[0]?.commands ?? []) await last.runOnConsole(command);
    await expectHealthy(cluster);
  }
  await last.runOnConsole('nft flush ruleset');
}

async function moveNode(session: Session): Promise<void> {
  const { app, cluster, first, last } = session;
  await last.runOnConsole(`${stopStack(cluster)}
sed -i 's|^Address=.*|Address=10.10.10.33/24|' /etc/systemd/network/20-net10.network
networkctl reload && ${waitFor('ip address show net10 | grep -q 10.10.10.33', 20)}`);
  await keepsRunning(session, () => app.repair(['address-changed']));
  await first.runOnConsole(`corosync-cfgtool -n | grep -F -e '->10.10.10.33'`);
}

async function breakFileAndName(session: Session): Promise<void> {
  const { app, cluster, first, last } = session;
  const { isProxmox, nodes } = cluster;
  const edits = nodes.map(({ address, name }) => `s/ring0_addr: ${address}$/ring0_addr: ring-${name}/`);
  const edit = `sed -E '${edits.join('; ')}; /^quorum \\{/,/^\\}/d; s/(config_version: )/\\110/' ${CONF} > /root/edited`;
  await runOn(
    nodes,
    [edit, ...nodes.map(({ address, name }) => `echo ${address} ring-${name} >> /etc/hosts`)].join('\n'),
  );
  if (isProxmox) await first.runOnConsole('cp /root/edited /etc/pve/corosync.conf');
  else await runOn(nodes, 'systemctl stop pacemaker');
  await runOn(nodes, `systemctl stop corosync && cp /root/edited ${CONF}`);
  await runOn(nodes, 'systemctl start corosync');
  const isFound = ({ conf }: { readonly conf: { readonly source: string } }): boolean =>
    conf.source.includes('corosync_votequorum');
  await app.run(
    await app.plan(['finding', 'invalid-file', ...(isProxmox ? [] : (['service-stopped'] as const))], {}, isFound),
  );
  await expectHealthy(cluster);

  await last.runOnConsole(
    `${stopStack(cluster)} && sed -i '/ ring-${first.name}$/d' /etc/hosts && ! systemctl start corosync`,
  );
  await keepsRunning(session, () => app.repairInPage(['name-resolution']));
  assert.equal(await last.runOnConsole('tail -n 1 /etc/hosts'), `${first.address} ring-${first.name}\n`);
}

/** The cluster has a QDevice on `server`, which is in the app's host list. */
export async function replaceQnetdCa(session: Session, server: Host): Promise<void> {
  const { app, cluster, last } = session;
  const allVote = waitFor(`corosync-quorumtool -s | grep -c ' A,V,' | grep -qx ${cluster.nodes.length}`, 90);
  await last.runOnConsole(allVote);
  await server.runOnConsole(`systemctl stop corosync-qnetd && rm -r /etc/corosync/qnetd/nssdb && corosync-qnetd-certutil -i &&
chown -R coroqnetd: /etc/corosync/qnetd/nssdb && systemctl start corosync-qnetd`);
  const readServer = (): Promise<string> =>
    server.runOnConsole('pidof corosync-qnetd; cat /etc/corosync/qnetd/nssdb/qnetd-cacert.crt');
  const before = await readServer();
  const plan = await app.plan(['qdevice'], {}, ({ causes }) =>
    cluster.nodes.every(({ name }) => causes[0]?.nodes.includes(name)),
  );
  assert.match(plan.causes[0]?.title ?? '', /certificates/);
  await keepsRunning(session, () => app.run(plan));
  await last.runOnConsole(allVote);

  await last.runOnConsole(`systemctl stop corosync-qdevice && rm -r ${NODE_CERTIFICATES}`);
  await app.repair(['qdevice']);
  await last.runOnConsole(allVote);
  assert.equal(await readServer(), before);
}
