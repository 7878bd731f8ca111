/** The engine that this node uses. Connected only while the node is in a cluster. */
import { existsSync } from 'node:fs';
import type { EngineKind } from '../core/conf/engines.ts';
import { preferEngine, preferredEngine } from '../os/engine-preference.ts';
import type { Engine, EngineStatus, Unsubscribe } from '../core/engine/engine.ts';
import { openEngine } from '../engine/open-engine.ts';
import type { NodeLayout } from '../os/layout.ts';
import { localConf } from '../os/local-conf.ts';
import { isClusterConf } from './conf-write.ts';
import { until } from '../os/wait.ts';
import type { EngineControl } from './node.ts';
import { readLeftCluster } from './left-cluster/left-cluster.ts';

export function hasClusterConf(layout: NodeLayout): boolean {
  try {
    return isClusterConf(localConf(layout).read());
  } catch {
    // The engine says why the file cannot be read.
    return existsSync(layout.corosyncConf);
  }
}

export class NodeEngine implements EngineControl {
  readonly #layout: NodeLayout;
  readonly #onChange: () => void;
  #open: { kind: EngineKind; engine: Engine; off: Unsubscribe } | null = null;

  /** `onChange` is called after every change of the engine's status. */
  constructor(layout: NodeLayout, onChange: () => void = () => undefined) {
    this.#layout = layout;
    this.#onChange = onChange;
  }

  status(): EngineStatus | null {
    return this.#engine()?.status() ?? null;
  }

  /** Waits for the engine's first answer: a command asks once and ends. */
  async settled(deadlineMs: number): Promise<EngineStatus | null> {
    // A running engine answers within milliseconds, and every command waits here.
    await until(() => this.status()?.state.kind !== 'down', deadlineMs, 4);
    return this.status();
  }

  async setExpectedVotes(votes: number): Promise<void> {
    const engine = this.#engine();
    if (engine === null) throw new Error('this node is not in a cluster');
    await engine.setExpectedVotes(votes);
  }

  choice(): EngineKind {
    return preferredEngine(this.#layout);
  }

  choose(kind: EngineKind): void {
    preferEngine(this.#layout, kind);
  }

  async close(): Promise<void> {
    const open = this.#open;
    this.#open = null;
    open?.off();
    await open?.engine.close();
  }

  #engine(): Engine | null {
    const isMember = hasClusterConf(this.#layout) && readLeftCluster(this.#layout) === null;
    const wanted = isMember ? this.choice() : null;
    if (this.#open !== null && this.#open.kind !== wanted) void this.close();
    if (wanted !== null && this.#open === null) {
      const engine = openEngine(wanted, this.#layout);
      this.#open = { kind: wanted, engine, off: engine.onStatus(this.#onChange) };
    }
    return this.#open?.engine ?? null;
  }
}
