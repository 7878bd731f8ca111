/**
 * A node's part in a new cluster key. The bundled engine encrypts with one key and opens packets with up to two more. First
 * every node accepts the new key, then each encrypts with it; a node forgets a key once no node's facts name it any more. So
 * every node can open what any other sends at every moment, whoever is cut off or away meanwhile.
 *
 * Corosync knows one key. All its nodes change to the new file together with one reload, and the ring stays (measured on
 * 3.1.7). So every node first has the new file on its disk.
 */
import { BUNDLED, type EngineKind } from '../../core/conf/engines.ts';
import { messageOf } from '../../core/result.ts';
import type { TreeAccess } from '../../node/node.ts';
import { digestOfKey, fingerprint, type KeyDisk, type KeysOnDisk } from '../../node/key-files.ts';
import type { Look, Part, Said } from '../../rollout/follower.ts';
import type { NodeFacts, Rollout, Stage } from '../../core/rollout/record.ts';
import { keyFile, type KeyChange } from '../../core/rollout/kinds/key-change.ts';
import { errnoOf } from '../../core/tree/file-calls.ts';

export interface KeyPartPorts {
  readonly self: { readonly nodeId: number };
  readonly disk: KeyDisk;
  readonly tree: TreeAccess;
  readonly engine: { kind(): EngineKind; reload(): Promise<unknown> };
  /** How many nodes of the ring have a lower id. */
  rank(): number;
  /** Why a dependent of this node refuses a new key, such as its sbd; or null. */
  whyRefused?(): Promise<string | null>;
  log(severity: 'info' | 'notice' | 'warning' | 'error', message: string): void;
}

/**
 * One reload is the whole cluster's (corosync-cfgtool(8)). Several nodes ask for it, because one may fail meanwhile. They do so one after
 * the other: after two reloads at the same moment two nodes no longer understood each other (seen once, on a busy machine).
 */
const RELOADS = { most: 3, apartMs: 1_000 } as const;

/** Arguments of `then`: true when it succeeded, false when it failed. */
const SUCCESS = [() => true, () => false] as const;

type KeyStep = 'seal' | 'forget-accepted' | 'forget-previous';

/**
 * The next change of a node's keys while no rollout is open: the node follows the others. `others`: the keys that each other
 * node names, the sealing one first. Pure.
 */
export function keyStep(disk: KeysOnDisk, others: readonly (readonly string[])[]): KeyStep | null {
  const { accepted, previous, sealing } = disk;
  // The others began to encrypt with the new key while this node was away.
  if (accepted !== null && others.some(([first]) => first === accepted)) return 'seal';
  if (accepted !== null && others.every(([first]) => first === sealing)) return 'forget-accepted';
  return previous !== null && others.every(([first]) => first === sealing) ? 'forget-previous' : null;
}

export class KeyPart implements Part {
  readonly #ports: KeyPartPorts;
  /** The key files that the engine has loaded, as far as this process knows. */
  #loaded = '';

  constructor(ports: KeyPartPorts) {
    this.#ports = ports;
  }

  /** The others forget a key by these facts, so the first one must be the key that the engine really encrypts with. */
  async facts(): Promise<Pick<NodeFacts, 'keys'>> {
    const { disk, engine } = this.#ports;
    const { accepted, previous, sealing } = disk.read();
    const isReplacing = engine.kind() === BUNDLED && (accepted ?? previous) !== null;
    const isLoaded = !isReplacing || (await this.#load().then(...SUCCESS));
    const keys = isLoaded ? [sealing, accepted, previous] : [previous, sealing, accepted];
    return { keys: keys.filter((key) => key !== null) };
  }

  async carryOut({ change }: Rollout, { name, isFinal }: Stage, forMs: number): Promise<Said | null> {
    const { digest } = change as KeyChange;
    const { disk, engine, log, tree } = this.#ports;
    const keys = disk.read();
    if (name === 'accept') {
      const reset = engine.kind() === 'corosync' ? ((await this.#ports.whyRefused?.()) ?? null) : null;
      if (reset !== null) return { state: 'failed', detail: reset, cause: { code: 'sbd' } };
      if (keys.accepted !== digest && keys.sealing !== digest) {
        const key = await tree.read(keyFile(digest));
        if (digestOfKey(key) !== digest) return { state: 'failed', detail: 'the new key in /etc/pve is damaged' };
        disk.accept(key);
      }
      log('info', `the new cluster key ${fingerprint(digest)} is accepted in addition to the current one`);
    } else if (name === 'seal') {
      if (keys.accepted === digest) disk.seal();
      const opens = engine.kind() === BUNDLED ? '; the previous key is still accepted' : ' after the next reload';
      log('info', `this node encrypts traffic with the new cluster key ${fingerprint(digest)}${opens}`);
    } else if (name !== 'load')
      return { state: 'failed', detail: `the agent on this node does not support the key replacement stage "${name}"` };
    try {
      if (name !== 'load') await this.#load();
      else if (this.#ports.rank() < RELOADS.most) {
        if (forMs < this.#ports.rank() * RELOADS.apartMs) return null;
        await engine.reload();
      }
    } catch (error) {
      // A final stage is not rolled back: it is tried again.
      return isFinal === true
        ? null
        : { state: 'failed', detail: `the cluster engine did not load it: ${messageOf(error)}` };
    }
    return { state: 'done', detail: DONE_WORDS[name] };
  }

  async rollBack(): Promise<string> {
    const { disk, engine } = this.#ports;
    // The bundled engine needs no `unseal`, because it cannot roll back once it encrypts with the new key.
    if (engine.kind() === 'corosync') disk.unseal();
    disk.forget('accepted');
    await this.#load();
    return 'the old key is kept';
  }

  /** The key leaves the tree when no node needs it from there any more. */
  async beforeRecord(_record: unknown, { change, outcome }: Rollout): Promise<readonly never[]> {
    if (outcome === null) return [];
    await this.#ports.tree.remove(keyFile((change as KeyChange).digest)).catch((error: unknown) => {
      if (errnoOf(error) !== 'ENOENT') throw error;
    });
    return [];
  }

  async rest({ configured, facts, treeWritable }: Look): Promise<boolean> {
    const { disk, log, self } = this.#ports;
    const keys = disk.read();
    // The facts of the other nodes are current only with quorum, and an engine that has just stopped lists no nodes.
    if (!treeWritable || !configured.includes(self.nodeId)) return false;
    if ((keys.accepted ?? keys.previous) === null) return false;
    const others = configured.flatMap((node) => (node === self.nodeId ? [] : [facts.get(node)?.keys ?? []]));
    const step = keyStep(
      keys,
      others.filter(({ length }) => length > 0),
    );
    if (step === null) return false;
    if (step === 'seal') disk.seal();
    else disk.forget(step === 'forget-accepted' ? 'accepted' : 'previous');
    log('info', STEP_WORDS[step]);
    await this.#load();
    return true;
  }

  async #load(): Promise<void> {
    const { disk, engine } = this.#ports;
    if (engine.kind() !== BUNDLED) return;
    const keys = JSON.stringify(disk.read());
    if (this.#loaded === keys) return;
    await engine.reload();
    this.#loaded = keys;
  }
}

const DONE_WORDS = {
  accept: 'the new key is accepted in addition to the old key',
  seal: 'the new key is used for encryption',
  load: 'the cluster engine is running with the new key',
} as const;

const STEP_WORDS: Readonly<Record<KeyStep, string>> = {
  seal: 'the cluster key was replaced while this node was offline: it now encrypts with the new key',
  'forget-accepted': 'the key replacement was canceled: this node discards the new key',
  'forget-previous': 'all nodes now encrypt with the new cluster key: this node discards the previous one',
};
