/** Starts the bundled engine with a corosync.conf that works on this node. */
import { BUNDLED } from '../../core/conf/engines.ts';
import { configVersionOf } from '../../core/conf/index.ts';
import { BundledEngine } from '../../engine/bundled/bundled-engine.ts';
import type { EventSeverity } from '../../os/event-log.ts';
import { HELD } from '../../core/health/observation/hold.ts';
import { findHold } from '../../os/hold-file.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { prioritizeSession } from '../../os/session-priority.ts';
import { openTrial } from '../trial-disk.ts';
import { faultWords, whyNotAgain } from './choose-conf.ts';
import { readConfRecord, writeConfRecord } from '../../node/conf-record.ts';
import { prepareEngine } from './prepare-engine.ts';
import { startFault } from './start-check.ts';
import { instantOn } from '../../os/boot-id.ts';
import { localConf } from '../../os/local-conf.ts';

/** Resolves to the reason if this node must not be in a ring. Rejects with ConfRefused, AddressNotLocal or a sentence. */
export async function startRing(
  layout: NodeLayout,
  log: (severity: EventSeverity, message: string) => void,
): Promise<BundledEngine | string> {
  const isHeld = findHold(layout) !== null;
  if (isHeld || !(await prepareEngine(layout, log))) {
    const reason = isHeld ? HELD : 'this node has left its cluster';
    log('notice', `${reason}, so the cluster engine is not started`);
    return reason;
  }
  prioritizeSession();
  return BundledEngine.start(layout, log, {
    announcedOnTrial: () => announcedOnTrial(layout),
    whyNotTake: async (conf) => {
      const fault =
        whyNotAgain(readConfRecord(layout), conf, true, instantOn(layout)) ?? (await startFault(layout, conf, BUNDLED));
      if (fault !== null) return faultWords(fault);
      const record = readConfRecord(layout);
      // Forget earlier failures of this file, or the next start would set it aside for them.
      if (record.refused?.text === conf) writeConfRecord(layout, { ...record, refused: null });
      return null;
    },
  });
}

/** The file whose version this node announces while another one is on trial here; null without a trial. */
function announcedOnTrial(layout: NodeLayout): string | null {
  const trial = openTrial(layout);
  if (trial === null) return null;
  // The node was off while the trial ended, and has fetched a later file. The older version would keep it out of the ring.
  if ((configVersionOf(localConf(layout).read() ?? '') ?? 0) > (configVersionOf(trial.change.after) ?? Infinity))
    return null;
  // A person starts the added node with the file as they have written it. Earlier the ring would break for it.
  return trial.awaitsNode === true && trial.loaded ? trial.change.after : trial.change.before;
}
