/** Runs a membership change. One list of steps gives both the plan and the run, so the plan shows the commands that will run. */
import { Cancelled, fullSentence, Procedure, type Say } from '../../../../../agent/core/procedure.ts';
import { messageOf } from '../../../../../agent/core/result.ts';
import type { PlanAnswers, PlannedHostStep, ProcedurePlan } from '../../../api.ts';
import type { TrialHost } from '../trial/trial-host.ts';
import type { Watch } from '../wait.ts';
import type { Check } from '../../../api.ts';

export interface StepContext {
  /** Adds a line to the step's output. */
  readonly log: Say;
  /** By the id of the request. Pass them on standard input only. */
  readonly passwords: PlanAnswers['passwords'];
  /** A cancel takes effect between the steps, so a step that only waits ends early with this. */
  readonly signal?: AbortSignal | undefined;
}

export interface HostAction extends PlannedHostStep {
  run(context: StepContext): Promise<unknown>;
}

export interface HostStep extends HostAction {
  /** Runs when this step or a later one fails, so it must cope with a step that is half done. */
  readonly undo?: HostAction;
  /** Runs after the last step of the change, and after the undo steps when it fails, if this step has begun. */
  readonly release?: HostAction;
  /** Once this step is done, a failure undoes neither it nor any step before it. */
  readonly commits?: boolean;
  /** Runs although the administrator has cancelled, because it completes a change that is committed. */
  readonly ignoresCancel?: boolean;
  /** Once the step is done: a sentence for the result of the operation, or null. */
  readonly outcome?: () => string | null;
}

/** Compares the cluster with its state before the procedure. */
export interface HealthGuard {
  /** Runs before the first step. */
  readonly record: HostStep;
  /** Runs after the last step. */
  readonly compare: HostStep;
  /** Resolves to a sentence about the cluster after a failed procedure has been undone. */
  describeAfterUndo(): Promise<string>;
}

export interface ProcedureParts extends Partial<Omit<ProcedurePlan, 'steps'>> {
  readonly tool: ProcedurePlan['tool'];
  readonly steps: readonly HostStep[];
  /** Missing where there is no cluster yet. */
  readonly health?: HealthGuard;
}

export interface PreparedProcedure {
  readonly plan: ProcedurePlan;
  /** Rejects with a message that says what failed and in which state the hosts are. */
  run(watch: Watch, answers: PlanAnswers): Promise<void>;
}

/** A node goes on with the step by itself. An undo would work against it, so none runs. */
export class OutcomeUnknown extends Error {
  override readonly name = 'OutcomeUnknown';
}

export const NO_ANSWERS: PlanAnswers = { confirmed: [], passwords: {} };

export function prepareProcedure({ health, steps: own, ...parts }: ProcedureParts): PreparedProcedure {
  // The change is complete after its last step. A cluster that is worse then needs an administrator, not an automatic second change.
  const change = own.map((step, index) => (index === own.length - 1 ? { ...step, commits: true } : step));
  const released: HostStep[] = [...change, ...own.flatMap(({ release }) => release ?? [])];
  const all = health === undefined ? released : [health.record, ...released, health.compare];
  // A cancel cannot take back a committed change. It would only skip the rest, and report a finished change as cancelled.
  const lastCommit = own.findLast(({ commits }) => commits === true) ?? own.at(-1);
  const pointOfNoReturn = all.findIndex(({ id }) => id === lastCommit?.id);
  const steps = all.map((step, index) => (index > pointOfNoReturn ? { ...step, ignoresCancel: true } : step));
  const plan: ProcedurePlan = {
    checks: [],
    losses: [],
    tolerance: null,
    confirmations: [],
    passwords: [],
    ...parts,
    steps: steps.map(({ command, id, title, where }) => ({ id, title, where, command })),
  };
  const run: PreparedProcedure['run'] = async (watch, answers) => {
    const refusal = findRefusal(plan, answers);
    if (refusal !== null) throw new Error(refusal);
    await runSteps(steps, health, watch, answers.passwords);
  };
  return { plan, run };
}

/** The plan is made again before it runs, and may then ask for something that the administrator has not seen. */
export function findRefusal({ checks, confirmations, passwords }: ProcedurePlan, answers: PlanAnswers): string | null {
  const reasons = [
    ...checks.filter(({ state }) => state === 'fail').map(({ detail, title }) => `${title}: ${detail}`),
    ...confirmations
      .filter(({ id }) => !answers.confirmed.includes(id))
      .map(({ text }) => `Confirm this first: ${fullSentence(text)}`),
    ...passwords
      .filter(({ id }) => (answers.passwords[id] ?? '') === '')
      .map(({ label }) => `Enter this first: ${label}.`),
  ];
  return reasons.length === 0 ? null : reasons.join(' ');
}

async function runSteps(
  steps: readonly HostStep[],
  health: HealthGuard | undefined,
  watch: Watch,
  passwords: PlanAnswers['passwords'],
): Promise<void> {
  const hosts = new Map(steps.flatMap((step) => [step, step.undo ?? step]).map(({ id, where }) => [id, where]));
  const procedure = new Procedure(steps, {
    signal: watch.signal,
    onStep: (step) => watch.onStep({ ...step, where: hosts.get(step.id) ?? '' }),
  });
  const perform = (action: HostAction) => (log: Say) => runRedacted(action, { log, passwords, signal: watch.signal });
  // The step goes to the page, and Electron cannot send its functions.
  const runUncancelled = ({ command, id, title }: HostAction, work: (log: Say) => Promise<void>): Promise<void> =>
    procedure.rollBack({ id, title, command }, work);
  let undos: HostAction[] = [];
  let releases: HostAction[] = [];
  let isCommitted = false;
  try {
    for (const step of steps) {
      const work = (log: Say): Promise<void> => {
        if (step.undo !== undefined) undos.unshift(step.undo);
        releases = [...releases.filter(({ id }) => id !== step.id), ...(step.release ? [step.release] : [])];
        return perform(step)(log);
      };
      await (step.ignoresCancel === true ? runUncancelled(step, work) : procedure.step(step.id, work));
      const outcome = step.outcome?.() ?? null;
      if (outcome !== null) watch.onOutcome?.(outcome);
      if (step.commits !== true) continue;
      undos = [];
      isCommitted = true;
    }
  } catch (error) {
    procedure.end();
    if (error instanceof OutcomeUnknown) undos = [];
    const sentences = [fullSentence(error)];
    for (const undo of undos) {
      await runUncancelled(undo, perform(undo)).catch((failure: unknown) => {
        sentences.push(`The rollback step "${undo.title}" did not complete: ${fullSentence(failure)}`);
      });
    }
    for (const release of releases)
      await runUncancelled(release, perform(release)).catch((failure: unknown) =>
        sentences.push(fullSentence(failure)),
      );
    if (isCommitted && error instanceof Cancelled) sentences.push('The completed steps remain in effect.');
    if (health !== undefined && undos.length > 0 && !isCommitted) sentences.push(await health.describeAfterUndo());
    throw new Error(sentences.join(' '), { cause: error });
  }
}

/** A tool may echo its input. Its output goes to the page and into the task log. */
async function runRedacted(action: HostAction, { log, passwords, signal }: StepContext): Promise<void> {
  const secrets = Object.values(passwords).filter((password) => password !== '');
  const redact = (text: string): string => secrets.reduce((rest, secret) => rest.replaceAll(secret, '***'), text);
  const failure = await action.run({ log: (line) => log(redact(line)), passwords, signal }).then(
    () => null,
    (error: unknown) => ({ error }),
  );
  if (failure === null) return;
  const message = messageOf(failure.error);
  throw redact(message) === message ? failure.error : new Error(redact(message));
}

const COMMAND_MS = 120_000;

interface Command {
  readonly id: string;
  readonly title: string;
  readonly command: string;
  readonly timeoutMs?: number;
  /** The command's standard input. */
  readonly input?: (context: StepContext) => string;
}

/**
 * Buffers the output of a command on the host, and prints it at the end. Without this, a tool such as pcs would die of a broken pipe
 * when the SSH connection is lost, and leave its change half done.
 */
export const withBufferedOutput = (command: string): string =>
  `output=$({\n${command}\n} 2>&1); code=$?; printf '%s\\n' "$output"; exit "$code"`;

/** A step that runs exactly the command that the plan shows, and logs its output. It fails unless the command exits with 0. */
export const commandStep = (host: TrialHost, { command, id, input, timeoutMs, title }: Command): HostAction => ({
  id,
  title,
  command,
  where: host.name,
  async run(context) {
    const output = await host.shell(withBufferedOutput(command), timeoutMs ?? COMMAND_MS, input?.(context));
    for (const line of output.split('\n')) if (line.trim() !== '') context.log(line);
  },
});

/** One failed check with all reasons, or none. */
export function failOn(id: string, title: string, reasons: readonly (string | false | null)[]): Check[] {
  const detail = reasons.filter((reason) => typeof reason === 'string').join(' ');
  return detail === '' ? [] : [{ id, title, state: 'fail', detail }];
}
