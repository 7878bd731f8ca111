/** The history that the app records for hosts without an agent, from statistics that a real Corosync has printed. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { valueOf, statusOf } from '../../../agent/core/health/observation/observation.ts';
import type { Fleet } from '../../../electron/host/fleet/fleet.ts';
import type { HostReading } from '../../../electron/host/read-host/host-reading.ts';
import { LinkHistories, readingOf } from '../../../electron/host/network/link-history.ts';
import { observe } from '../adopted/recorded-cluster.ts';

const recorded = (name: string): string =>
  readFileSync(join(import.meta.dirname, '../../fixtures/adopt', `knet.${name}.txt`), 'utf8');

function hostWith(texts: Readonly<Record<string, string>>) {
  const adopted = observe(texts);
  return { adopted, engine: statusOf(adopted.observation) };
}

const RUNNING = { running: 'corosync', cmap: recorded('cmap'), stats: recorded('stats'), quorum: recorded('quorum-s') };

test("knet's heartbeats and the ring's retransmits are read", () => {
  const reading = readingOf(hostWith(RUNNING));
  const counts = { probes: 8, answers: 8, failures: 0 };
  assert.deepEqual(reading?.paths[0], { peer: 2, link: 0, latencyUs: 438, meanOf: 8, counts });
  assert.equal(reading.retransmits, 0);
});

test('a report tells only round trips, and a stopped Corosync nothing', () => {
  const reading = readingOf({ ...hostWith(RUNNING), adopted: null });
  assert.deepEqual([reading?.paths[0], reading?.retransmits], [{ peer: 2, link: 0, latencyUs: 438 }, null]);
  assert.equal(readingOf(hostWith({ conf: 'nodelist {\n node {\n nodeid: 1\n ring0_addr: 192.0.2.1\n }\n}\n' })), null);
});

test('the load of a host without an agent comes from two inspections, but not across a boot', () => {
  // The lines have the form that proc_stat(5) and proc_meminfo(5) give.
  const inspected = (ticks: string, previous?: HostReading): HostReading =>
    observe(
      { load: `cpu  ${ticks} 0 0 0 0 0\nMemTotal:  1000 kB\nMemFree:  100 kB\nMemAvailable:  750 kB\n` },
      previous,
    );
  const loadOf = ({ observation }: HostReading) => valueOf(observation.load);
  const first = inspected('100 0 50 800 50');
  const second = inspected('130 0 70 930 70', first);
  assert.deepEqual(loadOf(second), { cpu: 0.25, memoryUsed: 256_000, memoryTotal: 1_024_000 });
  assert.deepEqual([loadOf(first), loadOf(inspected('100 0 50 800 50', second))], [null, null]);
});

test('the app records the load of a node whose agent keeps only links, and has it when the node is dead', async (t) => {
  const series = { meanUs: [300], peakUs: [300], loss: [0], retransmits: [0] };
  const hostOf = (cpu: number) => ({
    answers: true,
    reachable: true,
    reportedMs: 1,
    report: { load: { cpu, memoryUsed: 1, memoryTotal: 4 } },
    client: { linkHistory: async () => series } as object | null,
  });
  const hosts = { one: hostOf(0.5), two: hostOf(0.9) };
  const members = Object.keys(hosts).map((name, at) => ({ name, hostId: name, nodeId: at + 1 }));
  const histories = new LinkHistories({
    hosts: () => members.map(({ name }) => ({ id: name, clusterId: 'prod' })),
    host: (id: keyof typeof hosts) => hosts[id],
    cluster: () => ({ members }),
  } as unknown as Fleet);
  t.after(() => histories.close());
  for (const reportedMs of [1, 2]) {
    hosts.one.reportedMs = reportedMs;
    histories.look();
  }
  const read = async () => {
    const query = { node: 1, peer: null, link: null, points: 3, pointMs: 60_000 };
    const { isFromPeers, load } = await histories.read('prod', query);
    return [isFromPeers, load?.isOfApp, load?.meanCpu.find((share) => share !== null)];
  };
  assert.deepEqual(await read(), [false, true, 0.5]);
  Object.assign(hosts.one, { answers: false, reachable: false, client: null });
  assert.deepEqual(await read(), [true, true, 0.5]);
});
