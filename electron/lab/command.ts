/** `npm run lab -- up|down|status|exec|kill|start|cut|heal`: the command line of the lab. */
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { parseArgs } from 'node:util';
import { engineNamed, type EngineKind } from '../../agent/core/conf/engines.ts';
import { messageOf } from '../../agent/core/result.ts';
import { buildAgentBundle } from '../../build/agent-bundle.ts';
import { ensurePackages, type Need } from '../../build/fresh-machine.ts';
import type { Lab } from './lab.ts';
import { GUEST_PROGRAMS, HA_PROGRAMS, NAMESPACE_COMMANDS } from './namespace/requirements.ts';
import { bringUp, enterNode, openLab, takeDown } from './open.ts';
import { defaultDirectory } from './state.ts';

const USAGE = `usage: npm run lab -- COMMAND [--dir DIRECTORY]

  up [--nodes 3] [--free 1] [--engine bundled|corosync] [--guests] [--rootless] [--json]
                     create a cluster and standalone hosts on this machine;
                     --engine corosync uses Debian's Corosync instead of the bundled engine;
                     --guests adds two small VMs, a container, shared storage and a fence device
  down               remove the lab and all its files
  status [--json]    list the nodes
  exec NODE -- COMMAND [ARGUMENTS]
                     run a command on a node
  kill NODE...       kill a node's processes, as in a power failure
  start NODE...      boot a node again
  cut NODE...        partition the network between these nodes and the rest; requires root
  heal               remove all network partitions

The default lab directory is ${defaultDirectory()}.
As root, each node is a set of namespaces with its own sshd and /etc/pve mount. Without root, or with
--rootless, each node is a set of processes on a loopback address.
`;

/** An invalid command line. */
class UsageError extends Error {}

const COMMANDS = ['up', 'down', 'status', 'exec', 'kill', 'start', 'cut', 'heal'] as const;
type CommandName = (typeof COMMANDS)[number];

interface Line {
  readonly command: CommandName;
  readonly names: readonly string[];
  /** Arguments after `--`; null without it. */
  readonly rest: readonly string[] | null;
  readonly directory: string;
  readonly json: boolean;
  readonly nodes: number;
  readonly free: number;
  readonly engine: EngineKind;
  readonly rootless: boolean;
  readonly bare: boolean;
  readonly guests: boolean;
}

const OPTIONS = {
  dir: { type: 'string' },
  json: { type: 'boolean' },
  nodes: { type: 'string' },
  free: { type: 'string' },
  engine: { type: 'string' },
  rootless: { type: 'boolean' },
  guests: { type: 'boolean' },
  // For tests of the lab itself: nodes without an agent.
  bare: { type: 'boolean' },
} as const;

const ALLOWED: Readonly<Record<CommandName, readonly (keyof typeof OPTIONS)[]>> = {
  up: ['dir', 'json', 'nodes', 'free', 'engine', 'rootless', 'bare', 'guests'],
  down: ['dir'],
  status: ['dir', 'json'],
  exec: ['dir'],
  kill: ['dir'],
  start: ['dir'],
  cut: ['dir'],
  heal: ['dir'],
};

function parseLine(args: readonly string[]): Line {
  const dashes = args.indexOf('--');
  const rest = dashes < 0 ? null : args.slice(dashes + 1);
  let parsed;
  try {
    parsed = parseArgs({
      args: dashes < 0 ? [...args] : args.slice(0, dashes),
      options: OPTIONS,
      allowPositionals: true,
    });
  } catch (error) {
    throw new UsageError(messageOf(error));
  }
  const { values, positionals } = parsed;
  const [word = '', ...names] = positionals;
  const command = COMMANDS.find((known) => known === word);
  if (command === undefined) throw new UsageError(word === '' ? 'Specify a command.' : `Unknown command: ${word}.`);
  for (const option of Object.keys(values) as (keyof typeof OPTIONS)[]) {
    if (!ALLOWED[command].includes(option)) throw new UsageError(`${command} has no option --${option}.`);
  }
  checkNames(command, names, rest);
  const engine = engineNamed(values.engine ?? 'bundled');
  if (engine === null) throw new UsageError('--engine must be bundled or corosync.');
  return {
    command,
    names,
    rest,
    directory: values.dir ?? defaultDirectory(),
    json: values.json ?? false,
    nodes: count('--nodes', values.nodes ?? '3', 1, 32),
    free: count('--free', values.free ?? '1', 0, 16),
    engine,
    rootless: values.rootless ?? false,
    bare: values.bare ?? false,
    guests: values.guests ?? false,
  };
}

function checkNames(command: CommandName, names: readonly string[], rest: readonly string[] | null): void {
  // shellcheck skip: These are messages.
  if (command === 'exec') {
    if (names.length !== 1) throw new UsageError('exec takes one node: exec NODE -- COMMAND');
    if (rest === null || rest.length === 0)
      throw new UsageError('exec takes a command after "--": exec NODE -- COMMAND');
    return;
  }
  if (rest !== null) throw new UsageError(`${command} takes nothing after "--".`);
  if (command === 'kill' || command === 'start') {
    if (names.length === 0) throw new UsageError(`${command} takes one or more nodes.`);
  } else if (command === 'cut') {
    if (names.length === 0) throw new UsageError('cut requires the names of the nodes to isolate.');
  } else if (names.length > 0) throw new UsageError(`${command} does not take ${names.join(' ')}.`);
}

function count(option: string, text: string, least: number, most: number): number {
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= least && value <= most) return value;
  throw new UsageError(`${option} must be a number from ${least} to ${most}.`);
}

async function main(): Promise<number> {
  const args = process.argv.slice(2);
  if (args[0] === 'help' || args[0] === '--help' || args[0] === '-h' || args.length === 0) {
    (args.length === 0 ? process.stderr : process.stdout).write(USAGE);
    return args.length === 0 ? 2 : 0;
  }
  const line = parseLine(args);
  switch (line.command) {
    case 'up':
      return up(line);
    case 'down': {
      const was = await takeDown(line.directory, note);
      process.stdout.write(was ? 'The lab is down.\n' : `No lab is running in ${line.directory}.\n`);
      return 0;
    }
    case 'status':
      return status(line);
    case 'exec':
      return exec(line);
    case 'kill':
      await (await needLab(line)).kill(...line.names);
      return 0;
    case 'start':
      await (await needLab(line)).start(...line.names);
      return 0;
    case 'cut':
      await (await needLab(line)).cut(line.names);
      return 0;
    case 'heal':
      await (await needLab(line)).heal();
      return 0;
  }
}

const begun = performance.now();

/** Prints progress to standard error, with the seconds since the start. */
function note(text: string): void {
  process.stderr.write(`${((performance.now() - begun) / 1000).toFixed(1).padStart(5)} s  ${text}\n`);
}

async function needLab(line: Line): Promise<Lab> {
  const lab = await openLab(line.directory);
  if (lab === null) throw new Error(`No lab is running in ${line.directory}. Start one with "npm run lab -- up".`);
  return lab;
}

const needsOf = ({ guests }: Line): readonly Need[] => [...NAMESPACE_COMMANDS, ...(guests ? GUEST_PROGRAMS : [])];

async function up(line: Line): Promise<number> {
  if (!line.rootless && process.getuid?.() === 0) {
    const missing = await ensurePackages('the lab', needsOf(line), (text) => note(text));
    if (missing.length > 0) return 1;
    if (line.guests) await ensurePackages('HA in the lab', HA_PROGRAMS, note);
  }
  const lab = await bringUp(
    {
      directory: line.directory,
      nodes: line.nodes,
      free: line.free,
      engine: line.engine,
      rootless: line.rootless,
      bare: line.bare,
      guests: line.guests,
      bundleDirectory: line.bare ? '' : buildAgentBundle([process.arch === 'arm64' ? 'arm64' : 'x64']),
    },
    note,
  );
  const now = await lab.status();
  if (line.json) process.stdout.write(`${JSON.stringify(now)}\n`);
  else process.stdout.write(table(now.nodes));
  return 0;
}

async function status(line: Line): Promise<number> {
  const lab = await openLab(line.directory);
  if (lab === null) {
    if (line.json) process.stdout.write('{"nodes":[]}\n');
    process.stderr.write(`No lab is running in ${line.directory}.\n`);
    return 1;
  }
  const now = await lab.status();
  process.stdout.write(line.json ? `${JSON.stringify(now)}\n` : table(now.nodes));
  return 0;
}

function table(nodes: Awaited<ReturnType<Lab['status']>>['nodes']): string {
  const rows = [
    ['NODE', 'ADDRESS', 'PORT', 'STATE', 'CLUSTER'],
    ...nodes.map((node) => [
      node.name,
      node.address,
      String(node.port),
      node.cut ? `${node.state}, cut off` : node.state,
      node.member ? 'member' : 'free',
    ]),
  ];
  const widths = [0, 1, 2, 3, 4].map((column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return rows
    .map(
      (row) =>
        `${row
          .map((cell, column) => cell.padEnd(widths[column] ?? 0))
          .join('  ')
          .trimEnd()}\n`,
    )
    .join('');
}

/** Runs the command with the terminal of this process, and returns its exit code. */
function exec(line: Line): Promise<number> {
  const { program, args, env, cwd } = enterNode(line.directory, line.names[0] ?? '', line.rest ?? []);
  return new Promise((resolve) => {
    // Ctrl-C also reaches the command on the node, which decides what to do.
    for (const signal of ['SIGINT', 'SIGQUIT'] as const) process.on(signal, () => undefined);
    const child = spawn(program, args, { env, cwd, stdio: 'inherit' });
    for (const signal of ['SIGTERM', 'SIGHUP'] as const) process.on(signal, () => child.kill(signal));
    child.on('error', (error: NodeJS.ErrnoException) => {
      process.stderr.write(`lab: ${program} cannot be run: ${error.message}\n`);
      resolve(error.code === 'ENOENT' ? 127 : 126);
    });
    child.on('close', (code, signal) => resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])));
  });
}

try {
  process.exitCode = await main();
} catch (error) {
  if (error instanceof UsageError) {
    process.stderr.write(`lab: ${error.message}\n\n${USAGE}`);
    process.exitCode = 2;
  } else {
    process.stderr.write(`lab: ${messageOf(error)}\n`);
    process.exitCode = 1;
  }
}
