/** `pvecm may-stop`: tells whether this node may be switched off now, and what would stop with it. */
import type { Command } from 'commander';
import { nodeNamed } from '../conf/named-node.ts';
import { answerText, mayStop } from '../may-stop/may-stop.ts';
import { messageOf } from '../result.ts';
import { visibleText } from '../visible-text.ts';
import { manual } from './manual.ts';
import { printedAnswer } from './printed-findings.ts';
import { answer, downError, EXIT_USAGE, jsonOption, type JsonOption, type PvecmContext } from './pvecm-context.ts';
import { readStopFacts } from './stop-facts.ts';
import { complain } from './terminal.ts';

export function addMayStopCommand(program: Command, context: PvecmContext): void {
  const command = program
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
  manual(command, {
    Notes: [
      'It looks at the votes that remain, the witness, the links, changes that are under way, the guests of the node, their disks and the memory of the other nodes. Where Pacemaker runs, its own simulation says what it would do: crm_simulate(8). Nothing is changed.',
      'The node is expected to stop in order, as "systemctl poweroff" does. The app gives the same answer in the menu of a node.',
    ],
    'Exit codes': [
      ['0', 'Yes, also when guests stop with it.'],
      ['1', 'No.'],
      ['2', 'The command line is wrong, or it cannot be said; the reason is on standard error.'],
    ],
    Examples: [['pvecm may-stop pve2 && ssh pve2 systemctl poweroff', '']],
  });
}
