/** The commands of qm and pct that start, stop and migrate guests. */
import { Option, type Command } from 'commander';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import { powerGuest, type PowerRequest } from '../../guests/power/power-guest.ts';
import { nameOf } from '../../guests/guest-files.ts';
import { migrateHaAware } from '../../guests/ha/ha-aware.ts';
import { wholeNumberFrom } from '../pvecm-context.ts';
import type { Watcher } from '../../core/procedure.ts';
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
  const timeout = (meaning = 'maximum time to wait'): Option =>
    new Option('--timeout <seconds>', meaning).argParser(wholeNumberFrom(0));
  const keepActive = (): Option => flag('keepActive', 'ignored: storage always stays mounted').hideHelp();
  power('start', 'start a guest').addOption(skipLock());
  power('shutdown', 'shut down a guest cleanly')
    .addOption(timeout())
    .addOption(flag('forceStop', 'stop the guest if the timeout expires'))
    .addOption(keepActive())
    .addOption(skipLock());
  power('stop', 'stop a guest immediately, like pulling the power plug')
    .addOption(timeout('maximum time to wait for another operation on the guest'))
    .addOption(skipLock())
    .addOption(keepActive())
    .addOption(flag('overrule-shutdown', 'set to 0 to wait for a shutdown in progress instead of overriding it'));
  power('reboot', 'shut down and restart a guest, applying pending changes').addOption(timeout());
  if (kind === 'vm') power('reset', 'reset a virtual machine, like pressing its reset button').addOption(skipLock());
  power('suspend', 'pause a guest, keeping its state in memory').addOption(skipLock());
  power('resume', 'resume a paused guest').addOption(skipLock());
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
    .argument('<node>', 'target node')
    .addOption(
      kind === 'vm'
        ? flag('online', 'use live migration for a running VM')
        : flag('restart', 'stop a running container and restart it on the target node'),
    )
    .option('--targetstorage <storage>', 'storage for the disks on the target node')
    .addOption(new Option('--target-storage <storage>', 'alias for --targetstorage').hideHelp())
    .addOption(flag('with-local-disks', 'accepted for compatibility: local disks are always copied'))
    .option('--migration_network <cidr>', 'network for migration traffic; overrides datacenter.cfg')
    .addOption(new Option('--migration_type <type>', 'migration always uses SSH').choices(['secure']).hideHelp())
    .addOption(new Option('--bwlimit <kib>', 'bandwidth limits are not supported').choices(['0']).hideHelp())
    .action(async (vmid: number, target: string, typed: MigrateOptions) => {
      const { online = false, restart = false, targetstorage = typed.targetStorage } = typed;
      const guest = await context.own(kind, vmid);
      const isRunning = (await localGuests(context, kind)).has(vmid);
      if (kind === 'container' && isRunning && !restart)
        throw new Error(`${nameOf(guest)} is running, and containers cannot be migrated live: use --restart`);
      noteUnused({ 'with-local-disks 0': typed.withLocalDisks === false }, 'local disks are always copied');
      // "1" means the storages of the same names (qm(1)).
      const storage = targetstorage === undefined || targetstorage === '1' ? null : targetstorage;
      await migrateHaAware(ports, guest, { target, online, storage, network: typed.migration_network }, watcher);
    });
}
