/** Tests how a node on Corosync checks its older files, and how it gets its config_version back. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { after, test } from 'node:test';
import { newConf, setConfigVersion } from '../../../agent/core/conf/index.ts';
import type { EngineStatus, MemberStatus } from '../../../agent/core/engine/engine.ts';
import { withoutVersion } from '../../../agent/rollout/last-good/outdated-conf.ts';
import { RegainVersion } from '../../../agent/rollout/last-good/regain-version.ts';
import { corosyncRefuses } from '../../../agent/rollout/last-good/start-check.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

const folder = mkdtempSync(join(tmpdir(), 'ringmaster-corosync-'));
const path = process.env['PATH'];
after(() => {
  process.env['PATH'] = path;
  rmSync(folder, { recursive: true, force: true });
});

test('two files that are checked at the same time get their own verdicts', async () => {
  const programs = join(folder, 'bin');
  mkdirSync(programs);
  // This script replaces `corosync -t -c FILE`. It is slow, as on a busy machine.
  writeFileSync(join(programs, 'corosync'), '#!/bin/sh\nsleep 0.1; ! grep -q bad "$3"\n', { mode: 0o755 });
  process.env['PATH'] = `${programs}${delimiter}${path}`;
  const run = join(folder, 'run');
  const verdicts = await Promise.all(
    ['good', 'bad', 'good'].map((text) => corosyncRefuses({ run, corosyncConf: join(folder, 'corosync.conf') }, text)),
  );
  assert.deepEqual(
    verdicts.map((fault) => fault?.kind),
    [undefined, 'cannot-start', undefined],
  );
  assert.deepEqual(readdirSync(run), []);
});

const PROVEN = setConfigVersion(
  newConf({
    clusterName: 'c',
    transport: 'knet',
    secauth: 'off',
    nodes: [1, 2].map((id) => ({
      nodeId: id,
      name: `n${id}`,
      votes: 1,
      addresses: [{ link: 0, address: `10.0.0.${id}` }],
    })),
  }),
  8,
);
const members = [1, 2].map((id): MemberStatus => ({
  nodeId: nodeId(id),
  name: `n${id}`,
  votes: 1,
  addresses: [],
  state: 'member',
  local: id === 1,
}));
const STATUS: EngineStatus = {
  engine: 'corosync',
  state: { kind: 'operational' },
  clusterName: 'c',
  configVersion: 0,
  transport: 'knet',
  localNode: nodeId(1),
  ringId: null,
  members,
  links: [],
  quorum: { quorate: true, expectedVotes: 2, highestExpected: 2, totalVotes: 2, quorum: 2, flags: [] },
};

/** Returns the file of a node after a minute in a ring with a node that runs this version. */
async function confAfterAMinute(otherRuns: number): Promise<string> {
  let now = 0;
  let conf = withoutVersion(PROVEN);
  const version = new RegainVersion({
    conf: () => conf,
    status: () => STATUS,
    monotonic: () => now,
    log: () => undefined,
    record: () => ({ proven: [{ text: PROVEN, engine: 'corosync', started: true }], refused: null, starts: null }),
    facts: async () => new Map([[2, { running: otherRuns }]]),
    install: async (text) => void (conf = text),
  });
  for (; now < 60_000; now += 1_000) await version.look();
  return conf;
}

test('a node that joined without a config_version gets it back, unless another node runs a newer file', async () => {
  assert.equal(await confAfterAMinute(8), PROVEN);
  assert.equal(await confAfterAMinute(0), PROVEN);
  assert.equal(await confAfterAMinute(9), withoutVersion(PROVEN));
});
