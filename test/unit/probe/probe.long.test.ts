/** The rules of the network test, on networks in memory with one fault each. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { networkChecks } from '../../../agent/core/probe/checks.ts';
import { isTestPacket } from '../../../agent/engine/bundled/test-packet.ts';
import { decodePacket, encodePacket, testKeyOf, type Packet } from '../../../agent/probe/packet.ts';
import type { Cell } from '../../../agent/core/health/network/facts.ts';
import type { Outgoing } from '../../../agent/probe/measurement.ts';
import { pathsFrom, readPlan } from '../../../agent/core/probe/plan.ts';
import { RoundTrips } from '../../../agent/probe/round-trips.ts';
import { networkFindings } from '../../../agent/core/health/network/rules.ts';
import { storageTraffic } from '../../../agent/core/probe/storage-traffic.ts';
import { planOf, runTest, type VirtualNetwork } from './probe-network.ts';

/** The rules and sentences of the problems that a network has. */
const found = (network: VirtualNetwork): [string, string, string][] =>
  runTest(network).problems.map(({ rule, severity, sentence }) => [rule, severity, sentence]);

/** The same packets get lost in each run. */
function everyNth(n: number): () => boolean {
  let count = 0;
  return () => (count += 1) % n === 0;
}

describe('a network test', () => {
  test('finds no problem on a good network, and measures the round trip', () => {
    const { findings, problems, result } = runTest({});
    assert.deepEqual(problems, []);
    assert.equal(result.cells.length, 6);
    for (const { loss, latency, largest } of result.cells) {
      assert.equal(loss, 0);
      assert.ok(latency !== null && latency.median >= 400 && latency.median <= 1100, `${latency?.median} µs`);
      assert.deepEqual(largest, { sent: 1500, arrived: 1500 });
    }
    assert.match(networkChecks(result, findings)[0]?.detail ?? '', /every packet arrived/);
  });

  test('names the way on which nothing arrives, the firewall and the port', () => {
    const network: VirtualNetwork = { way: (from, to) => ({ loses: () => from === 2 && to === 3 }) };
    assert.deepEqual(found(network), [
      ['no-packets', 'bad', 'No packets arrive from pve2 to pve3; the opposite direction works.'],
    ]);
    assert.equal(
      runTest(network).problems[0]?.remedy,
      'Check the firewall on pve3: it must accept UDP port 5405 from 10.0.0.2.',
    );
    const [first] = runTest(network).findings;
    assert.deepEqual([first?.severity, first?.nodes, first?.evidence[0]?.node], ['error', ['pve2', 'pve3'], 'pve3']);
    assert.match(first?.evidence[0]?.text ?? '', /^(\d+) of \1 packets from pve2 were lost/);
  });

  test('names a host once when it has the same problem with all others', () => {
    const cut: VirtualNetwork = { hosts: 4, way: (from, to) => ({ loses: () => from === 4 || to === 4 }) };
    assert.deepEqual(found(cut), [['no-packets', 'bad', 'No packets arrive between pve4 and all others.']]);
    const slow: VirtualNetwork = { hosts: 4, way: (from, to) => ({ delayMs: from === 4 || to === 4 ? 3 : 0.25 }) };
    const [problem, ...others] = found(slow);
    assert.deepEqual([problem?.[0], problem?.[1], others], ['slow', 'warn', []]);
    assert.match(problem?.[2] ?? '', /^A round trip between pve4 and all others takes 6\.\d ms\.$/);
  });

  test('counts the loss of each way on its own: 1 % is too much', () => {
    const lossy = (n: number): VirtualNetwork => {
      const loses = everyNth(n);
      return { way: (from, to) => (from === 1 && to === 2 ? { loses } : {}) };
    };
    const [problem, ...others] = found(lossy(20));
    assert.match(problem?.[2] ?? '', /^Packet loss is [3-7]\.\d % from pve1 to pve2\.$/);
    assert.deepEqual(others, []);
    assert.deepEqual(found(lossy(250)), []);
  });

  test('finds the size above which packets disappear', () => {
    const tunnel: VirtualNetwork = {
      way: (from, to) => ({ loses: ({ size }) => from + to === 3 && (size ?? 0) > 1420 }),
    };
    assert.deepEqual(found(tunnel), [
      ['size', 'warn', 'Packets of 1500 bytes are lost between pve1 and pve2; packets of 1420 bytes arrive.'],
    ]);
  });

  test('warns of a clock that is 100 ms off, and stops at 2 s', () => {
    const clock = (ms: number): VirtualNetwork => ({ clock: (host) => (host === 2 ? ms : 0) });
    assert.deepEqual(found(clock(60)), []);
    assert.deepEqual(found(clock(-400)), [['clock', 'warn', 'The clock of pve2 is 400 ms behind the others.']]);
    assert.deepEqual(found(clock(3_100)), [['clock', 'bad', 'The clock of pve2 is 3.1 s ahead of the others.']]);
    const two = found({ hosts: 2, clock: (host) => host * 1_000 });
    assert.deepEqual(two, [['clock', 'warn', 'The clocks of pve1 and pve2 differ by 1.0 s.']]);
  });

  test('tells multicast that is blocked from multicast that ends after minutes', () => {
    const multicast = (plan: VirtualNetwork['plan'], endsMs: number): VirtualNetwork => ({
      hosts: 2,
      plan: { multicast: true, ...plan },
      way: () => ({ loses: ({ to }, ms) => to === null && ms > endsMs }),
    });
    assert.deepEqual(found(multicast({}, 0)), [
      ['multicast', 'bad', 'Multicast packet loss is 100 % between pve1 and pve2.'],
    ]);
    const [querier, ...others] = found(multicast({ packets: 10, soakS: 330 }, 260_000));
    assert.deepEqual(others, []);
    assert.match(
      querier?.[2] ?? '',
      /^Multicast between pve1 and pve2 stops after 2(59|60) s; other packets still arrive/,
    );
    assert.deepEqual(found(multicast({}, Infinity)), []);
  });

  test('names different subnets and shared storage', () => {
    const links = (host: number) => [{ link: 0, prefix: 30, storage: host === 1 ? ['NFS with 10.0.0.9'] : [] }];
    assert.deepEqual(found({ hosts: 4, facts: links }), [
      [
        'subnet',
        'warn',
        'The hosts are in different networks: pve4 in 10.0.0.4/30, pve1, pve2 and pve3 in 10.0.0.0/30.',
      ],
      ['storage', 'warn', 'Storage uses the same network on pve1: NFS with 10.0.0.9.'],
    ]);
  });

  test('gives the whole result to the host that leads it, also what the cut-off host saw', () => {
    const led: VirtualNetwork = { plan: { leader: 1 }, way: (from, to) => ({ loses: () => from === 1 && to === 3 }) };
    const { problems, result, tookMs } = runTest(led);
    assert.deepEqual(result.absent, []);
    assert.deepEqual(
      problems.map(({ sentence }) => sentence),
      ['No packets arrive from pve1 to pve3; the opposite direction works.'],
    );
    assert.ok(tookMs < 5_000, `${tookMs} ms`);
  });

  test('finds the port of an engine open, also when its host takes part late', () => {
    const [free, member] = planOf(2).hosts;
    assert.ok(free && member);
    const hosts = [free, { ...member, addresses: member.addresses.map((one) => ({ ...one, enginePort: 5405 })) }];
    for (const late of [0, 1_900]) {
      const found = runTest({ plan: { hosts }, startsMs: (host) => (host === 2 ? late : 0) });
      assert.deepEqual(found.problems, [], `${late} ms late`);
    }
    const blocked = (packet: Outgoing): boolean => packet.port === 'engine';
    assert.match(
      runTest({ plan: { hosts }, way: () => ({ loses: blocked }) }).problems[0]?.sentence ?? '',
      /^UDP port 5405, which the cluster uses, is blocked from pve1 to pve2/,
    );
  });

  test('sends only empty packets to an engine whose host counts them, because Corosync logs all others', () => {
    const [free, member] = planOf(2).hosts;
    assert.ok(free && member);
    const hosts = [free, { ...member, addresses: member.addresses.map((one) => ({ ...one, enginePort: 5405 })) }];
    const sizes = new Set<number>();
    const noted = ({ port, bytes }: Outgoing): boolean => port === 'engine' && !sizes.add(bytes.length);
    assert.deepEqual(runTest({ plan: { hosts }, way: () => ({ loses: noted }) }).problems, []);
    assert.deepEqual([...sizes], [0]);
  });

  test('calls the port of an engine blocked only by packets that were sent while its host watched it', () => {
    const hosts = planOf(3).hosts.map((host) => ({
      ...host,
      addresses: host.addresses.map((one) => ({ ...one, enginePort: host.id === 1 ? null : 5405 })),
    }));
    // pve1 joins, and stands still for a moment. pve2 begins the test meanwhile, and pve3 is slow to start.
    const busy = (pauseMs: number, lateMs: number): VirtualNetwork => ({
      plan: { hosts, leader: 1, centre: 1, gatherMs: 100 },
      isHeldUp: (host, ms) => host === 1 && ms > 0 && ms < pauseMs,
      startsMs: (host) => (host === 3 ? lateMs : 0),
    });
    const rules = (network: VirtualNetwork): string[] => found(network).map(([rule]) => rule);
    assert.deepEqual(found(busy(1_200, 1_400)), []);
    const blocked: VirtualNetwork['way'] = (_from, to) => ({ loses: ({ port }) => to === 3 && port === 'engine' });
    assert.deepEqual(rules({ ...busy(1_200, 1_400), way: blocked }), ['engine-port']);
    for (const pauseMs of [0, 600, 1_200, 2_500])
      for (const lateMs of [700, 1_100, 1_500, 1_900, 2_700, 3_400])
        assert.ok(!rules(busy(pauseMs, lateMs)).includes('engine-port'), `${pauseMs} ms, ${lateMs} ms`);
  });

  test('counts nothing as lost that was sent before a host was there', () => {
    const late = runTest({ plan: { leader: 1 }, startsMs: (host) => (host === 3 ? 1_400 : 0) });
    assert.deepEqual(late.problems, []);
    const off = runTest({ plan: { leader: 1, comingMs: 30_000 }, startsMs: (host) => (host === 3 ? null : 0) });
    assert.ok(off.tookMs < 5_000, `${off.tookMs} ms`);
    assert.deepEqual(
      off.problems.map(({ sentence }) => sentence),
      ['pve3 did not take part.'],
    );
  });
});

test('a network test waits for a host that takes long to start, if that says so', () => {
  const slow: VirtualNetwork = { plan: { leader: 1, comingMs: 30_000 }, startsMs: (host) => (host === 3 ? 9_000 : 0) };
  assert.deepEqual(found({ ...slow, isComing: () => true }), []);
  assert.deepEqual(found(slow), [['absent', 'bad', 'pve3 did not take part.']]);
});

test('a network test before a join waits for the slowest member, not for the first', () => {
  const slow = { startsMs: (host: number) => (host === 3 ? 3_000 : 0), isComing: () => true };
  assert.deepEqual(found({ ...slow, plan: { leader: 1, centre: 1, comingMs: 30_000 } }), []);
  assert.deepEqual(found({ ...slow, plan: { centre: 1, gatherMs: 4_000 } }), []);
});

test('a member that is in the ring and misses a network test is not taken for switched off', () => {
  const plan = { hosts: [{ id: 3, name: 'pve3', addresses: [] }], leader: 1 };
  const result = { cells: [], absent: [3], clocks: [], links: [] };
  const remedy = (inRing: number[]): string => networkFindings(plan, result, new Map(), inRing)[0]?.remedy?.text ?? '';
  assert.match(remedy([3]), /^The node is online, so it may have been busy/);
  assert.match(remedy([]), /^Check that the host is up/);
});

test('a network test of two hosts finds a way that is cut, though the other host hears nothing of the test', () => {
  const cut: VirtualNetwork = { hosts: 2, way: (from) => ({ loses: () => from === 1 }) };
  for (const plan of [{ leader: 1, comingMs: 30_000 }, {}])
    assert.deepEqual(found({ ...cut, plan }), [
      ['no-packets', 'bad', 'No packets arrive from pve1 to pve2; the opposite direction works.'],
    ]);
});

describe('beside a running engine a network test', () => {
  const plan = planOf(3);
  /** The problems when the way from pve1 to pve2 is like this, and all others are good. */
  const judged = (way: Partial<Cell>): string[] => {
    const good = {
      worth: { kind: 'whole' } as const,
      counted: 500,
      loss: 0,
      latency: null,
      largest: null,
      multicast: null,
      reachesEngine: null,
      engineHears: true,
    };
    const cells = plan.hosts.flatMap(({ id: from }) =>
      pathsFrom(plan, from).map(({ to, link }) => ({
        from,
        to: to.id,
        link,
        ...good,
        ...(from === 1 && to.id === 2 ? way : {}),
      })),
    );
    return networkFindings(plan, { cells, absent: [], clocks: [], links: [] }).map(({ id }) => id);
  };

  test('does not accuse a network on which only the port of the test is blocked', () => {
    assert.deepEqual(judged({ loss: 1 }), ['test-port']);
    assert.deepEqual(judged({ loss: 1, engineHears: false }), ['no-packets']);
  });

  test('finds the blocked port of the engine, although its own packets arrive', () => {
    assert.deepEqual(judged({ reachesEngine: false, engineHears: null }), ['engine-port']);
    assert.deepEqual(judged({ engineHears: false }), ['engine-link']);
  });

  test('names the blocked port of the direct acks, unless the whole way is cut', () => {
    assert.deepEqual(judged({ areAcksBlocked: true }), ['ack-port']);
    assert.deepEqual(judged({ areAcksBlocked: true, loss: 1, engineHears: false }), ['no-packets']);
  });
});

test('round trips do not count the time in which a busy host held a packet back', () => {
  const here = new RoundTrips();
  const there = new RoundTrips();
  const packet = (from: RoundTrips, sentAt: number): Packet => ({
    test: '',
    from: 1,
    link: 0,
    kind: 'unicast',
    isOver: false,
    ageMs: 0,
    pulse: 0,
    number: 0,
    first: 0,
    sent: 1,
    sentAt,
    text: '',
    ...from.fields(sentAt),
  });
  for (let ms = 0; ms < 1000; ms += 10) {
    // Every tenth packet leaves 5 ms later than it says. The way takes 0.1 ms.
    for (const [from, to] of [
      [here, there],
      [there, here],
    ] as const) {
      const sentAt = ms + (from === here ? 0 : 6);
      const leftAt = sentAt + (ms % 100 === 0 ? 5 : 0.01);
      const sent = packet(from, sentAt);
      from.hasLeft(sentAt, leftAt);
      to.take(sent, leftAt + 0.1, true);
    }
  }
  for (const side of [here, there]) {
    const { max = Infinity } = side.summary() ?? {};
    assert.ok(max < 300, `${max} µs`);
  }
});

describe('the packets of a network test', () => {
  const packet: Packet = {
    test: '0123456789abcdef',
    from: 3,
    link: 1,
    kind: 'unicast',
    isOver: false,
    ageMs: null,
    pulse: 7,
    number: 12,
    first: 2,
    sent: 13,
    sentAt: 2e12 + 0.25,
    echo: { sentAt: 4, heldMs: 0.25 },
    wasLate: true,
    text: 'ä',
  };
  const key = testKeyOf(Buffer.alloc(256, 7));

  test('are read back', () => {
    assert.deepEqual(decodePacket(key, encodePacket(key, packet)), packet);
    assert.deepEqual(decodePacket(key, encodePacket(key, packet, 1000)), packet);
  });

  test('are known to the engine, whose port they come to; packets of other programs are not', () => {
    assert.ok(isTestPacket(encodePacket(key, packet)));
    assert.ok(isTestPacket(Buffer.concat([encodePacket(key, packet, 1000), encodePacket(key, packet, 1000)])));
    const dns = Buffer.concat([Buffer.from('123401000001000000000000076578616d706c65', 'hex'), Buffer.alloc(100)]);
    const noise = Buffer.from(Array.from({ length: 1000 }, (_, index) => (index * 7919) % 251));
    for (const strange of [dns, noise, Buffer.alloc(1000), Buffer.alloc(1000, 255), Buffer.from('GET / HTTP/1.1')])
      assert.equal(isTestPacket(strange), false);
  });

  test('of strangers, and changed ones, are ignored', () => {
    const bytes = encodePacket(key, packet);
    assert.equal(decodePacket(testKeyOf(Buffer.alloc(256)), bytes), null);
    for (let at = 0; at < bytes.length; at += 1) {
      const changed = Buffer.from(bytes);
      changed[at] = (changed[at] ?? 0) ^ 1;
      assert.equal(decodePacket(key, changed), null, `byte ${at}`);
    }
  });
});

test('a plan that would send too much is refused', () => {
  assert.notEqual(readPlan(planOf(3)), null);
  assert.equal(readPlan(planOf(40)), null, '39 receivers every 2 ms');
  assert.notEqual(readPlan(planOf(40, { intervalMs: 8 })), null);
});

test('storage traffic is found by port, on the interface of the link only', () => {
  // /proc/net/tcp of a host with 10.0.0.1: NFS with 10.0.0.5, SSH, a listening port, and NFS on another interface.
  const tcp = `  sl  local_address rem_address   st tx_queue rx_queue
   0: 0100000A:0383 0500000A:0801 01 00000000:00000000
   1: 0100000A:0016 0700000A:D431 01 00000000:00000000
   2: 0100000A:0801 00000000:0000 0A 00000000:00000000
   3: 0101A8C0:0384 0501A8C0:0801 01 00000000:00000000
   4: 0000000000000000FFFF00000100000A:0CBC 0000000000000000FFFF00000600000A:A000 01 0`;
  assert.deepEqual(storageTraffic(tcp, new Set(['10.0.0.1'])), ['NFS with 10.0.0.5', 'iSCSI with 10.0.0.6']);
});

test('port 7000 counts as Ceph only on a host that talks to a monitor', () => {
  const osd = '0: 0100000A:A000 0500000A:1B58 01\n';
  const monitor = '1: 0101A8C0:A001 0501A8C0:0CE4 01\n';
  assert.deepEqual(storageTraffic(osd, new Set(['10.0.0.1'])), []);
  assert.deepEqual(storageTraffic(osd + monitor, new Set(['10.0.0.1'])), ['Ceph with 10.0.0.5']);
});
