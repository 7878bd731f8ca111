/** A node that loads a corosync.conf uses the whole time of the stage before it gives up. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfLoading } from '../../../agent/changes/edit-conf/conf-load.ts';
import type { ConfPartPorts } from '../../../agent/changes/edit-conf/conf-ports.ts';
import type { ConfTrial } from '../../../agent/changes/edit-conf/conf-trial.ts';
import { EngineDown } from '../../../agent/core/engine/engine.ts';
import type { ConfRollout } from '../../../agent/core/rollout/record.ts';

const ROLLOUT = {
  id: 'r',
  stage: 2,
  nodes: [1],
  stages: [{ name: 'load', withinMs: 45_000 }],
  change: { kind: 'conf', before: '', after: 'totem {\n config_version: 2\n}\n', method: 'reload' },
} as ConfRollout;

interface Slowness {
  /** The second until which the engine is silent to a reload, and until which its ring forms. */
  readonly silentS?: number;
  readonly formsS?: number;
  readonly refusal?: string;
}

/** The answer of a node in a stage of 45 s, as a QDevice has it, and the second in which the node gives it. */
async function answerOf({ formsS = 0, refusal, silentS = 0 }: Slowness): Promise<string> {
  let second = 0;
  const engine = {
    kind: () => 'corosync',
    status: () => ({ engine: 'corosync', members: [], state: { kind: 'operational' } }),
    reload: async () => {
      if (second < silentS) throw new EngineDown('it does not answer');
      if (refusal !== undefined) throw new Error(refusal);
      return { needsRestart: [] };
    },
    readBack: async () => (second < formsS ? ['the ring is being formed'] : []),
  };
  const ports = {
    engine,
    monotonic: () => second * 1000,
    self: { nodeId: 1 },
    qdevice: { take: async () => [] },
  } as unknown as ConfPartPorts;
  const loading = new ConfLoading(ports, { note: () => undefined } as unknown as ConfTrial);
  for (; ; second += 1) {
    const said = await loading.load(ROLLOUT, { name: 'load', withinMs: 45_000 }, second * 1000);
    if (said !== null) return `${second} s: ${said.detail}`;
  }
}

test('a ring that forms late, and an engine that answers late, are no failure while the stage lasts', async () => {
  assert.equal(await answerOf({ formsS: 30 }), '30 s: version 2 is running');
  assert.equal(await answerOf({ silentS: 20 }), '20 s: version 2 is running');
});

test('the node gives its reason before the stage ends, and a refusal at once', async () => {
  assert.equal(await answerOf({ formsS: 99 }), '40 s: not in effect: the ring is being formed');
  assert.equal(await answerOf({ silentS: 99 }), '40 s: the cluster engine did not load it: it does not answer');
  assert.equal(await answerOf({ refusal: 'no' }), '0 s: the cluster engine did not load it: no');
});
