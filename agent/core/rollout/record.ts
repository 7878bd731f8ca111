/**
 * A rollout is a change that all nodes of a cluster take part in: a new corosync.conf, another engine, a new key. Its record
 * lies in the tree, so that every node sees the same. It has stages; a stage is over when every node has carried it out.
 * Types and reading only.
 */
import * as z from 'zod/mini';
import { remembered } from '../conf/remembered.ts';
import { storedCause } from '../conf/rollback-cause.ts';
import { FOLDER } from '../tree/file-calls.ts';
import { addedBy, confChange, CONF_WORDS, type ConfChange } from './kinds/conf-change.ts';
import { dissolution, DISSOLUTION_WORDS } from './kinds/dissolution.ts';
import { firewallRefusal, firewallChange, FIREWALL_WORDS } from './kinds/firewall-change.ts';
import { keyChange, KEY_WORDS } from './kinds/key-change.ts';
import type { KindWords, NamedNode } from './kinds/kind-words.ts';
import { steadyDeadline } from '../stored-deadline.ts';

const change = z.discriminatedUnion('kind', [confChange, keyChange, firewallChange, dissolution]);

/** Each kind of rollout, with its words. Its parts on a node are put together in changes/follow-changes.ts. */
const KINDS: { readonly [Kind in Change['kind']]: KindWords<Extract<Change, { readonly kind: Kind }>> } = {
  conf: CONF_WORDS,
  key: KEY_WORDS,
  firewall: FIREWALL_WORDS,
  dissolution: DISSOLUTION_WORDS,
};

type Change = z.infer<typeof change>;

const stage = z.object({
  /**
   * `check`: each node says whether it could take the change. `install`: it is on every disk. `load`: every engine runs it.
   * `rename`: the host has its new name. `confirm`: it rolls back unless a person confirms it. `accept`: each node opens
   * packets with the new key too. `seal`: each encrypts with the new key. `depart`: the leaving nodes stop their engine.
   */
  name: z.enum(['check', 'depart', 'install', 'load', 'rename', 'confirm', 'accept', 'seal']),
  /** After this time the rollout is rolled back. One node's time where they take turns. */
  withinMs: z.number(),
  /** One node after the other, each while the cluster keeps quorum without it. */
  inTurn: z.optional(z.boolean()),
  /** This stage is never rolled back. A node that is late or away completes it when it returns. */
  isFinal: z.optional(z.boolean()),
  /** Index of the text of `between` that this stage is about; without it the stage is about `after`. */
  between: z.optional(z.number()),
  /**
   * The stage is over when every node has met every other on all links for so long. A stage `confirm` with it is over when the
   * nodes that the file adds have joined: older agents, which leave out fields that they do not know, keep this one.
   */
  steadyMs: z.optional(z.number()),
  /** The rollback would disturb the ring more than the way on: nobody can cancel it any more. A failure still rolls it back. */
  isPastCancel: z.optional(z.boolean()),
});

export type Stage = z.infer<typeof stage>;

const outcome = z.object({
  /** `refused`: it ended before anything was changed. */
  kind: z.enum(['confirmed', 'reverted', 'refused']),
  reason: z.string(),
  cause: storedCause,
  /** The person who ended it, or the node whose clock did. */
  by: z.string(),
  atMs: z.number(),
});

const rollout = z.object({
  id: z.string(),
  /** The person who asked for it, for instance root@laptop, and the node on which it began. */
  author: z.string(),
  /** The address of the computer from which that person had logged in; older agents do not write it. */
  from: z.optional(z.nullable(z.string())),
  startedOn: z.string(),
  /** Milliseconds since 1970 by that node's clock: for people. */
  startedMs: z.number(),
  change,
  /** Ids of the nodes that take part: those in the ring when it began. */
  nodes: z.array(z.number()),
  stages: z.array(stage),
  /** Index of the present stage. */
  stage: z.number(),
  /** The node that may restart now, in a stage with `inTurn`. */
  turn: z.nullable(z.number()),
  /** It is being rolled back, for this reason. */
  undo: z.nullable(z.object({ by: z.string(), reason: z.string(), cause: storedCause })),
  outcome: z.nullable(outcome),
});

export type Rollout = z.infer<typeof rollout>;
export type Outcome = z.infer<typeof outcome>;
export type ConfRollout = Rollout & { readonly change: ConfChange };

export const isOpen = (one: Rollout | null): one is Rollout & { readonly outcome: null } =>
  one !== null && one.outcome === null;
export const isOfConf = (one: Rollout | null): one is ConfRollout => one?.change.kind === 'conf';
/** The nodes that leave the cluster with this rollout. */
export const leavingOf = ({ change }: Rollout): readonly { readonly nodeId: number; readonly name: string }[] =>
  'leaving' in change ? (change.leaving ?? []) : [];
/** Somebody wrote the file into /etc/pve. The id says so, because older agents leave out fields that they do not know. */
export const BY_HAND = 'by-hand-';
export const isByHand = ({ id }: Pick<Rollout, 'id'>): boolean => id.startsWith(BY_HAND);

/** The nodes whose arrival ends this rollout; empty for every change that is no join. */
export function joiningOf({ change, stages }: Rollout): readonly NamedNode[] {
  const isJoin = stages.some(({ name, steadyMs }) => name === 'confirm' && steadyMs !== undefined);
  return isJoin && change.kind === 'conf' ? addedBy(change) : [];
}
/** The words of a rollout's kind about it. */
export const wordsOf = (one: Rollout): ReturnType<KindWords<Change>> =>
  // The table has the words of each kind for changes of that kind.
  (KINDS[one.change.kind] as KindWords<Change>)(one.change, { ...one, joining: joiningOf(one) });
/** The beginning of a sentence. */
export const titleOf = (one: Rollout): string => wordsOf(one).title;
export const stageOf = ({ stages, stage: index }: Rollout): Stage => {
  const found = stages[index];
  if (found === undefined) throw new Error(`internal error: the rollout has no stage ${index}`);
  return found;
};

/** The timeout for one node to load the new file. A rollback has the same timeout. */
export const loadTimeOf = ({ stages }: Rollout): number => stages.find(({ name }) => name === 'load')?.withinMs ?? 0;

/** The state that a node publishes of its firewall. */
const firewallFacts = z.object({
  isOn: z.boolean(),
  sinceMs: z.nullable(z.number()),
  refusal: z.nullable(firewallRefusal),
  sshPorts: z.array(z.number()),
  /** It votes for another cluster. */
  isWitness: z.boolean(),
  /** Addresses from which administrators have logged in. */
  loggedIn: z.array(z.string()),
  /** Its addresses, with the interfaces that have them. */
  addresses: z.array(z.object({ iface: z.string(), address: z.string(), prefix: z.number() })),
});

export type FirewallFacts = z.infer<typeof firewallFacts>;

const version = z.object({ version: z.nullable(z.number()), digest: z.string() });

/** The answer of a node on its part in a rollout. */
const answer = z.object({
  /** Id of the rollout. */
  id: z.string(),
  /** Index of the last stage that it carried out, or tried to. */
  stage: z.number(),
  /** `back`: it runs what it ran before the rollout. */
  state: z.enum(['done', 'failed', 'back']),
  detail: z.string(),
  cause: storedCause,
  /** Sentences for the person who confirms the change. */
  warnings: z.optional(z.array(z.string())),
  /** In the stage `check`: for how long sbd will hold up Pacemaker after the restart of Corosync (SBD_DELAY_START). */
  startDelayMs: z.optional(z.number()),
});

export type NodeAnswer = z.infer<typeof answer>;

/** A node's facts about itself in the tree. It writes them whenever they change. */
const facts = z.object({
  nodeId: z.number(),
  name: z.string(),
  disk: z.nullable(version),
  /** config_version that its engine runs. */
  running: z.nullable(z.number()),
  /** Settings that its Corosync keeps until it restarts, whatever corosync.conf says since (engine/startup-settings.ts). */
  kept: z.optional(z.record(z.string(), z.nullable(z.string()))),
  /** Version of its agent. */
  agent: z.optional(z.string()),
  /** The addresses of its interfaces with their prefixes: 10.0.0.1/24. */
  interfaces: z.optional(z.array(z.string())),
  /** SHA-256 of the keys it has: the one it encrypts with first, then those that it only opens packets with. */
  keys: z.optional(z.array(z.string())),
  /** It answers the question of a plan (changes/edit-conf/ask-nodes.ts). A simulated node does not. */
  answersPlans: z.optional(z.literal(true)),
  /** The same for the question for its health (changes/edit-conf/health/). */
  answersHealth: z.optional(z.literal(true)),
  /** The address at which it serves metrics. */
  metrics: z.optional(z.string()),
  firewall: z.optional(firewallFacts),
  answer: z.optional(answer),
});

export type NodeFacts = z.infer<typeof facts>;

/** Paths in the tree. */
/** The last rollout, open or ended. Those before it are in HISTORY. */
export const RECORD_FILE = `${FOLDER}/rollout.json`;
export const FACTS = `${FOLDER}/nodes`;
export const HISTORY = `${FOLDER}/history`;
/** Tasks that are no rollouts, until every node has copied them to its disk (rollout/task-log/). */
export const TASKS = `${FOLDER}/tasks`;
/** Raised when an older agent would misread a record. Those of the first release have no number. */
export const ROLLOUT_FORMAT = 1;

/** Facts of so many nodes are remembered. */
const MAX_NODES = 256;
const formatOnly = z.object({ format: z.number() });
/** The number of a format that this agent does not know yet; null for any other text. */
export function newerFormat(text: string): number | null {
  const format = parsed(formatOnly, text)?.format ?? ROLLOUT_FORMAT;
  return format > ROLLOUT_FORMAT ? format : null;
}

/** Null for a record of a newer format, and for one that is damaged. */
export const readRollout = remembered((text): Rollout | null =>
  newerFormat(text) === null ? parsed(rollout, text) : null,
);
/** Null for what is no such document: another version's, or damaged. It is then as if there were none. */
export const readFacts = remembered((text): NodeFacts | null => parsed(facts, text), MAX_NODES);

function parsed<T>(schema: z.ZodMiniType<T>, text: string): T | null {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}

/**
 * A corosync.conf that is on trial on this node: what it needs on its own disk to roll back by its own clock. A new key is
 * never on trial: a node that rolled back alone would lock itself out.
 */
const trial = z.object({
  /** Id of the rollout. */
  id: z.string(),
  /** The fields are those of the record, but `before` is the file that this node had. */
  change: confChange,
  /** When it rolls back unless it hears more, in milliseconds since 1970 by this node's clock. */
  deadlineWallMs: z.number(),
  steady: z.optional(steadyDeadline),
  /** It waits for a person's confirmation, and not for other nodes. */
  confirming: z.boolean(),
  /** The engine has been told of the file. */
  loaded: z.boolean(),
  /** The old file is back on disk, and the engine runs it. */
  undone: z.boolean(),
  /** There is no quorum with it until a person has started the node that it adds. */
  awaitsNode: z.optional(z.boolean()),
  /** When the file was staged here, by this node's clock. Corosync's log is read from then on. */
  stagedWallMs: z.optional(z.number()),
  /** Pacemaker was stopped for a restart of Corosync, and must be started again. */
  stoppedPacemaker: z.optional(z.boolean()),
});

export type Trial = z.infer<typeof trial>;
export const readTrial = remembered((text): Trial | null => parsed(trial, text));
