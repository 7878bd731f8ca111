/**
 * Tests the contract of agent/core/engine/engine.ts, which both engines must fulfil, with real processes on a real network. Each test
 * leaves the cluster whole for the next.
 *
 * The engines differ on purpose in two points:
 * - reload: Corosync makes every node read its file. The bundled engine reads only its own, because the agent decides when each
 *   node follows. So the test reloads every node.
 * - links: Corosync measures them with knet only; the bundled engine always.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import { ACK_PORT } from '../../../agent/core/conf/index.ts';
import { address4 } from '../namespaces.ts';
import { AES256, confOf } from '../ring-conf.ts';
import { assertAgreement } from '../ring-history.ts';
import { RingNetwork, until, type RingOptions } from '../ring-network.ts';
import { membersOf, type RingNode } from '../ring-node.ts';

const MIB = 1024 * 1024;

export interface Variant {
  readonly engine: EngineKind;
  readonly transport: 'udpu' | 'knet';
  readonly encrypted: boolean;
  readonly links: 1 | 2;
}

/**
 * A dead node is noticed after 2.2 times the token timeout. With a shorter timeout, a busy machine would lose nodes that still
 * run.
 */
const TOKEN = { token: '1600', token_coefficient: '0' };

export const ringOf = ({ engine, transport, encrypted, links }: Variant, nodes: number): RingOptions => ({
  engine,
  nodes,
  transport,
  secauth: encrypted ? 'on' : 'off',
  totem: { ...TOKEN, ...(encrypted && AES256) },
  addresses: (node) => ([0, 1] as const).slice(0, links).map((link) => address4(node, link)),
});

export function conformance(name: string, variant: Variant, skip: string | false): void {
  describe(name, { skip }, () => {
    const usual = ringOf(variant, 3);
    // Corosync gives a ring up when a message is missing for 2500 rotations, which pass within a second here.
    const patient = variant.engine === 'corosync' && { fail_recv_const: '1000000' };
    const options = { ...usual, totem: { ...usual.totem, ...patient } };
    let cluster: RingNetwork;
    before(async () => {
      cluster = await RingNetwork.start({ ...options, spares: 1 });
    });
    after(async () => {
      await cluster.remove();
    });
    const all = (): RingNode[] => cluster.some(1, 2, 3);

    const lengths = (nodes: readonly RingNode[]): number[] => nodes.map(({ history }) => history.length);

    test('messages of all nodes are delivered to all, the sender too, in one order', async () => {
      const sizes = Array.from({ length: 60 }, (_, index) => 10 + ((index * 7919) % 5000));
      await cluster.talk(all(), sizes, 'at-once');
    });

    test('a message of 1 MiB and 64 KiB is delivered unchanged', async () => {
      const from = lengths(all());
      const { lines } = await cluster.node(2).say([MIB, 100, MIB + 64 * 1024, 200], 'at-once');
      await cluster.hear(all(), from, [lines]);
    });

    const tellDirectly = async (text: string): Promise<void> => {
      await until('node 1 reaches all', () => cluster.node(1).unreached.length === 0);
      await cluster.node(1).ask({ do: 'direct', to: 2, text });
      await until('node 2 has it', () => cluster.node(2).directs.includes(`1: ${text}`));
    };

    test('a direct message reaches its member, and no other', async () => {
      await tellDirectly('first');
      assert.deepEqual(
        all().map(({ directs }) => directs),
        [[], ['1: first'], []],
      );
    });

    if (variant.engine === 'corosync') {
      test('a firewall blocks direct messages: the sender is told, the ring stays, and they return by themselves', async () => {
        const one = cluster.node(1);
        const two = cluster.node(2);
        const ring = one.status.ringId;
        await two.host.dropMatching(`udp dport ${ACK_PORT}`);
        await until('node 1 does not reach node 2', () => {
          void one.ask({ do: 'direct', to: 2, text: 'blocked' });
          return one.unreached.join() === '2';
        });
        await two.host.dropNothing();
        await tellDirectly('again');
        assert.deepEqual(one.status.ringId, ring);
      });

      test('messages that are delivered after a gap are marked as the remainder of their ring', async () => {
        const [one, two, three] = cluster.some(1, 2, 3) as [RingNode, RingNode, RingNode];
        const ordered = (await one.say([20])).lines;
        await until('it is delivered', () => two.places.has(ordered[0] ?? ''));
        // The token passes, and the message of node 3 does not.
        const from = `ip saddr { ${address4(3, 0)}, ${address4(3, 1)} }`;
        for (const { host } of [one, two]) await host.dropMatching(`${from} meta length 800-1300`);
        const lost = (await three.say([800])).lines;
        await until('node 3 has sent it', () => three.places.has(lost[0] ?? ''));
        const late = (await one.say([30])).lines;
        await until('node 1 has sent the next', () => three.places.has(late[0] ?? ''));
        await three.end('SIGKILL');
        await cluster.together([one, two]);
        for (const { host, places } of [one, two]) {
          assert.deepEqual(
            [...ordered, ...lost, ...late].map((line) => places.get(line)),
            ['ordered', undefined, 'remainder'],
          );
          await host.dropNothing();
        }
        three.start();
        await cluster.together(all());
        const next = (await one.say([40])).lines;
        await until('the next ring delivers in order', () =>
          all().every(({ places }) => places.get(next[0] ?? '') === 'ordered'),
        );
        for (const node of cluster.nodes) node.forget();
      });
    }

    test('a larger message is refused', async () => {
      await assert.rejects(cluster.node(1).say([MIB + 64 * 1024 + 1]), { name: 'RangeError' });
    });

    test('a sender that is faster than the ring has to wait, and nothing is lost or overtaken', async () => {
      const from = lengths(all());
      const count = 160;
      const { lines, takenAtOnce } = await cluster.node(1).say(
        Array.from({ length: count }, () => 64 * 1024),
        'at-once',
      );
      assert.ok(takenAtOnce < count, `${takenAtOnce} of ${count} were taken at once`);
      await cluster.hear(all(), from, [lines]);
    });

    test('a view names the nodes that leave and join the group; the ring stays', async () => {
      const ring = cluster.node(1).views.at(-1)?.ringId;
      await cluster.node(3).ask({ do: 'leave' });
      await until('a group of 1,2', () => cluster.node(1).history.members.join() === '1,2');
      assert.deepEqual(cluster.node(1).views.at(-1), { ringId: ring, members: [1, 2], joined: [], left: [3] });
      const heard = cluster.node(3).views.length;
      await cluster.node(3).ask({ do: 'enter' });
      // Its last view before it left named the same three.
      await until('node 3 is told of the group', () => cluster.node(3).views.length > heard);
      await cluster.together(all());
      assert.deepEqual(cluster.node(2).views.at(-1), { ringId: ring, members: [1, 2, 3], joined: [3], left: [] });
      assert.ok(
        cluster
          .node(3)
          .views.at(-1)
          ?.joined.some((node) => node === 3),
      );
      for (const node of cluster.nodes) node.forget();
    });

    for (const how of ['dies', 'stops in order'] as const) {
      // The bundled engine runs inside the program that uses it, so it dies only with that program.
      const isProgramLeft = variant.engine === 'corosync' || how === 'stops in order';
      test(`an engine that ${how} leaves the view, its program is told, and both return by themselves`, async () => {
        const [one, two, three] = cluster.some(1, 2, 3) as [RingNode, RingNode, RingNode];
        const told = three.connections.length;
        const seen = one.views.length;
        const streams = [one, two].map((node) => node.say(Array.from({ length: 150 }, () => 700)));
        await (how === 'dies' ? three.end('SIGKILL') : three.stop());
        await until('it says so', () => three.status.state.kind === 'down');
        if (isProgramLeft) {
          await until('the program of node 3 is told', () => three.connections.length > told);
          assert.equal(three.connections.at(-1), false);
          await assert.rejects(three.say([10]), { name: 'EngineDown' });
        }
        await Promise.all(streams);
        await cluster.together([one, two]);
        assert.deepEqual(one.views.at(-1), two.views.at(-1));
        // An orderly stop may be two views: first the process leaves the group, then the node leaves the ring.
        const left = one.views.slice(seen).flatMap((view) => view.left);
        assert.deepEqual(left, [3]);
        assert.ok(one.status.quorum.quorate && one.status.quorum.totalVotes === 2);
        for (const { status } of [one, two]) {
          const reason = status.members.find(({ nodeId }) => nodeId === 3)?.left?.reason ?? '';
          assert.match(reason, how === 'dies' ? /last heard|did not respond/ : /was stopped/);
        }
        assertAgreement([one.history, two.history]);

        const before = three.views.length;
        three.start();
        await cluster.together(all());
        assert.equal(three.connections.at(-1), true);
        assert.deepEqual(one.views.at(-1)?.joined, [3]);
        // It may be alone at first, until the others hear it.
        assert.ok(three.views[before]?.joined.some((node) => node === 3));
        await until('all votes are counted', () => all().every(({ status }) => status.quorum.totalVotes === 3));
        assertAgreement(all().map(({ history }) => history));
      });
    }

    test('a partition takes quorum from the smaller part only; healed, all are in one ring and one view', async () => {
      const streams = all().map((node) =>
        node.say(
          Array.from({ length: 100 }, () => 900),
          'at-once',
        ),
      );
      await cluster.network.partition([1, 2], [3]);
      await cluster.together(cluster.some(1, 2));
      await cluster.together(cluster.some(3));
      await until('node 3 has no quorum', () => cluster.node(3).status.quorum.quorate === false);
      assert.equal(cluster.node(1).status.quorum.quorate, true);
      await Promise.all(streams);
      await cluster.network.heal();
      await cluster.together(all());
      const last = all().map(({ views }) => views.at(-1));
      assert.deepEqual(new Set(last.map((view) => JSON.stringify([view?.ringId, view?.members]))).size, 1);
      assert.deepEqual(last[0]?.joined, [3]);
      assert.deepEqual(last[2]?.joined, [1, 2]);
      await until('all are quorate', () => all().every(({ status }) => status.quorum.quorate === true));
      assertAgreement(all().map(({ history }) => history));
    });

    test('an engine that was paused returns, and has delivered all messages of its time in the ring', async () => {
      const [one, two, three] = cluster.some(1, 2, 3) as [RingNode, RingNode, RingNode];
      const streams = [one, two].map((node) =>
        node.say(
          Array.from({ length: 100 }, () => 900),
          'at-once',
        ),
      );
      three.signal('SIGSTOP');
      await cluster.together([one, two]);
      await Promise.all(streams);
      await until(
        'another process of its node is told that it does not answer',
        () => three.status.state.kind === 'down',
      );
      // Calls are answered even now: no process may wait for an engine that hangs.
      if (variant.engine === 'totem')
        await assert.rejects(three.client.reload(), { name: 'EngineDown', message: /is hung/ });
      else assert.match(String(await three.ask({ do: 'read-back', text: confOf(options) })), /is not responding/);
      three.signal('SIGCONT');
      await cluster.together(all());
      assertAgreement(all().map(({ history }) => history));
      const from = lengths(all());
      await cluster.hear(all(), from, [(await three.say([10, 2000])).lines]);
    });

    if (variant.engine === 'corosync' && variant.transport === 'knet') {
      test('a Corosync that hangs while its links are read is reported as down', async () => {
        const three = cluster.node(3);
        await three.ask({ do: 'hold-link-reading' });
        three.signal('SIGSTOP');
        try {
          await until('its client reports it', () => three.status.state.kind === 'down');
          await cluster.together(cluster.some(1, 2));
        } finally {
          three.signal('SIGCONT');
        }
        await cluster.together(all());
      });
    }

    test('quorum follows the majority, and expected votes apply to all nodes', async () => {
      await cluster.node(3).end('SIGKILL');
      await cluster.together(cluster.some(1, 2));
      await assert.rejects(cluster.node(1).ask({ do: 'expected', votes: 0 }));
      await cluster.node(1).ask({ do: 'expected', votes: 2 });
      await until('nodes 1 and 2 expect 2 votes', () =>
        cluster.some(1, 2).every(({ status }) => status.quorum.expectedVotes === 2 && status.quorum.quorum === 2),
      );
      await cluster.node(2).end('SIGKILL');
      await until('node 1 has lost quorum', () => cluster.node(1).status.quorum.quorate === false);
      for (const node of cluster.some(2, 3)) node.start();
      await cluster.together(all());
      await until('all are quorate and expect 3 votes', () =>
        all().every(({ status }) => status.quorum.quorate === true && status.quorum.expectedVotes === 3),
      );
      for (const node of cluster.nodes) node.forget();
    });

    if (variant.transport === 'knet' || variant.engine === 'totem') {
      test('links have state, latency and MTU; a cut link is down, and the ring is not affected', async () => {
        const one = cluster.node(1);
        const pathsTo = (peer: number) => one.status.links.filter((link) => link.peer === peer) ?? [];
        await until(
          'links to both are up and measured',
          () =>
            [2, 3].every(
              (peer) =>
                pathsTo(peer).length === variant.links &&
                pathsTo(peer).every((l) => l.connected && l.latencyUs !== null),
            ),
          () => JSON.stringify(one.status.links),
        );
        if (variant.links === 1) return;
        const ring = one.status.ringId;
        await cluster.node(3).host.cutNetwork(1);
        await until('link 1 to node 3 is down', () =>
          pathsTo(3).some(({ link, state }) => link === 1 && state === 'down'),
        );
        assert.ok(pathsTo(3).some(({ link, state }) => link === 0 && state === 'up'));
        assert.deepEqual(one.status.ringId, ring);
        await cluster.node(3).host.dropNothing();
        await until('link 1 to node 3 is up', () => pathsTo(3).every(({ state }) => state === 'up'));
        assert.ok(pathsTo(3).every(({ link, failures }) => link === 0 || failures > 0));
      });
    }

    test('a reload adds a new node, and reports the changes that need a restart', async () => {
      const reloadAll = async (text: string) => {
        for (const node of cluster.nodes) node.write(text);
        const reports = [];
        for (const node of variant.engine === 'totem' ? all() : cluster.some(1)) reports.push(await node.reload());
        return reports;
      };
      const four = confOf({ ...options, nodes: 4, version: 2 });
      for (const report of await reloadAll(four)) {
        assert.equal(report.configVersion, 2);
        assert.match(report.live.join('\n'), /n4|node 4/i);
        assert.deepEqual(report.needsRestart, []);
      }
      await until('all run version 2', () => all().every(({ status }) => status.configVersion === 2));
      for (const node of all()) assert.deepEqual(await node.ask({ do: 'read-back', text: four }), []);
      cluster.node(4).start();
      await cluster.together(cluster.some(1, 2, 3, 4));
      await until('four votes are expected', () => all().every(({ status }) => status.quorum.expectedVotes === 4));
      assert.deepEqual(membersOf(cluster.node(4).status), [1, 2, 3, 4]);

      const renamed = confOf({ ...options, nodes: 4, version: 3, clusterName: 'another' });
      for (const report of await reloadAll(renamed)) assert.match(report.needsRestart.join('\n'), /name/i);
    });
  });
}
