/** One seed on a demo: one to three faults, sometimes during a change, and then the administrator. Every sixth cluster has two nodes. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { setValue } from '../../agent/core/conf/index.ts';
import { messageOf } from '../../agent/core/result.ts';
import { until } from '../../agent/os/wait.ts';
import type { OperationView } from '../../electron/host/api.ts';
import type { HostApp } from '../../electron/host/app.ts';
import { seeded, type Chance } from '../../electron/simulator/chance.ts';
import { listChanges, listShown } from '../../renderer/shared/stores/notices.ts';
import { followAdvice } from './administrator.ts';
import { Fates, readCluster, type Desk, type Site } from './site.ts';

const NODE_COUNT = 3;
const START_MS = 120_000;

const pick = <T>(chance: Chance, items: readonly T[]): T => items[chance.below(items.length)] ?? assert.fail();

type DemoSite = Site & { readonly fates: Fates };

function openSite(app: HostApp): DemoSite {
  const listMachines = () => app.snapshot().lab?.nodes ?? [];
  const fates = new Fates(app, (node) =>
    listMachines().some(({ name, state }) => name === node && state === 'running'),
  );
  return {
    fates,
    stateOf: (node) => fates.stateOf(node),
    powerOn: (node) => app.api.labStart(node),
    powerOff: (node) => app.api.labKill(node),
    isNetworkCut: () => listMachines().some(({ cut, cutLinks = [] }) => cut || cutLinks.length > 0),
    fixNetwork: () => app.api.labHeal(),
  };
}

const FAULTS = ['off', 'broken', 'broken', 'lost', 'lost', 'isolated', 'cable', 'key'] as const;

async function makeFault({ api, chance, log }: Desk, site: DemoSite, nodes: readonly string[]): Promise<void> {
  const running = nodes.filter((name) => site.stateOf(name) === 'running');
  if (running.length === 0) return;
  const node = pick(chance, running);
  const drawn = pick(chance, FAULTS);
  // One node must be able to run, or nothing is left to recover.
  const fault = (drawn === 'broken' || drawn === 'lost') && site.fates.size === nodes.length - 1 ? 'off' : drawn;
  log(`! ${node}: ${fault}`);
  if (fault === 'broken' || fault === 'lost') site.fates.set(node, fault);
  if (fault === 'isolated') await api.labCut([node]);
  else if (fault === 'cable') await api.labCutLink(node, chance.below(2));
  else if (fault === 'key') await api.labReplaceKey(node);
  else await api.labKill(node);
}

async function beginChange(desk: Desk): Promise<void> {
  const { api, app, chance, log } = desk;
  const { id } = readCluster(desk);
  const spare = app
    .snapshot()
    .hosts.find(({ clusterId, connection }) => clusterId === null && connection.kind === 'connected');
  if (chance.happens(0.7) || spare === undefined) {
    log('! apply');
    const { file } = await api.openConf(id);
    const edited = setValue(file.text, 'totem', 'token', '5000');
    const { baseDigest, ha, method, text } = await api.planConf(id, edited, file.digest);
    await api.applyConf(id, { text, baseDigest, method, confirmWithinMs: 60_000, disarmHa: ha?.needsDisarm ?? false });
  } else {
    log('! join');
    await api.join(id, [spare.id]);
  }
  await sleep(chance.below(3000));
}

/** The administrator of this story has forced quorum on a node that was only cut off. */
async function splitBrain(desk: Desk, nodes: readonly string[]): Promise<void> {
  const node = pick(desk.chance, nodes);
  desk.log(`! ${node}: isolated, with a forced quorum`);
  await desk.api.labCut([node]);
  await sleep(15_000);
  const hostId = readCluster(desk).members.find(({ name }) => name === node)?.hostId ?? assert.fail();
  await desk.api.expectVotes(hostId, 1);
}

const listGuests = async (desk: Desk): Promise<number[]> =>
  (await desk.api.guests(readCluster(desk).id)).guests
    .filter(({ node }) => readCluster(desk).members.some(({ name }) => name === node))
    .map(({ vmid }) => vmid)
    .sort((a, b) => a - b);

/** The result of a change that a fault has interrupted stays for ten minutes. Nothing else may be left after one. */
async function checkEnd(desk: Desk, guests: readonly number[]): Promise<void> {
  assert.deepEqual(await listGuests(desk), guests, 'Guests have vanished.');
  const changes = listChanges(desk.app.snapshot());
  const notices = changes.map((operation) => ({ operation, newsMs: operation.endedMs ?? operation.startedMs }));
  const left = listShown(notices, changes, Date.now() + 60_000).map(({ operation }) => operation);
  const isInterrupted = ({ kind, state }: OperationView): boolean =>
    state !== 'running' && (kind === 'apply-conf' || kind === 'join');
  // The bar drops the result of a repair as soon as the cluster is healthy.
  const stale = left.filter((operation) => !isInterrupted(operation) && operation.kind !== 'repair');
  const titles = [...stale, ...changes.filter(({ isOpen }) => isOpen)].map(({ title }) => title);
  assert.deepEqual(titles, [], `Notices are left: ${titles.join(', ')}`);
}

/** Leaves a cluster of two nodes. The spare hosts are switched off, so that the administrator adds none. */
async function shrinkToPair(desk: Desk, site: DemoSite): Promise<void> {
  const spares = desk.app.snapshot().hosts.flatMap(({ clusterId, host }) => (clusterId === null ? host.name : []));
  const last = readCluster(desk).members.at(-1)?.name ?? assert.fail();
  desk.log(`! ${last}: lost, to leave two nodes`);
  site.fates.set(last, 'lost');
  for (const name of [...spares, last]) await site.powerOff(name);
  await followAdvice(desk);
  site.fates.delete(last);
}

async function play(desk: Desk, site: DemoSite, seed: number): Promise<void> {
  const { api, app, chance, log } = desk;
  const isReady = async (): Promise<boolean> => {
    if (app.snapshot().lab?.starting !== false) return false;
    const { guests } = await api.guests(readCluster(desk).id);
    return guests.filter(({ state }) => state === 'running').length >= NODE_COUNT;
  };
  assert.ok(await until(isReady, START_MS, 2000), 'The demo has not started.');
  // The demo makes the backups of its guests next, and takes no fault before that.
  await sleep(10_000);
  const guests = await listGuests(desk);
  if (seed % 6 === 0) await shrinkToPair(desk, site);
  const nodes = readCluster(desk).members.map(({ name }) => name);

  if (seed % 13 === 0 && readCluster(desk).adopted !== null) {
    log('! HA is disarmed');
    await api.pauseHa(readCluster(desk).id, true);
  }
  const isSplit = seed % 7 === 0;
  if (isSplit) await splitBrain(desk, nodes);
  else if (chance.happens(0.3)) await beginChange(desk);
  for (let left = Number(!isSplit) + chance.below(3); left > 0; left -= 1) {
    await makeFault(desk, site, nodes);
    await sleep(pick(chance, [0, 0, 2000, 20_000]));
  }
  await followAdvice(desk);
  await checkEnd(desk, guests);

  const [removed] = nodes.filter((name) => site.stateOf(name) === 'lost');
  if (removed === undefined || chance.happens(0.5)) return;
  log(`! ${removed}: boots after its removal`);
  site.fates.delete(removed);
  await site.powerOn(removed);
  await followAdvice(desk);
  await checkEnd(desk, guests);
}

export interface Story {
  /** Null if the cluster has become healthy. */
  readonly failure: string | null;
  readonly lines: readonly string[];
}

/** The app has just started the demo. */
export async function playStory(app: HostApp, seed: number): Promise<Story> {
  const lines: string[] = [];
  const startMs = performance.now();
  const log = (text: string): void => void lines.push(`${((performance.now() - startMs) / 1000).toFixed(0)} s ${text}`);
  const site = openSite(app);
  const desk = { app, api: app.guardedApi(), site, chance: seeded(seed), log };
  return { failure: await play(desk, site, seed).then(() => null, messageOf), lines };
}
