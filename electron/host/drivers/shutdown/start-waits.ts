/** Puts into words what the start after a cluster shutdown waits for, and offers the ways on. Pure. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { isOrAre } from '../../../../agent/core/counted.ts';
import { joinInstructions, type Instruction } from '../../../../agent/core/health/presenter/remedy-lines.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { ShutdownView } from '../../api.ts';
import { WAIT_MINUTES } from './plan.ts';
import type { ShutdownRecord } from './records.ts';
import { listAwaited, type Sightings } from './reports.ts';
import { explainLack, formatJoin, startWithout } from './start-needs.ts';

type Wait = Pick<ShutdownView, 'answers' | 'detail' | 'instructions'>;

export function toDetail(...parts: readonly (Instruction | string)[]): Omit<Wait, 'answers'> {
  const instructions = parts.map((part) => (typeof part === 'string' ? { text: part } : part));
  return { detail: joinInstructions(instructions), instructions };
}

const TROUBLESHOOT = { kind: 'skip-nodes', text: 'Stop waiting and troubleshoot' } as const;

/** The node that sees the most others, with those that it misses; undefined unless one waits for quorum. */
export function findLargestPart({ reports }: Sightings): { node: string; missing: readonly string[] } | undefined {
  const waiting = [...reports].filter(([, { waitsFor }]) => waitsFor === 'quorum');
  const [first] = waiting.toSorted(([, a], [, b]) => a.names.length - b.names.length);
  return first && { node: first[0], missing: first[1].names };
}

/** The nodes that took no part, and are up without their cluster services. */
export const listIdle = ({ absent }: Sightings): string[] =>
  [...absent].flatMap(([name, state]) => (state === 'idle' ? name : []));

const listStarting = ({ reports }: Sightings): string[] =>
  [...reports].flatMap(([name, { waitsFor }]) => (waitsFor === 'engine' || waitsFor === 'boot' ? name : []));

const describeEngines = (names: readonly string[]): Instruction => ({
  text: `The cluster services have not started on ${listed(names)} yet. If that lasts, read the log there.`,
  commands: ['journalctl -b -p warning'],
});

/** A sentence for each reason why these nodes are no members. */
function explainMissing(
  { needs }: ShutdownRecord,
  seen: Sightings,
  missing: readonly string[],
): (Instruction | string)[] {
  const idle = listIdle(seen).filter((name) => missing.includes(name));
  const starting = listStarting(seen).filter((name) => missing.includes(name));
  const off = missing.filter((name) => !seen.reports.has(name) && !seen.absent.has(name));
  const apart = missing.filter((name) => ![...idle, ...starting, ...off].includes(name));
  return [
    off.length > 0 && `Power on ${listed(off)}.`,
    idle.length > 0 &&
      needs !== undefined && {
        text: `${listed(idle)} ${isOrAre(idle)} up, but not running the cluster services. Run there`,
        commands: [formatJoin(needs.kind, needs.rules)],
      },
    starting.length > 0 && describeEngines(starting),
    apart.length > 0 &&
      `${listed(apart)} ${isOrAre(apart)} running, but cannot reach the other nodes yet. Check the switches and the cluster network.`,
  ].filter((sentence) => sentence !== false);
}

/**
 * Quorum is forced here only without nodes that can have nothing newer: they were offline before the shutdown, or only wait_for_all
 * asks for them. A node that runs its cluster engine could be forced too. Other cases are for the repair, which examines more.
 */
function mayGoOnWithout({ needs }: ShutdownRecord, seen: Sightings, missing: readonly string[]): boolean {
  if (needs === undefined || missing.length === 0) return false;
  if (missing.some((name) => seen.reports.has(name) || seen.absent.get(name) === 'running')) return false;
  const { lacks, needsQDevice } = startWithout(needs.rules, missing);
  const wereOffline = missing.every((name) => needs.offline.some((node) => node.name === name));
  return wereOffline ? lacks !== null || needsQDevice : lacks === 'wait-for-all' && !needsQDevice;
}

function describeQuorumWait(record: ShutdownRecord, seen: Sightings, missing: readonly string[]): Wait {
  const { isGivenUp, needs } = record;
  const lack = needs === undefined ? null : explainLack(needs.rules, missing);
  const needsQDevice = needs !== undefined && startWithout(needs.rules, missing).needsQDevice;
  const sentences = [
    lack ?? 'Nothing starts until the cluster has quorum.',
    needsQDevice ? 'The nodes need the vote of the QDevice: power it on, and check that they can reach it.' : [],
    explainMissing(record, seen, missing),
  ];
  const idle = listIdle(seen).filter((name) => missing.includes(name));
  const names = listed(missing);
  const join = { kind: 'join-nodes', text: `Start the cluster services on ${listed(idle)}` } as const;
  const force = {
    kind: 'force-quorum',
    text: `Start without ${names}`,
    nodes: missing,
    confirmation: `${names} ${isOrAre(missing)} powered off, or not running the cluster services or any workload.`,
  } as const;
  return {
    ...toDetail(...sentences.flat()),
    answers: [
      ...(idle.length > 0 ? [join] : []),
      ...(mayGoOnWithout(record, seen, missing) ? [force] : []),
      ...(isGivenUp ? [] : [TROUBLESHOOT]),
    ],
  };
}

export function describeWait(record: ShutdownRecord, seen: Sightings): Wait {
  const reports = [...seen.reports.values()];
  const waitsFor = (kind: string): boolean => reports.some((report) => report.waitsFor === kind);
  const troubleshoot = record.isGivenUp ? [] : [TROUBLESHOOT];
  const limit = `for up to ${WAIT_MINUTES} minutes`;
  const nodes = listAwaited(reports, 'nodes');
  if (nodes.length > 0)
    return {
      ...toDetail(
        `The nodes wait for ${listed(nodes)}, ${limit}. After that, HA fences a missing node and recovers what it ran.`,
        ...explainMissing(record, seen, nodes),
      ),
      answers: [{ kind: 'skip-nodes', text: `Start without ${listed(nodes)}` }],
    };
  const unfenced = listAwaited(reports, 'fencing');
  if (unfenced.length > 0) {
    const text = `Pacemaker starts nothing until it has fenced ${listed(unfenced)}. If the fence device fails, make sure that ${listed(unfenced)} ${isOrAre(unfenced)} powered off, and confirm that on a running node.`;
    const commands = unfenced.map((name) => `stonith_admin --confirm ${quote(name)}`);
    return { ...toDetail({ text, commands }), answers: troubleshoot };
  }
  const part = findLargestPart(seen);
  if (part !== undefined) return describeQuorumWait(record, seen, part.missing);
  const storages = listAwaited(reports, 'storage');
  if (storages.length > 0)
    return {
      detail: `The guests wait for the storage ${listed(storages)}, ${limit}.`,
      answers: [{ kind: 'skip-storage', text: `Start without ${listed(storages)}` }],
    };
  if (waitsFor('engine')) return { ...toDetail(describeEngines(listStarting(seen))), answers: troubleshoot };
  if (waitsFor('boot')) return { detail: 'The nodes are booting.', answers: [] };
  if (waitsFor('ha')) return { detail: 'HA is resuming.', answers: [] };
  const detail = waitsFor('check')
    ? 'The nodes check that everything keeps running.'
    : 'The nodes start what was running.';
  return { detail, answers: [] };
}
