/** The engine of pmxcfs: the distribution's Corosync, or the bundled one within this process. */
import { openCorosync } from '../../engine/corosync/corosync-engine.ts';
import { OwnEngine } from '../../engine/totem/own-engine.ts';
import { SwitchableEngine } from '../../engine/switchable-engine.ts';
import { preferredEngine } from '../../os/engine-preference.ts';
import type { EngineInPmxcfs } from '../../os/engine-in-pmxcfs.ts';
import { eventLog } from '../../os/event-log.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { startRing } from '../../rollout/last-good/start-ring.ts';

export interface PmxcfsEngine extends EngineInPmxcfs {
  readonly engine: SwitchableEngine;
}

/** The bundled engine does not start before `changeEngine`. */
export function engineOfPmxcfs(layout: NodeLayout): PmxcfsEngine {
  const log = eventLog(layout, 'engine');
  let own: OwnEngine | null = null;
  const engine = new SwitchableEngine((kind) => {
    own = kind === 'corosync' ? null : new OwnEngine({ layout, log, open: () => startRing(layout, log) });
    return own ?? openCorosync(layout);
  }, preferredEngine(layout));
  return {
    engine,
    engineState: () => {
      const state = own?.state() ?? null;
      return state && { name: 'engine', pid: state.state === 'running' ? process.pid : null, ...state };
    },
    changeEngine: (verb) => own?.[verb]() ?? Promise.resolve(),
  };
}
