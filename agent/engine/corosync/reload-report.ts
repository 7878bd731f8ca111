/** Finds out which changes a reload of Corosync has applied: it reports "Done" also for those that it ignores. */
import { plannedChanges, type Effect } from '../../core/conf/index.ts';
import type { ReloadReport } from '../../core/engine/engine.ts';

/**
 * `started`: the file that Corosync started with, as far as known. `loaded`: the file before this reload. Changes that an
 * earlier reload ignored still need a restart.
 */
export function reloadReport(started: string, loaded: string, text: string, configVersion: number): ReloadReport {
  const live = plannedChanges(loaded, text).filter(({ effect, reload }) => effect === 'live' && reload === 'takes');
  const waiting = plannedChanges(started, text).filter(({ reload }) => reload !== 'takes');
  return {
    configVersion,
    live: live.map(({ sentence }) => sentence),
    needsRestart: waiting.map(({ sentence, effect }) => `${sentence} ${WHEN[effect]}`.trim()),
  };
}

const WHEN: Readonly<Record<Effect, string>> = {
  none: '',
  live: '',
  'rolling-restart': 'Takes effect after a rolling restart of Corosync.',
  'whole-restart': 'Takes effect after Corosync is restarted on all nodes at once.',
};
