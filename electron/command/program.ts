/** The subcommands of `ringmaster`, with their options. */
import { Command } from 'commander';
import { addAcknowledgeCommand } from './acknowledge.ts';
import { addApplyCommand } from './apply.ts';
import { addCheckCommand } from './check.ts';
import { addDrillCommand } from './drill.ts';
import { addMayStopCommand } from './may-stop.ts';
import { addMonitoringKeyCommand } from './monitoring-key.ts';
import { progress } from './output.ts';
import { addPlanCommand } from './plan.ts';
import { addShutdownCommands } from './shutdown.ts';
import { addWatchCommand } from './watch/watch.ts';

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
