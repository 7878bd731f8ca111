/** Runs `pvecm` with all of its commands or with one, and turns a failure into its exit code. */
import { Command, CommanderError } from 'commander';
import type { NodeLayout } from '../os/layout.ts';
import { messageOf } from '../core/result.ts';
import { EXIT_USAGE, NotInCluster, openContext, type PvecmContext } from './pvecm-context.ts';
import { complain } from './terminal.ts';

export async function runPvecm(
  args: string[],
  layout: NodeLayout,
  build: (context: PvecmContext) => Command,
): Promise<number> {
  const interrupted = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => interrupted.abort());
  await using context = openContext(layout, interrupted.signal);
  try {
    await build(context).parseAsync(args.map(longOption), { from: 'user' });
    return context.exitCode;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : EXIT_USAGE;
    complain(`pvecm: ${messageOf(error)}\n`);
    return error instanceof NotInCluster ? EXIT_USAGE : 1;
  }
}

/** Proxmox VE's tools take long options with one dash too: -ring0_addr. */
export const longOption = (arg: string): string => (/^-[a-z][a-z0-9_-]+(=|$)/.test(arg) ? `-${arg}` : arg);

export const emptyPvecm = (): Command =>
  new Command('pvecm')
    .description('create and manage a Corosync cluster')
    .exitOverride()
    .configureOutput({ writeErr: complain });
