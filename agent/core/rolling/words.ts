/** The plan and the state of a run as text. Pure. */
import { listed } from '../conf/named-node.ts';
import { quote } from '../shell-word.ts';
import { ledgerOf, lostIn } from './ledger.ts';
import type { Placement } from './placement.ts';
import type { PlannedNode, RollingPlan } from './plan.ts';
import { resultLines } from './result.ts';
import { choicesOf, idsOf, type Choice, type Run, type Turn } from './run.ts';

export function titleOf({ kind, nodes }: { kind: Run['kind']; nodes: readonly { readonly name: string }[] }): string {
  const names = listed(nodes.map(({ name }) => name));
  return `${kind === 'update' ? 'Update and reboot' : 'Reboot'} ${names}${nodes.length > 1 ? ', one at a time' : ''}`;
}

function placeWords({ byHa, copiesDisks, name, orTargets = [], target, way }: Placement): string {
  if (way === 'shut-down') return `${name} will be shut down and started again afterward.`;
  const how = `${way === 'live' ? 'live' : 'with a restart'}${copiesDisks ? ', with a copy of its disks,' : ''}`;
  return `${byHa ? `HA moves ${name}` : `${name} migrates`} ${how} to ${[target, ...orTargets].join(' or ')}, and back again afterwards.`;
}

export const turnWords = ({ guests, haSteps, notes }: PlannedNode): string[] => [
  ...guests.map(placeWords),
  ...haSteps,
  ...notes,
];

const nodeLines = (node: PlannedNode, index: number): string[] => [
  `${index + 1}. ${node.name}`,
  ...turnWords(node).map((line) => `   ${line}`),
];

export function planText(plan: RollingPlan): string {
  const { known, nodes, obstacles, skipped, stuck } = plan;
  const section = (title: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : [title, ...lines, ''];
  const stuckLines = stuck.flatMap(({ choices, chosen, id, isInterrupted, name, node, reason }) => {
    const flag = (choice: string): string => (choice === 'skip-node' ? `--skip ${node}` : `--${choice} ${id}`);
    const decision = chosen === null ? `Choose: ${choices.map(flag).join(', or ')}` : `Chosen: ${flag(chosen)}`;
    return [`  ${name} ${isInterrupted === true ? 'while draining' : 'on'} ${node}: ${reason}`, `    ${decision}`];
  });
  const { objections } = plan;
  const isObjection = (line: string): boolean => objections.some(({ text }) => text === line);
  const objectionLines = objections.flatMap(({ key, text }) => [
    `  ${text}`,
    `    ${obstacles.includes(text) ? 'Fix it, or choose' : 'Chosen'}: --accept ${key}`,
  ]);
  const indented = (lines: readonly string[]): string[] => [...new Set(lines)].map((line) => `  ${line}`);
  return [
    ...section('These cannot be migrated automatically:', stuckLines),
    ...section('These need your confirmation:', objectionLines),
    ...section('Maintenance cannot start:', indented(obstacles.filter((line) => !isObjection(line)))),
    ...section(`${titleOf(plan)}:`, nodes.flatMap(nodeLines)),
    ...(skipped.length === 0 ? [] : [`Skipped: ${listed(skipped)}.`, '']),
    ...section('These existing problems are ignored:', indented(known.map(({ text }) => text))),
  ].join('\n');
}

const PHASES: Readonly<Record<Turn['phase'], string>> = {
  check: 'is being checked',
  empty: 'is being drained',
  update: 'is being updated',
  reboot: 'is rebooting',
  return: 'is rejoining',
  home: 'is waiting for its guests to be migrated back',
  settle: 'is running its health check',
};

const lacksWorkloads = (run: Run): boolean =>
  run.outcome !== null && lostIn(run).some(({ kind }) => kind === 'guest' || kind === 'resource');

/** Says what the run does now, or how it has ended. */
export function stateWords(run: Run): string {
  const { abort, doing, outcome, pause, turn, waitsFor } = run;
  if (outcome?.kind === 'done' && lacksWorkloads(run))
    return 'Maintenance has ended, but is not complete: some workloads are not running. Fix the cause, and start them.';
  if (outcome !== null)
    return outcome.kind === 'done' ? 'Maintenance is done.' : `${abort?.by} has aborted the maintenance.`;
  if (pause !== null) return `Maintenance is paused. ${pause.reason}`;
  const aborting = abort === null ? '' : 'Maintenance is being aborted. ';
  if (waitsFor !== null) return `${aborting}Waiting: ${waitsFor}`;
  if (doing !== null) return `${aborting}${doing} ...`;
  if (abort !== null)
    return `${aborting}${turn === null ? 'Checking the final state of the nodes' : `Checking what to restore on ${turn.node}`} ...`;
  return turn === null ? 'Maintenance is in progress.' : `${turn.node} ${PHASES[turn.phase]}.`;
}

/** The news that a run has paused or ended, for somebody who does not look at it. */
export function restWords(run: Run): string {
  const { kind, notes, outcome, pause } = run;
  if (outcome === null) return `The rolling ${kind} is paused. ${pause?.reason ?? ''}`;
  if (outcome.kind === 'done' && lacksWorkloads(run)) return `The rolling ${kind} is not complete. ${notes.join(' ')}`;
  return `The rolling ${kind} ${outcome.kind === 'done' ? 'is done' : 'was aborted'}.${notes.length === 0 ? '' : ' Not everything was restored.'}`;
}

function choiceLines({ abort, pause, turn }: Run): string[] {
  if (pause === null) return [];
  const ids = quote(pause.ids.join(','));
  const choices: Readonly<Record<Choice, readonly [string, string]>> = {
    resume: ['resume', pause.kind === 'planned' ? 'continue' : 'try again'],
    'copy-disks': [`resume --copy-disks ${ids}`, 'migrate with the disks'],
    migrate: [`resume --migrate ${quote(idsOf(pause, 'migrate').join(','))}`, 'migrate anyway'],
    'shut-down': [
      `resume --shut-down ${ids}`,
      `keep ${ids} shut down until ${turn?.node} is back online, then start the guest again`,
    ],
    leave: [`resume --leave ${ids}`, 'leave the guest as it is'],
    accept: ['resume --accept', 'accept this and continue'],
    'skip-node': ['resume --skip', `migrate the guests of ${turn?.node} back, and continue with the next node`],
    abort: [
      'abort',
      abort === null
        ? 'migrate the guests back and end the maintenance'
        : 'end the maintenance, skipping the steps that cannot be completed',
    ],
  };
  const rows = choicesOf(pause).map((choice) => choices[choice]);
  const width = Math.max(...rows.map(([command]) => command.length));
  return rows.map(([command, effect]) => `  pvecm rolling ${command.padEnd(width)}   ${effect}`);
}

const lacksGuests = (run: Run, node: string): boolean => ledgerOf(run).strays.some(({ home }) => home === node);

type RunNode = Run['nodes'][number];

/** The icon of a node. `offline`: the names of the nodes that are offline now. */
export function chooseMark(
  run: Run,
  { name, state }: RunNode,
  offline: readonly string[],
): RunNode['state'] | 'now' | 'paused' | 'lacking' {
  if (run.turn?.node === name) return run.pause === null ? 'now' : 'paused';
  return state !== 'waiting' && (lacksGuests(run, name) || offline.includes(name)) ? 'lacking' : state;
}

/** These words are shown after the node's name. */
export function nodeWords(run: Run, { name, state }: RunNode, offline: readonly string[] = []): string {
  const { abort, outcome, pause, turn } = run;
  if (offline.includes(name) && turn?.node !== name && state !== 'waiting') return `${state}, and is offline now`;
  if (turn?.node === name && offline.includes(name) && abort !== null && pause === null) return 'is offline';
  if (turn?.node === name) return pause === null ? PHASES[abort === null ? turn.phase : 'home'] : 'is paused';
  if (state !== 'waiting') return lacksGuests(run, name) ? `${state}, and is missing a guest` : state;
  return outcome === null && abort === null ? 'waits' : 'not started';
}

export function runText(run: Run): string {
  const { abort, author, nodes, notes, outcome } = run;
  const width = Math.max(...nodes.map(({ name }) => name.length));
  return [
    `${titleOf(run)} (started by ${author}${abort !== null && outcome === null ? `, being aborted by ${abort.by}` : ''})`,
    ...nodes.map((node) => `  ${node.name.padEnd(width)}  ${nodeWords(run, node)}`),
    ...resultLines(run),
    ...notes.map((note) => `Note: ${note}`),
    stateWords(run),
    ...choiceLines(run),
    '',
  ].join('\n');
}
