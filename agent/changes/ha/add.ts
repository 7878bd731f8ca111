/**
 * Puts guests and services under the control of Pacemaker, and sets up everything that this needs: the engine, the packages and
 * the fencing.
 */
import { guestFiles, storagesOf } from '../../guests/guest-files.ts';
import { readStartup } from '../../core/guests/conf/startup.ts';
import { DOWN_S } from '../../core/guests/conf/startup.ts';
import { SOFTDOG_LIMIT } from '../../pacemaker/fencing/softdog.ts';
import { isInstalled, lookAtPacemaker, presentConfiguration, putIntoConfiguration } from '../../pacemaker/pacemaker.ts';
import { groupXml, guestXml, onlyOnXml, serviceXml } from '../../core/pacemaker/written.ts';
import { Procedure, throwIfCancelled, type Check, type Say, type Watcher } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import type { Node } from '../../node/node.ts';
import { moveEngine, planMove } from '../move-engine/move.ts';
import { possibleNodes } from '../../guests/ha/where-it-can-run.ts';
import { whyNoFailover } from '../../guests/storages/nfs.ts';
import { whyNotShared } from '../../guests/storages/prove-shared.ts';
import { proofPorts } from '../storage/check-shared.ts';
import type { HaRequest, HaPlan } from './ha-requests.ts';
import { readNames, type HaName } from './names.ts';
import { itemName, planFrom, type HaKnown, type Item, type PlannedHa } from './plan.ts';
import { withNodes, type ReachedNode } from './reach-nodes.ts';
import { tryDevices, useDevices } from './set-up-fencing.ts';
import { prepareWatchdogs, useWatchdogs } from './set-up-watchdogs.ts';

export class CheckFailed extends Error {
  readonly check: Check;

  constructor(check: Check) {
    super(`${check.title}: ${check.detail}`);
    this.check = check;
  }
}

/** Rejects when the names are wrong, and changes nothing. */
export async function planHa(node: Node, request: HaRequest): Promise<HaPlan> {
  const { checks, isPossible, offer, steps } = await withNodes(
    node,
    () => undefined,
    (reached) => plan(node, request, reached),
  );
  return { checks, isPossible, steps, offer };
}

function namesIn({ fencing, names }: HaRequest): readonly HaName[] {
  if (names.length === 0 && fencing !== null) return [];
  const read = readNames(names);
  if (!read.ok) throw new Error(read.error);
  return read.value;
}

async function plan(node: Node, request: HaRequest, reached: readonly ReachedNode[]): Promise<PlannedHa> {
  const names = namesIn(request);
  const status = node.engine.status();
  if (status === null) throw new Error('this node is not in a cluster');
  const services = names.flatMap((name) => (name.kind === 'service' ? [name.unit] : []));
  const vmids = names.flatMap((name) => (name.kind === 'guest' ? [name.vmid] : []));
  const answers = await Promise.all(
    reached.map(({ name, part }) =>
      part.facts(services, vmids).then(
        (facts) => ({ facts, unreached: null }),
        (error: unknown) => ({ facts: null, unreached: { node: name, why: messageOf(error) } }),
      ),
    ),
  );
  const known: HaKnown = {
    status,
    guests: await guestFiles(node.tree, null),
    storages: await storagesOf(node.tree),
    unproven: await unprovenStorage(
      node,
      vmids,
      answers.flatMap(({ facts }) => facts?.node ?? []),
    ),
    conf: node.files.readConf() ?? '',
    whyNoMove: status.engine === 'corosync' ? null : await planMove(node, 'corosync').then(() => null, messageOf),
    nodes: answers.flatMap(({ facts }) => facts ?? []),
    unreached: answers.flatMap(({ unreached }) => unreached ?? []),
    configuration: isInstalled() ? await presentConfiguration().catch(() => null) : null,
  };
  return planFrom(known, names, request);
}

/** Resolves when all of it runs. Rejects with a sentence; the same request then goes on where this one has ended. */
export function addToHa(
  node: Node,
  { author, order: request }: { readonly order: HaRequest; readonly author: string },
  watcher: Watcher,
): Promise<void> {
  const what = request.names.length === 0 ? 'Set up fencing' : `Add ${request.names.join(', ')} to HA`;
  return node.tasks.record({ kind: 'keep-running', title: what, by: author }, watcher, async (watched) => {
    let say: Say = () => undefined;
    await withNodes(
      node,
      (line) => say(line),
      async (reached) => {
        const planned = await plan(node, request, reached);
        const failed = planned.checks.find(({ state }) => state === 'fail');
        if (failed !== undefined) throw new CheckFailed(failed);
        const procedure = new Procedure(planned.steps, watched);
        const step = async (id: string, work: () => Promise<void>): Promise<void> => {
          if (!planned.steps.some((one) => one.id === id)) return;
          await procedure.step(id, (tell) => {
            say = tell;
            return work();
          });
        };
        const { fencing } = request;
        const { watchdogs } = planned;
        let running: readonly string[] = [];
        let devices: Awaited<ReturnType<typeof tryDevices>> = [];
        try {
          await step('ha-devices', async () => {
            if (fencing?.kind === 'agent') devices = await tryDevices(reached, fencing, (line) => say(line));
          });
          await step('ha-engine', async () => {
            if (watchdogs !== null) await prepareWatchdogs(reached, { ...watchdogs, nodes: watchdogs.enabled });
            await toCorosync(node, reached, author, (line) => say(line), watched);
          });
          await step('ha-watchdog', async () => {
            if (watchdogs !== null) running = await prepareWatchdogs(reached, watchdogs);
            if (watchdogs?.softdog === true) say(SOFTDOG_LIMIT);
          });
          await step('ha-install', () => install(reached, running));
          await step('ha-fencing', async () => {
            if (watchdogs !== null) await useWatchdogs(reached, watchdogs, author, (line) => say(line));
            if (fencing?.kind === 'agent') await useDevices(devices);
          });
          await step('ha-resources', () => create(node, reached, planned.items, (line) => say(line), watched.signal));
        } finally {
          procedure.end();
        }
      },
    );
  });
}

async function toCorosync(
  node: Node,
  reached: readonly ReachedNode[],
  author: string,
  say: Say,
  { signal }: Watcher,
): Promise<void> {
  await Promise.all(reached.map(({ part }) => part.installCorosync()));
  const onStep: Watcher['onStep'] = ({ output, state, title }) => {
    if (state === 'running' && output.length === 0) say(title);
  };
  await moveEngine(node, { to: 'corosync', author }, { signal, onStep });
}

/** `running`: nodes whose Pacemaker runs. A second start would start sbd beside it, without Pacemaker knowing. */
async function install(reached: readonly ReachedNode[], running: readonly string[]): Promise<void> {
  await Promise.all(reached.map(({ part }) => part.installPacemaker()));
  await Promise.all(reached.filter(({ name }) => !running.includes(name)).map(({ part }) => part.startPacemaker()));
}

/** Pacemaker starts them one after the other, at most some at a time. */
const RUNNING_MS = 300_000;
const POLL_MS = 1_000;

async function create(
  node: Node,
  reached: readonly ReachedNode[],
  items: readonly Item[],
  say: Say,
  signal: AbortSignal,
): Promise<void> {
  const services = items.flatMap((item) => (item.kind === 'service' ? [item.unit] : []));
  const running: string[] = [];
  if (services.length > 0)
    for (const { part } of reached) running.push(...(await part.releaseServices(services, running)));
  for (const { name, part } of reached) {
    const vmids = items.flatMap((item) =>
      item.kind === 'guest' && (item.nodes?.includes(name) ?? true) ? [item.guest.vmid] : [],
    );
    if (vmids.length > 0) await part.installForGuests(vmids);
  }
  const members = items.map((item) => (item.kind === 'service' ? serviceXml(item.unit) : guestXml(haGuest(item))));
  const group = items.length > 1 ? `group-${items[0]?.id ?? ''}` : null;
  await putIntoConfiguration({
    resources: group === null ? members : [groupXml(group, members)],
    constraints: items.flatMap((item) =>
      item.kind === 'guest' && item.nodes !== null ? [onlyOnXml(item.id, item.nodes)] : [],
    ),
  });
  node.log('notice', `Pacemaker manages ${items.map(itemName).join(', ')}`);
  const { clock } = node;
  for (const last = clock.monotonic() + RUNNING_MS; ; await clock.sleep(POLL_MS, signal)) {
    throwIfCancelled(signal);
    const { resources } = await lookAtPacemaker();
    const own = items.map((item) => ({ item, seen: resources.find(({ id }) => id === item.id) }));
    const failed = own.find(({ seen }) => seen?.state === 'failed' || seen?.state === 'blocked');
    if (failed !== undefined)
      throw new Error(
        `${itemName(failed.item)} is not running: ${failed.seen?.failures[0]?.reason ?? 'see pvecm ha status'}`,
      );
    if (own.every(({ seen }) => seen?.state === 'running' && seen.nodes.length === 1)) {
      for (const { item, seen } of own) say(`${itemName(item)} runs on ${seen?.nodes.join(', ') ?? ''}`);
      return;
    }
    if (clock.monotonic() > last) throw new Error('Pacemaker has not started all resources yet: see pvecm ha status');
  }
}

function haGuest({ guest: { conf, kind, vmid } }: Extract<Item, { kind: 'guest' }>): Parameters<typeof guestXml>[0] {
  const startup = readStartup(conf.options.get('startup'));
  return { vmid, kind: kind === 'vm' ? 'vm' : 'ct', downS: (startup.ok ? startup.value.down : null) ?? DOWN_S };
}

/**
 * Proves the shared storages of guests, before HA relies on them.
 * The reason for each guest whose storage is not proven, by its number. `reached`: the nodes that have answered.
 */
async function unprovenStorage(
  self: Node,
  vmids: readonly number[],
  reached: readonly string[],
): Promise<ReadonlyMap<number, string>> {
  const storages = await storagesOf(self.tree);
  const found = new Map<number, string>();
  for (const guest of await guestFiles(self.tree, null)) {
    if (!vmids.includes(guest.vmid)) continue;
    const ports = proofPorts(self);
    const { nodes } = possibleNodes(guest, storages, reached);
    const why =
      (await whyNoFailover(ports, guest, storages, nodes)) ?? (await whyNotShared(ports, guest, storages, nodes));
    if (why !== null) found.set(guest.vmid, why);
  }
  return found;
}
