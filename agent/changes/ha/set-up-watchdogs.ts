/** Sets up watchdog fencing in an order in which Pacemaker never finds sbd missing, or slower than it waits for. */
import { isTrue } from '../../core/conf/watchdogs/pacemaker-values.ts';
import { withFullStop } from '../../core/typography.ts';
import { presentConfiguration, setProperty } from '../../pacemaker/pacemaker.ts';
import type { Say } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import type { WatchdogWork } from './plan-watchdogs.ts';
import type { NodeWith, ReachedNode } from './reach-nodes.ts';
import { allowFencing, until } from './set-up-fencing.ts';
import { setWait } from './watchdog-wait.ts';

/** Runs before Pacemaker is installed or started. Resolves to the nodes on which Pacemaker runs already. */
export async function prepareWatchdogs(
  reached: readonly NodeWith<'lengthenWait' | 'useWatchdog'>[],
  work: WatchdogWork,
): Promise<string[]> {
  const own = reached.filter(({ name }) => work.nodes.includes(name));
  const running: string[] = [];
  for (const { name, part } of own) if (await part.lengthenWait(work.times)) running.push(name);
  for (const { part } of own) await part.useWatchdog(work.times.watchdogS, work.softdog);
  return running;
}

/** Restarts the nodes whose sbd does not run with its timeout. Only then Pacemaker relies on the watchdogs. */
export async function useWatchdogs(
  reached: readonly ReachedNode[],
  { isRequested, nodes, times }: WatchdogWork,
  author: string,
  say: Say,
): Promise<void> {
  const own = reached.filter(({ name }) => nodes.includes(name));
  const unready = async (): Promise<ReachedNode[]> => {
    const all = await Promise.all(own.map(async (one) => ({ one, sbd: (await one.part.facts([])).sbd })));
    return all.flatMap(({ one, sbd }) => (sbd?.runs && !sbd.isStale && sbd.timeoutS === times.watchdogS ? [] : [one]));
  };
  const isKnown = async (): Promise<boolean> =>
    isTrue((await presentConfiguration()).properties.get('have-watchdog'), false);
  const restarting = (await isKnown()) ? await unready() : own;
  if (restarting.length > 0) await restartInTurn(restarting, author, say);
  await until(
    'sbd is not running on all nodes: see journalctl -u sbd',
    async () => (await unready()).length === 0 && (await isKnown()),
  );
  if (!isRequested) return;
  await setWait(times);
  await allowFencing();
}

/** sbd starts and stops only with Corosync (sbd.service). Maintenance mode keeps the resources running meanwhile. */
async function restartInTurn(nodes: readonly ReachedNode[], author: string, say: Say): Promise<void> {
  const before = (await presentConfiguration()).properties.get('maintenance-mode') ?? null;
  await setProperty('maintenance-mode', 'true');
  try {
    for (const { name, part } of nodes) {
      say(`restarting Corosync on ${name}, with sbd`);
      await part.restartEngine(author);
      await part.startPacemaker();
    }
  } catch (error) {
    const paused = 'HA stays in maintenance mode: run "pvecm ha resume" when every node is back.';
    throw new Error(`${withFullStop(messageOf(error))} ${paused}`, { cause: error });
  }
  await setProperty('maintenance-mode', before);
}
