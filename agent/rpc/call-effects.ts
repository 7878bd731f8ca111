/** The effect of every call of the desktop. The compiler asks for a new call here. */
import {
  clearTask,
  pauseTask,
  READS,
  RECORDS_ITSELF,
  ruleTask,
  standbyTask,
  withEffect,
  type Effect,
} from '../changes/effect.ts';
import type { FileOutcome } from '../changes/edit-files/edit-files.ts';
import type { ChangeStage } from '../core/health/change-gate.ts';
import { dismissalTask } from '../changes/set-aside/review.ts';
import type { Node } from '../node/node.ts';
import { readStandby } from '../node/standby.ts';
import { UNWATCHED } from '../core/procedure.ts';
import type { AgentApi } from './api.ts';

/** The desktop shows no wait, so it soon gets the refusal, which names the other change. */
const TURN_MS = 20_000;

/** `what` and `author` name the call to others who wait for it. */
type CallEffect = Effect & { readonly what?: string; readonly author?: string };

type CallEffects = {
  readonly [Name in keyof AgentApi]:
    | (Effect & { readonly task: 'none' | 'own'; readonly turn?: never; readonly gate?: never })
    | ((node: Node, ...args: Parameters<AgentApi[Name]>) => CallEffect | Promise<CallEffect>);
};

const onFile = (kind: string, title: string): Effect => ({ task: { kind, title } });
const gated = (gate: ChangeStage) => (): Effect => ({ task: gate === 'plan' ? 'none' : 'own', gate });
const locksCluster =
  (what: string) =>
  (_node: Node, _operation: string, { author }: { readonly author: string }): CallEffect => ({
    task: 'own',
    turn: 'cluster',
    what,
    author,
  });

/**
 * No rollout waits for its turn here: a person has agreed to one plan, and must see the new one. Those that can be canceled ask the gate
 * inside their operation (server.ts).
 */
const CALL_EFFECTS: CallEffects = {
  hello: READS,
  watch: READS,
  reportEvery: READS,
  events: READS,
  readConf: READS,
  planConf: gated('plan'),
  applyConf: RECORDS_ITSELF,
  confirmConf: gated('keep'),
  applyHealth: READS,
  revertConf: RECORDS_ITSELF,
  expectVotes: RECORDS_ITSELF,
  restartEngine: RECORDS_ITSELF,
  planMove: gated('plan'),
  dependents: READS,
  moveEngine: RECORDS_ITSELF,
  planQDevice: gated('plan'),
  // The first half of addQDevice, whose rollout is the task.
  greetQDevice: gated('start'),
  addQDevice: RECORDS_ITSELF,
  removeQDevice: RECORDS_ITSELF,
  planLiveChange: gated('plan'),
  changeLive: RECORDS_ITSELF,
  confHistory: READS,
  list: READS,
  listPage: READS,
  read: READS,
  writeFile: (_node, path) => onFile('write-file', `Write /etc/pve/${path}`),
  removeFile: (_node, path) => onFile('remove-file', `Remove /etc/pve/${path}`),
  renameFile: (_node, from, to) => onFile('rename-file', `Rename /etc/pve/${from} to ${to}`),
  makeFolder: (_node, path) => onFile('make-folder', `Create the directory /etc/pve/${path}`),
  fileHistory: READS,
  fileVersion: READS,
  setAsideChanges: READS,
  setAsideFile: READS,
  dismissSetAside: (_node, id, author) => ({ task: { ...dismissalTask(id), by: author } }),
  createCluster: RECORDS_ITSELF,
  preflightJoin: READS,
  preflightAdd: gated('plan'),
  addNode: RECORDS_ITSELF,
  undoAddNode: RECORDS_ITSELF,
  belongings: READS,
  planArrival: READS,
  planRemoval: gated('plan'),
  removeNode: RECORDS_ITSELF,
  standAlone: RECORDS_ITSELF,
  dissolveCluster: RECORDS_ITSELF,
  probeNetwork: READS,
  probeReports: READS,
  linkHistory: READS,
  installCorosync: RECORDS_ITSELF,
  joinCluster: RECORDS_ITSELF,
  guests: READS,
  guestDetails: READS,
  takenNumbers: READS,
  guestMaterial: READS,
  changeGuest: RECORDS_ITSELF,
  firewall: READS,
  applyFirewall: RECORDS_ITSELF,
  confirmFirewall: gated('keep'),
  undoFirewall: RECORDS_ITSELF,
  reaches: READS,
  haState: READS,
  planHa: READS,
  fenceParameters: READS,
  addToHa: locksCluster('add to HA'),
  removeFromHa: locksCluster('remove from HA'),
  setHaRule: (_node, { author, isWanted, rule }) => ({
    task: { ...ruleTask(rule, isWanted), by: author },
    turn: 'cluster',
    what: 'change an HA rule',
    author,
  }),
  standbyHa: (_node, { author, isStandby, node }) => ({ task: { ...standbyTask(node, isStandby), by: author } }),
  // The desktop also calls it after standbyHa, which has stored and recorded the standby.
  markStandby: async ({ engine, tree }, { author, isStandby, node }) => {
    const member = engine.status()?.members.find(({ name }) => name === node);
    const isStored = (await readStandby(tree)).some(({ nodeId }) => nodeId === member?.nodeId);
    return isStored === isStandby ? READS : { task: { ...standbyTask(node, isStandby), by: author } };
  },
  clearHaError: (_node, { author, name }) => ({ task: { ...clearTask(name), by: author } }),
  pauseHa: (_node, { author, isPaused }) => ({ task: { ...pauseTask(isPaused), by: author } }),
  planBridge: READS,
  createBridge: locksCluster('create a bridge'),
  planRolling: READS,
  beginRolling: RECORDS_ITSELF,
  rollingRun: READS,
  resumeRolling: RECORDS_ITSELF,
  abortRolling: RECORDS_ITSELF,
  storages: READS,
  storageContent: READS,
  proveShared: READS,
  changeStorage: RECORDS_ITSELF,
  // These two store something about the health, and change nothing that the cluster acts on.
  keepCheckup: READS,
  acknowledge: READS,
  tasks: READS,
  cancel: READS,
};

/** A change of a file that was not made. The desktop gets it as an answer, and the log as a failure. */
class NotDone extends Error {
  readonly outcome: FileOutcome;
  constructor(outcome: Exclude<FileOutcome, { readonly kind: 'done' }>) {
    super(outcome.kind === 'refused' ? `it was refused: ${outcome.errno}` : 'someone else changed it in the meantime');
    this.outcome = outcome;
  }
}

function throwIfNotDone(answer: unknown): unknown {
  const outcome = answer as FileOutcome | undefined;
  if (outcome?.kind === 'refused' || outcome?.kind === 'changed') throw new NotDone(outcome);
  return answer;
}

type Call = (...args: unknown[]) => unknown;

/** The same calls, each of which runs with its effect. */
export function withCallEffects(node: Node, api: AgentApi): AgentApi {
  const calls = Object.entries(api as unknown as Readonly<Record<string, Call>>).map(([name, call]): [string, Call] => {
    const declared = CALL_EFFECTS[name as keyof AgentApi];
    if (typeof declared !== 'function') return [name, call];
    const effectOf = declared as (self: Node, ...args: unknown[]) => CallEffect | Promise<CallEffect>;
    const run = async (...args: unknown[]): Promise<unknown> => {
      const { author, what = name, ...effect } = await effectOf(node, ...args);
      const waiting = { what, say: () => undefined, signal: UNWATCHED.signal, withinMs: TURN_MS };
      try {
        const asked = { ...waiting, ...(author !== undefined && { author }) };
        return await withEffect(node, effect, asked, async () => throwIfNotDone(await call(...args)));
      } catch (error) {
        if (error instanceof NotDone) return error.outcome;
        throw error;
      }
    };
    return [name, run];
  });
  return Object.fromEntries(calls) as unknown as AgentApi;
}
