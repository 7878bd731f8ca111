/**
 * `ringmaster-agent prepare [--after-end]`: runs before Corosync starts, or after it has ended. The supervisor and
 * corosync.service (build/units) call it. It fails only when this node has left its cluster; otherwise Corosync's own start
 * reports what is wrong.
 */
import { messageOf } from '../../core/result.ts';
import { joinWithoutVersion } from '../../rollout/last-good/outdated-conf.ts';
import { prepareEngine } from '../../rollout/last-good/prepare-engine.ts';
import { systemctl } from '../../os/services.ts';
import { eventLog } from '../../os/event-log.ts';
import type { NodeLayout } from '../../os/layout.ts';

const LEFT = 1;

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  const log = eventLog(layout, 'engine');
  try {
    if (args.length === 0) return (await prepareEngine(layout, log)) ? 0 : LEFT;
    if (await endedByItself()) joinWithoutVersion(layout, log);
  } catch (error) {
    log('error', `preparing the cluster engine failed: ${messageOf(error)}`);
  }
  return 0;
}

/** systemd passes the exit code (systemd.exec(5)). A job on the unit means that it was stopped on request. */
async function endedByItself(): Promise<boolean> {
  const { EXIT_CODE, EXIT_STATUS } = process.env;
  if (EXIT_CODE !== 'exited' || EXIT_STATUS !== '0') return false;
  return (await systemctl('show', '--property=Job', '--value', 'corosync.service')).trim() === '';
}
