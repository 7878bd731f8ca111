/**
 * The causes from public reports, on a cluster that its own tool created. The cluster has link 0 on the hosts' own addresses and link 1
 * on net10. Each test leaves it healthy for the next one.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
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

/** A cluster of another test file can provide this much. */
type BorrowedSession = Pick<Session, 'app' | 'first' | 'last'> & {
  readonly cluster: Pick<RepairedCluster, 'nodes' | 'works'>;
};

const NODE_CERTIFICATES = '/etc/corosync/qdevice/net/nssdb';
const LINKS_UP = '! corosync-cfgtool -s | grep -q disconnected';

const runOn = (hosts: readonly Host[], script: string): Promise<string[]> =>
  Promise.all(hosts.map((host) => host.runOnConsole(script)));

async function expectHealthy({ nodes, works }: BorrowedSession['cluster']): Promise<void> {
  const hasAll = `corosync-quorumtool -s | grep -q '^Nodes: *${nodes.length}$'`;
  await runOn(nodes, waitFor(`{ ${hasAll} && ${LINKS_UP} && ${works}; } > /dev/null 2>&1`, 180));
}

/** The Corosync of the first node runs through the whole repair. */
async function keepsRunning({ cluster, first }: BorrowedSession, repair: () => Promise<unknown>): Promise<void> {
  const pid = await first.runOnConsole('pidof corosync');
  await repair();
  await expectHealthy(cluster);
  assert.equal(await first.runOnConsole('pidof corosync'), pid);
}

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

const NETWORK_FAULTS: readonly (readonly [RegExp, string])[] = [
  [
    /policy rule sends the cluster traffic through vpn0/,
    'ip link add vpn0 up type veth peer name vpn1 && ip link set vpn1 up && ip route add 10.10.10.0/24 dev vpn0 table 52 && ip rule add priority 5270 lookup 52',
  ],
  [
    /firewall drops incoming packets to UDP port 5406/,
    `nft 'add table inet filter; add chain inet filter input { type filter hook input priority 0; policy drop; }; add rule inet filter input iifname { lo, host0 } accept'`,
  ],
];

export async function breakNetwork({ app, cluster, last }: Session): Promise<void> {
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

/** The cluster has a QDevice on `server`, which is in the app's host list. */
export async function replaceQnetdCa(session: BorrowedSession, server: Host): Promise<void> {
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
