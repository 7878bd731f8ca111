/** Finds what went wrong on a node without a change of the ring, or where the logs do not show that change. */
import { withUpgrade } from './upgrades.ts';
import { lowerFirst } from '../../typography.ts';
import type { Entry } from '../log-file.ts';
import type { Rings } from '../timeline/splits.ts';
import { byTime, firstFrom, lastBefore, lastMsOf } from '../timeline/by-time.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { listed } from '../../conf/named-node.ts';
import {
  causesOf,
  commonNodes,
  coveredBy,
  episodeOf,
  hasLines,
  inRuns,
  lasted,
  lastEnd,
  runsOf,
  writersOf,
  type Covered,
  type Episode,
  type Reason,
} from './episode.ts';
import { TEST_BURST_MS } from './changes.ts';
import { deathOf, resetByWatchdog, withoutStop } from './fate.ts';
import { badPackets, oddNodeOf } from './paths.ts';
import * as reasons from './reasons.ts';

/** Tasks that wait for the disk of the system: the journals of ext4, XFS and ZFS, and the cluster's own daemons. */
const DISK_TASK = /^(?:jbd2|xfsaild|txg_sync|pmxcfs|cfs_loop|corosync)/;

/** The kernel's lines on a disk count only when a daemon of the cluster has suffered at the same time. */
export function withDiskFaults(timeline: Timeline, outages: readonly Episode[]): Episode[] {
  const runs = runsOf(
    timeline.all('disk').filter(({ sign }) => sign.hits),
    60_000,
  ).map((run) => {
    const { node, beginMs, lines } = run;
    const again = [
      timeline.next('writes', node, run.endMs, ({ sign }) => sign.work),
      timeline.next('start', node, run.endMs, ({ sign }) => sign.daemon !== 'supervisor'),
    ];
    const endMs = Math.min(...again.map((entry) => entry?.timeMs ?? Infinity));
    const kernel = timeline.find('disk', node, beginMs - 60_000, beginMs).filter(({ sign }) => !sign.hits);
    const reason = reasons.diskFault(lines[0].sign.fault, [...lines, ...kernel]);
    return episodeOf([node], { beginMs, endMs }, `${node} could not store the cluster’s files`, reason);
  });
  // A disk stays faulty until pmxcfs writes again, however seldom that is logged.
  const disks = runs.filter(
    (run, at) => !(runs[at - 1]?.nodes[0] === run.nodes[0] && run.beginMs < (runs[at - 1]?.endMs ?? 0)),
  );
  const kept = outages.flatMap((outage) => {
    const [node = ''] = outage.nodes;
    const [cause = 'unknown'] = causesOf(outage);
    if (cause !== 'restart' && cause !== 'crash') return [withKernelCause(timeline, outage)];
    const at = disks.findIndex(
      (disk) => disk.nodes[0] === node && outage.beginMs > disk.beginMs - 1_000 && outage.beginMs <= disk.endMs,
    );
    const disk = disks[at];
    if (disk === undefined) return [withKernelCause(timeline, outage)];
    const evidence = [...outage.evidence, ...outage.reasons.flatMap((reason) => reason.evidence)];
    disks[at] = { ...disk, endMs: outage.endMs, dropOuts: 1, evidence };
    return [];
  });
  return [...kept, ...disks];
}

/** Adds what the kernel has logged on disks and memory when a node stalled or died. */
function withKernelCause(timeline: Timeline, outage: Episode): Episode {
  const [node = ''] = outage.nodes;
  if (!['stall', 'crash', 'fenced', 'power-loss'].includes(causesOf(outage)[0] ?? '')) return outage;
  const toMs = causesOf(outage)[0] === 'stall' ? outage.endMs : outage.beginMs + 5_000;
  const errors = timeline.find('disk', node, outage.beginMs - 30_000, toMs).filter(({ sign }) => !sign.hits);
  const hung = timeline
    .find('hung', node, outage.beginMs - 30_000, toMs)
    .filter(({ sign }) => sign.task !== null && DISK_TASK.test(sign.task));
  const memory = causesOf(outage)[0] === 'stall' ? timeline.find('no-memory', node, outage.beginMs - 5_000, toMs) : [];
  if (hasLines(memory)) return { ...outage, reasons: [reasons.outOfMemory(memory), ...outage.reasons] };
  const lines = [...errors, ...hung];
  if (!hasLines(lines)) return outage;
  return { ...outage, reasons: [reasons.diskFault(errors[0]?.sign.fault ?? 'failing', lines), ...outage.reasons] };
}

/** A pause is logged at its end. */
const pausedAt = ({ sign, timeMs }: Entry<'stall'>): number => timeMs - sign.ms;

/** Pauses that were too short to lose the ring. They come before the faults of the network, because they also delay the token. */
export function shortStalls(timeline: Timeline, covered: Covered): Episode[] {
  const lines = timeline.all('stall').filter(({ node, timeMs }) => !covered(node, timeMs));
  return runsOf(lines, 2_000, undefined, pausedAt).map((run) => {
    const { sign, timeMs } = run.lines.reduce((a, b) => (b.sign.ms > a.sign.ms ? b : a));
    const daemon = sign.daemon === 'pmxcfs' ? 'pmxcfs' : timeline.engineOf(run.node, timeMs);
    const { beginMs, endMs } = run;
    const tokenMs = run.lines.find((line) => line.sign.tokenMs !== undefined)?.sign.tokenMs;
    // The others form a ring without the node, and it then logs one of its own.
    const untilMs = timeline.logs.get(run.node)?.isRead === true ? endMs : endMs + 10_000;
    const silence = timeline.coverage.silence(
      run.node,
      'engine',
      timeMs,
      untilMs,
      timeline.find('ring', null, beginMs, endMs + 10_000),
    );
    const pauses = runsOf(run.lines, 2_000).length;
    const times = pauses > 1 ? ` ${pauses} times${lasted(timeline, 'in', endMs - beginMs)}` : '';
    const effect = `${run.node} stalled${times}${silence === null || sign.ms >= (tokenMs ?? Infinity) ? '' : ' and stayed in the cluster'}`;
    const stall = episodeOf([run.node], run, effect, reasons.stalled(daemon, sign.ms, tokenMs, run.lines));
    return withKernelCause(timeline, { ...stall, silences: silence === null ? [] : [silence] });
  });
}

/** Our own pmxcfs also ends like this when a host creates or joins a cluster. */
const OWN_STOP = /^pmxcfs (?:is shutting down|ends in order)$/;

/** One start of pmxcfs looks like several: it logs its first line twice, and gets a new process ID when it forks. */
const START_MS = 30_000;

/** pmxcfs has ended while Corosync went on, so /etc/pve was away on that node. */
function pmxcfsEnds(timeline: Timeline, rings: Rings, covered: Covered): Episode[] {
  const kinds = ['died', 'out-of-memory', 'bad-config', 'stop', 'start'] as const;
  const ends = timeline
    .findAny(kinds, null, -Infinity, Infinity)
    .filter(
      ({ node, sign, timeMs, text }) =>
        sign.daemon === 'pmxcfs' &&
        timeline.engineOf(node, timeMs) === 'Corosync' &&
        (lastBefore(rings.views.get(node) ?? [], timeMs)?.members.length ?? (OWN_STOP.test(text) ? 1 : 2)) > 1 &&
        !covered(node, timeMs),
    );
  const firstMs = Math.min(
    ...(['members', 'identity', 'sync', 'start'] as const).map((kind) => timeline.all(kind)[0]?.timeMs ?? Infinity),
  );
  const found: Episode[] = [];
  for (const [node, own] of Map.groupBy(ends, (entry) => entry.node)) {
    let lines: Entry[] = [];
    const close = (start: Entry | undefined): void => {
      const [first] = lines;
      const beginMs = (first ?? start)?.timeMs ?? 0;
      const all = [...lines, ...(start === undefined ? [] : [start])];
      const deaths = lines.filter(
        (line): line is Entry<'died' | 'out-of-memory' | 'bad-config'> => line.sign.kind !== 'stop',
      );
      // At a boot or a shutdown Corosync starts or stops too.
      const isWithEngine = timeline
        .findAny(['start', 'stop'], node, beginMs - 30_000, beginMs + 30_000)
        .some(
          ({ sign, timeMs }) =>
            sign.daemon !== 'pmxcfs' && (first === undefined || sign.kind === 'stop' || timeMs > beginMs - 2_000),
        );
      const hasRunBefore =
        timeline.find('boot', node, beginMs - 300_000, beginMs).length === 0 && firstMs <= beginMs - 5_000;
      // systemd would have logged a boot, and Corosync its own start after one.
      const silence =
        timeline.coverage.silence(node, 'files', beginMs - 5_000, beginMs) &&
        withoutStop(timeline, node, beginMs - 5_000, beginMs + 1_000);
      let reason: Reason | null = null;
      if (hasLines(deaths) && (first?.sign.kind !== 'stop' || deaths.some(({ sign }) => sign.kind === 'out-of-memory')))
        reason = deathOf(timeline, 'pmxcfs', deaths);
      else if (hasLines(all) && first !== undefined && !isWithEngine)
        reason = reasons.stopped('pmxcfs', start?.sign.kind === 'start', all);
      else if (
        first === undefined &&
        !isWithEngine &&
        start?.program === 'pmxcfs' &&
        !start.text.includes('cluster mode') &&
        hasRunBefore
      )
        reason =
          silence === null
            ? { ...reasons.unexplained('pmxcfs started again', [start]), tellsBoot: true }
            : reasons.endedWithoutStop('pmxcfs', [start], silence);
      const span = { beginMs, endMs: start?.timeMs ?? Infinity };
      if (reason !== null) found.push(episodeOf([node], span, `/etc/pve was unavailable on ${node}`, reason));
      lines = [];
    };
    const boots = timeline.all('boot', node);
    let startMs = -Infinity;
    for (const entry of [...own, ...boots].sort(byTime)) {
      const isSameStart = entry.sign.kind === 'start' && lines.length === 0 && entry.timeMs - startMs < START_MS;
      if (entry.sign.kind === 'start') startMs = entry.timeMs;
      if (isSameStart) continue;
      // A clean stop before a boot is part of a shutdown, unless HA has reset the node because /etc/pve was gone.
      const isFault = (): boolean =>
        lines.some(({ sign }) => sign.kind !== 'stop') ||
        (lines[0] !== undefined && resetByWatchdog(timeline, node, lines[0].timeMs, entry.timeMs).length > 0);
      if (entry.sign.kind === 'start' || (entry.sign.kind === 'boot' && isFault())) close(entry);
      else if (entry.sign.kind === 'boot') lines = [];
      else lines.push(entry);
    }
    if (lines.length > 0 && timeline.find('start', node, lines[0]?.timeMs ?? 0, Infinity).length === 0)
      close(undefined);
  }
  return found;
}

/** When the node was next in a ring with another one. */
const joinedMs = (rings: Rings, node: string, fromMs: number): number =>
  Math.min(
    ...[...rings.views.values()].map(
      (views) =>
        firstFrom(views, fromMs, ({ members }) => members.length > 1 && members.includes(node))?.timeMs ?? Infinity,
    ),
  );

function keptOut(timeline: Timeline, rings: Rings, covered: Covered): Episode[] {
  const packets = badPackets(timeline, -Infinity, Infinity)
    .map(({ entry, sender }) => ({
      entry,
      pair: sender === null ? [entry.node] : [entry.node, sender],
      beginMs: entry.timeMs,
      endMs: lastMsOf(entry),
    }))
    .filter(
      ({ entry, pair }) =>
        !(pair.length === 1 || !timeline.roster.names.includes(pair[1] ?? '') ? timeline.roster.names : pair).some(
          (node) => covered(node, entry.timeMs),
        ),
    );
  // The bundled engine repeats its line once a minute.
  const keys = inRuns(packets, 70_000).flatMap((run): Episode[] => {
    const lines = run.map(({ entry }) => entry);
    if (!hasLines(lines)) return [];
    // One damaged packet fails the check too.
    const isFew = lines[0].program === 'corosync' && lines.reduce((sum, { flood }) => sum + (flood?.count ?? 1), 0) < 4;
    if (isFew && withoutStop(timeline, lines[0].node, lines[0].timeMs, lastEnd(run) + 10_000) !== null) return [];
    // Earlier releases tested Corosync's port in this way before each join. A node with another key goes on sending.
    const isBurst = lastEnd(run) - lines[0].timeMs < TEST_BURST_MS && timeline.all('change').length === 0;
    if (
      isBurst &&
      timeline.find('ring', null, lastEnd(run), lastEnd(run) + 90_000).some(({ sign }) => sign.joined.length > 0)
    )
      return [];
    const common = commonNodes(run.map(({ pair }) => pair));
    const alone = common.filter(
      (node) => (lastBefore(rings.views.get(node) ?? [], lastEnd(run))?.members.length ?? 2) === 1,
    );
    const nodes = alone.length > 0 ? alone : common;
    const beginMs = run[0]?.beginMs ?? 0;
    const endMs = lastEnd(run) < timeline.endMs - 70_000 ? lastEnd(run) : joinedMs(rings, nodes[0] ?? '', lastEnd(run));
    // Without the sender's name, the lines show only who has received the packets. Two addresses may belong to one sender.
    const isOfReceivers =
      nodes.every((node) => timeline.logs.has(node)) &&
      run.every(({ pair }) => !timeline.roster.names.includes(pair[1] ?? ''));
    if (isOfReceivers && alone.length === 0) {
      const reason = {
        ...reasons.wrongKey(lines),
        text: 'their sender has a different key or cipher',
        plural: 'their sender has a different key or cipher',
        remedy: `Find the sender, which may belong to another cluster. If it is a node of this cluster: ${lowerFirst(reasons.wrongKey(lines).remedy ?? '')}`,
      };
      return [
        episodeOf(
          nodes,
          { beginMs, endMs: lastEnd(run) },
          `${listed(nodes)} could not decrypt packets`,
          withUpgrade(timeline, nodes, reason),
        ),
      ];
    }
    const effect =
      alone.length > 0 || nodes.length === 1
        ? `${listed(nodes)} could not join the cluster`
        : `${listed(nodes)} could not communicate with each other`;
    return [episodeOf(nodes, { beginMs, endMs }, effect, withUpgrade(timeline, nodes, reasons.wrongKey(lines)))];
  });
  const odd = timeline.all('version').filter((entry) => !covered(oddNodeOf(timeline, entry), entry.timeMs));
  const versions = runsOf(odd, 120_000, (entry) => oddNodeOf(timeline, entry)).map(
    ({ node, beginMs, endMs, lines }) => {
      const span = { beginMs, endMs: joinedMs(rings, node, endMs) };
      return episodeOf([node], span, `${node} could not join the cluster`, reasons.oldConfig(lines));
    },
  );
  return [...keys, ...versions];
}

/** The kernel reports a task that has waited for I/O for two minutes, and repeats that as often. */
function hungDaemons(timeline: Timeline, covered: Covered): Episode[] {
  const lines = timeline
    .all('hung')
    .filter(
      ({ node, sign, timeMs }) => /^(?:pmxcfs|cfs_loop|corosync)$/.test(sign.task ?? '') && !covered(node, timeMs),
    );
  return runsOf(lines, 300_000).map((run) =>
    episodeOf([run.node], run, `The cluster daemons hung on ${run.node}`, reasons.diskFault('failing', run.lines)),
  );
}

function qdeviceLosses(timeline: Timeline, covered: Covered): Episode[] {
  const lines = timeline
    .all('witness')
    .filter(
      ({ node, sign, timeMs }) =>
        !sign.isUp && !covered(node, timeMs) && timeline.find('start', node, timeMs - 30_000, timeMs).length === 0,
    );
  return runsOf(lines, 60_000, () => '').map(({ beginMs, endMs, lines: own }): Episode => {
    const nodes = writersOf(own);
    const back = timeline.next('witness', null, endMs);
    const span = { beginMs, endMs: back?.sign.isUp === true ? back.timeMs : endMs };
    return episodeOf(nodes, span, `${listed(nodes)} could not reach the QDevice`, {
      causes: ['unknown', 'witness'],
      text: 'the QDevice host was off, or the network to it was down',
      remedy:
        'Check corosync-qnetd on the QDevice host, and the connection to its TCP port 5403. Without its vote, the next failure may cause a loss of quorum.',
      decide: 'Check the log on the QDevice host.',
      evidence: own,
    });
  });
}

export function otherTroubles(timeline: Timeline, rings: Rings, episodes: readonly Episode[]): Episode[] {
  const covered = coveredBy(episodes.filter(({ effect, dropOuts }) => effect === null || dropOuts !== undefined));
  const withDisks = coveredBy(
    episodes.filter((one) => one.effect === null || causesOf(one).includes('disk')),
    10_000,
  );
  return [
    ...pmxcfsEnds(timeline, rings, withDisks),
    ...hungDaemons(timeline, withDisks),
    ...keptOut(timeline, rings, covered),
    ...qdeviceLosses(timeline, covered),
  ];
}
