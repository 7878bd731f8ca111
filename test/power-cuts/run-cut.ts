/** Builds the state of a cut, reads the promises, takes the node away, and reads what has happened. */
import assert from 'node:assert/strict';
import { until } from '../../agent/os/wait.ts';
import type { Host } from '../hosts/lab/host.ts';
import { TWO_DRAINED, type Cut } from './cuts.ts';
import { findFate, findOpenRun, listDoubleStarts, type Claim, type Truth } from './judge.ts';
import { readPromises } from './promises.ts';
import type { Target } from './target.ts';

const SHUTDOWN_MS = 240_000;

export async function shutDown(host: Host): Promise<void> {
  await host.attemptOnConsole('systemctl poweroff --no-block');
  assert.ok(await until(() => !host.isOn, SHUTDOWN_MS, 200), `${host.name} has not shut down`);
}

export async function runCut(
  target: Target,
  cut: Cut,
  log: (line: string) => void,
): Promise<{ claims: Claim[]; truth: Truth }> {
  const scene = await target.build(cut, log);
  const { lab, roles, workloads } = scene;
  const lost = cut.state === TWO_DRAINED ? [roles.other, roles.victim] : [roles.victim];
  const readPlaces = async (): Promise<Map<string, string>> => {
    const runs = await lab.readRuns();
    return new Map(
      workloads.map(({ logId, name }) => [name, findOpenRun(runs, logId)?.node ?? assert.fail(`${name} is down`)]),
    );
  };
  const places = await readPlaces();
  log(`the state is built: ${[...places].map((place) => place.join(' on ')).join(', ')}`);
  const claims = await readPromises(scene, cut, places, lost.length);
  assert.deepEqual(await readPlaces(), places, 'workloads have moved before the cut');
  log(`${claims.length} promises are read`);

  const cutMs = Date.now();
  for (const host of lost) {
    scene.unplug?.(host);
    await (cut.ending === 'shutdown' ? shutDown(host) : host.cutPower());
  }
  log('the node is off');
  const tools = await scene.waitForRest(lost);
  log(`the cluster is at rest:\n${tools.text}`);
  const runs = await lab.readRuns();
  const fates = new Map(workloads.map(({ logId, name }) => [name, findFate(runs, logId, cutMs)]));
  for (const [name, { node }] of tools.places === null ? [] : fates)
    assert.equal(tools.places?.get(name) ?? null, node, `the cluster's tools and the run log differ on ${name}`);
  const resets = scene.listResets().filter((node) => lost.every(({ name }) => name !== node));
  await scene.bootVictim?.();
  const doubleStarts = listDoubleStarts(await lab.readRuns(), cutMs);
  return { claims, truth: { isQuorate: tools.isQuorate, resets, fates, doubleStarts } };
}
