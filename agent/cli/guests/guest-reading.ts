/** The commands of qm and pct that print settings and states, and change nothing. */
import { type Option, Argument, type Command } from 'commander';
import { readGuest } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile, GuestKind } from '../../core/guests/conf/guest-file.ts';
import { pendingOptions, pendingText, type PendingOption } from '../../core/guests/conf/pending.ts';
import { findSnapshot } from '../../core/guests/conf/snapshots.ts';
import { guestFiles } from '../../guests/guest-files.ts';
import type { LocalGuest } from '../../guests/guest-runner.ts';
import { ok } from '../../core/result.ts';
import { answerIn, flag, formatOption, guestNumber, type FormatOption, type GuestContext } from './guest-context.ts';
import { configText, configValues, containerTable, listed, stateWord, vmTable } from './guest-output.ts';
import { print } from '../terminal.ts';

export const vmidArgument = (): Argument => new Argument('<vmid>', 'guest ID').argParser(guestNumber);

export interface LockOption {
  readonly skiplock?: boolean;
}
export const skipLock = (): Option => flag('skiplock', "ignore the guest's lock");

/** The guests of this kind that run or are paused here. There are none where the programs for them are missing. */
export async function localGuests({ ports }: GuestContext, kind: GuestKind): Promise<ReadonlyMap<number, LocalGuest>> {
  const runner = ports.runners[kind];
  const found = runner.whyNot() === null ? await runner.list() : [];
  return new Map(found.filter(({ state }) => state !== 'off').map((one) => [one.vmid, one]));
}

export async function pendingOf(context: GuestContext, kind: GuestKind, vmid: number): Promise<PendingOption[]> {
  const guest = await context.own(kind, vmid);
  const started = (await localGuests(context, kind)).has(vmid)
    ? await context.ports.runners[kind].startedFile(vmid)
    : null;
  return pendingOptions(guest.conf, started === null ? null : readGuest(started));
}

export function addReadingCommands(program: Command, context: GuestContext, kind: GuestKind): void {
  const { node } = context;
  program
    .command('list')
    .description('list the guests on this node')
    .addOption(flag('full', 'ignored; accepted for compatibility'))
    .addOption(formatOption())
    .action(async (options: FormatOption) => {
      const files = (await guestFiles(node.tree, node.hostname)).filter((one) => one.kind === kind);
      const local = files.length === 0 ? new Map<number, LocalGuest>() : await localGuests(context, kind);
      const guests = files.map((one) => listed(one, local.get(one.vmid)));
      answerIn(options, guests, kind === 'vm' ? vmTable(guests) : containerTable(guests));
    });
  program
    .command('config')
    .description("show a guest's configuration")
    .addArgument(vmidArgument())
    .addOption(flag('current', 'show current values instead of pending ones'))
    .option('--snapshot <name>', 'show the configuration of this snapshot')
    .addOption(formatOption())
    .action(
      async (vmid: number, options: FormatOption & { readonly snapshot?: string; readonly current?: boolean }) => {
        const guest = await context.own(kind, vmid);
        const { current = false, snapshot } = options;
        const inForce = async (): Promise<Pick<GuestFile, 'conf'>> => {
          const values = await pendingOf(context, kind, vmid);
          const entries = values.flatMap(({ key, value }) => (value === undefined ? [] : [[key, value] as const]));
          return { conf: { ...guest.conf, options: new Map(entries) } };
        };
        const shown =
          snapshot === undefined ? ok(current ? await inForce() : guest) : findSnapshot(guest.text, snapshot);
        if (!shown.ok) throw new Error(shown.error);
        answerIn(options, configValues(shown.value), configText(shown.value));
      },
    );
  program
    .command('pending')
    .description('show current values (cur) and changes pending until the next start (new, del)')
    .addArgument(vmidArgument())
    .addOption(formatOption())
    .action(async (vmid: number, options: FormatOption) => {
      const values = await pendingOf(context, kind, vmid);
      answerIn(options, values, pendingText(values));
    });
  program
    .command('status')
    .description('show whether a guest is running')
    .addArgument(vmidArgument())
    .addOption(flag('verbose', 'show details'))
    .action(async (vmid: number, { verbose = false }: { readonly verbose?: boolean }) => {
      const guest = await context.own(kind, vmid);
      const local = (await localGuests(context, kind)).get(vmid);
      const more = Object.entries(listed(guest, local)).filter(([, value]) => value !== '');
      print(
        verbose
          ? more
              .sort(([a], [b]) => (a < b ? -1 : 1))
              .map(([key, value]) => `${key}: ${String(value)}\n`)
              .join('')
          : `status: ${stateWord(local)}\n`,
      );
    });
}
