/** `pvecm nodes`: the members of the cluster. */
import type { Command } from 'commander';
import { answer, downError, jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { formatAbsent, formatNodes, formatHealthProblem } from '../pvecm-output.ts';

export function addNodesCommand(program: Command, context: PvecmContext): void {
  program
    .command('nodes')
    .description('list the cluster members')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      const seen = await context.look();
      const { status, trouble } = seen;
      if (status.state.kind === 'down') throw downError(seen);
      answer(options, status.members, `${formatNodes(status)}${formatAbsent(status)}${formatHealthProblem(trouble)}`);
    });
}
