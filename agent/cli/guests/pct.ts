/** `pct`: containers, with the commands and options of Proxmox VE's pct(1). */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { resolve } from 'node:path';
import type { Command } from 'commander';
import { createGuest } from '../../guests/create/create-guest.ts';
import { restoreGuest } from '../../guests/restore/restore-guest.ts';
import { transferFile, type TransferRequest } from '../../guests/container/transfer-file.ts';
import { attachCommand, lxcCommand } from '../../guests/container/container-runner.ts';
import { nameOf } from '../../guests/guest-files.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { SYSTEM_PATH } from '../../os/run-program.ts';
import { readSavedText } from '../../os/saved-text.ts';
import { addManualHelp } from '../manual/add-help.ts';
import { askPassword } from '../../os/ask-password.ts';
import { addChangingCommands, addGuestOptions, addUnsupported, typedIn } from './guest-changing.ts';
import { addCloningCommands } from './guest-cloning.ts';
import { flag, guestProgram, notes, noteUnused, runGuestProgram, type GuestContext } from './guest-context.ts';
import { addReadingCommands, localGuests, vmidArgument } from './guest-reading.ts';
import { addRunningCommands } from './guest-running.ts';

export const run = (args: string[], layout: NodeLayout): Promise<number> => runGuestProgram(args, layout, pctProgram);

interface CreateTyped {
  readonly start?: boolean;
  readonly storage?: string | null;
  readonly force?: boolean;
  readonly unique?: boolean;
  readonly restore?: boolean;
  readonly password?: string | true;
  readonly sshPublicKeys?: string;
}

export function pctProgram(context: GuestContext): Command {
  const program = guestProgram('pct', 'manage the containers on this node').enablePositionalOptions();
  addCreateCommands(program, context);
  addReadingCommands(program, context, 'container');
  addRunningCommands(program, context, 'container');
  addChangingCommands(program, context, 'container');
  addCloningCommands(program, context, 'container');
  addInnerCommands(program, context);
  addFileCommands(program, context);
  addUnsupported(program, [
    'cpusets',
    'delsnapshot',
    'df',
    'fsck',
    'fstrim',
    'listsnapshot',
    'mount',
    'move-volume',
    'move_volume',
    'remote-migrate',
    'rescan',
    'rollback',
    'snapshot',
    'unmount',
  ]);
  addManualHelp(program);
  return program;
}

function addCreateCommands(program: Command, { node, ports, watcher }: GuestContext): void {
  for (const name of ['create', 'restore'] as const) {
    const command = program
      .command(name)
      .description(name === 'create' ? 'create a container from a template' : 'restore a container from a backup')
      .addArgument(vmidArgument())
      .argument(
        '<file>',
        name === 'create' ? 'template, as local:vztmpl/FILE or a path' : 'backup, as local:backup/FILE or a path',
      )
      .addOption(flag('start', 'start the container afterwards'))
      .option('--storage <storage>', 'storage for volumes that do not specify one (default: local)')
      .option('--password [password]', 'root password; prompts if no value is given')
      .option('--ssh-public-keys <file>', 'file with public SSH keys for root')
      .addOption(flag('force', 'overwrite an existing container').hideHelp(name === 'create'))
      .addOption(flag('unique', 'assign new MAC addresses').hideHelp(name === 'create'))
      .addOption(flag('restore', 'restore from a backup instead of creating from a template').hideHelp())
      .action(async (vmid: number, file: string, typed: CreateTyped) => {
        const { force = false, restore = name === 'restore', start = false, storage = null } = typed;
        const options = { ...(await typedIn(command, 'container')), ...(await loginOf(typed)) };
        if (!restore) noteUnused({ force, unique: typed.unique }, 'this option applies only to a restore');
        const made = restore
          ? await restoreGuest(
              ...([node, ports] as const),
              { archive: file, vmid, storage, force, unique: typed.unique === true, start, options },
              watcher,
            )
          : await createGuest(
              ...([node, ports] as const),
              { kind: 'container', vmid, options: { ...options, ostemplate: file }, storage, start },
              watcher,
            );
        notes(made.notes);
      });
    addGuestOptions(command, 'container');
  }
}

async function loginOf({ password, sshPublicKeys }: CreateTyped): Promise<Readonly<Record<string, string>>> {
  const asked = password === true ? await askPassword('Enter password: ') : (password ?? null);
  if (password !== undefined && (asked === null || asked.length < 5))
    throw new Error('password: value must be at least 5 characters long');
  return {
    ...(asked !== null && { password: asked }),
    ...(sshPublicKeys !== undefined && { 'ssh-public-keys': readSavedText(sshPublicKeys) }),
  };
}

/** Adds the commands that run a program in the container. They end with the exit code of that program. */
function addInnerCommands(program: Command, context: GuestContext): void {
  const { run: folder } = context.layout;
  const inside = async (vmid: number, line: readonly [string, ...string[]]): Promise<void> => {
    const guest = await context.own('container', vmid);
    if (!(await localGuests(context, 'container')).has(vmid)) throw new Error(`${nameOf(guest)} not running`);
    const [command, ...args] = line;
    const child = spawn(command, args, { stdio: 'inherit', env: { ...process.env, PATH: SYSTEM_PATH } });
    const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null];
    context.exitCode = code ?? 128 + (signal === null ? 0 : constants.signals[signal]);
  };
  program
    .command('enter')
    .description('open a shell in a running container')
    .addArgument(vmidArgument())
    .action((vmid: number) => inside(vmid, attachCommand(folder, vmid)));
  program
    .command('exec')
    .description('run a command in a running container')
    .addArgument(vmidArgument())
    .argument('<command...>', 'command and its arguments')
    .passThroughOptions()
    .allowUnknownOption()
    .action((vmid: number, command: readonly string[]) => {
      const typed = command[0] === '--' ? command.slice(1) : command;
      return inside(vmid, lxcCommand(folder, 'attach', vmid, '--clear-env', '--keep-var', 'TERM', '--', ...typed));
    });
  program
    .command('console')
    .description('open the console of a running container; press Ctrl+A, then Q to exit')
    .addArgument(vmidArgument())
    .option('--escape <key>', 'escape key; press it, then Q, to exit the console', '^a')
    .action((vmid: number, { escape }: { readonly escape: string }) =>
      inside(vmid, lxcCommand(folder, 'console', vmid, '-t', '0', '-e', escape)),
    );
}

function addFileCommands(program: Command, context: GuestContext): void {
  for (const way of ['push', 'pull'] as const) {
    const [from, to] = way === 'push' ? ['on this node', 'in the container'] : ['in the container', 'on this node'];
    program
      .command(way)
      .description(`copy a file ${way === 'push' ? 'into' : 'out of'} a running container`)
      .addArgument(vmidArgument())
      .argument('<file>', `source path ${from}`)
      .argument('<destination>', `destination path ${to}`)
      .option('--user <user>', `file owner ${to}, as a name or UID`)
      .option('--group <group>', `file group ${to}, as a name or GID`)
      .option('--perms <mode>', 'file permissions in octal, such as 0600')
      .action(async (vmid: number, file: string, destination: string, typed: Partial<TransferRequest>) => {
        const [outside, inside] = way === 'push' ? [file, destination] : [destination, file];
        const guest = await context.own('container', vmid);
        await transferFile(context.ports, guest, way, { ...typed, outside: resolve(outside), inside }, context.watcher);
      });
  }
}
