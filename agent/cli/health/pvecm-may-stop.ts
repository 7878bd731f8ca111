/** `pvecm may-stop`: tells whether this node may be switched off now, and what would stop with it. */
import type { Command } from 'commander';
import { nodeNamed } from '../../conf/named-node.ts';
import { answerText, mayStop } from '../../may-stop/may-stop.ts';
import { messageOf } from '../../result.ts';
import { visibleText } from '../../visible-text.ts';
import { printedAnswer } from './printed-findings.ts';
import { answer, downError, EXIT_USAGE, jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { readStopFacts } from './stop-facts.ts';
import { complain } from '../terminal.ts';

export function addMayStopCommand(program: Command, context: PvecmContext): void {
  program
    .command('may-stop <node>')
    .description('say whether a node may be switched off now, and what stops with it')
    .addOption(jsonOption)
    .action(async (wanted: string, options: JsonOption) => {
      try {
        const state = await context.look();
        if (state.status.state.kind !== 'operational') throw downError(state);
        const found = nodeNamed(state.status.members, wanted);
        if (!found.ok) throw new Error(found.error);
        const { name, nodeId } = found.value;
        const said = mayStop(await readStopFacts(context.node, state, found.value));
        answer(
          options,
          { node: name ?? `node ${nodeId}`, nodeId, ...printedAnswer(said) },
          visibleText(answerText(said)),
        );
        if (said.answer === 'no') context.exitCode = 1;
      } catch (error) {
        complain(`pvecm: ${messageOf(error)}\n`);
        context.exitCode = EXIT_USAGE;
      }
    });
}
