/** Sets the time for which Pacemaker waits until a lost node has reset itself. */
import { fencingOption, watchdogWaitOf } from '../../pacemaker/configuration.ts';
import { secondsOf } from '../../conf/watchdogs/pacemaker-values.ts';
import type { FencingTimes } from '../../conf/watchdogs/times.ts';
import { presentConfiguration, setProperty } from '../../pacemaker/pacemaker.ts';

/** Lengthens the time for which Pacemaker waits for a watchdog, where it does so. False when Pacemaker does not answer here. */
export async function lengthenWait(times: FencingTimes): Promise<boolean> {
  const configuration = await presentConfiguration().catch(() => null);
  if (configuration !== null && watchdogWaitOf(configuration) !== 0) await setWait(times);
  return configuration !== null;
}

/** Never shortens a time. */
export async function setWait({ giveUpS, waitS }: FencingTimes): Promise<void> {
  const configuration = await presentConfiguration();
  for (const [name, seconds] of Object.entries({ timeout: giveUpS, 'watchdog-timeout': waitS })) {
    if ((secondsOf(fencingOption(configuration, name)) ?? 0) >= seconds) continue;
    const prefix = configuration.properties.has(`fencing-${name}`) ? 'fencing' : 'stonith';
    await setProperty(`${prefix}-${name}`, `${seconds}s`);
  }
}
