/** The `ringmaster` command without a window. README.md says how to add a subcommand. */
import { constants } from 'node:os';
import { CommanderError } from 'commander';
import { messageOf } from '../../agent/core/result.ts';
import type { LoginOptions } from './options.ts';
import { EXIT, flushOutput, progress } from './output.ts';
import { createProgram } from './program.ts';

async function main(): Promise<void> {
  let printDamage: (() => void) | undefined;
  try {
    const program = createProgram().hook('preAction', async (_, command) => {
      const { findSettingsFolder } = await import('./back-end.ts');
      const { followDamage } = await import('./damaged-settings.ts');
      printDamage = followDamage(findSettingsFolder(command.opts<LoginOptions>().settings), command.name() === 'check');
    });
    await program.parseAsync();
  } catch (error) {
    if (!(error instanceof CommanderError)) progress(`ringmaster: ${messageOf(error)}`);
    process.exitCode = error instanceof CommanderError && error.exitCode === 0 ? EXIT.ok : EXIT.unknown;
  }
  await flushOutput();
  printDamage?.();
  await flushOutput();
  // A login to a host that does not answer would keep the process alive.
  process.exit();
}

// A reader that has closed its pipe must not end an apply halfway.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
// The default action would leave the temporary files. A subcommand that listens too decides by itself.
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
  process.on(name, () => process.listenerCount(name) === 1 && process.exit(128 + constants.signals[name]));
// Node's own exit code would be 1, which means WARNING.
process.on('uncaughtException', (error) => {
  progress(`ringmaster: ${error.stack ?? messageOf(error)}`);
  process.exit(EXIT.unknown);
});
void main();
