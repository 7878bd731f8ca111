/** Formats a remedy for a terminal. Each command has a line of its own, so that it can be pasted. Pure. */
import { listed } from '../../conf/named-node.ts';
import { withoutFullStop } from '../../typography.ts';
import { NOT_LASTING, remedyText, type FixStep, type Remedy } from '../finding.ts';

/** A sentence, and the commands that it introduces. */
export interface Instruction {
  readonly text: string;
  readonly commands?: readonly string[];
}

export const formatInstruction = ({ commands = [], text }: Instruction): string[] =>
  commands.length === 0 ? [text] : [`${withoutFullStop(text)}:`, ...commands.map((command) => `    ${command}`)];

/** The same for a place that has one paragraph. */
export const joinInstructions = (instructions: readonly Instruction[]): string =>
  instructions.map(remedyText).join(' ');

function groupAdjacent<Item>(items: readonly Item[], keyOf: (item: Item) => string): [Item, ...Item[]][] {
  const groups: [Item, ...Item[]][] = [];
  for (const item of items) {
    const last = groups.at(-1);
    if (last !== undefined && keyOf(last[0]) === keyOf(item)) last.push(item);
    else groups.push([item]);
  }
  return groups;
}

/** Keeps the order of the steps. Nodes that run the same commands one after the other share an instruction. */
function groupSteps(steps: readonly FixStep[]): Instruction[] {
  const turns = groupAdjacent(steps, ({ node }) => node).map((own) => ({
    node: own[0].node,
    commands: own.map(({ command }) => command),
  }));
  return groupAdjacent(turns, ({ commands }) => JSON.stringify(commands)).map((same) => ({
    text: `On ${listed(same.map(({ node }) => node))}`,
    commands: same[0].commands,
  }));
}

/** `label` precedes the next step. */
export function listInstructions(remedy: Remedy, label = ''): Instruction[] {
  const { byHand, command, commands = [], confirmation, doNot, isTemporary, steps = [], text } = remedy;
  return [
    doNot !== undefined && { text: `Caution: ${doNot}` },
    text !== '' && { text: `${label}${text}`, commands: byHand === undefined ? commands : [] },
    byHand !== undefined && { text: `${text === '' ? label : 'By hand: '}${byHand}`, commands },
    command !== undefined && { text: 'For details', commands: [command] },
    confirmation !== undefined && { text: `Confirm this first: ${confirmation}` },
    ...groupSteps(steps),
    isTemporary === true && { text: NOT_LASTING },
  ].filter((instruction) => instruction !== false);
}

export const formatRemedy = (remedy: Remedy | null, label = ''): string[] =>
  remedy === null ? [] : listInstructions(remedy, label).flatMap(formatInstruction);
