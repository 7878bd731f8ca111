/** Runs `ringmaster-agent COMMAND [ARGUMENTS]`. All commands are in one bundled file. */
import { type NodeLayout, nodeLayout } from '../os/layout.ts';
import { agentVersion, shownVersion } from '../os/program.ts';
import { messageOf } from '../core/result.ts';
import { complain } from './terminal.ts';
import { ignoreWriteErrors } from '../os/daemon-output.ts';

interface Command {
  /** Runs the command and resolves to its exit code. */
  run(args: string[], layout: NodeLayout): Promise<number>;
}

const commands: Readonly<Record<string, (args: string[]) => Promise<Command>>> = {
  // `pvecm explain` can read saved logs without a cluster node. It then skips the other pvecm commands, which are slow to load in a checkout.
  pvecm: async (args) =>
    (args[0] === 'explain' ? (await import('./health/pvecm-explain.ts')).ofSavedLogs(args.slice(1)) : null) ??
    import('./pvecm.ts'),
  pmxcfs: () => import('./file-system/pmxcfs.ts'),
  engine: () => import('./engine/engine.ts'),
  supervise: () => import('./installation/supervise.ts'),
  service: () => import('./installation/service.ts'),
  rpc: () => import('./rpc.ts'),
  probe: () => import('./health/probe.ts'),
  guest: () => import('./guests/guest.ts'),
  qm: () => import('./guests/qm.ts'),
  pct: () => import('./guests/pct.ts'),
  vzdump: () => import('./guests/vzdump.ts'),
  qmrestore: () => import('./guests/qmrestore.ts'),
  pvesm: () => import('./guests/pvesm.ts'),
  pvesh: () => import('./guests/pvesh.ts'),
  'mount-storage': () => import('./guests/mount-storage.ts'),
  'container-root': () => import('./guests/container-root.ts'),
  prepare: () => import('./engine/prepare.ts'),
  witness: () => import('./members/qdevice.ts'),
  guests: () => import('./guests/guests.ts'),
  metrics: () => import('./health/metrics.ts'),
  'receive-guest': () => import('./guests/receive-guest.ts'),
  'firewall-rules': () => import('./firewall/firewall-rules.ts'),
  'kept-guest': () => import('./ha/ha-guest.ts'),
  'check-move': () => import('./ha/check-move.ts'),
  'own-report': () => import('./health/own-report.ts'),
  'bridge-part': () => import('./guests/bridge-part.ts'),
  'ha-part': () => import('./ha/ha-part.ts'),
  'rolling-part': () => import('./rolling/rolling-part.ts'),
  'rolling-leader': () => import('./rolling/rolling-leader.ts'),
  install: () => import('./installation/install.ts'),
  uninstall: () => import('./installation/uninstall.ts'),
  greet: () => import('./members/greet.ts'),
  version: () => Promise.resolve({ run: printVersion }),
};

/** Their standard output is a log. For the others it is the answer, and its loss is a failure. */
const LOGGING = new Set(['pmxcfs', 'engine', 'supervise', 'prepare', 'guests', 'install']);

function printVersion(): Promise<number> {
  process.stdout.write(`${agentVersion()}\n`);
  return Promise.resolve(0);
}

export async function runCommand(): Promise<void> {
  const [name = '', ...args] = process.argv.slice(2);
  const load = Object.hasOwn(commands, name) ? commands[name] : undefined;
  // It counts only when it stands alone, because it may also be the value of an option, or a part of a guest's command.
  const rest = load === undefined ? [name, ...args] : args;
  if (rest.length === 1 && /^(--?version|-V)$/.test(rest[0] ?? '')) {
    process.stdout.write(`${load === undefined ? 'ringmaster-agent' : name} (Ringmaster) ${shownVersion()}\n`);
    return;
  }
  if (load === undefined) {
    process.stderr.write(`usage: ringmaster-agent ${Object.keys(commands).join('|')} [arguments]\n`);
    process.exitCode = 2;
    return;
  }
  ignoreWriteErrors(process.stderr);
  if (LOGGING.has(name)) ignoreWriteErrors(process.stdout);
  try {
    const command = await load(args);
    const code = await command.run(args, nodeLayout());
    // Exit although a command may have left a socket open.
    process.stdout.write('', () => process.exit(code));
  } catch (error) {
    complain(`${name}: ${messageOf(error)}\n`);
    if (process.env['RINGMASTER_TRACE'] !== undefined && error instanceof Error) {
      process.stderr.write(`${error.stack ?? ''}\n`);
    }
    process.exit(1);
  }
}
