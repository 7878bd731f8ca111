/** Opens the engine that a node uses, for a process that does not have it within. */
import type { EngineKind } from '../core/conf/engines.ts';
import type { NodeLayout } from '../os/layout.ts';
import type { Engine } from '../core/engine/engine.ts';
import { openCorosync } from './corosync/corosync-engine.ts';
import { BundledEngineClient } from './bundled/client.ts';

/** Does not fail: an engine that cannot be reached has the status `down`, and is tried again until `close`. */
export function openEngine(kind: EngineKind, layout: NodeLayout): Engine {
  return kind === 'corosync' ? openCorosync(layout) : new BundledEngineClient(layout);
}
