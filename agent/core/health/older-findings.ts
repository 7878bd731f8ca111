/**
 * Reads the records that hold only a sentence: stored health checks, tasks and rollbacks of earlier releases, the event log, and the reports
 * of shell scripts. This is the one file that takes sentences of ours apart. Pure.
 */
import type { RollbackCause } from '../conf/rollback-cause.ts';
import { capitalize } from '../typography.ts';
import { wholeAdvice } from './advice-text.ts';
import { FAULT_IDS, type FindingId } from './finding-ids.ts';
import { inlineCommands, remedyText, type Finding, type Remedy } from './finding.ts';

type Sentences = Pick<Finding, 'detail' | 'lead'>;

function splitMessage(message: string): Sentences {
  const [, lead = message, detail] = /^(.+?[.!?]) (.+)$/s.exec(message) ?? [];
  return { lead, ...(detail !== undefined && { detail }) };
}

/** The damage for which pmxcfs has exited, as a clause. The event log, which every release writes, has only the sentence. */
export const damageIn = (logged: string): string | undefined =>
  /^(\S+ is damaged \(.*\))\. Run "pmxcfs check"/s.exec(logged)?.[1]?.replaceAll('\n', ' ');

/**
 * Reads why a service has ended. The supervisor stores only a sentence.
 * `predicate` continues a sentence whose subject is the program. `hasOnlyCode`: systemd knows no more than the exit code.
 */
export function serviceEndIn(reason: string): { readonly hasOnlyCode: boolean; readonly predicate?: string } {
  const beginsWithVerb = /^(exited|was killed|ended|was ended|could not be started)\b/.test(reason);
  return {
    hasOnlyCode: reason.includes('exit-code'),
    ...(beginsWithVerb && { predicate: reason.replace(/: pmxcfs: (error: )?/, ': ') }),
  };
}

type Advice = Pick<Remedy, 'byHand' | 'doNot' | 'text'>;
type TypedField = 'cause' | 'detail' | 'fix' | 'lead' | 'quote' | 'resets' | 'workloads';

/** A finding of a health check, as every release stores it in /etc/pve. */
export interface StoredFinding
  extends
    Pick<Finding<string>, 'id' | 'message' | 'nodes' | 'remedy' | 'severity'>,
    Partial<Pick<Finding, TypedField>> {
  readonly fault?: string;
  /** The parts of the remedy. Releases up to 0.4.0 stored only the whole text. */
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
    remedy: remedy && { text: wholeAdvice(found) },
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

/** The nodes that a task `remove-node` of any release removes. The words of an older title stand among them. */
export const leavingIn = (task: {
  readonly leaving?: readonly string[] | undefined;
  readonly title: string;
}): readonly string[] => task.leaving ?? task.title.split(/[ ,]+/);

/** What the rollback timer reports beyond the success of an address change. It writes its report as one text. */
export const remarksIn = (report: string): string => report.replace('The new addresses were kept.', '').trim();
