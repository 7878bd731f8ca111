/**
 * Reads and replaces corosync.conf in the tree, and waits until this node runs a version. pmxcfs installs the file in
 * /etc/corosync on every node and reloads the engine.
 */
import { BUNDLED, type EngineKind } from '../core/conf/engines.ts';
import { modelOf, versionOf } from '../core/conf/read-model.ts';
import { allowanceOf } from '../core/engine/allowance.ts';
import type { CorosyncConf } from '../core/conf/index.ts';
import { engineSettings } from '../core/engine/settings.ts';
import type { ExpectedFile } from '../core/pmxcfs/control.ts';
import type { Node } from './node.ts';
import { Failure, type Say } from '../core/procedure.ts';
import { readOrNull, toBase64 } from './tree/tree-files.ts';
import { waitFor } from './wait-for.ts';

export const TREE_CONF = 'corosync.conf';

/** Real pmxcfs reloads within 2 s of a change (measured); a busy node needs longer. */
const RELOAD_DEADLINE_MS = 15_000;

/** Is this the example that Debian's package installs as corosync.conf? It has one node, on loopback: no cluster. */
export function isExampleConf({ totem, nodelist }: Pick<CorosyncConf, 'totem' | 'nodelist'>): boolean {
  const addresses = nodelist.flatMap((node) => node.addresses.map(({ address }) => address));
  return totem.clusterName === 'debian' && nodelist.length === 1 && addresses.join() === '127.0.0.1';
}

/** Does this text of /etc/corosync/corosync.conf make the host a member of a cluster? */
export const isClusterConf = (text: string | null): text is string => text !== null && !isExampleConf(modelOf(text));

/** Does the engine need the cluster's key for this file? */
export function isEncrypted(text: string, engine: EngineKind): boolean {
  if (engine === BUNDLED) {
    const settings = engineSettings(text);
    return settings.ok && settings.value.crypto !== 'none';
  }
  const { secauth, cryptoCipher } = modelOf(text).totem;
  return secauth !== 'off' || (cryptoCipher ?? 'none') !== 'none';
}

/** The tree's corosync.conf; null when there is none. Rejects when pmxcfs cannot be asked. */
export const readTreeConf = (node: Pick<Node, 'tree'>): Promise<string | null> => readOrNull(node.tree, TREE_CONF);

/** Somebody else has changed corosync.conf since it was read; nothing was written. */
export class ConfChanged extends Error {
  override readonly name = 'ConfChanged';
  constructor() {
    super(
      'corosync.conf has changed since you opened it, so nothing was written. Reopen the file and make your change again.',
    );
  }
}

/**
 * Copies the present file to .bak and replaces it with `text`, on condition that it still is `base` and that `others`
 * still have the given contents. Rejects with ConfChanged otherwise.
 */
export async function replaceTreeConf(
  node: Pick<Node, 'tree'>,
  base: string | null,
  text: string,
  say: Say,
  others: readonly ExpectedFile[] = [],
): Promise<void> {
  const held = [{ path: TREE_CONF, contents: base === null ? null : toBase64(base) }, ...others];
  if (base !== null) {
    const kept = await node.tree.changeIf(held, { path: `${TREE_CONF}.bak`, contents: toBase64(base) });
    if (!kept) throw new ConfChanged();
    say(`backed up the current file as ${TREE_CONF}.bak`);
  }
  if (!(await node.tree.changeIf(held, { path: TREE_CONF, contents: toBase64(text) }))) throw new ConfChanged();
  say(`replaced ${TREE_CONF} (${Buffer.byteLength(text)} bytes); it is distributed to all nodes`);
}

/** Waits until this node's engine runs `version` (or a later one). Rejects with what it runs instead. */
export async function waitForRunningVersion(node: Node, signal: AbortSignal, version: number, say: Say): Promise<void> {
  await waitFor(
    node,
    signal,
    RELOAD_DEADLINE_MS + allowanceOf(node.engine.status()),
    `this node did not load version ${version}`,
    () => {
      const refused = node.rejectedConf();
      if (refused?.version === version) {
        const message = `version ${version} was not installed on any node. ${refused.reason}`;
        throw new Failure(message, refused.line === null ? undefined : { code: 'conf', line: refused.line });
      }
      const status = node.engine.status();
      if (status !== null && status.state.kind !== 'down' && status.configVersion >= version) return { found: null };
      const onDisk = versionOf(node.files.readConf());
      const running =
        status === null || status.state.kind === 'down'
          ? 'the cluster engine is not responding'
          : `the cluster engine is running configuration version ${status.configVersion}`;
      const file = onDisk === null ? 'has no readable version' : `has version ${onDisk}`;
      return { missing: `${running}, ${node.paths.conf} ${file}. The node's events show why it was rejected.` };
    },
  );
  say(`this node is running version ${version}`);
}
