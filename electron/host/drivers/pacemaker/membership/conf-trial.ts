/** Installs the corosync.conf of a join or a removal on the members, under their rollback timers, as steps of a procedure. */
import { hostname } from 'node:os';
import { nameVersion } from '../../../../../agent/core/conf/version-words.ts';
import { Procedure, UNWATCHED, type Step } from '../../../../../agent/core/procedure.ts';
import type { Result } from '../../../../../agent/core/result.ts';
import type { ApplyPlan, Check } from '../../../api.ts';
import { author } from '../../../author.ts';
import type { HostStep } from '../../adopted/membership/procedure.ts';
import type { Survey } from '../../adopted/survey.ts';
import { preflightTrial } from '../../adopted/trial/preflight.ts';
import { confirmTrial, rollBackTrial, type RunningTrial } from '../../adopted/trial/trial-end.ts';
import { holdTrial, runTrial, trialSteps, type TrialRequest } from '../../adopted/trial/trial.ts';

interface Change extends Pick<TrialRequest, 'plan' | 'quorumComesLater' | 'without'> {
  readonly survey: Survey;
}

export interface ConfTrial {
  readonly install: HostStep;
  readonly confirm: HostStep;
  /** Moves the deadline of the rollback timers, for the steps between the two. */
  extend(seconds: number): Promise<void>;
}

const CONFIRM_MS = 120_000;

/** `where`: a member's name. `prepare` is called when the step runs. */
export function planConfTrial(where: string, prepare: () => Promise<Change>): ConfTrial {
  let trial: RunningTrial | null = null;
  const requireTrial = (): RunningTrial => {
    if (trial === null) throw new Error('The new corosync.conf has not been installed.');
    return trial;
  };
  return {
    install: {
      id: 'install',
      title: 'Install and load the new corosync.conf on every member, with a rollback timer',
      where,
      command: 'corosync-cfgtool -R',
      async run({ log }) {
        const { survey, ...change } = await prepare();
        const onStep = ({ output, state }: Step): void => {
          if (state === 'done') for (const line of output) log(line);
        };
        const inner = new Procedure(trialSteps(survey, change.plan), { ...UNWATCHED, onStep });
        const request = { ...change, author: author(), leader: hostname(), confirmWithinMs: CONFIRM_MS };
        trial = await runTrial(survey, request, inner, UNWATCHED.signal);
      },
      undo: {
        id: 'back',
        title: 'Restore the old corosync.conf on every member',
        where,
        command: null,
        async run({ log }) {
          // runTrial rolls back by itself when it fails.
          if (trial === null) return;
          const { isComplete, reports, state } = await rollBackTrial(
            { ...trial, texts: trial.baseline },
            'A later step failed.',
          );
          for (const line of reports) log(line);
          if (!isComplete) throw new Error(state);
          log(state);
        },
      },
    },
    confirm: {
      id: 'keep',
      title: 'Confirm the new corosync.conf on every member',
      where,
      command: null,
      commits: true,
      run: () => confirmTrial(requireTrial().meta.id, requireTrial().nodes),
    },
    extend: (seconds) => holdTrial(requireTrial(), seconds),
  };
}

/** `without`: the ids of the nodes that leave. */
export async function checkConfChange(
  survey: Survey,
  planned: Result<ApplyPlan, string>,
  without: readonly number[] = [],
): Promise<Check[]> {
  const check = { id: 'change', title: 'The members can load the new corosync.conf' };
  if (!planned.ok) return [{ ...check, state: 'fail', detail: planned.error }];
  const { method, version } = planned.value;
  if (method !== 'reload') {
    const detail =
      'corosync.conf on disk has other changes, which need a restart of Corosync. Apply or revert them first.';
    return [{ ...check, state: 'fail', detail }];
  }
  const preflight = await preflightTrial(survey, planned.value, without);
  if (!preflight.ok) return [{ ...check, state: 'fail', detail: preflight.error }];
  const detail = [`The members load ${nameVersion(version)}; nothing restarts.`, ...preflight.value.warnings].join(' ');
  return [{ ...check, state: preflight.value.warnings.length === 0 ? 'pass' : 'warn', detail }];
}
