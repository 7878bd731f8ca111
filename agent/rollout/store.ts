/**
 * Reads and writes the record of a rollout in the tree. There is only one record, and it is also the lock: a write
 * succeeds only if the record has not changed since it was read.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { ExpectedFile } from '../core/pmxcfs/control.ts';
import { ConfChanged, TREE_CONF } from '../node/conf-write.ts';
import type { TreeAccess } from '../node/node.ts';
import { holdingRun, readRun } from '../node/rolling-run.ts';
import { fromBase64, makeFolder, namesIn, readOrNull, toBase64 } from '../node/tree/tree-files.ts';
import { FOLDER, errnoOf } from '../core/tree/file-calls.ts';
import {
  FACTS,
  HISTORY,
  isByHand,
  isOpen,
  joiningOf,
  newerFormat,
  readFacts,
  readRollout,
  RECORD_FILE,
  ROLLOUT_FORMAT,
  wordsOf,
  type NodeFacts,
  type Rollout,
} from '../core/rollout/record.ts';
import { idIn, nameAtEnd, oldestFirst } from './record-names.ts';

/** Ended rollouts that are kept. */
const MAX_ENDED = 50;

const textOf = (value: object): string => `${JSON.stringify(value)}\n`;
const recordText = (rollout: Rollout): string => textOf({ format: ROLLOUT_FORMAT, ...rollout });

/** The record, and the file as it was read: the condition for changing it. */
export interface RecordRead {
  readonly rollout: Rollout | null;
  readonly file: ExpectedFile;
}

/** Rejects while pmxcfs does not run. */
export async function readRecord(tree: Pick<TreeAccess, 'read'>): Promise<RecordRead> {
  const text = await readOrNull(tree, RECORD_FILE);
  return {
    rollout: text === null ? null : readRollout(text),
    file: { path: RECORD_FILE, contents: text === null ? null : toBase64(text) },
  };
}

/** The last rollout, open or ended; null when there never was one. */
export const lastRollout = async (tree: Pick<TreeAccess, 'read'>): Promise<Rollout | null> =>
  (await readRecord(tree)).rollout;

/**
 * Writes the next state of the record. False, and nothing is written, when it was changed meanwhile, or `others` do not
 * hold.
 */
export const changeRecord = (
  tree: TreeAccess,
  { file }: RecordRead,
  next: Rollout,
  others: readonly ExpectedFile[] = [],
): Promise<boolean> => tree.changeIf([file, ...others], { path: RECORD_FILE, contents: toBase64(recordText(next)) });

/** Another rollout is under way, or a rolling update or reboot, of which a sentence tells. */
export class RolloutOpen extends Error {
  override readonly name = 'RolloutOpen';
  constructor(open: Rollout | string) {
    super(typeof open === 'string' ? open : openRolloutText(open));
  }
}

/** The turn of one command (wait-turn.ts). */
export interface Turn {
  /** The id of the last rollout when the turn began; null without one. */
  readonly after: string | null;
  /** The command has begun a rollout. */
  isBegun: boolean;
}

const turns = new AsyncLocalStorage<Turn>();

export const inTurn = <T>(turn: Turn, work: () => Promise<T>): Promise<T> => turns.run(turn, work);

/** A rollout of another kind than `conf` has no condition of its own, and would miss a node that has joined since its plan. */
function isOvertaken({ change }: Rollout, last: Rollout): boolean {
  const turn = turns.getStore();
  return change.kind !== 'conf' && turn !== undefined && !turn.isBegun && turn.after !== last.id;
}

/**
 * Begins a rollout. Rejects with RolloutOpen while another one is open or has overtaken the plan, and with ConfChanged when
 * corosync.conf is not as planned.
 */
export async function beginRollout(tree: TreeAccess, rollout: Rollout): Promise<void> {
  await writeFirstRecord(tree, rollout);
  const turn = turns.getStore();
  if (turn !== undefined) turn.isBegun = true;
}

async function writeFirstRecord(tree: TreeAccess, rollout: Rollout): Promise<void> {
  for (const folder of [FOLDER, HISTORY, FACTS]) await makeFolder(tree, folder);
  const { change } = rollout;
  const present = change.kind !== 'conf' ? null : isByHand(rollout) ? change.after : change.before;
  const conditions = present === null ? [] : [{ path: TREE_CONF, contents: toBase64(present) }];
  for (;;) {
    const read = await readRecord(tree);
    if (read.rollout?.id === rollout.id) return;
    if (read.rollout !== null && (read.rollout.outcome === null || isOvertaken(rollout, read.rollout)))
      throw new RolloutOpen(read.rollout);
    const rolling = await readRun(tree);
    const holding = holdingRun(rolling);
    if (holding !== null) throw new RolloutOpen(holding.sentence);
    await keepUnread(tree, read);
    if (read.rollout !== null) await fileEnded(tree, read.rollout);
    const isBegun = await changeRecord(tree, read, rollout, [...conditions, rolling.file]).catch((error: unknown) => {
      // The ring changed before the answer came: the next look at the record tells.
      if (errnoOf(error) !== 'EIO') throw error;
      return false;
    });
    if (isBegun) return;
    const [held] = conditions;
    if (held !== undefined && toBase64((await readOrNull(tree, TREE_CONF)) ?? '') !== held.contents)
      throw new ConfChanged();
  }
}

/** Throws for the record of a newer agent: its rollout may be under way. Keeps a damaged record among the ended ones. */
async function keepUnread(tree: TreeAccess, { rollout, file }: RecordRead): Promise<void> {
  refuseNewer(file);
  if (rollout === null && file.contents !== null) await tree.write(`${HISTORY}/damaged.json`, file.contents);
}

/** Throws when a newer agent has written the record of the last rollout. */
export function refuseNewer({ contents }: ExpectedFile): void {
  const format = contents === null ? null : newerFormat(fromBase64(contents));
  if (format === null) return;
  throw new Error(
    `the record of the last cluster change has format ${format}, but this node's agent supports format ${ROLLOUT_FORMAT}: ` +
      'install the newer agent here too, or make the change on a node that has it',
  );
}

export function openRolloutText(open: Rollout): string {
  const { change, stages, stage, undo } = open;
  const { underWay } = wordsOf(open);
  if (change.kind === 'firewall')
    return `${underWay}. Wait for it to finish, or run "pvecm firewall confirm" or "pvecm firewall undo".`;
  const canBeEnded = change.kind === 'conf' && change.leaving === undefined && joiningOf(open).length === 0;
  if (!canBeEnded) return `${underWay}. Wait for it to finish.`;
  return stages[stage]?.name === 'confirm' && undo === null
    ? `${underWay}; the new configuration is active and waiting for confirmation. Wait for the change to finish, or run "pvecm conf confirm" or "pvecm conf revert".`
    : `${underWay}. Wait for it to finish, or run "pvecm conf revert".`;
}

/** A sentence about the change of the cluster that is under way, of whatever kind; null when there is none. */
export async function changeUnderWay(tree: TreeAccess): Promise<string | null> {
  const rollout = await lastRollout(tree);
  return isOpen(rollout) ? openRolloutText(rollout) : (holdingRun(await readRun(tree))?.sentence ?? null);
}

/** Keeps the record of an ended rollout when another one takes its place. */
export async function fileEnded(tree: TreeAccess, ended: Rollout): Promise<void> {
  for (const folder of [FOLDER, HISTORY]) await makeFolder(tree, folder);
  const names = await namesIn(tree, HISTORY);
  const own = nameAtEnd(ended, names);
  await tree.write(`${HISTORY}/${own}`, toBase64(recordText(ended)));
  for (const name of oldestFirst([...new Set([...names, own])]).slice(0, -MAX_ENDED))
    await tree.remove(`${HISTORY}/${name}`).catch(() => undefined);
}

/** Ended rollouts, the newest first. `isKnown` spares the reading of filed ones: each has two texts of corosync.conf. */
export async function endedRollouts(tree: TreeAccess, isKnown = (_id: string): boolean => false): Promise<Rollout[]> {
  const last = await lastRollout(tree);
  const found = last === null || isOpen(last) ? [] : [last];
  // By their names: the clocks of the nodes that began them may differ, or have jumped.
  for (const name of oldestFirst(await namesIn(tree, HISTORY)).reverse()) {
    if (isKnown(idIn(name))) continue;
    const text = await readOrNull(tree, `${HISTORY}/${name}`);
    const rollout = text === null ? null : readRollout(text);
    // The last rollout is in both places when a new one failed to begin right after it was filed.
    if (rollout !== null && rollout.id !== last?.id && !found.some(({ id }) => id === rollout.id)) found.push(rollout);
  }
  return found;
}

/** Files among the records that this agent cannot read. */
export async function unreadRecords(tree: TreeAccess): Promise<string[]> {
  const found: string[] = [];
  for (const path of [RECORD_FILE, ...(await namesIn(tree, HISTORY)).map((name) => `${HISTORY}/${name}`)]) {
    const text = await readOrNull(tree, path);
    if (text !== null && readRollout(text) === null) found.push(path);
  }
  return found;
}

/** The rollout with this id, also when it has ended and another one has begun. */
export async function findRollout(tree: TreeAccess, id: string): Promise<Rollout | null> {
  const last = await lastRollout(tree);
  return last?.id === id ? last : ((await endedRollouts(tree)).find((one) => one.id === id) ?? null);
}

/** Names that the node with this id had before it was renamed. */
export async function formerNames(tree: TreeAccess, nodeId: number): Promise<string[]> {
  const last = await lastRollout(tree);
  const all = [...(isOpen(last) ? [last] : []), ...(await endedRollouts(tree))];
  return all.flatMap(({ change, outcome }) => {
    const rename = change.kind === 'conf' && (outcome?.kind ?? 'confirmed') === 'confirmed' ? change.rename : undefined;
    return rename?.nodeId === nodeId ? [rename.from] : [];
  });
}

export async function writeFacts(tree: TreeAccess, facts: NodeFacts): Promise<void> {
  const path = `${FACTS}/${facts.nodeId}.json`;
  const contents = toBase64(textOf(facts));
  try {
    await tree.write(path, contents);
  } catch (error) {
    if (errnoOf(error) !== 'ENOENT') throw error;
    for (const folder of [FOLDER, FACTS]) await makeFolder(tree, folder);
    await tree.write(path, contents);
  }
}

/** The facts that each node has written last, by node id. */
export async function allFacts(tree: TreeAccess): Promise<Map<number, NodeFacts>> {
  const found = new Map<number, NodeFacts>();
  for (const name of await namesIn(tree, FACTS)) {
    const text = await readOrNull(tree, `${FACTS}/${name}`);
    const facts = text === null ? null : readFacts(text);
    if (facts !== null) found.set(facts.nodeId, facts);
  }
  return found;
}
