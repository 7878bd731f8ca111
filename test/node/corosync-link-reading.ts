/** Lets a test stop Corosync while its client reads the link statistics, which otherwise takes a few milliseconds. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Connections } from '../../agent/engine/corosync/connections.ts';

/** How long the reading is delayed. The test must send SIGSTOP to Corosync within this time, even on a busy machine. */
const HOLD_MS = 3000;

/** Resolves when a reading has begun and Corosync has answered all earlier calls. That reading continues after HOLD_MS. */
export function holdLinkReading(): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const { trackKeys } = Connections.prototype;
  // The engine does not expose its Connections object. It calls trackKeys() after each reading, so wrapping that method gets us the object.
  Connections.prototype.trackKeys = function (this: Connections, tracked) {
    Connections.prototype.trackKeys = trackKeys;
    const { statisticsReader } = this;
    const { values } = statisticsReader;
    statisticsReader.values = async (keys) => {
      if (keys.some((key) => key.startsWith('stats.knet.'))) {
        statisticsReader.values = values;
        await values([]);
        resolve();
        await sleep(HOLD_MS);
      }
      return values(keys);
    };
    trackKeys.call(this, tracked);
  };
  return promise;
}
