/** The commands of qm and pct that start, stop and migrate guests. */
import { Option, type Command } from 'commander';
import { powerGuest, type PowerRequest } from '../../guests/power/power-guest.ts';
import { type GuestKind, nameOf } from '../../guests/guest-files.ts';
import { migrateHaAware } from '../../guests/ha/ha-aware.ts';
import { wholeNumberFrom } from '../pvecm-context.ts';
import type { Watcher } from '../../procedure.ts';
import { flag, notes, noteUnused, type GuestContext } from './guest-context.ts';
import { localGuests, skipLock, vmidArgument, type LockOption } from './guest-reading.ts';

export function addRunningCommands(program: Command, context: GuestContext, kind: GuestKind): void {
  const { ports, watcher } = context;
  interface PowerTyped extends LockOption {
    readonly timeout?: number;
    readonly forceStop?: boolean;
    readonly overruleShutdown?: boolean;
  }
  const power = (operation: PowerRequest['operation'], description: string): Command =>
    program
      .command(operation)
      .description(description)
      .addArgument(vmidArgument())
      .action(async (vmid: number, { forceStop, overruleShutdown, skiplock, timeout }: PowerTyped) => {
        const isPatient = overruleShutdown === false;
        const request = { operation, skipLock: skiplock, timeoutS: timeout, force: forceStop, isPatient };
        // The sentences are the output of its step too, and belong on standard error only.
        const onStep: Watcher['onStep'] = (step) => watcher.onStep({ ...step, output: [] });
        notes(await powerGuest(ports, await context.own(kind, vmid), request, { ...watcher, onStep }));
      });
  const timeout = (meaning = 'wait at most so long'): Option =>
    new Option('--timeout <seconds>', meaning).argParser(wholeNumberFrom(0));
  const keepActive = (): Option => flag('keepActive', 'storages always stay mounted').hideHelp();
  power('start', 'start a guest').addOption(skipLock());
  power('shutdown', 'shut a guest down')
    .addOption(timeout())
    .addOption(flag('forceStop', 'end it when that time is over'))
    .addOption(keepActive())
    .addOption(skipLock());
  power('stop', 'end a guest at once, as if its power were cut')
    .addOption(timeout('wait at most so long for another operation on the guest'))
    .addOption(skipLock())
    .addOption(keepActive())
    .addOption(flag('overrule-shutdown', 'with 0, wait for a shutdown that has begun'));
  power('reboot', 'shut a guest down and start it again, with its present options').addOption(timeout());
  if (kind === 'vm')
    power('reset', 'restart a virtual machine at once, as its reset button does').addOption(skipLock());
  power('suspend', 'pause a guest; its memory stays').addOption(skipLock());
  power('resume', 'let a paused guest go on').addOption(skipLock());
  interface MigrateOptions {
    readonly online?: boolean;
    readonly restart?: boolean;
    readonly targetstorage?: string;
    readonly targetStorage?: string;
    readonly withLocalDisks?: boolean;
    readonly migration_network?: string;
  }
  program
    .command('migrate')
    .description('migrate a guest to another node')
    .addArgument(vmidArgument())
    .argument('<node>', 'name of the other node')
    .addOption(
      kind === 'vm' ? flag('online', 'it runs on meanwhile') : flag('restart', 'stop it here and start it there'),
    )
    .option('--targetstorage <storage>', 'a storage of the other node for the disks')
    .addOption(new Option('--target-storage <storage>', 'the same, as pct of Proxmox VE has it').hideHelp())
    .addOption(flag('with-local-disks', 'local disks are always copied'))
    .option('--migration_network <cidr>', "the network for the guest's data, in place of that in datacenter.cfg")
    .addOption(
      new Option('--migration_type <type>', 'a migration always goes through SSH').choices(['secure']).hideHelp(),
    )
    .addOption(new Option('--bwlimit <kib>', 'a migration has no limit of speed').choices(['0']).hideHelp())
    .action(async (vmid: number, target: string, typed: MigrateOptions) => {
      const { online = false, restart = false, targetstorage = typed.targetStorage } = typed;
      const guest = await context.own(kind, vmid);
      const isRunning = (await localGuests(context, kind)).has(vmid);
      if (kind === 'container' && isRunning && !restart)
        throw new Error(`${nameOf(guest)} runs, and a container cannot migrate while it does: use --restart`);
      noteUnused({ 'with-local-disks 0': typed.withLocalDisks === false }, 'local disks are always copied');
      // "1" means the storages of the same names (qm(1)).
      const storage = targetstorage === undefined || targetstorage === '1' ? null : targetstorage;
      await migrateHaAware(ports, guest, { target, online, storage, network: typed.migration_network }, watcher);
    });
}
