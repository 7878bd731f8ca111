/**
 * Cleans up after removed nodes, on every node of the cluster: removes what a removed node has left in the tree, and gives the
 * others a new key, so that the removed node cannot return even if it is switched on. Every step may be repeated, and no
 * command has to keep running for it.
 */
import { counted } from '../../core/counted.ts';
import { guestsOf } from '../../guests/guests.ts';
import { endStandby } from '../../node/standby.ts';
import { isEncrypted, readTreeConf } from '../../node/conf-write.ts';
import type { Clock } from '../../core/procedure.ts';
import { isKeyRefusedForSbd, newKeyRollout } from '../replace-key/replace-key.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { listedNodes } from '../../core/engine/settings.ts';
import { offerOf } from '../../core/conf/named-node.ts';
import type { TreeAccess } from '../../node/node.ts';
import { FACTS } from '../../core/rollout/record.ts';
import type { Look } from '../../rollout/follower.ts';
import { beginRollout } from '../../rollout/store.ts';
import { makeFolder, moveFolder, namesIn, removeAll } from '../../node/tree/tree-files.ts';
import { forgetNodeKeys } from '../../node/ssh/node-keys.ts';
import { quote } from '../../core/shell-word.ts';
import {
  ARCHIVE,
  forgetRemoved,
  removedNodes,
  writeRemoved,
  type RemovedNode,
} from '../../rollout/news/removed-nodes.ts';

/** The node with the lowest id cleans up. Each next node takes over after this time. Milliseconds. */
const SUCCESSION_MS = 5_000;

export interface TracesPorts {
  readonly self: { readonly nodeId: number; readonly name: string };
  readonly tree: TreeAccess;
  readonly clock: Clock;
  status(): EngineStatus;
  readConf(): string | null;
  /** The cluster's key and its digest; null without one. */
  key(): { readonly base64: string; readonly digest: string } | null;
  newKey(): string;
  log(severity: 'info' | 'notice' | 'warning', message: string): void;
}

export class Traces {
  readonly #ports: TracesPorts;
  #dueSince: number | null = null;

  constructor(ports: TracesPorts) {
    this.#ports = ports;
  }

  /** Called while no rollout is open. True to be called again soon. */
  async tidy({ now, ring, rollout, self, treeWritable }: Look): Promise<boolean> {
    const { key, tree } = this.#ports;
    if (!treeWritable) return false;
    const records = await removedNodes(tree);
    const conf = records.length === 0 ? null : await readTreeConf({ tree });
    if (conf === null) return false;
    const listed = listedNodes(conf).nodes;
    const isListed = ({ nodeId }: RemovedNode): boolean => listed.some((node) => node.nodeId === nodeId);
    // A rollback can cancel a removal after its record was written, when a node lost its power in between.
    const rolledBack = records.find(isListed);
    const nodes = records.filter((one) => !isListed(one));
    const digest = key()?.digest;
    const untidy = nodes.find(({ traces }) => traces === null);
    const hasKey = nodes.find((one) => one.key !== null && one.key === digest);
    // A key that was refused beside sbd is tried again only after the next change.
    const isKeyDue = hasKey !== undefined && !isKeyRefusedForSbd(rollout) && this.#mayReplaceKey();
    if (rolledBack === undefined && untidy === undefined && !isKeyDue) {
      this.#dueSince = null;
      return false;
    }
    this.#dueSince ??= now;
    const rank = [...ring].filter((node) => node < self).length;
    if (now - this.#dueSince < rank * SUCCESSION_MS) return true;
    if (rolledBack !== undefined) await forgetRemoved(tree, rolledBack.nodeId);
    else if (untidy !== undefined) await this.#removeTraces(untidy);
    else if (hasKey !== undefined) await this.#replaceKey(hasKey);
    return true;
  }

  async #removeTraces(node: RemovedNode): Promise<void> {
    const { log, tree } = this.#ports;
    const traces = await removeTracesOf(tree, node);
    await writeRemoved(tree, { ...node, traces });
    for (const words of traces) log('notice', words);
  }

  /** Wait until no node is away: one that misses the new key would be locked out. */
  #mayReplaceKey(): boolean {
    const { readConf, status } = this.#ports;
    const { engine, members } = status();
    const conf = readConf();
    return conf !== null && isEncrypted(conf, engine) && members.every(({ state }) => state === 'member');
  }

  async #replaceKey({ name, by }: RemovedNode): Promise<void> {
    const { clock, key, log, newKey, self, status, tree } = this.#ports;
    log('notice', `the cluster key is being replaced, because the removed node ${name} still has the current one`);
    const present = key()?.base64 ?? null;
    const node = { hostname: self.name, clock };
    const rollout = await newKeyRollout({ node, tree, status: status(), author: by, key: newKey(), present });
    await beginRollout(tree, rollout);
  }
}

/** Removes the traces, and returns a sentence for each. */
async function removeTracesOf(tree: TreeAccess, { nodeId, name, addresses }: RemovedNode): Promise<string[]> {
  const traces: string[] = [];
  const files = await countFiles(tree, `nodes/${name}`);
  if (files > 0) {
    for (const folder of ['priv', 'priv/ringmaster', ARCHIVE]) await makeFolder(tree, folder);
    const left = await moveFolder(tree, `nodes/${name}`, `${ARCHIVE}/${name}`);
    // A node of this name was removed before, and its files were never restored: the newer ones replace them.
    for (const path of left) {
      await removeAll(tree, `${ARCHIVE}/${name}/${path}`);
      await tree.rename(`nodes/${name}/${path}`, `${ARCHIVE}/${name}/${path}`);
    }
    traces.push(
      `${counted(files, 'file')} of nodes/${name} ${files === 1 ? 'is' : 'are'} in the archive; "pvecm restore-files ${quote(name)}" restores them`,
    );
  }
  await removeAll(tree, `nodes/${name}`);
  const keys = await forgetNodeKeys(tree, { name, addresses });
  traces.push(...keys.map((key) => `removed ${key}`));
  await removeAll(tree, `${FACTS}/${nodeId}.json`);
  await endStandby(tree, nodeId);
  traces.push(`removed the status data of ${name}`);
  return traces;
}

async function countFiles(tree: TreeAccess, path: string): Promise<number> {
  let count = 0;
  const entries = await tree.list(path).catch(() => []);
  for (const { name, kind } of entries) count += kind === 'directory' ? await countFiles(tree, `${path}/${name}`) : 1;
  return count;
}

/** Names of the removed nodes whose files are in the archive. */
export const archivedNodes = (tree: TreeAccess): Promise<string[]> => namesIn(tree, ARCHIVE);

/**
 * Moves the files of a removed node back to nodes/NAME. Returns those that stay in the archive, because something has their
 * path or number by now. With `target`, only its guests are restored, and they then belong to that node.
 */
export async function restoreFiles(tree: TreeAccess, name: string, target?: string): Promise<string[]> {
  const names = await archivedNodes(tree);
  if (!names.includes(name))
    throw new Error(
      `no archived files were found for node ${name}. ${names.length === 0 ? 'The archive is empty' : offerOf(names, name)}`,
    );
  if (target === undefined) return moveFolder(tree, `${ARCHIVE}/${name}`, `nodes/${name}`);
  const left: string[] = [];
  for (const type of new Set((await guestsOf(tree, name, ARCHIVE)).map((guest) => guest.type))) {
    const paths = await moveFolder(tree, `${ARCHIVE}/${name}/${type}`, `nodes/${target}/${type}`);
    left.push(...paths.map((path) => `${type}/${path}`));
  }
  return left;
}
