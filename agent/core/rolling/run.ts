/** The record of a run, and the changes that a person makes to it. stored.ts has its schema. Pure. */
import { listed } from '../conf/named-node.ts';
import { err, ok, type Result } from '../result.ts';
import { keyOfWorkload } from '../health/baseline/workloads.ts';
import { type Ledger, type Packages } from './ledger.ts';
import { ALL, type Choices, type Placement, type Stuck } from './placement.ts';
import type { RollingPlan, RollingRequest } from './plan.ts';

/** The turn of one node. */
export interface Turn {
  readonly node: string;
  readonly phase: 'check' | 'empty' | 'update' | 'reboot' | 'return' | 'home' | 'settle';
  /** The guests that have left the node or are about to, until they are back. */
  readonly guests: readonly Placement[];
  /** False when their targets have to be checked again. */
  readonly isPlaced: boolean;
  /** These guests have `onboot`, and were off before the reboot. */
  readonly staysOff: readonly number[];
  /** Somebody else had put the node into standby, so it stays there. */
  readonly wasStandby: boolean;
  /** The daemons of Ceph that ran on the node. */
  readonly daemons: readonly string[];
  /** `wanted` is written before the flag is set, so that a leader that dies between the two leaves nothing behind. */
  readonly noout: 'none' | 'wanted' | 'set';
  readonly isRefreshed: boolean;
  /** Why a person updates the node; null when the run does. */
  readonly updateByHand: string | null;
  /** Counts the tries of the update, because each needs an id of its own. */
  readonly attempt: number;
  /** This is the node's boot id before the reboot. The node has rebooted when it reports another one. */
  readonly boot: string | null;
  readonly isSkipped: boolean;
  /** Counts the tries of each action since the last resume or abort. The key is `actionKey` of steps.ts. */
  readonly tries: Readonly<Record<string, number>>;
  /** An older agent writes none of the fields below, and drops them when it leads. */
  readonly startedMs?: number;
  /** The reboot was ordered, or left to the person. Only then may the node be away. */
  readonly isOrdered?: boolean;
  /** The updates that waited after the refresh. */
  readonly packages?: Packages;
}

export type PauseChoice = 'resume' | 'copy-disks' | 'shut-down' | 'leave' | 'accept' | 'skip-node' | 'abort';

export interface Pause {
  /** `planned`: it is the person's turn. `overdue`: a wait has made no progress. */
  readonly kind: 'planned' | 'overdue' | 'failed' | 'update-failed';
  /** Whole sentences. */
  readonly reason: string;
  readonly choices: readonly PauseChoice[];
  /** The guests or services that the choices are about. */
  readonly ids: readonly string[];
  /** These may migrate with lines that nobody has checked. An older agent could not read a further value in `choices`. */
  readonly mayMigrate?: readonly string[];
  /** The keys of the faults that `accept` is about. */
  readonly faults: readonly string[];
}

export type Choice = PauseChoice | 'migrate';

export const choicesOf = ({ choices, mayMigrate }: Pause): Choice[] =>
  choices.flatMap((choice): Choice[] => (choice === 'resume' && mayMigrate ? [choice, 'migrate'] : [choice]));

/** The guests or services that this choice is about. */
export const idsOf = ({ ids, mayMigrate = [] }: Pause, choice: Choice): readonly string[] =>
  choice === 'migrate' ? mayMigrate : ids;

export interface Begun {
  readonly id: string;
  readonly author: string;
  /** The address of the person's computer, as in a task. */
  readonly from: string | null;
  readonly startedOn: string;
  /** Milliseconds since 1970. */
  readonly startedMs: number;
}

export interface Run extends Begun, Choices, Pick<RollingRequest, 'holds' | 'kind' | 'patienceS'> {
  /** Each write raises it. A node refuses an action of an older revision, which a deposed leader may still send. */
  readonly revision: number;
  readonly nodes: readonly {
    readonly name: string;
    /** The node in turn is still `waiting`. */
    readonly state: 'waiting' | 'done' | 'skipped';
    readonly guests: readonly Placement[];
  }[];
  /** The keys of the faults that do not stop the run. */
  readonly known: readonly string[];
  readonly turn: Turn | null;
  /** The title of the action that was begun last. */
  readonly doing: string | null;
  readonly waitsFor: string | null;
  readonly pause: Pause | null;
  readonly abort: {
    readonly by: string;
    /** False when the wait for the node was overdue already. */
    readonly waitsForNode: boolean;
    /** After a second abort the run waits for nothing, and leaves out the actions with these keys, which have failed. */
    readonly givenUp: readonly string[] | null;
  } | null;
  /** Sentences on all that is not as it was before the run. */
  readonly notes: readonly string[];
  /** The guests of which a note says why they stay on another node. An older agent leaves it out. */
  readonly staying?: readonly { readonly vmid: number; readonly node: string }[];
  readonly outcome: { readonly kind: 'done' | 'aborted'; readonly atMs: number } | null;
  /** Missing until the first step, and after an older agent has written the record. */
  readonly ledger?: Ledger;
}

/** Only a run that is under way has a leader, and holds other changes off. A paused one lets the person mend the cluster. */
export const isUnderWay = (run: Run | null): run is Run => run?.outcome === null && run.pause === null;

export function newRun(begun: Begun, request: RollingRequest, plan: RollingPlan): Run {
  const { copyDisks, holds, kind, patienceS, shutDown } = request;
  // `all` means those of the plan. A guest that gets stuck later pauses the run.
  const named = (given: readonly string[], choice: Stuck['chosen']): string[] => [
    ...new Set([...given, ...plan.stuck.flatMap(({ chosen, id }) => (chosen === choice ? id : []))]),
  ];
  return {
    ...begun,
    revision: 1,
    kind,
    holds,
    patienceS,
    copyDisks: named(copyDisks, 'copy-disks').filter((id) => id !== ALL),
    migrate: named(request.migrate ?? [], 'migrate').filter((id) => id !== ALL),
    shutDown: named(shutDown, 'shut-down').filter((id) => id !== ALL),
    nodes: plan.nodes.map(({ guests, name }) => ({ name, state: 'waiting', guests })),
    known: [...new Set([...plan.known.map(({ key }) => key), ...(request.accepts ?? [])])],
    turn: null,
    doing: null,
    waitsFor: null,
    pause: null,
    abort: null,
    notes: [],
    outcome: null,
  };
}

export interface Resumption extends Choices {
  /** The run no longer looks after these guests. */
  readonly leave: readonly string[];
  readonly accepts: boolean;
  readonly skipsNode: boolean;
}

const ENDED = 'no rolling update or reboot is in progress';

const withoutBoots = (run: Run): Run => (run.ledger ? { ...run, ledger: { ...run.ledger, boots: {} } } : run);

export function resumed(run: Run | null, asked: Resumption): Result<Run, string> {
  if (run?.outcome !== null) return err(ENDED);
  const { pause, turn } = run;
  if (pause === null || turn === null) return err('the rolling update or reboot is not paused');
  const { copyDisks, leave, migrate = [], shutDown } = asked;
  const lists = { 'copy-disks': copyDisks, migrate, 'shut-down': shutDown, leave };
  for (const choice of ['copy-disks', 'migrate', 'shut-down', 'leave'] as const) {
    if (lists[choice].length > 0 && !choicesOf(pause).includes(choice))
      return err(`the choice "${choice}" is not available at this point`);
    const other = lists[choice].find((id) => id !== ALL && !idsOf(pause, choice).includes(id));
    if (other !== undefined)
      return err(`the selected action applies only to ${listed(idsOf(pause, choice))}, not to ${other}`);
  }
  if (asked.accepts && !pause.choices.includes('accept'))
    return err('the operation is paused, but not for a problem that can be accepted');
  if (asked.skipsNode && !pause.choices.includes('skip-node')) return err(`${turn.node} cannot be skipped now`);
  const meant = (choice: keyof typeof lists): readonly string[] =>
    lists[choice].includes(ALL) ? idsOf(pause, choice) : lists[choice];
  const left = turn.guests.filter(({ vmid }) => meant('leave').includes(String(vmid)));
  return ok({
    ...withoutBoots(run),
    revision: run.revision + 1,
    copyDisks: [...run.copyDisks, ...meant('copy-disks')],
    migrate: [...(run.migrate ?? []), ...meant('migrate')],
    shutDown: [...run.shutDown, ...meant('shut-down')],
    known: [
      ...run.known,
      ...(asked.accepts ? pause.faults : []),
      ...left.map(({ vmid }) => keyOfWorkload({ kind: 'guest', id: `${vmid}` })),
    ],
    turn: {
      ...turn,
      guests: turn.guests.filter((one) => !left.includes(one)),
      isPlaced: false,
      // The person may have mended the sources of packages.
      isRefreshed: turn.isRefreshed && pause.kind === 'planned',
      attempt: turn.attempt + (pause.kind === 'update-failed' ? 1 : 0),
      isSkipped: turn.isSkipped || asked.skipsNode,
      tries: {},
    },
    doing: null,
    waitsFor: null,
    pause: null,
    notes: [...run.notes, ...left.map(({ name }) => `${name} was left as it was.`)],
  });
}

/**
 * Pauses a run that nobody has led for long, because the person may not expect a reboot any more. An abort goes on. Null between two
 * turns, where a run cannot pause.
 */
export function unattended(run: Run, reason: string): Run | null {
  if (run.abort !== null || run.pause !== null) return run;
  if (run.turn === null) return null;
  const pause: Pause = { kind: 'planned', reason, choices: ['resume', 'abort'], ids: [], faults: [] };
  return { ...run, revision: run.revision + 1, doing: null, waitsFor: null, pause };
}

export function aborted(run: Run | null, by: string): Result<Run, string> {
  if (run?.outcome !== null) return err(ENDED);
  const abort =
    run.abort === null
      ? { by, waitsForNode: run.pause?.kind !== 'overdue', givenUp: null }
      : { by, waitsForNode: false, givenUp: run.abort.givenUp ?? [] };
  const turn = run.turn && { ...run.turn, tries: {} };
  return ok({
    ...withoutBoots(run),
    revision: run.revision + 1,
    abort,
    turn,
    doing: null,
    waitsFor: null,
    pause: null,
  });
}

/** The reboot of the node in turn was ordered, or left to the person. A record of an older agent does not tell, and is trusted. */
export const isRebootDue = (turn: Turn | null): boolean => turn?.phase === 'reboot' && turn.isOrdered !== false;

/** The node that may be away now, because its reboot was ordered. */
export const expectedAway = (run: Run | null): string | null =>
  run?.outcome === null && run.turn !== null && (isRebootDue(run.turn) || run.turn.phase === 'return')
    ? run.turn.node
    : null;

/** The guests that a node must not start at its boot. */
export const keptOffOn = (run: Run | null, node: string): readonly number[] =>
  run?.outcome === null && run.turn?.node === node && /^(reboot|return)$/.test(run.turn.phase) ? run.turn.staysOff : [];
