/** Finds a node's watchdog, and gives a node without a card the kernel's softdog, to which Proxmox VE falls back too. */
import { existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { readScript } from '../../os/read-script.ts';
import { defineFunctions } from '../../core/shell-word.ts';
import { LOAD_SOFTDOG, LOADS_SOFTDOG, SOFTDOG_DROP_IN } from '../../core/conf/watchdogs/softdog.ts';
import { replaceFile } from '../../os/durable-file.ts';
import { runProgram } from '../../os/run-program.ts';

/**
 * `card`: another driver has /dev/watchdog. `softdog`: softdog has it, and returns at each boot. `softdog until reboot`: somebody has loaded
 * it by hand. Without the device, `loadable`: the kernel has the module; `container`: the kernel is not the node's own; `none`: neither.
 */
export type Watchdog = 'card' | 'softdog' | 'softdog until reboot' | 'loadable' | 'container' | 'none';

const WATCHDOGS: readonly Watchdog[] = ['card', 'softdog', 'softdog until reboot', 'loadable', 'container', 'none'];

// shellcheck skip: This is a unit of systemd.
const DROP_IN_TEXT = `# Written by Ringmaster: this node has no watchdog card, so sbd feeds the kernel's softdog.
[Service]
${LOAD_SOFTDOG}
`;

/**
 * Prints "watchdog" and a `Watchdog`. It opens no device, because opening arms it, and loads nothing. The first namespace of processes
 * has a fixed inode (PROC_PID_INIT_INO in linux/proc_ns.h). A node of a lab has a network of its own.
 */
export const WATCHDOG_SHELL =
  defineFunctions({ loads_softdog: LOADS_SOFTDOG }) + readScript('watchdog.sh', import.meta.url);

/** `answer`: what WATCHDOG_SHELL prints, among other lines. */
export const readWatchdog = (answer: string): Watchdog =>
  WATCHDOGS.find((one) => answer.split('\n').includes(`watchdog ${one}`)) ?? 'none';

export const isSoftdog = (watchdog: Watchdog | undefined): boolean => watchdog?.startsWith('softdog') === true;

export const SOFTDOG_LIMIT =
  'softdog is a timer in the kernel: it resets a node that is cut off or whose programs hang, but not one whose kernel has frozen. ' +
  'If such a node recovers, its guests may briefly run on two nodes at once.';

/** The parts of the node that `ensureWatchdog` touches. */
export interface WatchdogMachine {
  look(): Promise<Watchdog>;
  load(): Promise<unknown>;
  write(path: string, text: string): Promise<unknown>;
}

export const ownMachine: WatchdogMachine = {
  look: async () =>
    existsSync('/run/systemd/system') || existsSync('/dev/watchdog')
      ? readWatchdog(await runProgram('sh', ['-c', WATCHDOG_SHELL]))
      : 'none',
  load: () => runProgram('modprobe', ['softdog']),
  write: (path, text) => {
    mkdirSync(dirname(path), { recursive: true });
    replaceFile(path, text);
    return runProgram('systemctl', ['daemon-reload']);
  },
};

/** A clause that follows the name of a node without /dev/watchdog; null when it can load softdog. */
export function whyNoSoftdog(watchdog: Watchdog): string | null {
  if (watchdog === 'container') return 'is a container, in which softdog would reset the host';
  return watchdog === 'none' ? 'has no softdog module' : null;
}

/**
 * Gives the node a /dev/watchdog that is there whenever sbd starts. `mayLoad`: a person has accepted softdog. Resolves to true when the
 * node relies on softdog.
 */
export async function ensureWatchdog(machine: WatchdogMachine, node: string, mayLoad: boolean): Promise<boolean> {
  let watchdog = await machine.look();
  if (watchdog === 'loadable' && mayLoad) {
    await machine.load();
    watchdog = await machine.look();
  }
  if (watchdog === 'card') return false;
  if (!isSoftdog(watchdog)) {
    const why = mayLoad ? whyNoSoftdog(watchdog) : null;
    throw new Error(`${node} has no /dev/watchdog${why === null ? '' : `, and ${why}`}`);
  }
  await machine.write(SOFTDOG_DROP_IN, DROP_IN_TEXT);
  return true;
}
