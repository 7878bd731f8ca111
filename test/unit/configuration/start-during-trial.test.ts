/** A Corosync node starts while a corosync.conf is on trial, here or on the other nodes. They answer over loopback. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { newConf, setConfigVersion } from '../../../agent/core/conf/index.ts';
import { writeConfRecord } from '../../../agent/node/conf-record.ts';
import { preferEngine } from '../../../agent/os/engine-preference.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';
import { localConf } from '../../../agent/os/local-conf.ts';
import { prove } from '../../../agent/rollout/last-good/choose-conf.ts';
import { withoutVersion } from '../../../agent/rollout/last-good/outdated-conf.ts';
import { prepareEngine } from '../../../agent/rollout/last-good/prepare-engine.ts';
import { NewsServer, proofWithoutKey } from '../../../agent/rollout/news/exchange.ts';
import type { News } from '../../../agent/rollout/news/news.ts';
import { trialDisk } from '../../../agent/rollout/trial-disk.ts';

const engine = 'corosync';
const nodes = [1, 2].map((nodeId) => ({
  nodeId,
  name: `pve${nodeId}`,
  votes: 1,
  addresses: [{ link: 0, address: `127.0.77.${nodeId}` }],
}));
const conf = (version: number): string =>
  setConfigVersion(newConf({ clusterName: 'prod', transport: 'udpu', secauth: 'off', nodes }), version);

/** Resolves to the file with which pve1 starts. It has version 5. */
async function startBeside(news: News, isOnTrial: boolean): Promise<string | null> {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-conf-'));
  const layout = nodeLayout({ RINGMASTER_ROOT: root, RINGMASTER_HOSTNAME: 'pve1' });
  const server = new NewsServer({ proofs: () => [proofWithoutKey('prod')], answer: async () => news, log: () => {} });
  try {
    server.listen(['127.0.77.2']);
    preferEngine(layout, engine);
    localConf(layout).replace(conf(5));
    const proven = { text: conf(isOnTrial ? 4 : 5), engine, started: true } as const;
    writeConfRecord(layout, prove({ proven: [], refused: null, starts: null }, proven));
    if (isOnTrial) {
      const change = { fromVersion: 4, version: 5, before: conf(4), after: conf(5), sentences: [] };
      const trial = { id: 'r', deadlineWallMs: Date.now() + 600_000, confirming: true, loaded: true, undone: false };
      trialDisk(layout).writeTrial({ ...trial, change: { ...change, kind: 'conf', method: 'reload' } });
    }
    await prepareEngine(layout, () => {});
    return localConf(layout).read();
  } finally {
    server.listen([]);
    rmSync(root, { recursive: true, force: true });
  }
}

test('Corosync starts without a version only beside a newer one, whichever node has a file on trial', async () => {
  const trial = (version: number): News => ({ kind: 'trial', from: 'pve2', engine, version });
  const member = (version: number): News => ({ kind: 'member', from: 'pve2', engine, conf: conf(version), key: null });
  for (const isOnTrial of [false, true])
    for (const news of [trial, member]) {
      assert.equal(await startBeside(news(6), isOnTrial), withoutVersion(conf(5)));
      assert.equal(await startBeside(news(5), isOnTrial), conf(5));
    }
});
