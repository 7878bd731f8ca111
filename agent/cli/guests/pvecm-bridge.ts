/** `pvecm bridge`: makes the bridge for guests on the nodes, on trial. */
import { InvalidArgumentError, type Command } from 'commander';
import type { BridgePlan, NodeBridgePlan } from '../../changes/bridge/bridge-requests.ts';
import { chosenIn, createBridge, planBridge, TRIAL_S } from '../../changes/bridge/create-bridge.ts';
import { nameOf } from '../../changes/bridge/reach-node.ts';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { authorOf } from '../../node/node.ts';
import { nodeLayout } from '../../os/layout.ts';
import { answer, jsonOption, wholeNumberFrom, type JsonOption, type PvecmContext } from '../pvecm-context.ts';

interface Options extends JsonOption {
  readonly card?: readonly string[];
  readonly dryRun?: boolean;
  readonly confirmWithin: number;
}

function addCard(typed: string, earlier: readonly string[] = []): string[] {
  if (!/^([^=\s]+=)?[^=\s]+$/.test(typed)) throw new InvalidArgumentError('It must be CARD or NODE=CARD.');
  const nodeIn = (one: string): string => one.slice(0, one.indexOf('=') + 1);
  if (earlier.some((one) => nodeIn(one) === nodeIn(typed)))
    throw new InvalidArgumentError('Specify only one NIC per node.');
  return [...earlier, typed];
}

/** A card without a node counts for all nodes that have none of their own. */
function cardsByNode(typed: readonly string[], nodes: readonly string[]): Record<string, string> {
  const usual = typed.find((one) => !one.includes('='));
  const own = typed.filter((one) => one.includes('=')).map((one) => one.split('='));
  return Object.fromEntries([...(usual === undefined ? [] : nodes.map((node) => [node, usual])), ...own]);
}

function nodeText(
  { card, cards, files, node, reason, state }: NodeBridgePlan,
  bridge: string,
  withFiles: boolean,
): string {
  const printed = files.map(({ path, text }) => `\n--- ${node}: ${path}\n${text}`).join('');
  if (state === 'present') return `${node} has ${bridge}.\n`;
  if (state === 'refused') return `${bridge} cannot be created on ${node}: ${reason}.\n`;
  if (state === 'by-hand')
    return `${node} was not changed: ${reason}. Compare the following files with the current settings of ${card}, then create the files manually:\n${printed}\n`;
  if (withFiles) return `On ${node}, ${bridge} would be created on ${card} with these files:\n${printed}\n`;
  const choices = cards.map(({ addresses, name }) => `  ${name.padEnd(16)}${addresses.join(', ') || 'no address'}\n`);
  return `${node} does not have ${bridge}. Available NICs:\n${choices.join('')}`;
}

function offerText({ bridge, nodes }: BridgePlan): string {
  const possible = nodes.filter(({ state }) => state === 'possible');
  const [first] = possible;
  if (first === undefined) return '';
  const isSame = nodes.every(({ card, state }) => state === 'present' || (state === 'possible' && card === first.card));
  const cards = isSame ? [first.card] : possible.map(({ card, node }) => `${node}=${card}`);
  return `To create it, with automatic rollback: pvecm bridge ${bridge} ${cards.map((card) => `--card ${card}`).join(' ')}\n`;
}

export function addBridgeCommand(program: Command, context: PvecmContext): void {
  program
    .command('bridge')
    .description('create a guest bridge on all nodes, with automatic rollback; without --card, list the NICs')
    .argument('[name]', 'bridge name', 'vmbr0')
    .option('--card <[node=]card>', 'NIC to use as the bridge port, on all nodes or on one (repeatable)', addCard)
    .option('--dry-run', 'print the network configuration files without changing anything')
    .option(
      '--confirm-within <seconds>',
      'roll back the change on any node that is not reachable within this time',
      wholeNumberFrom(TRIAL_S.least, TRIAL_S.most),
      TRIAL_S.usual,
    )
    .addOption(jsonOption)
    .action(async (bridge: string, options: Options) => {
      const { card = [], confirmWithin: withinS, dryRun = false } = options;
      const { node } = context;
      const { members } = await context.clusterStatus();
      const order = { bridge, cards: cardsByNode(card, members.map(nameOf)), withinS };
      const changes = card.length > 0 && !dryRun;
      const plan = changes
        ? await createBridge(node, nodeLayout(), { order, author: authorOf(node) }, context.watcher(options))
        : await planBridge(node, nodeLayout(), order);
      const shown = plan.nodes.filter((one) => card.length === 0 || Object.hasOwn(order.cards, one.node));
      const notes = changes
        ? []
        : [...answerLines(plan.dependents), ...plan.warnings, ...(plan.refusal === null ? [] : [plan.refusal])];
      const text = [
        ...shown.map((one) => nodeText(one, bridge, dryRun)),
        ...notes.map((note) => `${note}\n`),
        card.length === 0 ? offerText(plan) : '',
      ];
      answer(options, plan, text.join(''));
      const isLeft = chosenIn(plan, order, 'by-hand').length + chosenIn(plan, order, 'refused').length > 0;
      if (isLeft || (dryRun && plan.refusal !== null)) context.exitCode = 1;
    });
}
