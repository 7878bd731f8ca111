/** Sets the time for which Pacemaker waits until a lost node has reset itself. */
import { watchdogWaitOf } from '../../core/pacemaker/configuration.ts';
import { namesToSet, readFencingTimeout, readWatchdogWait } from '../../core/conf/watchdogs/fencing-properties.ts';
import type { FencingTimes } from '../../core/conf/watchdogs/times.ts';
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
  for (const name of namesToSet(configuration, 'timeout'))
    if (readFencingTimeout(configuration, name) < giveUpS) await setProperty(name, `${giveUpS}s`);
  for (const name of namesToSet(configuration, 'watchdog-timeout'))
    if (readWatchdogWait(configuration, name) < waitS) await setProperty(name, `${waitS}s`);
}
