/** Migrates everything that Pacemaker manages here to other nodes, before this machine shuts down. */
import { isInstalled } from '../../pacemaker/pacemaker.ts';
import { runTool } from '../../pacemaker/run-command.ts';
import { messageOf } from '../../core/result.ts';
import { holderOf, tryLock } from '../gate/process-lock.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { handOverForShutdown } from './moves.ts';

const SHUTDOWN = 'shutdown';

export async function beforeShutdown(
  { clock, log, node }: Pick<GuestPorts, 'clock' | 'log' | 'node'>,
  say: (line: string) => void,
): Promise<void> {
  if (!isInstalled()) return;
  const unlock = await tryLock(SHUTDOWN, SHUTDOWN);
  const tell = (severity: 'notice' | 'warning') => (line: string) => {
    log(severity, line);
    say(line);
  };
  try {
    await handOverForShutdown({ clock, node }, tell('notice'), tell('warning'));
  } catch (error) {
    // Log only, because nothing stops the machine from shutting down.
    log('warning', `the HA resources on this node could not be moved away: ${messageOf(error)}`);
  } finally {
    await unlock?.();
  }
}

/** Whether this node shuts down, or Pacemaker ends on it. No guest can stay then. */
export async function isShuttingDown(node: string): Promise<boolean> {
  if ((await holderOf(SHUTDOWN)) !== null) return true;
  // Pacemaker's controller sets this attribute to the time of its request ("Special Node Attributes" in Pacemaker Explained).
  const query = ['--node', node, '--name', 'shutdown', '--lifetime', 'reboot', '--query', '--quiet'];
  return Number((await runTool('crm_attribute', query)).stdout) > 0;
}
