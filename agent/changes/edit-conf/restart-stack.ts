/**
 * Restarts the engine during a trial, in the order of pcs: Pacemaker stops first and starts last, and the QDevice client is between it
 * and Corosync.
 */
import { messageOf } from '../../core/result.ts';
import { faultWords } from '../../rollout/last-good/choose-conf.ts';
import type { ConfPartPorts } from './conf-ports.ts';
import type { ConfTrial } from './conf-trial.ts';

type Ports = Pick<ConfPartPorts, 'clock' | 'engine' | 'log' | 'monotonic' | 'stack' | 'startFault'>;

/** Pacemaker stops within seconds, because it manages no resources during a restart. The DC needs the rest of the stage. */
const OTHERS_STOP_MS = 15_000;
/** A Pacemaker that has just started waits 20 s for a DC (dc-deadtime). */
const IDLE_DC_MS = 30_000;
const POLL_MS = 500;

const isRunning = async ({ stack }: Ports, service: string): Promise<boolean> =>
  (await stack?.list())?.some(({ name, running }) => name === service && running) === true;

/** The DC hangs if a node stops during the first election, or during the probes that follow. */
async function waitForIdleDc({ clock, monotonic, stack }: Ports): Promise<void> {
  const end = monotonic() + IDLE_DC_MS;
  while (monotonic() < end && (await stack?.hasIdleDc()) === false) await clock.sleep(POLL_MS);
}

/** The DC stops last, because an election among stopping nodes can stall for two minutes (election-timeout). */
async function waitForOtherStops({ clock, monotonic, stack }: Ports): Promise<void> {
  const end = monotonic() + OTHERS_STOP_MS;
  while (monotonic() < end && (await stack?.isDcOfOthers()) === true) await clock.sleep(POLL_MS);
}

/** The trial notes it first, so that Pacemaker starts again even if this process ends. */
export async function stopPacemaker(ports: Ports, trial: ConfTrial): Promise<void> {
  if (!(await isRunning(ports, 'pacemaker'))) return;
  await waitForIdleDc(ports);
  if (trial.present?.change.method === 'whole-restart') await waitForOtherStops(ports);
  trial.note({ stoppedPacemaker: true });
  await ports.stack?.stop('pacemaker');
}

/** Starts Pacemaker if this trial has stopped it. */
export async function startPacemaker({ log, stack }: Ports, trial: ConfTrial): Promise<void> {
  if (trial.present?.stoppedPacemaker !== true) return;
  await stack
    ?.start('pacemaker')
    .catch((error: unknown) => log('error', `Pacemaker did not start: ${messageOf(error)}`));
  trial.note({ stoppedPacemaker: false });
}

/**
 * Restarts the engine with `text`, which is on disk, and leaves Pacemaker stopped. A running engine that could not start again is
 * left alone: then it resolves to the reason.
 */
export async function restartStack(ports: Ports, trial: ConfTrial, text: string): Promise<string | null> {
  const { engine, log, stack, startFault } = ports;
  const { state } = engine.status();
  if (state.kind !== 'down' || state.silentSinceMs !== undefined) {
    const fault = await startFault(text, engine.kind(), true);
    if (fault !== null)
      return `the cluster engine was not restarted, because it would fail to start: ${faultWords(fault)}`;
  }
  // Pacemaker cannot shut down without a Corosync that answers.
  if (state.kind !== 'down') await stopPacemaker(ports, trial);
  const hasClient = await isRunning(ports, 'corosync-qdevice');
  if (hasClient) await stack?.stop('qdevice');
  try {
    await engine.restart();
  } finally {
    const report = (error: unknown): void => log('error', `the QDevice client did not start: ${messageOf(error)}`);
    if (hasClient) await stack?.start('qdevice').catch(report);
  }
  return null;
}
