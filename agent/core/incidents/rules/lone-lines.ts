/**
 * Makes an episode of each line that no other episode accounts for. A decisive line is an incident by itself. A lesser one is
 * passed over only where the log covers what followed, and shows that nothing did.
 */
import type { Entry } from '../log-file.ts';
import { DECISIVE_TRIGGERS, STANDALONE_TRIGGERS, LESSER_TRIGGERS, type Trigger } from '../signs/known-triggers.ts';
import type { SignKind } from '../signs/sign.ts';
import { lastMsOf } from '../timeline/by-time.ts';
import type { Timeline } from '../timeline/timeline.ts';
import type { KeptLine } from '../unusual/samples.ts';
import { listed } from '../../conf/named-node.ts';
import {
  chainOf,
  coveredAt,
  coveredBy,
  episodeOf,
  hasLines,
  runsOf,
  writersOf,
  type Episode,
  type Lines,
  type Reason,
} from './episode.ts';
import { BOOT_LINES_MS, bootWithoutShutdown, deathOf, resetByWatchdog, shutdownsIn, withoutStop } from './fate.ts';
import { byWatchdog, EXPIRY_MS, NO_LEAD_UP, whyArmed } from './fencing.ts';
import { findMissedMessages } from './paths.ts';
import * as reasons from './reasons.ts';
import { NO_CAUSE } from './reasons.ts';
import { resourceFailures } from './resources.ts';
import { triggerReason } from './triggers.ts';

/** The headline and the reason for a run of lines of one node, or null if they are no incident. */
type Teller<Kind extends SignKind> = (
  node: string,
  lines: Lines<Kind>,
  timeline: Timeline,
) => readonly [string, Reason] | null;

interface Rule {
  /** `anyNode`: an episode of any node accounts for the line. */
  readonly scope: 'ownNode' | 'anyNode';
  episodes(timeline: Timeline, isFree: (line: Entry) => boolean): Episode[];
}

/** Lines with less time between them are one episode. */
const GAP_MS = 300_000;

function rule<Kind extends SignKind>(
  scope: Rule['scope'],
  kinds: readonly Kind[],
  counts: (line: Entry<Kind>, timeline: Timeline) => boolean,
  tell: Teller<Kind>,
): Rule {
  return {
    scope,
    episodes(timeline, isFree) {
      const lines = kinds.flatMap((kind) =>
        timeline.all(kind).filter((line) => counts(line, timeline) && isFree(line)),
      );
      return runsOf(lines, GAP_MS).flatMap((run) => {
        const told = tell(run.node, run.lines, timeline);
        return told === null ? [] : episodeOf([run.node], run, ...told);
      });
    },
  };
}

const always = (): boolean => true;
const countOf = (lines: readonly Entry[]): number => lines.reduce((sum, { flood }) => sum + (flood?.count ?? 1), 0);
/** The line's node was neither starting nor stopping. Many faults are normal at those times. */
export const isInService = ({ node, timeMs }: KeptLine, timeline: Timeline): boolean =>
  timeline.findAny(['start', 'boot', 'stop', 'shutdown'], node, timeMs - 60_000, timeMs + 2_000).length === 0;
const open = (reason: Reason): Reason => ({
  ...reason,
  causes: [...reason.causes, 'unknown'],
  decide: 'More logs would show how this event affected the cluster.',
});

function sbdLate(node: string, lines: Lines<'sbd-late'>, timeline: Timeline): [string, Reason] {
  const device = lines.find(({ sign }) => sign.device !== null)?.sign.device ?? null;
  const seconds = lines.reduce((most, { sign }) => Math.max(most, sign.seconds ?? 0), 0);
  const time = seconds > 0 ? ` for ${seconds} s` : '';
  const effect = `sbd warned on ${node}`;
  if (device !== null) {
    const text = `sbd’s disk ${device === '' ? '' : `${device} `}did not respond${time}`;
    const remedy =
      'Check the storage and the paths to it. sbd’s watchdog timeout must be longer than the multipath failover time. With three disks, sbd tolerates the loss of one.';
    return [effect, { causes: ['disk'], text, remedy, evidence: lines }];
  }
  const remedy =
    'sbd resets the node if a check keeps failing for the full watchdog timeout. The log lines "Servant … is outdated" show which check failed: a disk, pcmk (Pacemaker and its quorum), or cluster (Corosync and, in a two-node cluster, the other node).';
  const [outdated] = timeline
    .find('watchdog', node, lines[0].timeMs - 60_000, lines[0].timeMs)
    .filter(({ text }) => text.includes('is outdated'));
  if (outdated === undefined) {
    const reason = reasons.unknown(
      `none of sbd’s monitoring processes (servants) had reported a healthy state${time}`,
      lines,
    );
    return [effect, { ...reason, causes: ['disk', 'stall', 'unknown'], remedy }];
  }
  const watched = outdated.text.includes('pcmk') ? 'Pacemaker' : 'Corosync’s membership';
  const why = whyArmed(timeline, node, lines[0].timeMs);
  const text = `the servant that monitors ${watched} did not report a healthy state${time}${why === undefined ? '' : `, because ${why.sign.why}`}`;
  return [effect, { ...reasons.unknown(text, [outdated, ...lines, ...(why === undefined ? [] : [why])]), remedy }];
}

function unseenBoot(node: string, lines: Lines<'boot'>, timeline: Timeline): [string, Reason] | null {
  const [{ timeMs }] = lines;
  const lastMs = timeline.lastLineMs(node, timeMs - 2 * BOOT_LINES_MS);
  if (lastMs === null) return null;
  const shutdown = [
    ...shutdownsIn(timeline, node, lastMs - 600_000, timeMs),
    ...timeline.find('stop', node, lastMs - 60_000, timeMs),
  ];
  // The last node of a ring leaves nobody behind who would log that it has gone.
  const wasMember = timeline.find('ring', node, lastMs - 600_000, lastMs).some(({ sign }) => sign.left.length > 0);
  if (shutdown.length > 0)
    return wasMember ? [`${node} went down`, reasons.shutDown(true, [lines[0], ...shutdown])] : null;
  const reset = resetByWatchdog(timeline, node, lastMs - EXPIRY_MS, timeMs);
  if (hasLines(reset)) return [`${node} was reset and booted`, { ...byWatchdog(reset), tellsBoot: true }];
  // A few old lines at the top of a log do not show how the last boot ended.
  const silence = timeline.coverage.silence(node, 'system', lastMs - 1_000, timeMs);
  if (silence === null && timeMs - lastMs > 3_600_000) return null;
  const reason =
    silence === null
      ? reasons.unexplained('this log excerpt shows no preceding shutdown', lines)
      : bootWithoutShutdown(timeline, lines, silence);
  return [`${node} booted`, { ...reason, atMs: lastMs, tellsBoot: true }];
}

function lostToken(node: string, lines: Lines<'token'>, timeline: Timeline): [string, Reason] {
  const missed = findMissedMessages(timeline, node, lines[0].timeMs, lines.at(-1)?.timeMs ?? 0);
  if (missed !== null) return [`${node} gave up its membership`, missed];
  const needs = timeline.roster.names.filter((name) => name !== node).slice(0, 1);
  return [
    `${node} lost the token`,
    { ...reasons.unknown('a node stopped or stalled, or the network failed', lines), needs },
  ];
}

const fault = (node: string, reason: Reason): [string, Reason] => [`${node} logged a fault`, reason];

/** A card that hangs has not always lost its link. */
function byItself(lines: Lines<'trigger'>): Reason {
  const reason = triggerReason(lines, true);
  const causes = reason.causes.filter((cause) => cause !== 'link-down' || lines[0].sign.trigger !== 'card-hang');
  return { ...reason, causes, isAside: false };
}

/** All nodes reload corosync.conf at the same time, and one reload may log several errors. */
const OF_RELOAD: readonly Trigger[] = ['reload-refused', 'address-not-reloaded'];

/** Makes one episode of a fault that several nodes have logged. */
function sharedFaults(lines: readonly Entry<'trigger'>[], gapMs: number): Episode[] {
  return runsOf(
    lines,
    gapMs,
    ({ sign }) => `${sign.trigger} ${OF_RELOAD.includes(sign.trigger) ? '' : sign.detail}`,
  ).map((run) => {
    const nodes = writersOf(run.lines).sort();
    return episodeOf(nodes, run, ...fault(listed(nodes), byItself(run.lines)));
  });
}

const DECISIVE: readonly Rule[] = [
  rule(
    'ownNode',
    ['out-of-memory', 'died', 'bad-config'],
    ({ sign }) => sign.daemon === 'engine',
    (node, lines, timeline) => {
      const engine = timeline.engineOf(node, lines[0].timeMs);
      return [`${engine === 'engine' ? 'The engine' : engine} failed on ${node}`, deathOf(timeline, engine, lines)];
    },
  ),
  rule('ownNode', ['panic'], always, (node, lines) => [
    `${node} failed`,
    { ...reasons.panicked(lines), isReset: false },
  ]),
  rule('ownNode', ['sbd-late'], always, sbdLate),
  { scope: 'ownNode', episodes: resourceFailures },
  {
    scope: 'ownNode',
    episodes: (timeline, isFree) =>
      sharedFaults(
        timeline.all('trigger').filter((line) => OF_RELOAD.includes(line.sign.trigger) && isFree(line)),
        GAP_MS,
      ),
  },
  rule(
    'ownNode',
    ['trigger'],
    (line, timeline) =>
      line.sign.trigger in DECISIVE_TRIGGERS && (line.sign.trigger !== 'bond-empty' || isInService(line, timeline)),
    (node, lines) => fault(node, byItself(lines)),
  ),
  rule('ownNode', ['no-mtu'], always, (node, lines) => [
    `knet could not measure the MTU on ${node}`,
    {
      ...reasons.tooLarge(null, lines),
      text: 'the path MTU probes gave inconsistent results',
      remedy:
        'Set the same MTU on all NICs, bridges and switch ports of the cluster network. If it is very large, as on InfiniBand, lower it or set knet_mtu.',
    },
  ]),
  rule('anyNode', ['no-ring'], always, (node, lines) => [
    `${node} could not form a membership`,
    {
      ...reasons.unknown('Corosync kept retrying', lines),
      ...(countOf(lines) < 2 && { text: 'the nodes did not reach consensus in time' }),
      causes: ['firewall', 'unknown'],
      remedy:
        'Check that the firewalls allow the cluster’s UDP ports, and that the node’s address is the one in corosync.conf.',
    },
  ]),
  rule(
    'anyNode',
    ['quorum'],
    (line, timeline) => !line.sign.has && isInService(line, timeline),
    (node, lines) => [`${node} lost quorum`, { ...reasons.unknown(NO_CAUSE, lines), tellsQuorumLoss: true }],
  ),
  rule('anyNode', ['token'], ({ sign }) => sign.isLost, lostToken),
  rule('ownNode', ['boot'], always, unseenBoot),
];

const LESSER: readonly Rule[] = [
  rule(
    'anyNode',
    ['change'],
    ({ sign }) => sign.why !== undefined,
    (node, lines) => [
      `Ringmaster ${lines[0].sign.name}`,
      {
        causes: ['planned'],
        text: `the rollback timer on ${node} reported "${lines[0].sign.why}"`,
        remedy: null,
        evidence: lines,
      },
    ],
  ),
  rule('anyNode', ['no-engine'], isInService, (node, lines) => [
    `${lines[0].program === 'pmxcfs' ? 'pmxcfs' : 'Pacemaker'} could not connect to Corosync on ${node}`,
    {
      ...reasons.unknown('Corosync was not running, which is normal for a few seconds after a boot', lines),
      decide: 'The Corosync log would show the cause.',
    },
  ]),
  rule('anyNode', ['token'], always, (node, lines) => [
    `The token was delayed on ${node}`,
    {
      ...reasons.unknown('a node or the network delayed the token', lines),
      causes: ['packet-loss', 'stall', 'unknown'],
    },
  ]),
  rule('anyNode', ['retransmit'], always, (node, lines) =>
    countOf(lines) < 3
      ? null
      : [
          `${node} logged retransmits`,
          open({
            ...reasons.lostPackets(true, lines),
            text: 'some messages did not reach a node on the first attempt',
          }),
        ],
  ),
  rule(
    'anyNode',
    ['trigger'],
    ({ sign }) => sign.trigger in LESSER_TRIGGERS,
    (node, lines) => fault(node, open(byItself(lines))),
  ),
  rule(
    'anyNode',
    ['card'],
    (line, timeline) => !line.sign.isUp && isInService(line, timeline),
    (node, lines) => fault(node, open(reasons.cardDown(lines[0].sign.name, lines))),
  ),
  rule('ownNode', ['agent-error'], always, (node, lines) => [
    `${lines[0].sign.name} failed on ${node}`,
    {
      causes: ['resource-failure'],
      text: `its agent reported "${lines[0].sign.why}"`,
      remedy: 'Fix the cause, and clear the failure with crm_resource --cleanup.',
      evidence: lines,
    },
  ]),
  rule('anyNode', ['no-memory'], always, (node, lines) => fault(node, open(reasons.outOfMemory(lines)))),
  rule('anyNode', ['disk'], always, (node, lines) => fault(node, open(reasons.diskFault(lines[0].sign.fault, lines)))),
  rule('anyNode', ['hung'], always, (node, lines) =>
    fault(
      node,
      open({ ...reasons.stalled('', 0, undefined, lines), text: 'its kernel detected a CPU lockup or a hung task' }),
    ),
  ),
  rule('anyNode', ['watchdog'], isInService, (node, lines) => [
    `${node} logged a warning about its watchdog`,
    reasons.unknown(lines.find(({ sign }) => sign.why !== undefined)?.sign.why ?? NO_CAUSE, lines),
  ]),
  rule('anyNode', ['orphan'], isInService, (node, lines) => [
    `Corosync exited on ${node}`,
    reasons.unknown(NO_CAUSE, lines),
  ]),
  rule(
    'anyNode',
    ['stop'],
    ({ sign }) => sign.daemon === 'engine',
    (node, lines, timeline) => [
      `${node} left the cluster`,
      { ...reasons.stopped(timeline.engineOf(node, lines[0].timeMs), false, lines), remedy: null },
    ],
  ),
  rule(
    'anyNode',
    ['shutdown'],
    ({ sign }) => sign.isHint !== true,
    (node, lines) => [`${node} began to shut down`, reasons.shutDown(false, lines)],
  ),
  rule(
    'anyNode',
    ['peer'],
    ({ sign }) => !sign.isMember,
    (node, lines) => [
      `${node} lost contact with ${lines[0].sign.name}`,
      { ...reasons.unknown(NO_CAUSE, lines), needs: [lines[0].sign.name] },
    ],
  ),
];

function citedIn(episodes: readonly Episode[]): Set<Entry> {
  const cited = new Set<Entry>();
  for (const { reasons: own } of episodes) for (const { evidence } of own) for (const line of evidence) cited.add(line);
  return cited;
}

/** Whether none of the episodes accounts for a line. */
function freedomFrom(episodes: readonly Episode[], marginMs: number): (line: Entry, scope: Rule['scope']) => boolean {
  const all = episodes.flatMap(chainOf);
  let cited: Set<Entry> | undefined;
  const isOwn = coveredBy(all, marginMs);
  // A node that has been away for long does not account for what happens among the others.
  const isOfAny = coveredAt(
    [
      ...all.map(({ beginMs, endMs }) => ({ beginMs: beginMs - marginMs, endMs: Math.min(endMs, beginMs + GAP_MS) })),
      ...all.map(({ endMs }) => ({ beginMs: endMs, endMs })),
    ],
    marginMs,
  );
  return (line, scope) => {
    const { node, sign, timeMs } = line;
    if (isOwn(node, timeMs)) return false;
    const sinceMs = timeMs - (sign.kind === 'token' ? (sign.ms ?? 0) : 0);
    if (scope === 'anyNode' && (isOfAny(timeMs) || isOfAny(sinceMs))) return false;
    return !(cited ??= citedIn(all)).has(line);
  };
}

function applied(
  rules: readonly Rule[],
  timeline: Timeline,
  known: readonly Episode[],
  marginMs: number,
  counts: (line: Entry) => boolean,
): Episode[] {
  const found: Episode[] = [];
  let isFreeIn = freedomFrom(known, marginMs);
  for (const { scope, episodes } of rules) {
    const own = episodes(timeline, (line) => counts(line) && isFreeIn(line, scope));
    for (const episode of own) found.push(episode);
    if (own.length > 0) isFreeIn = freedomFrom([...known, ...found], marginMs);
  }
  return found;
}

export const decisiveLines = (timeline: Timeline, known: readonly Episode[]): Episode[] =>
  applied(DECISIVE, timeline, known, 10_000, always);

/** Pacemaker repeats an error of its configuration every 15 minutes by default. */
const REPEAT_MS = 3_600_000;

export function standaloneFaults(timeline: Timeline): Episode[] {
  const lines = timeline.all('trigger').filter(({ sign }) => sign.trigger in STANDALONE_TRIGGERS);
  return sharedFaults(lines, REPEAT_MS);
}

/** A fencing has no cause of its own, so what its node has logged in the two minutes before is told first. */
export function withLeadUps(timeline: Timeline, episodes: readonly Episode[]): Episode[] {
  const isBare = ({ prelude, reasons: [first] }: Episode): boolean =>
    prelude === undefined &&
    first?.causes.join() === 'fenced' &&
    first.evidence.some(({ sign }) => sign.kind === 'watchdog' || first.decide === NO_LEAD_UP);
  const bare = episodes.filter(isBare);
  if (bare.length === 0) return [...episodes];
  const isBefore = coveredBy(
    bare.map(({ nodes, beginMs }) => ({ nodes, beginMs: beginMs - 120_000, endMs: beginMs })),
    0,
  );
  const cited = citedIn(episodes.flatMap(chainOf));
  const counts = (line: Entry): boolean => isBefore(line.node, line.timeMs) && !cited.has(line);
  const found = applied(
    [...DECISIVE, ...LESSER],
    timeline,
    episodes.filter((one) => !isBare(one)),
    10_000,
    counts,
  );
  return episodes.map((episode) => {
    const { nodes, beginMs } = episode;
    const prelude = found.findLast(
      (one) => nodes.includes(one.nodes[0] ?? '') && one.beginMs <= beginMs && one.beginMs > beginMs - 122_000,
    );
    return prelude !== undefined && isBare(episode) ? { ...episode, prelude } : episode;
  });
}

export function lesserLines(timeline: Timeline, known: readonly Episode[]): Episode[] {
  const isUncovered = (line: Entry): boolean =>
    timeline.logs.get(line.node)?.isRead !== true &&
    withoutStop(timeline, line.node, line.timeMs, lastMsOf(line) + 10_000) === null;
  return applied(LESSER, timeline, known, GAP_MS, isUncovered);
}
