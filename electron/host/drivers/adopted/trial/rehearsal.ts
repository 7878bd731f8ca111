/**
 * Lists the commands of an apply by running its real code against connections that only record. Nothing here holds a real
 * connection that could send them.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { quote } from '../../../../../agent/core/shell-word.ts';
import { listChangedKeys } from '../../../../../agent/core/engine/read-back.ts';
import { hasSystemd, runsCorosync, runsDaemon } from '../../../../../agent/core/health/observation/host-state.ts';
import { Procedure, type Say } from '../../../../../agent/core/procedure.ts';
import { currentChange, runChange } from '../../../command-scope.ts';
import { NODE_SHELL } from '../../../node-scripts/scripts.ts';
import { decodeFiles } from '../../../node-scripts/sent-files.ts';
import type { Executed, SshConnection } from '../../../ssh/connection.ts';
import { valueOf } from '../../../../../agent/core/health/observation/observation.ts';
import type { Disarmed } from '../active-ha.ts';
import type { Survey, SurveyedNode } from '../survey.ts';
import { DC_SCRIPT } from './effect.ts';
import { LEASE_S } from './lease.ts';
import { TrialHost } from './trial-host.ts';
import { awaitConfirmation, HEALTH_STEP, runTrial, takeBaseline, trialSteps, type TrialRequest } from './trial.ts';
import type { TrialNeeds } from './unused-functions.ts';

export interface RehearsedCommand {
  readonly node: string;
  readonly script: string;
  /** The files that it gets on standard input, by their names. */
  readonly files: Readonly<Record<string, string>>;
}

/** Commands that run at the same time. A wait only reads, and is repeated until it succeeds. */
export interface Round {
  readonly step: string;
  readonly isWait: boolean;
  readonly commands: readonly RehearsedCommand[];
}

export interface Rehearsal {
  readonly nodes: readonly SurveyedNode[];
  readonly needs: TrialNeeds;
  readonly disarmed: Disarmed | null;
  readonly apply: readonly Round[];
  /** Runs every few seconds during `apply`. */
  readonly renew: readonly Round[];
  readonly countdown: readonly Round[];
  readonly keep: readonly Round[];
  readonly rollBack: readonly Round[];
}

const ROLLBACK_MS = 600_000;

class Recorder {
  step = '';
  #rounds: Round[] = [];
  #open: { readonly commands: RehearsedCommand[]; readonly ended: Promise<void> } | null = null;

  /** The commands that are sent before any of them has ended form one round. */
  record(command: RehearsedCommand, isWait: boolean): Promise<void> {
    if (this.#open === null) {
      const commands: RehearsedCommand[] = [];
      this.#rounds.push({ step: this.step, isWait, commands });
      this.#open = { commands, ended: nextTurn().then(() => void (this.#open = null)) };
    }
    this.#open.commands.push(command);
    return this.#open.ended;
  }

  async collect(step: string, work: () => Promise<unknown>): Promise<Round[]> {
    [this.step, this.#rounds] = [step, []];
    await runChange({}, work);
    return this.#rounds;
  }
}

function toRehearsed(node: SurveyedNode, recorder: Recorder, memberIds: readonly number[]): SurveyedNode {
  const { facts, name, nodeId } = node;
  const status = valueOf(facts.observation.pacemaker);
  const isDc = status?.nodes.some((other) => other.name === status.dc && other.nodeId === nodeId) === true;
  const refuse = (): Promise<never> => Promise.reject(new Error('A rehearsal runs nothing.'));
  const exec: SshConnection['exec'] = async (script, stdin): Promise<Executed> => {
    const files = decodeFiles(Buffer.isBuffer(stdin) ? stdin.toString() : '');
    // TrialHost.hasLocal is the only wait that sends a command of its own.
    const isWait = /\n\[ "\$\(digest \S+\)" = \w+ \]$/.test(script);
    if (isWait || currentChange() !== null) await recorder.record({ node: name, script, files }, isWait);
    return { code: 0, stdout: isDc && script.endsWith(DC_SCRIPT) ? 'dc' : '', stderr: '' };
  };
  const connection = {
    exec,
    open: refuse,
    terminal: refuse,
    usesSudo: false,
    close: () => undefined,
    closed: new Promise<string>(() => undefined),
  };
  const script = `${NODE_SHELL}\n[ -z "$(ring_lacks 'yes ${memberIds.join(' ')}' "$(ring)")" ]`;
  return {
    ...node,
    host: new TrialHost(name, nodeId, connection, facts.observation),
    rehearseWait: () => recorder.record({ node: name, script, files: {} }, true).then(() => null),
  };
}

class RehearsedProcedure extends Procedure {
  readonly #titles: ReadonlyMap<string, string>;
  readonly #recorder: Recorder;

  constructor(steps: ReturnType<typeof trialSteps>, recorder: Recorder) {
    super(steps, { onStep: () => undefined, signal: new AbortController().signal });
    this.#titles = new Map(steps.map(({ id, title }) => [id, title]));
    this.#recorder = recorder;
  }

  override async step<T>(id: string, work: (say: Say) => Promise<T> | T): Promise<T> {
    // The comparison of the health only reads, and its result is not used.
    if (id === HEALTH_STEP.id) return undefined as T;
    this.#recorder.step = this.#titles.get(id) ?? id;
    return work(() => undefined);
  }
}

/** cmap has such a value exactly as it is written. */
const PLAIN_VALUE = /^(?:0|[1-9]\d*|[a-z][\w.-]*|\d+(?:\.\d+){3})$/i;

/** Succeeds when Corosync runs the new file. Without a config_version, the changed settings themselves show that. */
function formatLoadedCheck(running: string, { text, version }: TrialRequest['plan']): string {
  const changed = listChangedKeys(running, text).filter(
    ([key, value]) => key !== 'totem.ip_dscp' && PLAIN_VALUE.test(value ?? ''),
  );
  const expected = version === 0 ? changed : [['totem.config_version', `${version}`] as const];
  const checks = expected.map(
    ([key, value]) => `[ "$(limited 5 corosync-cmapctl -g ${quote(key)} | sed 's/.* //')" = ${quote(value ?? '')} ]`,
  );
  return `${NODE_SHELL}\n${checks.join(' &&\n') || 'limited 5 corosync-cmapctl totem. >/dev/null'}`;
}

/** Reads the health of the real nodes, because the rollback timers get it. Changes nothing. */
export async function rehearseTrial(survey: Survey, request: TrialRequest): Promise<Rehearsal> {
  const { disarm = null, plan, without = [] } = request;
  const taking = survey.nodes.filter(
    ({ facts, nodeId }) => runsCorosync(facts.observation) && !without.includes(nodeId),
  );
  const baseline = await takeBaseline(survey, taking, plan, disarm !== null);
  const recorder = new Recorder();
  const memberIds = taking.map(({ nodeId }) => nodeId);
  const rehearsed = { ...survey, nodes: survey.nodes.map((node) => toRehearsed(node, recorder, memberIds)) };
  const procedure = new RehearsedProcedure(trialSteps(survey, plan, disarm, request.timers), recorder);
  const running = Promise.withResolvers<Awaited<ReturnType<typeof runTrial>>>();
  const apply = await recorder.collect('', async () =>
    running.resolve(await runTrial(rehearsed, { ...request, baseline }, procedure, new AbortController().signal)),
  );
  const trial = await running.promise;
  const { id } = trial.meta;
  const onEach = (work: (host: TrialHost) => Promise<unknown>) => () =>
    Promise.all(trial.nodes.map(({ host }) => work(host)));
  const loaded = formatLoadedCheck(survey.running, plan);
  const readBack = {
    step: apply.at(-1)?.step ?? '',
    isWait: true,
    commands: trial.nodes.map(({ name }) => ({ node: name, script: loaded, files: {} })),
  };
  return {
    nodes: taking,
    needs: {
      proxmox: survey.manager === 'proxmox',
      method: plan.method,
      disarmedBy: disarm?.by ?? null,
      raisesTimers: (request.timers?.size ?? 0) > 0,
      createsAuthkey: plan.createsAuthkey === true,
      changesQDevice: [...trial.settings.values()].some(({ changesQDevice }) => changesQDevice),
      hasSafeRollback: [...trial.settings.values()].every(({ hasSafeRollback }) => hasSafeRollback),
      mayRunQDevice: taking.some(({ observation }) => runsDaemon(observation, 'corosync-qdevice') !== false),
      mayLackSystemd: taking.some(({ observation }) => !hasSystemd(observation)),
      mayRunPacemaker: taking.some(({ observation }) => runsDaemon(observation, 'pacemakerd') !== false),
      mayRunSbd: taking.some(({ observation: { sbd } }) =>
        sbd.state === 'known' ? sbd.value.runs || sbd.value.isEnabled : sbd.state !== 'absent',
      ),
    },
    disarmed: disarm,
    apply: [...apply, readBack],
    renew: await recorder.collect(
      'Put the rollback off while the steps run',
      onEach((host) => host.postpone(id, LEASE_S)),
    ),
    countdown: await recorder.collect('Start the countdown', () => awaitConfirmation(trial)),
    keep: await recorder.collect(
      'If you keep the change: stop the rollback timers',
      onEach((host) => host.confirm(id)),
    ),
    rollBack: await recorder.collect(
      'If you roll back: have the timers restore the old file now',
      onEach(async (host) => {
        await host.rollBack(id, `${request.author} rolled it back.`, ROLLBACK_MS);
        await host.release(id);
      }),
    ),
  };
}
