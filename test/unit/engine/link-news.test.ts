/** What the engine logs about its links, and that the rules of incidents understand it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LinkNews } from '../../../agent/engine/bundled/link-news.ts';
import { RINGMASTER } from '../../../agent/core/incidents/signs/ringmaster.ts';
import { firstSign } from '../../../agent/core/incidents/signs/sign.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import type { PathStatus } from '../../../agent/core/totem/links/link-types.ts';
import { PathMtu } from '../../../agent/core/totem/links/path-mtu.ts';
import { encodeProbe } from '../../../agent/core/totem/links/probe.ts';

const PEER = nodeId(2);

/** One probe a second for a minute. Returns the signs of what was logged. */
function signsOf(isAnswered: (second: number) => boolean, mtuAt: (second: number) => number = () => 1500): string[] {
  const signs: string[] = [];
  const news = new LinkNews({
    nameOf: () => 'pve2',
    log: (_severity, message) => {
      const sign = firstSign(RINGMASTER, message);
      signs.push(sign !== null && 'isOver' in sign ? `${sign.kind} ${sign.isOver ? 'ends' : 'begins'}` : message);
    },
  });
  for (let second = 1; second <= 60; second += 1) {
    const probe = { id: second, sentAt: second * 1000, bytes: 13 };
    for (let tries = 0; tries < 2; tries += 1)
      news.sent(0, PEER, encodeProbe({ kind: 'ask', ...probe, id: 2 * second + tries }));
    const answered = isAnswered(second) ? [0, 1] : second % 10 < 5 && second > 30 ? [] : [1];
    for (const tries of answered)
      news.received(0, PEER, encodeProbe({ kind: 'answer', ...probe, id: 2 * second + tries }), probe.sentAt);
    news.look([{ link: 0, peer: PEER, state: 'up', mtu: mtuAt(second) } as PathStatus], probe.sentAt);
  }
  return signs;
}

test('single lost probes are loss, and cuts are not', () => {
  assert.deepEqual(
    signsOf(() => true),
    [],
  );
  assert.deepEqual(
    signsOf((second) => second > 20 || second % 3 !== 0),
    ['loss begins', 'loss ends'],
  );
  assert.deepEqual(
    signsOf((second) => second <= 30 || second % 10 >= 5),
    [],
  );
});

test('a smaller MTU is logged, and its end', () =>
  assert.deepEqual(
    signsOf(
      () => true,
      (second) => (second > 10 && second < 40 ? 576 : 1500),
    ),
    ['mtu begins', 'mtu ends'],
  ));

test('a path on which no size has passed is measured again, also when its probe comes early', () => {
  const mtu = new PathMtu(1500);
  mtu.begin(0);
  for (let size = mtu.next(0, 0); size !== null; size = mtu.next(mtu.due(), 0)) {
    for (let tries = 0; tries < 5; tries += 1) mtu.next(0, 0);
    for (let proofs = 0; proofs < 2; proofs += 1) mtu.proof(Infinity);
    mtu.settle(mtu.due());
  }
  const dueAt = mtu.due();
  assert.equal(mtu.next(dueAt - 900, 0), null);
  assert.equal(mtu.next(dueAt, 0), 1500);
});
