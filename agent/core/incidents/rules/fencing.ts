/** Tells each fencing: who ordered it, why, and how it ended. It becomes part of the incident that led to it, or one of its own. */
import type { IncidentCause } from '../incident.ts';
import type { Entry } from '../log-file.ts';
import { byTime, distinct, within } from '../timeline/by-time.ts';
import { SAME_MOMENT_MS } from '../timeline/splits.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { listed } from '../../conf/named-node.ts';
import { byBegin, causesOf, episodeOf, hasLines, type Episode, type Lines, type Reason } from './episode.ts';

type Line = Entry<'fence' | 'watchdog'>;

/** The causes that can make writes to /etc/pve fail, or sbd's disk, while the node is still in the ring. */
const BLOCKING: readonly IncidentCause[] = [
  'mtu',
  'packet-loss',
  'disk',
  'crash',
  'out-of-memory',
  'restart',
  'stall',
  'unknown',
];
/** A fault may end this long before the reset: the watchdog resets a node 10 s after it has expired (watchdog-mux.c). */
const AFTER_MS = 20_000;
/** HA's watchdog expires 60 s after it was last fed, and an excerpt may have only the first line of a fault. */
export const EXPIRY_MS = 75_000;
/** The watchdog expires about a minute after writes begin to fail. A node that has outlived a fault for this long was not reset by it. */
const LONGEST_MS = 300_000;
/** The cause is searched among this many earlier episodes. Searching all would be slow in a log with thousands of them. */
const MOST_SEARCHED = 32;
/** Pacemaker orders a fencing at once, and carries it out even if the node is back by then. */
const SLACK_MS = 5_000;

const KEEP_FENCING = 'Fencing protects the data of HA resources. Fix the underlying cause, and leave fencing enabled.';

const STOP_UNDER_HA =
  'HA resets a node about a minute after it loses /etc/pve. Before you stop pve-cluster or Corosync for longer than a restart takes, stop pve-ha-lrm and then pve-ha-crm on that node.';
const STOP_UNDER_PACEMAKER =
  'A node is fenced if its Corosync stops while Pacemaker is running. Stop Pacemaker first, as "pcs cluster stop" and "crm cluster stop" do.';

/** A clean stop has led to a fencing, so the remedy is the order in which to stop the services. */
export function withStopAdvice(episode: Episode): Episode {
  const [first, ...rest] = episode.reasons;
  const fencing = rest.find(({ causes, decide }) => causes[0] === 'fenced' && decide === undefined);
  if (first?.causes.join() !== 'restart' || first.isReset === true || fencing === undefined) return episode;
  const isOfHa = fencing.evidence.some(({ program }) => /^(?:watchdog-mux|pve-ha)/.test(program));
  return { ...episode, reasons: [{ ...first, remedy: isOfHa ? STOP_UNDER_HA : STOP_UNDER_PACEMAKER }, ...rest] };
}

export const NO_LEAD_UP = 'Earlier log lines are needed to find the cause.';

const targetOf = (timeline: Timeline, { node, sign }: Line): string =>
  sign.kind === 'fence' && sign.peer !== null ? timeline.nameOf(sign.peer) : node;

export const ordersOn = (timeline: Timeline, node: string, fromMs: number, toMs: number): Entry<'fence'>[] =>
  timeline.find('fence', null, fromMs, toMs).filter((line) => targetOf(timeline, line) === node);

const isOutcome = ({ sign }: Entry): boolean =>
  'state' in sign && ['done', 'expired', 'failed', 'confirmed'].includes(sign.state);

export const byWatchdog = (evidence: Lines): Reason => ({
  causes: ['fenced'],
  text: 'its watchdog fenced it',
  plural: 'their watchdogs fenced them',
  remedy: KEEP_FENCING,
  isReset: true,
  evidence,
  atMs: (evidence.find(isOutcome) ?? evidence.findLast(({ sign }) => 'state' in sign) ?? evidence[0]).timeMs,
});

/** The reason that the scheduler has logged, with the action that had failed where another line names it. */
function withWhy(timeline: Timeline, reason: Reason, node: string, orders: readonly Entry<'fence'>[]): Reason {
  const order = orders.find(({ sign }) => sign.state === 'ordered' && sign.why !== undefined);
  const client = orders.find(({ sign }) => sign.isByDisk !== true && sign.client !== undefined)?.sign.client;
  const { resource, why } = order?.sign ?? {};
  const [first] = reason.evidence;
  const failure = timeline
    .find('resource', null, first.timeMs - LONGEST_MS, (order ?? first).timeMs + 1_000)
    .filter(
      (line) =>
        timeline.nameOf(line.sign.on ?? line.node) === node &&
        line.sign.result !== '' &&
        (!resource || line.sign.name === resource.replace(/:\d+$/, '')),
    )
    .findLast(({ sign }) => sign.action === 'stop' || (resource !== undefined && resource !== ''));
  const { plural: _plural, ...single } = reason;
  if (resource === undefined && (why !== undefined || client !== undefined))
    return {
      ...single,
      text:
        why === undefined
          ? `${client} requested fencing of the node, and ${reason.text}`
          : `${reason.text}, because ${why}`,
    };
  // Without the scheduler's line, only the order of the lines shows that a failed stop has led to the fencing.
  const isAfterStop =
    failure !== undefined && failure.timeMs > first.timeMs - 30_000 && !orders.some(({ sign }) => sign.hasLeft);
  if (resource === undefined && !isAfterStop) return reason;
  const { action, name, result } = failure?.sign ?? {};
  return {
    ...single,
    causes: [...reason.causes, 'resource-failure'],
    text: `${reason.text}, ${resource === undefined ? 'after' : 'because'} ${failure === undefined ? why : `the ${action} of ${name} had failed there (${result})`}`,
    remedy: /time/i.test(result ?? '')
      ? `Find out why the ${action} of ${name} took so long, and set a suitable timeout.`
      : `The resource agent’s log on that node shows why it failed. ${describeFencingRule(action)}`,
    evidence: [...reason.evidence, ...(failure === undefined ? [] : [failure])],
  };
}

function describeFencingRule(action: string | undefined): string {
  if (action === 'stop')
    return 'Pacemaker fences a node on which a stop fails, because the resource may still be running there.';
  const operation = action ? `a failed ${action}` : 'a failed operation other than a stop';
  return `Pacemaker fences a node after ${operation} only if that operation has on-fail=fence.`;
}

/** Finds the last line around that time that says why the node's watchdog was no longer fed. */
export const whyArmed = (timeline: Timeline, node: string, timeMs: number): Entry<'watchdog'> | undefined =>
  timeline.find('watchdog', node, timeMs - 60_000, timeMs + 1_000).findLast(({ sign }) => sign.why !== undefined);

const adviseOnDevice = (toolError: string): string =>
  `${/No such device|No fence device/i.test(toolError) ? 'Add a fence device that has this node in its host list' : 'Check the address, password and timeout of its fence device'}, then test fencing with stonith_admin --reboot.`;

/** A confirmation by hand makes the cluster go on, and proves nothing about the node. Null when a device has fenced it. */
function findConfirmation(lines: Lines<'fence' | 'watchdog'>, error: string | undefined): Reason | null {
  const confirmation = lines.find(({ sign }) => sign.state === 'confirmed');
  if (confirmation === undefined) return null;
  // The requests that were waiting succeed together with the confirmation.
  const isByDevice = ({ sign, timeMs }: Line): boolean =>
    sign.state === 'done' && Math.abs(timeMs - confirmation.timeMs) > SAME_MOMENT_MS;
  if (lines.some(isByDevice)) return null;
  const although = lines.some(({ sign }) => sign.state === 'told') ? ', although it was running' : '';
  const describe = (it: string, was: string, why: string): string =>
    `${error === undefined ? '' : `the cluster tried to fence ${it} and failed${why}, and `}an administrator confirmed by hand that ${was} off`;
  return {
    causes: error === undefined ? ['fenced'] : ['fenced', 'fence-failed'],
    text: `${describe('it', 'it was', ` (${error})`)}${although}`,
    plural: describe('them', 'they were', ''),
    remedy:
      error === undefined
        ? 'Confirm a fencing only when the node is powered off. Otherwise its resources may run twice.'
        : adviseOnDevice(error),
    evidence: lines,
    atMs: confirmation.timeMs,
  };
}

/** The node went on logging after its fencing, and did not start anew. */
const hasGoneOn = (timeline: Timeline, node: string, timeMs: number): boolean =>
  (timeline.lastLineMs(node, timeMs + 60_000) ?? 0) > timeMs + AFTER_MS &&
  timeline.findAny(['boot', 'start'], node, timeMs, timeMs + LONGEST_MS).length === 0;

const withoutReset = ({ plural: _, ...reason }: Reason): Reason => ({
  ...reason,
  isReset: false,
  text: `${reason.text}, but the node’s log continues after that time`,
});

/** Tells one fencing from its lines. `isReset`: the node's own log shows a boot without a shutdown. */
function storyOf(timeline: Timeline, node: string, lines: Lines<'fence' | 'watchdog'>, isReset: boolean): Reason {
  const orders = lines.filter((line): line is Entry<'fence'> => line.sign.kind === 'fence');
  const has = (state: string): boolean => lines.some(({ sign }) => sign.state === state);
  const told = (text: string, plural: string, more: Partial<Reason> = {}): Reason =>
    withWhy(timeline, { ...byWatchdog(lines), text, plural, ...more }, node, orders);
  const pill = orders.find(({ sign }) => sign.isByDisk);
  const error = orders.find(({ sign }) => sign.state === 'failed')?.sign.why;
  const confirmation = findConfirmation(lines, error);
  if (confirmation !== null && !has('expired')) return confirmation;
  const panic = lines.find(({ sign }) => sign.state === 'expired' && sign.why !== undefined);
  if (panic !== undefined)
    return told(`Pacemaker reset it, because ${panic.sign.why}`, 'Pacemaker reset them', { causes: ['fenced'] });
  if (has('told'))
    return told(
      'the node was notified that it had been fenced while it was still running, which causes Pacemaker to shut down there',
      'they were notified that the cluster had fenced them',
      {
        isReset: false,
        remedy:
          'Either the node came back online before its fencing was confirmed, or the fence device did not reset it. Test the device; fence_scsi and fence_mpath only block storage access. Delay the start of Corosync after a boot, or set SBD_DELAY_START if you use sbd.',
      },
    );
  if (pill !== undefined)
    return told(
      `${orders.find(({ sign }) => sign.isByDisk && sign.client)?.sign.client ?? 'the cluster'} fenced it by writing a message to the sbd disk`,
      'the cluster fenced them by writing messages to the sbd disk',
      {
        ...(orders.every((line) => line.node === node) && {
          decide: 'The reason is in the log of the node that requested the fencing.',
        }),
      },
    );
  if (lines.some(({ sign, program }) => sign.state === 'expired' && program === 'sbd')) {
    const why = whyArmed(timeline, node, lines[0].timeMs);
    return why === undefined
      ? told('sbd reset it', 'sbd reset them')
      : told(`sbd reset it, because ${why.sign.why}`, 'sbd reset them', { evidence: [...lines, why] });
  }
  if (has('expired') || has('caused-boot') || (isReset && (has('armed') || has('assumed')))) return byWatchdog(lines);
  if (has('assumed'))
    return told(
      "the cluster relied on the node's watchdog to fence the node",
      "the cluster relied on the nodes' watchdogs to fence them",
      { isReset: false },
    );
  const ofAgent = timeline
    .find('trigger', null, lines[0].timeMs - 60_000, lines.at(-1)?.timeMs ?? 0)
    .filter(({ sign }) => sign.trigger === 'fence-device');
  if (has('done')) {
    const although =
      ofAgent[0] === undefined ? '' : `, although a fence agent logged an error (${ofAgent[0].sign.detail})`;
    const fenced = told(`the cluster fenced it${although}`, `the cluster fenced them${although}`, {
      evidence: [...lines, ...ofAgent],
    });
    // A device may only block the node's storage, or switch off another machine.
    return hasGoneOn(timeline, node, lines.at(-1)?.timeMs ?? 0) ? withoutReset(fenced) : fenced;
  }
  const said = [error, ...ofAgent.slice(0, 1).map(({ sign }) => sign.detail)].join('; ');
  if (error !== undefined)
    return told(`the cluster tried to fence it and failed (${said})`, 'the cluster tried to fence them and failed', {
      evidence: [...lines, ...ofAgent],
      causes: ['fenced', 'fence-failed'],
      isReset: false,
      remedy: `Its resources remain blocked until fencing succeeds. ${adviseOnDevice(error)}`,
    });
  if (has('ordered'))
    return told('the cluster requested its fencing', 'the cluster requested their fencing', { isReset: false });
  return byWatchdog(lines);
}

/** A fencing in that time that was carried out. `isReset`: the node has booted after it saw itself lose the ring. */
export function fencedIn(
  timeline: Timeline,
  node: string,
  fromMs: number,
  toMs: number,
  isReset: boolean,
): Reason | null {
  const lines = [...timeline.find('watchdog', node, fromMs, toMs), ...ordersOn(timeline, node, fromMs, toMs)].sort(
    byTime,
  );
  const counts = ({ sign, program }: Line): boolean =>
    sign.state === 'done' ||
    sign.state === 'expired' ||
    (sign.state === 'armed' && program !== 'kernel' && (isReset || hasBooted(timeline, node, fromMs, toMs))) ||
    (isReset && sign.state === 'assumed');
  return hasLines(lines) && lines.some(counts)
    ? storyOf(timeline, node, lines, isReset || lines.some(({ sign }) => sign.state === 'armed'))
    : null;
}

/** A node whose watchdog is no longer fed may still be saved. It was reset only if a boot ends its log. */
function hasBooted(timeline: Timeline, node: string, fromMs: number, toMs: number): boolean {
  const [boot] = timeline.find('boot', node, fromMs, toMs + 3_600_000);
  return (
    boot !== undefined &&
    (timeline.lastLineMs(node, boot.timeMs - 2_000) ?? 0) < toMs + 5_000 &&
    timeline.find('shutdown', node, fromMs, boot.timeMs).length === 0
  );
}

interface Fencing {
  readonly node: string;
  readonly lines: [Line, ...Line[]];
}

/** The lines on each node in groups. An order well after a success begins the next group. */
function fencingsOf(timeline: Timeline): Fencing[] {
  const all = [...timeline.all('fence'), ...timeline.all('watchdog').filter(({ sign }) => sign.state !== 'armed')].sort(
    byTime,
  );
  const found: Fencing[] = [];
  const open = new Map<string, { fencing: Fencing; lastMs: number; doneMs: number }>();
  for (const line of all) {
    const node = targetOf(timeline, line);
    let last = open.get(node);
    if (
      last === undefined ||
      line.timeMs > last.lastMs + LONGEST_MS ||
      (line.sign.state === 'ordered' && line.timeMs > last.doneMs + 10_000)
    ) {
      open.set(node, (last = { fencing: { node, lines: [line] }, lastMs: 0, doneMs: Infinity }));
      found.push(last.fencing);
    } else last.fencing.lines.push(line);
    last.lastMs = line.timeMs;
    if (line.sign.state === 'done' || line.sign.state === 'confirmed') last.doneMs = line.timeMs;
  }
  return found;
}

const isFencing = ({ causes }: Reason): boolean => causes.includes('fenced');

function raceOf(a: Fencing, b: Fencing): Reason {
  const [loser] = [a, b].filter(({ lines }) => lines.some(({ sign }) => sign.state === 'done'));
  if (loser === undefined && [a, b].every(({ lines }) => lines.some(({ sign }) => sign.state === 'failed')))
    return {
      causes: ['fenced', 'fence-failed'],
      text: `${listed([a.node, b.node].sort())} each tried to fence the other, and both failed`,
      remedy:
        'Resources remain blocked until fencing succeeds. Check the address, password and timeout of the fence devices.',
      evidence: [...a.lines, ...b.lines],
    };
  const text = `${listed([a.node, b.node].sort())} each tried to fence the other${loser === undefined ? '' : `, and ${loser.node} was fenced`}`;
  return {
    causes: ['fenced', 'fence-race'],
    text,
    remedy:
      'Give one node priority: set priority-fencing-delay, or pcmk_delay_base on the fence device of one node. A QDevice avoids the race.',
    evidence: [...a.lines, ...b.lines],
  };
}

/** Adds each fencing that belongs to no episode yet. When a late fencing makes a node drop out again, both count as one incident. */
export function withFencings(timeline: Timeline, episodes: readonly Episode[]): Episode[] {
  const fencings = fencingsOf(timeline);
  if (fencings.length === 0) return episodes.toSorted(byBegin);
  const result: (Episode | undefined)[] = episodes.toSorted(byBegin);
  const places = Map.groupBy(
    episodes
      .toSorted(byBegin)
      .flatMap(({ nodes, peer, beginMs }, at) =>
        [...nodes, ...(peer === undefined ? [] : [peer])].map((node) => ({ node, at, timeMs: beginMs })),
      ),
    ({ node }) => node,
  );
  const raced = new Set<Fencing>();
  fencings.forEach((fencing, index) => {
    if (raced.has(fencing)) return;
    const { node, lines } = fencing;
    const fromMs = lines[0].timeMs;
    const toMs = lines.at(-1)?.timeMs ?? 0;
    const isBy = ({ lines: own }: Fencing, writer: string): boolean =>
      own.some((line) => line.node === writer && line.sign.state === 'ordered');
    const rival = fencings
      .slice(index + 1, index + 4)
      .find((one) => one.lines[0].timeMs < fromMs + 30_000 && isBy(one, node) && isBy(fencing, one.node));
    if (rival !== undefined) raced.add(rival);
    const isOver = ({ at }: { at: number }): boolean => {
      const one = result[at];
      if (one === undefined) return true;
      return one.effect === null
        ? fromMs > one.endMs + SLACK_MS
        : one.isOfLink !== true || fromMs > Math.min(one.endMs + SLACK_MS, one.beginMs + LONGEST_MS);
    };
    const [host, ...later] = [node, ...(rival === undefined ? [] : [rival.node])].flatMap((name) => {
      const own = places.get(name) ?? [];
      // The fencings come in order, so an episode that is over for one is over for all later ones.
      while (own[0] !== undefined && isOver(own[0])) own.shift();
      return within(own, -Infinity, toMs + 15_000).filter((place) => !isOver(place));
    });
    const episode = host === undefined ? undefined : result[host.at];
    const old = episode?.reasons.find(isFencing);
    let reason = rival === undefined ? storyOf(timeline, node, lines, false) : raceOf(fencing, rival);
    if (host === undefined || episode === undefined) {
      const nodes = rival === undefined ? [node] : [node, rival.node];
      const isOwn = lines.some((line) => line.node === node && ['sbd', 'watchdog-mux'].includes(line.program));
      if (isOwn && reason.isReset === true && hasGoneOn(timeline, node, toMs)) reason = withoutReset(reason);
      const effect =
        reason.isReset === true
          ? `${node} was ${lines.some(({ sign }) => sign.kind === 'fence' && sign.isOff === true) ? 'powered off' : 'reset'}`
          : lines.some(({ sign }) => ['assumed', 'told', 'confirmed'].includes(sign.state))
            ? `${node} was declared dead`
            : `${listed(nodes)} ${nodes.length > 1 ? 'were' : 'was'} to be fenced`;
      if (rival === undefined && lines.some(({ sign }) => sign.kind === 'fence' && sign.hasLeft === true))
        reason = { ...reason, text: `it was no longer part of the cluster, so ${reason.text}` };
      const isOpen =
        reason.decide === undefined &&
        !reason.causes.includes('resource-failure') &&
        !lines.some(({ sign }) => sign.kind === 'fence' && (sign.why ?? sign.client) !== undefined);
      if (isOpen) reason = { ...reason, decide: NO_LEAD_UP };
      result.push(episodeOf(nodes, { beginMs: fromMs, endMs: toMs }, effect, reason));
      return;
    }
    const echoes = later.filter(({ at }) => {
      const one = result[at];
      return (
        at !== host.at &&
        one !== undefined &&
        one.beginMs > fromMs &&
        one.nodes.join() === node &&
        causesOf(one).every((cause) => ['unknown', 'restart', 'fenced', 'power-loss'].includes(cause))
      );
    });
    const endMs = echoes.reduce((most, { at }) => Math.max(most, result[at]?.endMs ?? 0), episode.endMs);
    for (const { at } of echoes) result[at] = undefined;
    if (old !== undefined && rival === undefined && !lines.some(({ sign }) => sign.state === 'told')) {
      const only = old.only && distinct([...old.only, node]);
      result[host.at] = {
        ...episode,
        endMs,
        reasons: episode.reasons.map((one) => (one === old && only ? { ...one, only } : one)),
      };
      return;
    }
    if (rival === undefined && episode.nodes.length > 1) reason = { ...reason, only: [node] };
    const nodes = [...new Set([...episode.nodes, ...(rival === undefined ? [] : [node, rival.node])])];
    result[host.at] = {
      ...episode,
      endMs,
      ...(nodes.length > episode.nodes.length && { peer: nodes.at(-1) ?? node }),
      ...(echoes.length > 0 && { dropOuts: echoes.length + 1 }),
      reasons: [...episode.reasons.filter((one) => one !== old), reason],
    };
  });
  return result.filter((one) => one !== undefined);
}

const isSelfFenced = (episode: Episode): boolean =>
  causesOf(episode).join() === 'fenced' &&
  episode.reasons.some(
    ({ evidence }) =>
      evidence.some(({ sign }) => sign.kind === 'watchdog') &&
      !evidence.some(({ sign }) => sign.kind === 'fence' && sign.isByDisk),
  );

const hasLedTo = (fault: Episode, fencing: Episode): boolean =>
  fault.effect !== null &&
  BLOCKING.includes(causesOf(fault)[0] ?? 'unknown') &&
  fencing.beginMs <=
    Math.min(fault.endMs + (causesOf(fault)[0] === 'unknown' ? EXPIRY_MS : AFTER_MS), fault.beginMs + LONGEST_MS) &&
  fault.nodes.some((node) => fencing.nodes.includes(node));

/**
 * Makes one incident of a reset by the watchdog and the fault that led to it: the HA of Proxmox VE stops feeding the watchdog when it
 * cannot write to /etc/pve, and sbd when it cannot read its disk. Returns the episodes in the order of their beginnings.
 */
export function withFencingCauses(episodes: readonly Episode[]): Episode[] {
  const result: Episode[] = [];
  for (const episode of episodes.toSorted(byBegin)) {
    const fault = isSelfFenced(episode)
      ? result.slice(-MOST_SEARCHED).findLast((one) => hasLedTo(one, episode))
      : undefined;
    if (fault === undefined) {
      result.push(episode);
      continue;
    }
    // The fault answers what a fencing by itself leaves open.
    const own = episode.reasons.map(({ decide: _open, ...reason }) => reason);
    const isApart =
      fault.prelude !== undefined ||
      causesOf(fault).join() === 'unknown' ||
      fault.nodes.some((node) => !episode.nodes.includes(node));
    result[result.lastIndexOf(fault)] = isApart
      ? { ...episode, reasons: own, prelude: fault }
      : {
          ...episode,
          beginMs: fault.beginMs,
          endMs: episode.effect === null ? episode.endMs : Math.max(fault.endMs, episode.endMs),
          ...(episode.effect === null && { dropOuts: 1 + (fault.dropOuts ?? 0) }),
          reasons: [...fault.reasons, ...own],
          evidence: [...fault.evidence, ...episode.evidence],
        };
  }
  return result;
}
