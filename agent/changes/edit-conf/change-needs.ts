/** The extra steps that a change of corosync.conf needs besides loading the file. The plan and the nodes share these rules. Pure. */
import { methodOf } from '../../core/conf/effects.ts';
import { dialectOfEngine, type EngineKind } from '../../core/conf/engines.ts';
import { plannedChanges } from '../../core/conf/index.ts';
import { changesQDevice, derivePromises } from '../../core/health/baseline/promises.ts';
import type { ConfChange } from '../../core/rollout/kinds/conf-change.ts';

type Texts = Pick<ConfChange, 'after' | 'before'>;

/** New links and a restarted QDevice client need time to connect. */
export const settlesAfterLoad = ({ after, before }: Texts): boolean =>
  derivePromises(before, after).newLinks.length > 0 || changesQDevice(before, after);

/** Tells whether a reload cannot undo this change, although a reload makes it. The plan says so. */
export const rollbackNeedsRestart = ({ after, before }: Texts, engine: EngineKind): boolean =>
  methodOf(plannedChanges(after, before, dialectOfEngine(engine))) !== 'reload';
