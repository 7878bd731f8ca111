/** Holds a join of our own cluster against its watchdogs: a member tells what the cluster relies on, and the new node checks itself. */
import type { WatchdogTerms } from '../../core/changes/join/ticket.ts';
import type { EngineKind } from '../../core/conf/engines.ts';
import { watchdogWaitOf } from '../../core/pacemaker/configuration.ts';
import { presentConfiguration } from '../pacemaker.ts';
import { runTool } from '../run-command.ts';
import { whyNoNewcomer } from '../../core/pacemaker/fencing/newcomer.ts';
import { ownSbd } from './own-sbd.ts';
import { isArmed } from '../../core/conf/watchdogs/self-fencing.ts';

/** Runs on the member that writes the ticket. */
export async function watchdogTerms(engine: EngineKind): Promise<WatchdogTerms> {
  const sbd = engine === 'corosync' ? await ownSbd() : null;
  if (sbd === null) return {};
  const watchdogWaitS = await presentConfiguration().then(watchdogWaitOf, () => (isArmed(sbd) ? -1 : 0));
  return watchdogWaitS === 0 ? {} : { watchdogWaitS };
}

/** Debian enables and starts Pacemaker at its installation, and a restart of Corosync restarts it (Requires= in its unit). */
const STARTS_PACEMAKER = '[ -L /etc/systemd/system/multi-user.target.wants/pacemaker.service ] || pidof pacemakerd';

/** Runs on the new node, before anything is changed there. Rejects with a sentence. */
export async function refuseUnfitNewcomer(
  name: string,
  { conf, engine, watchdogWaitS: waitS = 0 }: WatchdogTerms & { readonly conf: string; readonly engine: EngineKind },
): Promise<void> {
  if (engine !== 'corosync') return;
  const startsPacemaker = waitS !== 0 && (await runTool('sh', ['-c', STARTS_PACEMAKER])).code === 0;
  const refusal = whyNoNewcomer({ name, sbd: await ownSbd(), startsPacemaker }, { keeper: 'agent', conf, waitS });
  if (refusal !== null) throw new Error(refusal);
}
