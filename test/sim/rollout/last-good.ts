/** Simulates how a node chooses its corosync.conf at each start. It calls the production code of last-good/. */
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import {
  faultOfStarts,
  hasGivenUp,
  isConfirmed,
  prove,
  startWith,
  triesAgain,
  whyNotAgain,
  isEdited,
  type Candidate,
  type Fault,
} from '../../../agent/rollout/last-good/choose-conf.ts';
import type { ConfRecord } from '../../../agent/node/conf-record.ts';
import { LastGood } from '../../../agent/rollout/last-good/keep-last-good.ts';
import type { News } from '../../../agent/rollout/news/news.ts';
import type { ConfPartPorts } from '../../../agent/changes/edit-conf/conf-ports.ts';
import { isOfConf, isOpen, readRollout, type Rollout, type Trial } from '../../../agent/core/rollout/record.ts';
import type { AnyOperation } from '../../../agent/core/tree/types.ts';
import { heardBy } from './leaving.ts';
import type { Options } from './options.ts';
import { instantAt } from '../../unit/configuration/instants.ts';

const CANNOT: Fault = { kind: 'cannot-start', reason: 'it cannot be used here', line: 1 };

type Asking = Parameters<typeof heardBy>[0];

interface Keeper extends Asking {
  readonly trial: Trial | null;
  readonly preference: EngineKind;
  conf: string;
  knownConfs: ConfRecord;
  lastGood: LastGood | null;
  readonly cluster: Omit<Asking['cluster'], 'nodes'> & {
    readonly nodes: readonly Keeper[];
    readonly options: Pick<Options, 'conf' | 'forgetsConfirmed' | 'refuses'>;
    sawEnd(text: string): void;
  };
  status(): EngineStatus;
}

/** Chooses the file before each start of the engine, as prepare-engine.ts does. */
export function chooseStart(machine: Keeper): void {
  const { cluster, conf, id, knownConfs: record, preference, trial } = machine;
  if (trial?.undone === false) return;
  const candidate = (text: string): Candidate => ({
    text,
    fault: faultOfStarts(record, text) ?? (cluster.options.refuses?.(id, text) === true ? CANNOT : null),
  });
  const proven = record.proven.filter(({ engine }) => engine === preference);
  const start = startWith(
    record,
    candidate(conf),
    proven.map(({ text }) => candidate(text)),
    cluster.schedule.now,
  );
  machine.knownConfs = start.record;
  machine.conf = start.text;
}

/** Collects the answers that a real node gets over TCP, also from nodes without quorum. */
async function answersTo(machine: Keeper): Promise<readonly News[]> {
  const { answers } = await heardBy(machine);
  const others = machine.cluster.nodes.filter((other) => other !== machine && !machine.isCut && !other.isCut);
  const fallback = others.flatMap(({ id, lastGood }): News[] => {
    const found = lastGood?.fallback() ?? null;
    return found === null ? [] : [{ kind: 'fruitless', from: `n${id}`, nodeId: id, conf: found.conf }];
  });
  return [...answers, ...fallback];
}

interface Ports {
  readonly process: { readonly alive: boolean };
  readonly log: (severity: string, message: string) => void;
  readonly change: <T>(of: () => T) => T;
  readonly restart: () => Promise<void>;
}

/** Runs the production code that guards the last good file, until the simulated process ends. */
export function watchConf(machine: Keeper, { process, log, change, restart }: Ports): void {
  const { schedule } = machine.cluster;
  const lastGood = new LastGood({
    log,
    status: () => machine.status(),
    engine: () => machine.preference,
    conf: () => machine.conf,
    record: { read: () => machine.knownConfs, change: async (next) => noteConf(machine, change, next) },
    onTrial: () => machine.trial?.undone === false || machine.left !== null,
    restartEngine: restart,
    isAwaited: async () => false,
    ask: () => answersTo(machine),
    monotonic: () => schedule.now,
    instant: () => instantAt(schedule.now),
  });
  machine.lastGood = lastGood;
  const again = (): void => {
    if (!process.alive) return;
    lastGood.look().catch(() => undefined);
    schedule.later(1_000, again);
  };
  again();
}

function noteConf(machine: Keeper, change: Ports['change'], next: (record: ConfRecord) => ConfRecord): void {
  const wanted = next(machine.knownConfs);
  if (wanted !== machine.knownConfs) change(() => void (machine.knownConfs = wanted));
}

/** The record of the files that this machine has run, as a rollout uses it. */
export const confPorts = (
  machine: Keeper,
  change: Ports['change'],
): Pick<ConfPartPorts, 'confirmed' | 'refused' | 'startFault'> => {
  const { id } = machine;
  const { options, schedule } = machine.cluster;
  return {
    startFault: async (text, _engine, isRunning = false) =>
      options.refuses?.(id, text) === true
        ? CANNOT
        : whyNotAgain(machine.knownConfs, text, isRunning, instantAt(schedule.now)),
    refused: (refused) => {
      const known = machine.knownConfs.refused;
      if (known?.text === refused.text) return;
      noteConf(machine, change, (record) => ({ ...record, refused: { ...refused, sinceMs: schedule.now } }));
    },
    confirmed: {
      has: (text) => isConfirmed(machine.knownConfs, text),
      hasGivenUp: (text) => hasGivenUp(machine.knownConfs, text),
      isEdited: (text) => isEdited(machine.knownConfs, text),
      triesAgain: (text) => triesAgain(machine.knownConfs, text),
      add: async (text, engine, started) => {
        if (options.forgetsConfirmed === true) return;
        noteConf(machine, change, (record) => prove(record, { text, engine, started }));
        if (text !== options.conf) machine.cluster.sawEnd(text);
      },
    },
  };
};

/** Returns the rollout whose end this operation writes into the record, or null. */
export function rolloutEndedBy(operation: AnyOperation): Rollout | null {
  if (operation.kind !== 'conditional' || operation.operation.kind !== 'write') return null;
  const rollout = readRollout(Buffer.from(operation.operation.data).toString());
  return isOpen(rollout) ? null : rollout;
}
/** Returns the corosync.conf that the rollout has installed; null when it installed none. */
export const keptText = (rollout: Rollout | null): string | null =>
  isOfConf(rollout) && rollout.outcome?.kind === 'confirmed' ? rollout.change.after : null;
