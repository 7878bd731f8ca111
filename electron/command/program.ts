/** The subcommands of `ringmaster`, with their options. The help needs only this file, so it imports no part of the back end. */
import { Command, InvalidArgumentError, Option } from 'commander';
import { parseService } from '../../agent/core/drill/service.ts';
import { repeated, secondsFrom, withLoginOptions } from './options.ts';
import { progress } from './output.ts';

/** An action whose module is loaded when it runs. */
const lazily =
  <Args extends unknown[]>(load: () => Promise<(...args: Args) => Promise<void>>) =>
  async (...args: Args): Promise<void> =>
    (await load())(...args);

function addCheckCommand(program: Command): void {
  const command = program
    .command('check')
    .description('print the six checks and the findings with their fixes; changes nothing')
    .argument('<target...>', 'a host, a saved cluster, or a file: a capture, a report or status output (- is stdin)')
    .addOption(new Option('--json', 'print JSON').conflicts(['prometheus', 'brief']))
    .addOption(new Option('--prometheus', 'print metrics in the text format of Prometheus').conflicts('brief'))
    .option('--brief', 'leave out the findings, for Nagios and Icinga');
  withLoginOptions(command, '0 OK, 1 warning, 2 critical, 3 unknown.').action(
    lazily(async () => (await import('./check.ts')).check),
  );
}

function addAcknowledgeCommand(program: Command): void {
  const command = program
    .command('acknowledge')
    .description('end the warnings about past events, such as a fencing')
    .argument('<target...>', 'the cluster')
    .option('--node <node>', 'only the events of this node (repeatable)', repeated)
    .option('--include-errors', 'also the errors, such as a fencing that did not stop its node')
    .option('--json', 'print JSON');
  withLoginOptions(command, '0 acknowledged or nothing to acknowledge, 3 unknown.').action(
    lazily(async () => (await import('./acknowledge.ts')).acknowledge),
  );
}

function addMayStopCommand(program: Command): void {
  const command = program
    .command('may-stop')
    .description('check whether nodes can be shut down or rebooted together, and show what would stop; changes nothing')
    .argument('<node...>', 'a target that is a node; with --target, the name of a node')
    .option('--target <target>', 'reach the cluster through this target (repeatable)', repeated)
    .addOption(new Option('--reboot', 'answer only for a reboot').conflicts('powerOff'))
    .option('--power-off', 'answer only for a power-off')
    .option('--json', 'print JSON');
  withLoginOptions(command, '0 yes, 1 yes with warnings, 2 no, 3 unknown.').action(
    lazily(async () => (await import('./may-stop.ts')).checkMayStop),
  );
}

const withFileOptions = (command: Command): Command =>
  command
    .argument('<file>', 'the corosync.conf that the cluster is to have (- is stdin)')
    .option(
      '--target <target>',
      "the cluster (repeatable; default: the saved one of the file's cluster_name)",
      repeated,
    )
    .option('--json', 'print JSON');

function addPlanCommand(program: Command): void {
  const command = program.command('plan').description('review a corosync.conf against the cluster; changes nothing');
  withLoginOptions(withFileOptions(command), '0 possible or nothing to change, 2 refused, 3 unknown.').action(
    lazily(async () => (await import('./plan.ts')).planFile),
  );
}

function addApplyCommand(program: Command): void {
  const command = withFileOptions(program.command('apply'))
    .description('apply a corosync.conf; keep it if the checks pass, and roll it back otherwise')
    .option('--yes', 'make the change; without it, only the plan is printed')
    .addOption(new Option('--disarm-ha', 'disarm HA until the change is kept or rolled back').conflicts('keepHaArmed'))
    .option('--keep-ha-armed', 'leave HA armed although the plan advises to disarm it')
    .option('--keep-timers', 'do not raise the timers of Pacemaker and sbd that the plan names')
    .option('--allow-unsafe-rollback', 'apply although the present file is too broken to roll back to')
    .option('--allow-quorum-loss', 'apply although the network test shows a loss of quorum, to test the rollback')
    .option('--accept-loss <key>', 'keep the change despite this loss, such as link:1 (repeatable)', repeated)
    .option(
      '--confirm-within <seconds>',
      'the nodes roll back by themselves after this time',
      secondsFrom(5, 3600),
      60,
    );
  const exitCodes = '0 kept or nothing to change, 1 rolled back, 2 refused, 3 unknown or not fully rolled back.';
  withLoginOptions(command, exitCodes).action(lazily(async () => (await import('./apply.ts')).apply));
}

function invalid(message: string): never {
  throw new InvalidArgumentError(message);
}

function addDrillCommand(program: Command): void {
  const KINDS = ['isolate', 'power', 'link', 'qdevice', 'stop'];
  const oneOf = (option: Option): Option => option.conflicts(KINDS.filter((kind) => kind !== option.name()));
  const toLink = (text: string): number => (/^[0-7]$/.test(text) ? Number(text) : invalid('Enter a link from 0 to 7.'));
  const toService = (text: string) => parseService(text) ?? invalid('Enter ADDRESS:PORT.');
  const command = program
    .command('drill')
    .description('make a failure for real, and compare the result with the forecast')
    .argument('<target...>', 'the cluster')
    .addOption(oneOf(new Option('--isolate <node>', 'cut this node off, so that it is fenced')))
    .addOption(oneOf(new Option('--power <node>', 'only watch while you cut the power of this node')))
    .addOption(oneOf(new Option('--link <number>', 'block this link').argParser(toLink)))
    .addOption(
      new Option('--node <node>', 'block the link only on this node').conflicts(
        KINDS.filter((kind) => kind !== 'link'),
      ),
    )
    .addOption(oneOf(new Option('--qdevice', 'block the QDevice')))
    .addOption(oneOf(new Option('--stop', 'end the drill that is running')))
    .addOption(
      new Option('--guests <action>', 'what happens first to guests without HA').choices(['migrate', 'shut-down']),
    )
    .option('--watch <address:port>', 'measure the outage of this service', toService)
    .option('--confirm <cluster>', 'accept that workloads are interrupted, by the name of the cluster')
    .option('--yes', 'run the drill; without it, only the plan is printed')
    .option('--report <file>', 'save the report as HTML')
    .option('--json', 'print JSON');
  withLoginOptions(command, '0 passed, 1 failed or stopped, 2 refused, 3 unknown.').action(
    lazily(async () => (await import('./drill.ts')).drill),
  );
}

function addShutdownCommands(program: Command): void {
  const shutdown = program
    .command('shutdown')
    .description('shut down all guests and resources, and power off all nodes')
    .argument('<target...>', 'the cluster')
    .option('--yes', 'shut it down; without it, only the plan is printed')
    .option(
      '--kill-after <seconds>',
      'power off a guest that takes longer (default: keep waiting)',
      secondsFrom(10, 7200),
    )
    .option('--json', 'print JSON');
  withLoginOptions(shutdown, '0 all nodes have powered off, 1 undone, 2 refused, 3 unknown.').action(
    lazily(async () => (await import('./shutdown.ts')).runShutdown),
  );
  const start = program
    .command('start')
    .description('wake a cluster that was shut down from this computer, and wait until it has started')
    .argument('<cluster>', 'the name of the cluster')
    .option('--skip-missing', 'start as soon as there is quorum; HA fences the missing nodes')
    .option(
      '--confirm-off <nodes>',
      'confirm that these nodes (separated by commas) are powered off, and start without their votes',
      (text, earlier: readonly string[] = []) => [...earlier, ...text.split(',').map((node) => node.trim())],
    )
    .option('--json', 'print JSON');
  withLoginOptions(start, '0 everything runs again, 1 started with failures, 2 refused, 3 unknown.').action(
    lazily(async () => (await import('./shutdown.ts')).runStart),
  );
}

function addWatchCommand(program: Command): void {
  const command = program
    .command('watch')
    .description('stay connected, and notify when the status changes or the cluster is lost; changes nothing')
    .argument('<target...>', 'a host or a saved cluster')
    .option('--webhook <url>', 'post each notification as JSON to this URL (repeatable)', repeated)
    .option('--webhook-file <file>', 'the same for a secret URL, which this file has (repeatable)', repeated)
    .option('--exec <command>', 'run this shell command, with the JSON on its standard input (repeatable)', repeated)
    .option('--alert-after <seconds>', 'notify of trouble that has lasted this long', secondsFrom(1, 3600), 15)
    .option('--recover-after <seconds>', 'notify of its end after this time without it', secondsFrom(1, 3600), 60)
    .option('--json', 'print each notification as one line of JSON');
  withLoginOptions(command, '0 stopped by a signal, 3 bad usage.').action(
    lazily(async () => (await import('./watch/watch.ts')).watch),
  );
}

function addMonitoringKeyCommand(program: Command): void {
  const KEY_FILE = 'the public key, a file that ends in .pub (- is stdin)';
  const EXIT_CODES = '0 done on all nodes, 1 not on all, 2 refused, 3 unknown.';
  const parent = program
    .command('monitoring-key')
    .description('manage SSH keys that can only read the state of a cluster')
    .addHelpText('after', `\nExit codes: ${EXIT_CODES}`);
  for (const [name, description] of [
    ['add', 'allow a key to read a capture of each node'],
    ['revoke', 'remove a key from each node'],
  ] as const) {
    const command = parent
      .command(name)
      .description(description)
      .argument('<key>', KEY_FILE)
      .argument('<target...>', 'the cluster')
      .option('--yes', 'make the change; without it, only the nodes are printed')
      .option('--json', 'print JSON');
    withLoginOptions(command, EXIT_CODES).action(
      lazily(async () => (await import('./monitoring-key.ts')).changeKey.bind(null, name)),
    );
  }
  const list = parent
    .command('list')
    .description('print the keys, and the nodes that have them')
    .argument('<target...>', 'the cluster')
    .option('--json', 'print JSON');
  withLoginOptions(list, EXIT_CODES).action(lazily(async () => (await import('./monitoring-key.ts')).listKeys));
  parent
    .command('script')
    .description('print the script that adds a key on one node, for Ansible')
    .argument('<key>', KEY_FILE)
    .action(lazily(async () => (await import('./monitoring-key.ts')).printKeyScript));
}

/** Commander repeats an unknown option with its value, which may be a password. */
const withoutValue = (text: string): string =>
  text.replace(/^(error: unknown option '(?:--[^=']*|-[^-']))[^\n]*/, "$1'");

export function createProgram(): Command {
  const program = new Command('ringmaster')
    .description('Check and change a cluster without a window. Without a command, ringmaster opens the app.')
    .exitOverride()
    .configureOutput({ outputError: (text) => progress(withoutValue(text).trimEnd()) });
  const changes = [addPlanCommand, addApplyCommand, addDrillCommand, addShutdownCommands];
  for (const add of [
    addCheckCommand,
    addAcknowledgeCommand,
    addMayStopCommand,
    ...changes,
    addWatchCommand,
    addMonitoringKeyCommand,
  ])
    add(program);
  return program;
}
