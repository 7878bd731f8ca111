/** `pvecm rekey`: a rollout that replaces the cluster's key while the cluster runs. */
import { BUNDLED, type EngineKind } from '../../core/conf/engines.ts';
import { type EngineStatus, type MemberStatus, nameOfMember } from '../../core/engine/engine.ts';
import { rollbackCauseIn } from '../../core/health/older-findings.ts';
import { errnoOf } from '../../core/tree/file-calls.ts';
import { changeableConf } from '../edit-conf/apply.ts';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { consentOfDependents } from '../dependents/ask.ts';
import type { DependentAnswer } from '../../core/changes/dependents/change.ts';
import { SEE_STATUS } from '../../core/conf/repair-advice.ts';
import { isEncrypted } from '../../node/conf-write.ts';
import { proofOf } from '../../rollout/news/exchange.ts';
import { keepProof } from '../../rollout/news/former-keys.ts';
import type { Node, TreeAccess } from '../../node/node.ts';
import { Procedure, type Watcher } from '../../core/procedure.ts';
import { digestOfKey, fingerprint } from '../../node/key-files.ts';
import { FACTS, isOpen, type Rollout, type Stage } from '../../core/rollout/record.ts';
import { KEY_FOLDER, keyFile } from '../../core/rollout/kinds/key-change.ts';
import { newRollout, requestRollback, runRollout, untilRolledBack, type Begun } from '../../rollout/run-rollout.ts';
import { allFacts, lastRollout, RolloutOpen } from '../../rollout/store.ts';
import { makeFolder } from '../../node/tree/tree-files.ts';
import { waitFor } from '../../node/wait-for.ts';

export interface RekeyRequest {
  /** Names or ids of nodes that are away: they need the key by hand. */
  readonly without: readonly string[];
  /** For instance root@pve1. */
  readonly author: string;
}

export interface Replaced {
  readonly outcome: 'replaced';
  /** Names the new key: the beginning of its SHA-256. */
  readonly fingerprint: string;
  /** Names of nodes that need the key by hand. */
  readonly without: readonly string[];
}

// Gives a node that restarts the time to come back.
const ACCEPT: Stage = { name: 'accept', withinMs: 60_000 };
export const KEY_STAGES: Readonly<Record<EngineKind, readonly Stage[]>> = {
  // By this stage every node accepts the new key, so a node that is late can only go forward.
  [BUNDLED]: [ACCEPT, { name: 'seal', withinMs: 20_000, isFinal: true }],
  corosync: [ACCEPT, { name: 'seal', withinMs: 20_000 }, { name: 'load', withinMs: 20_000, isFinal: true }],
};
/** Wait this long until the nodes of the ring have dropped the old key. They drop it in any case. Milliseconds. */
const FORGET_MS = 20_000;
const POLL_MS = 150;

/** Rejects with a sentence that says why the key cannot be replaced. Changes nothing. */
export const planKey = async (self: Node): Promise<DependentAnswer[]> =>
  consentOfDependents(self, await encryptedStatus(self), [{ kind: 'key' }]);

/**
 * Replaces the key. An abort rolls it back as long as no node encrypts with the new one. Rejects with a sentence for a
 * person.
 */
export async function replaceKey(self: Node, request: RekeyRequest, watcher: Watcher): Promise<Replaced> {
  const procedure = new Procedure(
    [
      { id: 'begin', title: 'Check that all nodes can accept a new key', command: 'pvecm status' },
      { id: 'accept', title: 'Add the new key on all nodes, keeping the current key', command: null },
      { id: 'seal', title: 'Switch all nodes to the new key', command: null },
      ...(self.engine.choice() === 'corosync'
        ? [{ id: 'load', title: 'Switch Corosync to the new key on all nodes at once', command: 'corosync-cfgtool -R' }]
        : []),
      { id: 'forget', title: 'Remove the old key from all nodes', command: null },
    ],
    watcher,
  );
  const { digest, rollout, without } = await procedure.step('begin', async (say) => {
    const status = await encryptedStatus(self);
    answerLines(await planKey(self)).forEach(say);
    const left = leftOut(status, request.without);
    // Forget the facts of the nodes that are left out: they name the old key, and the others would keep it for them.
    for (const { nodeId } of left) await forgetFacts(self, nodeId);
    await untilOneKey(self, watcher.signal);
    const key = self.newAuthkey();
    const present = self.files.readAuthkey();
    const begun = await newKeyRollout({ node: self, tree: self.tree, status, author: request.author, key, present });
    const digest = digestOfKey(key);
    say(`the new key is ${fingerprint(digest)}`);
    return { digest, rollout: begun, without: left.map(nameOfMember) };
  });
  self.log('notice', `${request.author} requested a new cluster key: ${fingerprint(digest)}`);
  const back = { id: 'back', title: 'Remove the new key from all nodes', command: 'pvecm rekey --cancel' };
  try {
    await runRollout(self, rollout, { procedure, signal: watcher.signal }, back);
  } catch (error) {
    // Another change began first, so nobody needs this key.
    if (error instanceof RolloutOpen) await self.tree.remove(keyFile(digest)).catch(() => undefined);
    throw error;
  }
  await procedure.finish('forget', async (say) => {
    const away = await untilForgotten(self, digest);
    if (away.length > 0) say(`the old key is still accepted until ${away.join(', ')} has the new one`);
  });
  return { outcome: 'replaced', fingerprint: fingerprint(digest), without };
}

interface NewKey extends Pick<Begun, 'node' | 'status' | 'author'> {
  readonly tree: TreeAccess;
  /** The new key and the present one, in base64. */
  readonly key: string;
  readonly present: string | null;
}

/** Puts the key into the tree, and returns the rollout that gives it to every node. */
export async function newKeyRollout({ tree, key, present, ...begun }: NewKey): Promise<Rollout> {
  const change = { kind: 'key', digest: digestOfKey(key) } as const;
  if (present !== null) await keepProof(tree, proofOf(Buffer.from(present, 'base64')));
  for (const folder of ['priv', 'priv/ringmaster', KEY_FOLDER]) await makeFolder(tree, folder);
  await tree.write(keyFile(change.digest), key);
  return newRollout({ ...begun, change, stages: KEY_STAGES[begun.status.engine] });
}

/** Tells whether this rollout is a new key that a node has refused, because its sbd is armed. */
export const isKeyRefusedForSbd = (rollout: Rollout | null): boolean =>
  rollout?.change.kind === 'key' && rollout.outcome !== null && rollbackCauseIn(rollout.outcome).code === 'sbd';

async function encryptedStatus(node: Node): Promise<EngineStatus> {
  const { present, status } = await changeableConf(node);
  if (!isEncrypted(present, node.engine.choice()))
    throw new Error('this cluster does not encrypt its traffic (secauth: off): there is no key to replace');
  return status;
}

/** The nodes that are left out. Rejects when others are away, or one of them is in the ring. */
function leftOut({ members }: EngineStatus, words: readonly string[]): MemberStatus[] {
  const left = words.map((word) => {
    const found = members.find(({ name, nodeId }) => name === word || String(nodeId) === word);
    if (found === undefined) throw new Error(`no node of the cluster is named ${word}`);
    if (found.state === 'member') throw new Error(`${word} is online and receives the new key automatically`);
    return found;
  });
  const away = members.filter((member) => member.state === 'absent' && !left.includes(member)).map(nameOfMember);
  if (away.length === 0) return left;
  throw new Error(
    `${away.join(' and ')} is offline and cannot receive a new key. Wait until it is online, or use --without ${away.join(' ')} ` +
      `and copy /etc/corosync/authkey to it manually before it starts again. ${SEE_STATUS}`,
  );
}

const forgetFacts = (self: Node, node: number): Promise<void> =>
  self.tree.remove(`${FACTS}/${node}.json`).catch((error: unknown) => {
    if (errnoOf(error) !== 'ENOENT') throw error;
  });

/** A node has room for one more key only: the last replacement must be over on every node of the ring. */
async function untilOneKey({ clock, engine, tree }: Node, signal: AbortSignal): Promise<void> {
  await waitFor({ clock }, signal, FORGET_MS, 'the last key replacement did not finish', async () => {
    const facts = await allFacts(tree);
    const ring = (engine.status()?.members ?? []).filter(({ state }) => state === 'member');
    const late = ring.filter(({ nodeId }) => (facts.get(nodeId)?.keys?.length ?? 1) > 1).map(nameOfMember);
    return late.length === 0 ? { found: null } : { missing: `${late.join(', ')} still has two keys` };
  });
}

/** Resolves to the names of nodes that still need the old key. */
async function untilForgotten({ clock, engine, tree }: Node, digest: string): Promise<string[]> {
  for (const end = clock.monotonic() + FORGET_MS; ; await clock.sleep(POLL_MS)) {
    const facts = await allFacts(tree);
    const late = (engine.status()?.members ?? []).filter(({ nodeId }) => {
      const keys = facts.get(nodeId)?.keys ?? [];
      return keys.length > 0 && (keys.length > 1 || keys[0] !== digest);
    });
    if (late.length === 0) return [];
    const away = late.filter(({ state }) => state === 'absent');
    if (away.length > 0 || clock.monotonic() > end) return (away.length > 0 ? away : late).map(nameOfMember);
  }
}

/** Gives up the replacement that is under way. Resolves to a sentence; rejects when it is too late, or there is none. */
export async function cancelKey(node: Node, author: string): Promise<string> {
  const rollout = await lastRollout(node.tree);
  if (!isOpen(rollout) || rollout.change.kind !== 'key') throw new Error('no key replacement is in progress');
  if (!(await requestRollback(node, rollout.id, { by: author, reason: `${author} canceled it` })))
    throw new Error(
      'it is too late to cancel: nodes are already encrypting with the new key. Wait for the replacement to finish.',
    );
  return untilRolledBack(node, rollout.id);
}
