/** The cases of conformance.ts that need five nodes: two failures at once, a partition, and a sender on each node. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { ringOf, type Variant } from './conformance.ts';
import { whyNoNamespaces } from '../namespaces.ts';
import { assertAgreement } from '../ring-history.ts';
import { RingNetwork, until } from '../ring-network.ts';
import type { RingNode } from '../ring-node.ts';

const noCorosync =
  whyNoNamespaces || (existsSync('/usr/sbin/corosync') ? false : "Debian's package corosync is not installed");

five(
  'five nodes of the bundled engine over udpu, encrypted',
  { engine: 'totem', transport: 'udpu', encrypted: true, links: 1 },
  whyNoNamespaces,
);
five(
  'five nodes of Corosync over knet, encrypted',
  { engine: 'corosync', transport: 'knet', encrypted: true, links: 1 },
  noCorosync,
);

function five(name: string, variant: Variant, skip: string | false): void {
  describe(name, { skip }, () => {
    let cluster: RingNetwork;
    before(async () => {
      cluster = await RingNetwork.start(ringOf(variant, 5));
    });
    after(async () => {
      await cluster.remove();
    });
    const all = (): RingNode[] => cluster.some(1, 2, 3, 4, 5);
    const histories = (nodes: readonly RingNode[]) => nodes.map(({ history }) => history);
    const stream = (node: RingNode, count: number) =>
      node.say(Array.from({ length: count }, (_, index) => 50 + ((index * 977) % 1800)));

    test('messages of five senders are delivered to all in one order', async () => {
      const said = await Promise.all(all().map((node) => stream(node, 60)));
      const wanted = said.flatMap(({ lines }) => lines).sort();
      await until('all have heard all', () => all().every(({ history }) => history.since(0).length >= wanted.length));
      for (const { history } of all()) {
        assert.deepEqual([...history.since(0)].sort(), wanted);
        assert.deepEqual(history.since(0), cluster.node(1).history.since(0));
      }
    });

    test('when two nodes fail at once, three keep quorum in one view; both return', async () => {
      const three = cluster.some(1, 2, 3);
      const streams = three.map((node) => stream(node, 120));
      await Promise.all(cluster.some(4, 5).map((node) => node.end('SIGKILL')));
      await Promise.all(streams);
      await cluster.together(three);
      for (const { status } of three) {
        assert.deepEqual([status.quorum.quorate, status.quorum.totalVotes], [true, 3]);
      }
      assertAgreement(histories(three));
      for (const node of cluster.some(4, 5)) node.start();
      await cluster.together(all());
      await until('five votes', () => all().every(({ status }) => status.quorum.totalVotes === 5));
      assertAgreement(histories(all()));
    });

    test('in a partition of three and two, the three have quorum; healed, all form one ring', async () => {
      const larger = cluster.some(1, 3, 5);
      const smaller = cluster.some(2, 4);
      const streams = all().map((node) => stream(node, 80));
      await cluster.network.partition([1, 3, 5], [2, 4]);
      await cluster.together(larger);
      await cluster.together(smaller);
      await until('the smaller part has no quorum', () =>
        smaller.every(({ status }) => status.quorum.quorate === false),
      );
      assert.ok(larger.every(({ status }) => status.quorum.quorate === true));
      await Promise.all(streams);
      await cluster.network.heal();
      await cluster.together(all());
      await until('all are quorate', () => all().every(({ status }) => status.quorum.quorate === true));
      assertAgreement(histories(all()));
    });
  });
}
