/**
 * Turns what other releases send and store into typed findings and fields. Up to 0.4.0 they gave only sentences, so this is the one file that
 * takes sentences of ours apart. Every finding from a report or from a stored health check passes it. Pure.
 */
import { USE_REPAIR } from '../conf/repair-advice.ts';
import type { RollbackCause } from '../conf/rollback-cause.ts';
import { capitalize, lowerFirst, withoutFullStop } from '../typography.ts';
import { wholeAdvice } from './advice-text.ts';
import { FAULT_IDS, type FindingId } from './finding-ids.ts';
import { inlineCommands, remedyText, type Finding, type Remedy } from './finding.ts';
import type { ServiceFacts } from './node/facts.ts';
import { fault, type NodeFinding } from './node/fault.ts';
import type { HealthProblem } from './node/reported.ts';
import { endingInRestart, type StoreHealth, type StoreProblem } from './node/store-fault.ts';
import type { EngineState } from './observation/engine-status.ts';
import type { AgentFacts } from './observation/observation.ts';

type Sentences = Pick<Finding, 'detail' | 'lead'>;

function splitMessage(message: string): Sentences {
  const [, lead = message, detail] = /^(.+?[.!?]) (.+)$/s.exec(message) ?? [];
  return { lead, ...(detail !== undefined && { detail }) };
}

/** A finding in the report of any release. */
export type ReportedFinding = Omit<NodeFinding, 'clauses' | 'lead'> & Partial<Pick<NodeFinding, 'clauses' | 'lead'>>;

const NAMES_PMXCFS = /^(?:the program )?pmxcfs (?:is|does|runs) /i;

/** The summary of a release is the cause and, after a colon, the remedy as a clause. */
function splitSummary({ remedy, summary }: ReportedFinding): StoreProblem {
  const step = lowerFirst(withoutFullStop(remedy?.text ?? ''));
  const hasStep = step !== '' && summary.toLowerCase().endsWith(`: ${step.toLowerCase()}`);
  return hasStep ? { cause: summary.slice(0, -step.length - 2), step } : { cause: summary, step: '' };
}

function readNodeFinding(found: ReportedFinding): NodeFinding {
  const { clauses = splitSummary(found), id, lead, message } = found;
  if (lead !== undefined) return { ...found, lead, clauses };
  const isOfPmxcfs = id === 'silent' && NAMES_PMXCFS.test(message);
  return { ...found, ...splitMessage(message), clauses, ...(isOfPmxcfs && { silentProgram: 'pmxcfs' }) };
}

/** Release 4ab355c8 sends one sentence without an id. The app acts on two of its faults. */
function readTrouble({ part, reason, sinceMs }: HealthProblem): NodeFinding {
  const isSilent = /^(?:the program pmxcfs|Corosync) does not answer; /.test(reason);
  const id = reason.startsWith('no answer comes from ') ? 'no-answer' : isSilent ? 'silent' : 'trouble';
  const { clauses: _, lead: __, ...sent } = fault(part, id, reason);
  return readNodeFinding({ ...sent, sinceMs });
}

export interface ReportedState {
  readonly engine: { readonly state: EngineState };
  readonly fileSystem: object | null;
  readonly services: readonly (ServiceFacts & { readonly name: string })[];
  readonly trouble?: HealthProblem | null;
  readonly findings?: readonly ReportedFinding[];
}

/** The findings in a report of any release, the outage first. */
export function findingsIn({ engine, fileSystem, findings, services, trouble }: ReportedState): readonly NodeFinding[] {
  const told = findings?.map(readNodeFinding) ?? (trouble ? [readTrouble(trouble)] : []);
  if (told.some(({ part }) => part === 'engine' || part === 'files')) return told;
  // The first release, and a host without an agent, report no trouble: it follows from the rest of their report.
  if (engine.state.kind === 'down') return [fault('engine', 'failed', engine.state.reason), ...told];
  const pmxcfs = services.find(({ name }) => name === 'pmxcfs');
  if (trouble !== undefined || fileSystem !== null || pmxcfs === undefined) return told;
  if (pmxcfs.state !== 'running') return [fault('files', 'failed', pmxcfs.reason ?? 'pmxcfs is not running')];
  return [{ ...fault('files', 'silent', 'pmxcfs is running but not responding'), silentProgram: 'pmxcfs' }];
}

/** The damage for which pmxcfs has exited, as a clause. The event log, which every release writes, has only the sentence. */
export const damageIn = (logged: string): string | undefined =>
  /^(\S+ is damaged \(.*\))\. Run "pmxcfs check"/s.exec(logged)?.[1]?.replaceAll('\n', ' ');

/**
 * Reads why a service has ended. The supervisor may be of any release, and that of 0.1.0 says "ended".
 * `predicate` continues a sentence whose subject is the program. `hasOnlyCode`: systemd knows no more than the exit code.
 */
export function serviceEndIn(reason: string): { readonly hasOnlyCode: boolean; readonly predicate?: string } {
  const beginsWithVerb = /^(exited|was killed|ended|was ended|could not be started)\b/.test(reason);
  return {
    hasOnlyCode: reason.includes('exit-code'),
    ...(beginsWithVerb && { predicate: reason.replace(/: pmxcfs: (error: )?/, ': ') }),
  };
}

/** The last part of the step that an older node publishes may be a restart of pmxcfs. */
function readStoreProblem<Problem extends StoreProblem>(problem: Problem): Problem {
  const [, first, command] =
    problem.restart === undefined ? (/^(.*), and run "([^"]+)"$/.exec(problem.step) ?? []) : [];
  return first === undefined || command === undefined
    ? problem
    : { ...problem, ...endingInRestart(problem.cause, first, command) };
}

/** Agents without `stores` name a failed disk only in the reason why they are read-only. */
function readStoppedWriting(reason: string): StoreProblem | undefined {
  const [, cause, way] = /^This node has stopped writing: (.*)\. (Writing resumes|Fix the disk)/.exec(reason) ?? [];
  const step = way === 'Fix the disk' ? 'fix the disk, and restart pmxcfs' : 'free up space on that disk';
  return cause === undefined ? undefined : { cause, step };
}

const readStores = (stores: StoreHealth): StoreHealth => ({ ...stores, faults: stores.faults.map(readStoreProblem) });

/** The state of /etc/pve in a report of any release. */
export function fileSystemIn(told: AgentFacts['fileSystem']): AgentFacts['fileSystem'] {
  if (told === null) return null;
  const { stores, writability } = told;
  const ownProblem = writability.kind === 'read-only' ? readStoppedWriting(writability.reason) : undefined;
  return { ...told, ...(stores && { stores: readStores(stores) }), ...(ownProblem && { ownProblem }) };
}

type Advice = Pick<Remedy, 'byHand' | 'doNot' | 'text'>;
type TypedField = 'cause' | 'detail' | 'fix' | 'lead' | 'quote' | 'resets' | 'workloads';

/** A finding of a health check, as every release stores it in /etc/pve and sends it to an agent for that. */
export interface StoredFinding
  extends
    Pick<Finding<string>, 'id' | 'message' | 'nodes' | 'remedy' | 'severity'>,
    Partial<Pick<Finding, TypedField>> {
  readonly fault?: string;
  /** The parts of the remedy. Its own text has all of them, because older releases read nothing else. */
  readonly advice?: Advice;
}

/** The sentences with which the releases pointed to a button. */
const REPAIR = 'Choose "Repair…" in the app.';
const DIAGNOSIS = '"Diagnose…" in the app checks the interfaces, routes and firewalls.';

function splitRemedy(whole: string): Pick<Finding, 'fix' | 'remedy'> {
  const [before = '', byHand] = whole.split(`${REPAIR} By hand: `);
  const text = before
    .split(new RegExp(` ?(?:${REPAIR}|${DIAGNOSIS})`))
    .join('')
    .trim();
  const fix = whole.includes(REPAIR) ? 'repair' : whole.includes(DIAGNOSIS) ? 'diagnosis' : undefined;
  return { remedy: { text, ...(byHand !== undefined && { byHand: capitalize(byHand) }) }, ...(fix && { fix }) };
}

export function readStoredFinding({ advice, fault: stored, id, lead, remedy, ...found }: StoredFinding): Finding {
  const whole = remedy && remedyText(remedy);
  const entry = FAULT_IDS.find((known) => known === stored);
  return {
    ...found,
    // Programs get the id that was stored, also one that this release does not know. It then has the entry `other`.
    id: id as FindingId,
    ...(entry && { fault: entry }),
    ...(lead === undefined ? splitMessage(found.message) : { lead }),
    evidence: [],
    ...(advice !== undefined || whole === null ? { remedy: advice ?? null } : splitRemedy(whole)),
  };
}

export function toStoredFinding(found: Finding): StoredFinding {
  const { cause, detail, fault: entry, fix, id, lead, message, nodes, quote, remedy, resets, severity } = found;
  const { byHand, doNot, ...next } = inlineCommands(remedy ?? { text: '' });
  return {
    id,
    severity,
    message,
    nodes,
    // Only older releases read this text, and their button has that name.
    remedy: remedy && { text: wholeAdvice(found).replace(USE_REPAIR, REPAIR) },
    lead,
    ...(detail && { detail }),
    ...(cause && { cause }),
    ...(entry && { fault: entry }),
    // The steps become text, so a fix that consists of them is not kept.
    ...((fix === 'repair' || fix === 'diagnosis') && { fix }),
    ...(resets && { resets }),
    ...(found.workloads && { workloads: found.workloads }),
    ...(quote && { quote }),
    ...(remedy && { advice: { text: remedyText(next), ...(byHand && { byHand }), ...(doNot && { doNot }) } }),
  };
}

const BY_PERSON = /^\S.{0,200}? rolled it back\b|^it was cancell?ed|^Cancell?ed/;
const BROKE_RING =
  /not all nodes were online|did not rejoin the cluster|ring was not whole|did not come back into the ring|[Qq]uorum (?:is|was) lost|ring has lost|left the membership|Corosync (?:does not answer|is not responding)|does not see|has no quorum/;
const DID_NOT_RUN =
  /in effect|into effect|take effect|did not report "configuration loaded"|did not load it|did not answer "it runs"|did not take it/;
/** Ours end with `(line 7)`. Corosync writes `parser error: /etc/corosync/corosync.conf:7: …` (coroparse.c). */
const LINE = /\(line (\d+)\)|parser error: \S+?:(\d+):/;

function readRollbackReason(reason: string): RollbackCause {
  if (BY_PERSON.test(reason)) return { code: 'person' };
  if (/^nobody confirmed it in time/i.test(reason)) return { code: 'unconfirmed' };
  if (/sbd resets a node \d+ s after /.test(reason)) return { code: 'sbd' };
  const [, ours, line = ours] = LINE.exec(reason) ?? [];
  if (line !== undefined)
    return { code: 'other', rejected: { line: Number(line), reason: reason.replace(/ \(line \d+\)/, '') } };
  const code = BROKE_RING.test(reason) ? 'membership' : DID_NOT_RUN.test(reason) ? 'not-in-effect' : 'other';
  return { code, keys: reason.match(/\b(?:totem|nodelist|quorum|logging)(?:\.\w+)+/g) ?? [] };
}

/** Why a change was refused or rolled back, in a record of any release. The rollback timer of an adopted node stores only a sentence. */
export function rollbackCauseIn(ended: {
  readonly cause?: RollbackCause | undefined;
  readonly reason: string;
}): RollbackCause {
  return ended.cause ?? readRollbackReason(ended.reason);
}

interface Repeat {
  readonly warning: string;
  readonly rules: readonly string[];
}

interface WarningPlan {
  readonly warnings: readonly string[];
  readonly findings?: readonly { readonly rule: string; readonly message: string }[];
  readonly repeats?: readonly Repeat[];
}

/** The warnings that repeat a finding or the method, in the plan of an apply from any release. */
export const repeatsIn = ({ findings = [], repeats, warnings }: WarningPlan): readonly Repeat[] =>
  repeats ??
  warnings.flatMap((warning) => {
    const rules = findings.flatMap(({ message, rule }) => (warning.includes(message) ? rule : []));
    return rules.length > 0 || warning.startsWith('The cluster engine restarts on ') ? { warning, rules } : [];
  });

/** The nodes that a task `remove-node` of any release removes. The words of an older title stand among them. */
export const leavingIn = (task: {
  readonly leaving?: readonly string[] | undefined;
  readonly title: string;
}): readonly string[] => task.leaving ?? task.title.split(/[ ,]+/);

/** Older agents word the checks of HA only for the command line. */
export const withoutFlags = (detail: string): string =>
  detail
    .replace(/Add --fence watchdog, which sets it\./, 'Select watchdog fencing, which sets it.')
    .replace(/ ?Add --fence .*$/s, '')
    .replace(/(?:: pvecm qdevice setup ADDRESS| with "pvecm qdevice setup ADDRESS"\.)$/, '.')
    // Earlier agents said this of the nodes that lack it.
    .replace(/^(It|fence_\w+) is installed on /, '$1 will be installed on ');

/** What the rollback timer reports beyond the success of an address change. It writes its report as one text. */
export const remarksIn = (report: string): string => report.replace('The new addresses were kept.', '').trim();
