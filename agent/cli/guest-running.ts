/** The commands of qm and pct that start, stop and migrate guests. */
import { Option, type Command } from 'commander';
import type { GuestFile, GuestKind } from '../guests/guest-files.ts';
import { migrateHaAware, startHaAware, stopHaAware } from '../guests/ha/ha-aware.ts';
import { nameOf } from '../guests/start/start-guest.ts';
import { flag, notes, type GuestContext } from './guest-context.ts';
import { localGuests, skipLock, vmidArgument, type LockOption } from './guest-reading.ts';
import { wholeNumberFrom } from './pvecm-context.ts';

export function addRunningCommands(program: Command, context: GuestContext, kind: GuestKind): void {
  const { node, ports, watcher } = context;
  /** Carries out the work, and records it in the log of tasks. */
  const task = async (what: string, vmid: number, work: (guest: GuestFile) => Promise<unknown>): Promise<void> => {
    const guest = await context.own(kind, vmid);
    const title = `${what} ${nameOf(guest)}`;
    await node.tasks.record({ kind: `${what.toLowerCase().replaceAll(' ', '-')}-guest`, title }, watcher, () =>
      work(guest),
    );
  };
  const needRunning = async ({ vmid }: GuestFile): Promise<void> => {
    if (!(await localGuests(context, kind)).has(vmid)) throw new Error(`${nameOf({ kind, vmid })} not running`);
  };
  program
    .command('start')
    .description('start a guest')
    .addArgument(vmidArgument())
    .addOption(skipLock())
    .action((vmid: number, options: LockOption) =>
      task('Start', vmid, async (guest) =>
        notes(await startHaAware(ports, guest, { skipLock: options.skiplock === true })),
      ),
    );
  const timeout = (): Option => new Option('--timeout <seconds>', 'wait at most so long').argParser(wholeNumberFrom(0));
  const keepActive = (): Option => flag('keepActive', 'storages always stay mounted').hideHelp();
  interface StopTyped extends LockOption {
    readonly timeout?: number;
    readonly forceStop?: boolean;
  }
  program
    .command('shutdown')
    .description('shut a guest down')
    .addArgument(vmidArgument())
    .addOption(timeout())
    .addOption(flag('forceStop', 'end it when that time is over'))
    .addOption(keepActive())
    .addOption(skipLock())
    .action((vmid: number, { forceStop = false, timeout: withinS }: StopTyped) =>
      task('Shut down', vmid, (guest) =>
        stopHaAware(ports, guest, { force: forceStop, ...(withinS !== undefined && { withinS }) }),
      ),
    );
  program
    .command('stop')
    .description('end a guest at once, as if its power were cut')
    .addArgument(vmidArgument())
    .addOption(timeout())
    .addOption(skipLock())
    .addOption(keepActive())
    .addOption(flag('overrule-shutdown', 'a stop always overrules a shutdown').hideHelp())
    .action((vmid: number) => task('Stop', vmid, (guest) => stopHaAware(ports, guest, { atOnce: true })));
  program
    .command('reboot')
    .description('shut a guest down and start it again, with its present options')
    .addArgument(vmidArgument())
    .addOption(timeout())
    .action((vmid: number, { timeout: withinS }: StopTyped) =>
      task('Reboot', vmid, async (guest) => {
        await needRunning(guest);
        await stopHaAware(ports, guest, withinS === undefined ? {} : { withinS });
        notes(await startHaAware(ports, await context.own(kind, vmid)));
      }),
    );
  for (const [name, description, what] of [
    ['suspend', 'pause a guest; its memory stays', 'Suspend'],
    ['resume', 'let a paused guest go on', 'Resume'],
  ] as const)
    program
      .command(name)
      .description(description)
      .addArgument(vmidArgument())
      .addOption(skipLock())
      .action((vmid: number) =>
        task(what, vmid, async (guest) => {
          await needRunning(guest);
          await ports.runners[kind][name === 'suspend' ? 'pause' : 'resume'](vmid);
        }),
      );
  interface MigrateOptions {
    readonly online?: boolean;
    readonly restart?: boolean;
    readonly targetstorage?: string;
    readonly targetStorage?: string;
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
      // "1" means the storages of the same names (qm(1)).
      const storage = targetstorage === undefined || targetstorage === '1' ? null : targetstorage;
      await migrateHaAware(ports, guest, { target, online, storage, network: typed.migration_network }, watcher);
    });
}
