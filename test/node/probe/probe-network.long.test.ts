/**
 * "pvecm probe" on networks with one defect each, which must be named at the right place. The hosts are network namespaces.
 * Only pmxcfs runs on them: the test works without the cluster's engine too.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { newConf } from '../../../agent/core/conf/index.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';
import { must } from '../../../electron/lab/run.ts';
import { address4, TestNetwork, whyNoNamespaces, type Host } from '../namespaces.ts';
import { until } from '../lab-nodes.ts';

/** On a busy machine, the right answer may be that nothing could be measured. */
const BUSY = /^(The network|The latency) .+ could not be measured: .+ (was|were) busy\.$/;
const MAX_TESTS = 4;

const main = join(import.meta.dirname, '../../../agent/cli/main.ts');

/** Hosts with the configuration of one cluster on both networks. */
class ProbeHosts {
  readonly network: TestNetwork;
  readonly #base: string;

  private constructor(network: TestNetwork, base: string) {
    this.network = network;
    this.#base = base;
  }

  static async start(nodes: number, wires: 'bridge' | 'relay'): Promise<ProbeHosts> {
    const hosts = new ProbeHosts(
      await TestNetwork.make({ nodes, wires }),
      mkdtempSync(join(tmpdir(), 'ringmaster-probe-')),
    );
    try {
      await hosts.#run();
    } catch (error) {
      // Its child processes would keep the test from ending.
      await hosts.remove();
      throw error;
    }
    return hosts;
  }

  /** Starts pmxcfs on every host, and waits until all hear of tests. */
  async #run(): Promise<void> {
    const numbers = this.network.hosts.map(({ number }) => number);
    const conf = newConf({
      clusterName: 'probe',
      transport: 'knet',
      secauth: 'on',
      nodes: numbers.map((id) => ({
        nodeId: id,
        name: `n${id}`,
        votes: 1,
        addresses: ([0, 1] as const).map((link) => ({ link, address: address4(id, link) })),
      })),
    });
    const key = randomBytes(256);
    for (const number of numbers) {
      const env = { ...process.env, ...this.#env(number) };
      const layout = nodeLayout(env);
      mkdirSync(dirname(layout.corosyncConf), { recursive: true });
      writeFileSync(layout.corosyncConf, conf);
      writeFileSync(layout.authkey, key, { mode: 0o400 });
      this.network.host(number).spawnService(process.execPath, [main, 'pmxcfs', '--foreground'], { env });
    }
    await until('nodes that hear of tests on both links', 30_000, async () => {
      const lists = await Promise.all(this.network.hosts.map((host) => host.run('ss', ['-lunH', 'sport = :5412'])));
      return lists.every((lines, index) =>
        ([0, 1] as const).every((link) => lines.includes(`${address4(index + 1, link)}:5412`)),
      );
    });
  }

  #env(number: number): Record<string, string> {
    return { RINGMASTER_ROOT: join(this.#base, `n${number}`), RINGMASTER_HOSTNAME: `n${number}` };
  }

  /** Runs `pvecm probe` and returns the problems that it names. Runs it again while it only says that hosts were busy. */
  async probe(from: number, ...options: string[]): Promise<string[]> {
    for (let count = 1; ; count += 1) {
      const found = await this.#probe(from, options);
      if (count === MAX_TESTS || found.length === 0 || !found.every((sentence) => BUSY.test(sentence))) return found;
    }
  }

  /** Runs the command on a host. */
  async #probe(from: number, options: readonly string[]): Promise<string[]> {
    const names = Object.entries(this.#env(from)).map(([name, value]) => `${name}=${value}`);
    const command = [process.execPath, main, 'pvecm', 'probe', '--json', ...options].join(' ');
    // Its exit code says that there are problems.
    const out = await this.network.host(from).run('env', [...names, 'sh', '-c', `${command} || true`]);
    return (JSON.parse(out) as { problems: { sentence: string }[] }).problems.map(({ sentence }) => sentence);
  }

  async remove(): Promise<void> {
    await this.network.remove();
    rmSync(this.#base, { recursive: true, force: true });
  }
}

describe('"pvecm probe" names', { skip: whyNoNamespaces }, () => {
  let hosts: ProbeHosts;
  const host = (number: number): Host => hosts.network.host(number);
  before(async () => {
    hosts = await ProbeHosts.start(3, 'bridge');
  });
  after(() => hosts.remove());

  test('nothing on a good network', async () => {
    assert.deepEqual(await hosts.probe(1, '--packets', '1000'), []);
  });

  test('the way on which packets are dropped, also when the node that asks is the one that is not heard', async () => {
    await host(3).dropFrom([1]);
    const found = await hosts.probe(1, '--packets', '500', '--link', '1');
    await host(3).dropNothing();
    assert.deepEqual(found, ['No packets arrive from n1 to n3; the opposite direction works.']);
  });

  test('the node that loses packets', async () => {
    await host(2).loseTenths(1);
    const found = await hosts.probe(1, '--packets', '2000', '--link', '0');
    await host(2).dropNothing();
    assert.equal(found.length, 1, found.join());
    assert.match(found[0] ?? '', /^Packet loss is (8\.\d|9\.\d|1[0-3]) % from all others to n2\.$/);
  });

  test('the link that is cut off', async () => {
    await host(3).cutNetwork(1);
    const found = await hosts.probe(2, '--packets', '500');
    await host(3).dropNothing();
    assert.deepEqual(found, ['No packets arrive between n3 and all others on link 1.']);
  });

  test('the interface with a smaller MTU', async () => {
    await host(2).run('ip', ['link', 'set', 'eth0', 'mtu', '1400']);
    const found = await hosts.probe(1, '--packets', '500', '--link', '0');
    await host(2).run('ip', ['link', 'set', 'eth0', 'mtu', '1500']);
    assert.deepEqual(found, ['Packets of 1500 bytes are lost from all others to n2; packets of 1400 bytes arrive.']);
  });

  test('a switch that forgets multicast groups because no IGMP querier is there', async () => {
    const space = host(1).namespace.replace(/-n1$/, '-switch');
    // This bridge believes in a querier, itself, that asks too late.
    const settings = 'mcast_snooping 1 mcast_querier 1 mcast_startup_query_count 1 mcast_query_interval 30000';
    const forget = 'mcast_membership_interval 400';
    await must('ip', ['-n', space, ...`link set net0 type bridge ${settings} ${forget}`.split(' ')]);
    const found = await hosts.probe(1, '--packets', '500', '--soak', '30s', '--link', '0', '--multicast');
    assert.notEqual(found.length, 0);
    // Each host reports its membership again after up to 10 s (RFC 2236, section 3), so they end at different times.
    for (const sentence of found)
      assert.match(sentence, /^Multicast .+ stops after 1?\d s; other packets still arrive\.$/);
  });
});

test('"pvecm probe" names a network that is too slow', { skip: whyNoNamespaces }, async () => {
  const hosts = await ProbeHosts.start(2, 'relay');
  try {
    await hosts.network.impair({ delay: 6 });
    const found = await hosts.probe(1, '--packets', '100', '--interval', '10ms', '--link', '0');
    assert.match(found.join(), /^A round trip between n1 and n2 takes 1\d\.\d ms\.$/);
  } finally {
    await hosts.remove();
  }
});
