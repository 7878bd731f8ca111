/** Reads the course of a drill from the logs of the nodes that stay members. So the app may have been closed meanwhile. Pure. */
import { listed } from '../conf/named-node.ts';
import { formatTargets } from '../health/forecast/effects.ts';
import type { EvidenceLine } from '../incidents/incident.ts';
import { signReader } from '../incidents/signs/read-sign.ts';
import type { Peer, Sign } from '../incidents/signs/sign.ts';
import { FencerReader } from '../tool-output/agent-output.ts';
import { SECRET_LINES } from '../tool-output/secret-lines.ts';
import { NOT_MEASURED, STEP_IDS, victimOf, type Drill, type DrillStepId, type Measurement } from './drill.ts';
import { beginLine } from './scripts.ts';

/** Incidents need no sign for a start that succeeds. The words are those of pacemaker-controld, and of PVE/HA/LRM.pm. */
const STARTING = /Initiating (start|promote) operation (\S+?)(?::\d+)?_(?:start|promote)_0 |^starting service (\S+)$/;
const STARTED = /Result of (start|promote) operation for (\S+) on \S+: (?:0 \()?ok|^service status (\S+) started$/i;
/** Proxmox VE counts a node as fenced when the manager has its lock. The incidents give its decision to fence the same sign. */
const LOCK_TAKEN = /^fencing: acknowledged - /;

interface Event {
  readonly atMs: number;
  readonly line: EvidenceLine;
  readonly sign: Sign | undefined;
}

type Subject = Pick<Drill, 'id' | 'plan' | 'request'>;

/** The events from the first line of the drill on. Empty while no node has logged that line. */
function listEvents(id: string, lines: readonly EvidenceLine[]): Event[] {
  const read = signReader();
  const first = lines.findIndex(({ program, text }) => program === 'ringmaster' && text === beginLine(id));
  return (first < 0 ? [] : lines.slice(first)).map((line) => ({
    atMs: Date.parse(line.time),
    line,
    sign: read({ program: line.program, message: line.text })?.sign,
  }));
}

function readStart({ plan }: Subject, pattern: RegExp, { line }: Event) {
  const [, action, resource, guest] = pattern.exec(line.text) ?? [];
  const workload = plan.before.workloads.find(({ logNames }) => logNames.includes(resource ?? guest ?? ''));
  return workload && { name: workload.name, isPromotion: action === 'promote' };
}

const nameOf = ({ plan }: Subject, peer: Peer | null): string =>
  plan.before.nodes.find(({ nodeId }) => nodeId === peer)?.name ?? String(peer);

function describeSurprise(drill: Subject, event: Event): Omit<Measurement['surprises'][number], 'line'> | null {
  const { line, sign } = event;
  const victim = victimOf(drill.request.fault);
  const other = (text: string) => ({ kind: 'other', text }) as const;
  if (sign?.kind === 'ring') {
    const left = sign.left.map((peer) => nameOf(drill, peer)).filter((name) => name !== victim);
    return left.length === 0 ? null : other(`${listed(left)} left the membership.`);
  }
  if (sign?.kind === 'left' && sign.how === 'stopped' && nameOf(drill, sign.peers[0] ?? null) === victim)
    return other(`${victim} was shut down cleanly, which does not test fencing.`);
  if (sign?.kind === 'quorum' && !sign.has) return other(`${line.node} lost quorum.`);
  if (sign?.kind === 'fence') {
    const node = sign.peer === null ? line.node : nameOf(drill, sign.peer);
    if (node !== victim) return other(`The cluster decided to fence ${node}.`);
    if (sign.state === 'confirmed') return other(`A person confirmed the fencing of ${node}. No device has acted.`);
    return sign.state === 'failed' ? { kind: 'fencing-failed', text: `The fencing of ${node} failed.` } : null;
  }
  if (sign?.kind === 'resource' && !sign.isRecalled && sign.on !== victim)
    return other(`The ${sign.action} of ${sign.name} failed on ${sign.on ?? line.node}.`);
  const started = readStart(drill, STARTED, event);
  if (started === undefined) return null;
  const expected = drill.plan.forecast.interrupted.find(({ name }) => name === started.name);
  if (expected === undefined) return other(`${started.name} restarted on ${line.node}, which was not forecast.`);
  return expected.isPromotion !== started.isPromotion || expected.to.includes(line.node)
    ? null
    : other(`${started.name} was recovered on ${line.node}, but the forecast was ${formatTargets(expected.to)}.`);
}

const MAY_HAVE_SECRET = new RegExp(SECRET_LINES, 'i');

/** Quotes the error of the fence agent, or else the reason of the fencer. The report is passed on, so it must have no secret. */
function explainFailedFencing({ request }: Subject, events: readonly Event[]): string {
  const readers = new Map<string, FencerReader>();
  const errors = events.flatMap(({ line: { node, program, text } }) => {
    if (program !== 'pacemaker-fenced' || MAY_HAVE_SECRET.test(text)) return [];
    const { line, target } = readers.getOrInsertComputed(node, () => new FencerReader()).read(text.trim()) ?? {};
    return line && target === victimOf(request.fault) ? ` ${line.tool} on ${node} reports: "${line.text}"` : [];
  });
  const reasons = events.flatMap(({ sign }) =>
    sign?.kind === 'fence' && sign.state === 'failed' && sign.why ? ` Pacemaker reports: "${sign.why}"` : [],
  );
  return errors[0] ?? reasons[0] ?? '';
}

function findSteps(drill: Subject, events: readonly Event[]): Partial<Record<DrillStepId, Event | undefined>> {
  const { fault } = drill.request;
  if (fault.kind === 'qdevice') return { detection: events.find(({ sign }) => sign?.kind === 'witness' && !sign.isUp) };
  if (fault.kind === 'link') {
    const isLink = ({ sign }: Event, isUp: boolean): boolean =>
      sign?.kind === 'link' && sign.link === fault.link && sign.isUp === isUp;
    const detection = events.find((event) => isLink(event, false));
    return { detection, back: detection && events.find((event) => event.atMs > detection.atMs && isLink(event, true)) };
  }
  const isVictim = (peer: Peer | null): boolean => nameOf(drill, peer) === fault.node;
  const at = events.findIndex(({ sign }) => sign?.kind === 'ring' && sign.left.some(isVictim));
  const after = at < 0 ? [] : events.slice(at + 1);
  const before = at < 0 ? events : events.slice(0, at);
  // An earlier loss of the token, after which the same members went on, is not this failure.
  const ownRound = before.slice(before.findLastIndex(({ sign }) => sign?.kind === 'ring') + 1);
  return {
    detection: ownRound.find(({ sign }) => sign?.kind === 'token' && sign.isLost),
    membership: events[at],
    fencing: after.find(
      ({ line, sign }) =>
        sign?.kind === 'fence' && isVictim(sign.peer) && (sign.state === 'done' || LOCK_TAKEN.test(line.text)),
    ),
    restart: after.find((event) => readStart(drill, STARTING, event) ?? readStart(drill, STARTED, event)),
    back: after.find(({ sign }) => sign?.kind === 'ring' && sign.joined.some(isVictim)),
  };
}

/** A node logs nothing when it loses power. The others notice one token timeout later. */
function findFailure({ plan, request }: Subject, first: Event, steps: ReturnType<typeof findSteps>) {
  const { detection, membership } = steps;
  if (request.fault.kind !== 'power') return { atMs: first.atMs, afterStartS: 0, line: first.line };
  if (membership === undefined) return null;
  const { atMs: seenMs, line } = detection ?? membership;
  const step = plan.forecast.steps.find(({ id }) => id === (detection ? 'detection' : 'membership'));
  const atMs = Math.round(seenMs - 500 * ((step?.earliestS ?? 0) + (step?.latestS ?? 0)));
  return { atMs, afterStartS: (atMs - first.atMs) / 1000, line };
}

/** Pacemaker asks systemd for the result of a start only two seconds later, so the line of systemd is more exact. */
function findUnitStart({ plan }: Subject, name: string, reported: Event, events: readonly Event[]): Event | undefined {
  const { unit } = plan.before.workloads.find((workload) => workload.name === name) ?? {};
  return events.findLast(({ atMs, line: { node, program, text } }) => {
    // Older versions of systemd print only the description, which Pacemaker sets.
    const started = /^(?:Started|Finished) (?:Cluster Controlled )?(\S+?)(?:\.service)?(?:\.$| |$)/.exec(text)?.[1];
    const isOwn = program === 'systemd' && node === reported.line.node && unit !== undefined && started === unit;
    return isOwn && atMs <= reported.atMs;
  });
}

/** `lines`: oldest first, on one clock. Null if they lack the beginning of the drill. */
export function measureDrill(drill: Subject, lines: readonly EvidenceLine[]): Measurement | null {
  const events = listEvents(drill.id, lines);
  const [first] = events;
  if (first === undefined) return null;
  const steps = findSteps(drill, events);
  const failure = findFailure(drill, first, steps);
  const recoveries = drill.plan.forecast.interrupted.map(({ isPromotion, name }) => {
    const reported = events.find((event) => {
      const started = readStart(drill, STARTED, event);
      return started?.name === name && started.isPromotion === isPromotion;
    });
    return { name, event: reported && (findUnitStart(drill, name, reported, events) ?? reported) };
  });
  // HA may move workloads back as soon as the node has returned, which is no part of the drill.
  const endMs = steps.back?.atMs ?? Infinity;
  const found = events.flatMap((event) => {
    const surprise = event.atMs <= endMs ? describeSurprise(drill, event) : null;
    return surprise === null ? [] : { ...surprise, line: event.line };
  });
  const surprises = found
    .filter(({ text }, index) => found.findIndex((other) => other.text === text) === index)
    .map((surprise) =>
      surprise.kind === 'fencing-failed'
        ? { ...surprise, text: surprise.text + explainFailedFencing(drill, events) }
        : surprise,
    );
  if (failure === null) return { ...NOT_MEASURED, surprises };
  const prove = ({ atMs, line }: Event) => ({ atS: (atMs - failure.atMs) / 1000, line });
  return {
    failure,
    steps: STEP_IDS.flatMap((id) => (steps[id] ? { id, ...prove(steps[id]) } : [])),
    recovered: recoveries.flatMap(({ event, name }) => (event ? { name, node: event.line.node, ...prove(event) } : [])),
    surprises,
  };
}
