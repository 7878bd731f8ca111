/** Tests when nodes give up a confirmed corosync.conf, with which they form no ring any more, and return to the older one. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { newConf, setConfigVersion } from '../../../agent/core/conf/index.ts';
import { prove } from '../../../agent/rollout/last-good/choose-conf.ts';
import type { ConfRecord } from '../../../agent/node/conf-record.ts';
import { FALLBACK_AFTER_MS, fallbackConf, whyReturn } from '../../../agent/rollout/last-good/fallback.ts';
import type { News } from '../../../agent/rollout/news/news.ts';

const conf = (version: number): string =>
  setConfigVersion(
    newConf({
      clusterName: 'c',
      transport: 'udpu',
      secauth: 'off',
      nodes: [1, 2, 3].map((nodeId) => ({
        nodeId,
        name: `n${nodeId}`,
        votes: 1,
        addresses: [{ link: 0, address: `10.0.0.${nodeId}` }],
      })),
    }),
    version,
  );
const OLDER = conf(1);
const PRESENT = conf(2);
const first: ConfRecord = { proven: [{ text: OLDER, engine: 'totem', started: true }], refused: null, starts: null };
const record = prove(first, { text: PRESENT, engine: 'totem', started: true });
const both = { conf: PRESENT, older: OLDER };
const fallback = (nodeId: number, text = PRESENT): News => ({
  kind: 'fruitless',
  from: `n${nodeId}`,
  nodeId,
  conf: text,
});
const member = (text: string): News => ({ kind: 'member', engine: 'totem', conf: text, from: 'n2', key: null });

describe('a confirmed file that brings no quorum', () => {
  test('is told to others after ten minutes, and not before', () => {
    assert.equal(fallbackConf(record, PRESENT, FALLBACK_AFTER_MS - 1), null);
    assert.deepEqual(fallbackConf(record, PRESENT, FALLBACK_AFTER_MS), both);
  });
  test('stays without an answer, and while fewer nodes answer than the older file needs for quorum', () => {
    assert.equal(whyReturn(both, 1, []), null);
    assert.equal(whyReturn(both, 1, [fallback(1)]), null);
    assert.equal(whyReturn(both, 1, [fallback(2, conf(3))]), null, 'of another file');
  });
  test('gives way when a majority says the same, or has the older one already', () => {
    assert.match(whyReturn(both, 1, [fallback(2)])?.reason ?? '', /this node, n2 had no quorum/);
    assert.notEqual(whyReturn(both, 1, [member(OLDER)]), null);
  });
  test('stays when a node has quorum with it', () => {
    assert.equal(whyReturn(both, 1, [fallback(3), member(PRESENT)]), null);
  });
});
