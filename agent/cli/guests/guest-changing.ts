/** The commands of qm and pct that change guests and their disks. */
import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { Option, type Command } from 'commander';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import { changeGuestOptions, unlockGuest } from '../../guests/options/change-options.ts';
import { destroyGuest } from '../../guests/deletion/destroy-guest.ts';
import { resizeDisk } from '../../guests/disks/resize-disk.ts';
import { typedEntries } from '../../core/guests/conf/guest-options.ts';
import { wordsOf } from '../../core/guests/conf/tables/checks.ts';
import { SWITCH } from '../../core/guests/conf/tables/table.ts';
import { fullName } from '../manual/add-help.ts';
import { readSavedText } from '../../os/saved-text.ts';
import { askPassword } from '../../os/ask-password.ts';
import { flag, notes, noteUnused, type GuestContext } from './guest-context.ts';
import { skipLock, vmidArgument, type LockOption } from './guest-reading.ts';

/** Adds --net0, --net1 and so on. The help shows the first of each kind, and only options that have an effect. */
export function addGuestOptions(command: Command, kind: GuestKind): Command {
  const shown = new Set<object>();
  for (const [name, entry] of typedEntries(kind)) {
    const { count, handling, meaning, value = 'value' } = entry;
    const stem = name.replace(/[0-9]+$/, '');
    const more = count === undefined ? '' : `; also ${stem}1 to ${stem}${count - 1}`;
    const isHidden = shown.has(entry) || handling === 'named' || handling === 'refused';
    // Proxmox VE takes a switch without a value for 1, and asks for a password without one.
    const argument = value === SWITCH.value || name === 'cipassword' ? `[${value}]` : `<${value}>`;
    command.addOption(new Option(`--${name} ${argument}`, `${meaning}${more}`).hideHelp(isHidden));
    shown.add(entry);
  }
  return command;
}

/** The options of the guest that a person has typed. */
export async function typedIn(command: Command, kind: GuestKind): Promise<Readonly<Record<string, string>>> {
  const typed = command.opts<Readonly<Record<string, string | true>>>();
  const known = typedEntries(kind);
  const options: Record<string, string> = {};
  for (const option of command.options) {
    const name = option.name();
    const value = typed[option.attributeName()];
    if (value === undefined || !known.has(name)) continue;
    if (value === true) options[name] = name === 'cipassword' ? await askedPassword() : '1';
    else options[name] = name === 'sshkeys' ? keysInFile(value) : value;
  }
  return options;
}

export function addChangingCommands(program: Command, context: GuestContext, kind: GuestKind): void {
  const { node, ports, watcher } = context;
  interface SetTyped extends LockOption {
    readonly delete?: string;
    readonly digest?: string;
    readonly force?: boolean;
  }
  const set = program
    .command('set')
    .description("change a guest's options")
    .addArgument(vmidArgument())
    .option('--delete <options>', 'options to remove; a detached disk is kept as unusedN')
    .addOption(flag('force', 'ignored; accepted for compatibility').hideHelp())
    .option('--digest <digest>', 'make the change only if the configuration file has this SHA-1 digest')
    .addOption(skipLock())
    .action(async (vmid: number, { delete: names = '', digest, force, skiplock = false }: SetTyped) => {
      const guest = await context.own(kind, vmid);
      const isSeen = digest === createHash('sha1').update(guest.text).digest('hex');
      const seen = digest === undefined ? {} : { seen: isSeen ? guest.text : '' };
      const change = { set: await typedIn(set, kind), remove: wordsOf(names), skipLock: skiplock, ...seen };
      if (Object.keys(change.set).length + change.remove.length === 0) throw new Error('no options specified');
      noteUnused({ force }, 'the disk of a removed drive is kept as unusedN; use --delete unusedN to delete it');
      notes(await changeGuestOptions(node, ports, guest, change, watcher));
    });
  addGuestOptions(set, kind);
  interface DestroyTyped extends LockOption {
    readonly purge?: boolean;
    readonly force?: boolean;
    readonly destroyUnreferencedDisks?: boolean;
    readonly withSnapshots?: boolean;
  }
  const destroy = program
    .command('destroy')
    .description('destroy a guest and its disks')
    .addArgument(vmidArgument())
    .addOption(flag('purge', 'also remove the guest from backup jobs'))
    .addOption(
      flag('destroy-unreferenced-disks', 'also delete disks with this VMID that the configuration does not reference'),
    )
    .addOption(flag('force', 'destroy the container even if it is running').hideHelp(kind === 'vm'))
    .addOption(skipLock())
    .action(async (vmid: number, { destroyUnreferencedDisks, force, purge, skiplock, withSnapshots }: DestroyTyped) => {
      const request = {
        purge: purge === true,
        force: force === true,
        skipLock: skiplock === true,
        unreferenced: destroyUnreferencedDisks === true,
        withSnapshots: withSnapshots === true,
      };
      await destroyGuest(ports, await context.own(kind, vmid), request, watcher);
    });
  if (kind === 'vm') destroy.addOption(flag('with-snapshots', 'also delete its snapshots; required if the VM has any'));
  program
    .command('unlock')
    .description('remove the lock left by an interrupted operation')
    .addArgument(vmidArgument())
    .action(async (vmid: number) => unlockGuest(ports, await context.own(kind, vmid), watcher));
  addResizeCommand(program, context, kind);
}

export function addResizeCommand(program: Command, context: GuestContext, kind: GuestKind): void {
  const { ports, watcher } = context;
  program
    .command('resize')
    .description('enlarge a disk')
    .addArgument(vmidArgument())
    .argument('<disk>', 'disk to resize, such as scsi0 or rootfs')
    .argument('<size>', 'new size such as 40G, or an increase such as +8G')
    .addOption(skipLock())
    .action(async (vmid: number, slot: string, size: string, { skiplock = false }: LockOption) => {
      await resizeDisk(ports, await context.own(kind, vmid), { slot, size, skipLock: skiplock }, watcher);
    });
}

/** Adds commands of Proxmox VE that do not exist here, with an error that says so. */
export function addUnsupported(program: Command, names: readonly string[]): void {
  for (const name of names)
    program
      .command(name, { hidden: true })
      .argument('[arguments...]')
      .allowUnknownOption()
      .action(() => {
        throw new Error(`${fullName(program)} ${name} is not supported here, and nothing was changed`);
      });
}

const MAX_KEYS_BYTES = 256 * 1024;

function keysInFile(file: string): string {
  if (file.length > 4096 || /^(?:ssh|ecdsa)-\S+ AAAA/.test(file))
    throw new Error('sshkeys: specify the file that contains the keys, not the key itself');
  const facts = statSync(file, { throwIfNoEntry: false });
  if (facts === undefined) throw new Error(`sshkeys: there is no file ${file}`);
  if (facts.isDirectory() || facts.size > MAX_KEYS_BYTES)
    throw new Error(`sshkeys: ${file} must be a file of at most 256 KiB`);
  return readSavedText(file);
}

/** `--cipassword` without a value asks for it. */
async function askedPassword(): Promise<string> {
  const password = await askPassword('New cloud-init user password: ');
  if (password === null) throw new Error('cipassword: no value was given, and there is no terminal to prompt for one');
  if ((await askPassword('Repeat password: ')) !== password) throw new Error('passwords do not match');
  return password;
}
