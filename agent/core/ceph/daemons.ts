/** Lists the daemons of a whole Ceph that are up, and starts one that is down. */
import { readScript } from '../../os/read-script.ts';
import { withValues } from '../shell-word.ts';
import { ASK_MAPS, ASK_OTHER_MAPS, ownDaemons, tracesIn, upInAllMaps } from './maps.ts';
import { orUnknown, runCeph, type CephAnswer, type Output, type RootShell } from './script.ts';

const daemonsIn = (maps: Output): string[] => (tracesIn(maps).size === 0 ? [] : ownDaemons(maps));

export const cephDaemonsUp = (shell: RootShell): Promise<CephAnswer<{ readonly up: readonly string[] }>> =>
  orUnknown<{ readonly up: readonly string[] }>(async () => {
    const maps = await runCeph(shell, [...ASK_MAPS, ...ASK_OTHER_MAPS]);
    return daemonsIn(maps).length === 0 ? { kind: 'none' } : { kind: 'yes', up: upInAllMaps(maps) };
  });

const START_DAEMON_SCRIPT = readScript('start-daemon.sh', import.meta.url);

/**
 * The packages name a unit ceph-KIND@ID, and cephadm names it ceph-FSID@KIND.ID. systemd refuses to start one that has failed too often
 * (StartLimitBurst in systemd/ceph-osd@.service.in), until its failure is reset.
 */
const startScript = (daemon: string): string => withValues(START_DAEMON_SCRIPT, { daemon });

/** `daemon`: such as `osd.3`. The answer is `none` when the node does not have it. Rejects when systemd cannot start it. */
export async function startDaemon(shell: RootShell, daemon: string): Promise<CephAnswer> {
  const found = await orUnknown(async () => ({
    kind: daemonsIn(await runCeph(shell, ASK_MAPS)).includes(daemon) ? 'yes' : 'none',
  }));
  if (found.kind === 'yes') await shell(startScript(daemon));
  return found;
}
