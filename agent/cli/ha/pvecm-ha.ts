/** `pvecm ha`: high availability, which restarts guests and services when they or their node fail. */
import type { Command } from 'commander';
import { addToHa, planHa } from '../../changes/ha/add.ts';
import { clearHaError } from '../../changes/ha/clear-error.ts';
import type { HaPlan, HaRuleRequest } from '../../changes/ha/ha-requests.ts';
import { removeFromHa } from '../../changes/ha/remove.ts';
import { setHaRule } from '../../changes/ha/rules.ts';
import { standbyHa } from '../../changes/ha/standby.ts';
import { haState, pauseHa } from '../../changes/ha/state.ts';
import { readFencing } from '../../changes/ha/typed-fencing.ts';
import { authorOf } from '../../node/node.ts';
import { haText } from './ha-output.ts';
import { answer, jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { formatChecks, formatSteps } from '../pvecm-output.ts';
import { askPassword } from '../../os/ask-password.ts';
import { ownSbd } from '../../pacemaker/fencing/own-sbd.ts';
import { cannotBeDisarmed, isArmed } from '../../core/conf/watchdogs/self-fencing.ts';

interface AddOptions extends JsonOption {
  readonly plan?: boolean;
  readonly fence?: readonly string[];
}

/** Standard output has only the answer, which may be JSON. */
const tell = (line: string): void => void process.stderr.write(`${line}\n`);

export function addHaCommands(program: Command, context: PvecmContext): void {
  const group = program
    .command('ha')
    .description('manage high availability (HA) of guests and services with Pacemaker');
  addAdd(group, context);
  addRest(group, context);
  addRules(group, context);
}

function addAdd(group: Command, context: PvecmContext): void {
  const { node } = context;
  group
    .command('add [names...]')
    .description(
      'put guests or services under HA management; if several are given, they form a group that runs on one node and starts in the given order',
    )
    .option(
      '--fence <method...>',
      'fencing method: watchdog or softdog [timeout=SECONDS], or a fence agent as AGENT NAME=VALUE ...',
    )
    .option('--plan', 'show missing prerequisites and the plan without changing anything')
    .addOption(jsonOption)
    .action(async (names: readonly string[], options: AddOptions) => {
      await context.clusterStatus();
      const request = { names, fencing: options.fence === undefined ? null : await typedFencing(options) };
      const plan = await planHa(node, request);
      if (options.plan === true || !plan.isPossible) {
        if (!plan.isPossible) context.exitCode = 1;
        return answer(options, { changed: false, ...plan }, planText(plan));
      }
      if (plan.steps.length > 0)
        await addToHa(node, { order: request, author: authorOf(node) }, context.watcher(options));
      const done =
        plan.steps.length === 0 ? 'Pacemaker already manages these resources.\n' : 'Done. See: pvecm ha status\n';
      answer(options, { changed: plan.steps.length > 0, ...plan }, done);
    });
}

async function typedFencing({ fence = [], json = false }: AddOptions): ReturnType<typeof asked> {
  const read = readFencing(fence);
  if (!read.ok) throw new Error(read.error);
  return asked(read.value, json);
}

type Fencing = Extract<ReturnType<typeof readFencing>, { ok: true }>['value'];

/** Asks for the password of the fence device, because every user of this node can see the arguments of a command. */
async function asked(fencing: Fencing, json: boolean): Promise<Fencing> {
  if (fencing.kind !== 'agent' || fencing.options['password'] !== '') return fencing;
  const password = json ? null : await askPassword('Fence device password: ');
  if (password === null) throw new Error('the fence device password is empty');
  return { ...fencing, options: { ...fencing.options, password } };
}

function planText({ checks, isPossible, steps }: HaPlan): string {
  const then = isPossible
    ? `Nothing was changed. Planned steps:\n${formatSteps(steps)}\n`
    : 'The prerequisites are not met. Nothing was changed.\n';
  return `${formatChecks(checks)}${isPossible && steps.length === 0 ? 'There is nothing to do.\n' : then}`;
}

function addRest(group: Command, context: PvecmContext): void {
  const { node } = context;
  group
    .command('remove <names...>')
    .description('remove guests or services from HA without stopping them')
    .addOption(jsonOption)
    .action(async (names: readonly string[], options: JsonOption) => {
      await removeFromHa(node, { names, author: authorOf(node) }, context.watcher(options));
      answer(options, { changed: true }, `Pacemaker no longer manages ${names.join(', ')}.\n`);
    });
  group
    .command('status')
    .description('show all Pacemaker resources, including those created with other tools')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      await context.clusterStatus();
      const state = await haState(node);
      answer(options, state, haText(state));
    });
  group
    .command('standby <node>')
    .description('put a node in standby and move its resources away, by live migration where possible')
    .option('--end', 'take the node out of standby')
    .addOption(jsonOption)
    .action(async (name: string, options: JsonOption & { readonly end?: boolean }) => {
      const sentence = await standbyHa(
        node,
        { node: name, isStandby: options.end !== true, author: authorOf(node) },
        tell,
      );
      answer(options, { sentence }, `${sentence}\n`);
    });
  group
    .command('clear <name>')
    .description('clear the failures of a guest or service so that Pacemaker retries; fix the cause first')
    .addOption(jsonOption)
    .action(async (name: string, options: JsonOption) => {
      const sentence = await clearHaError(node, name);
      answer(options, { sentence }, `${sentence}\n`);
    });
  for (const [name, description, isPaused] of [
    ['pause', 'enable maintenance mode: Pacemaker does not start, stop or move resources', true],
    ['resume', 'disable maintenance mode', false],
  ] as const)
    group
      .command(name)
      .description(description)
      .addOption(jsonOption)
      .action(async (options: JsonOption) => {
        await pauseHa(node, { isPaused, author: authorOf(node) });
        const sbd = await ownSbd();
        const stillArmed = sbd !== null && isArmed(sbd) ? `${cannotBeDisarmed(sbd.timeoutS)}\n` : '';
        const text = isPaused
          ? `Maintenance mode is on: Pacemaker does not start, stop or fence anything until you run "pvecm ha resume".\n${stillArmed}`
          : 'Maintenance mode is off: Pacemaker manages all resources again.\n';
        answer(options, { isPaused }, text);
      });
}

interface RuleOptions extends JsonOption {
  readonly remove?: boolean;
}

function addRules(group: Command, context: PvecmContext): void {
  const { node } = context;
  const apply = async (rule: HaRuleRequest, options: RuleOptions): Promise<void> => {
    const sentence = await setHaRule(node, { rule, isWanted: options.remove !== true, author: authorOf(node) }, tell);
    answer(options, { sentence }, `${sentence}\n`);
  };
  for (const [name, kind, description] of [
    ['keep-together', 'together', 'keep two guests or services on the same node'],
    ['keep-apart', 'apart', 'keep two guests or services on different nodes'],
  ] as const)
    group
      .command(`${name} <one> <other>`)
      .description(description)
      .option('--remove', 'remove the constraint')
      .addOption(jsonOption)
      .action((one: string, other: string, options: RuleOptions) => apply({ kind, names: [one, other] }, options));
  group
    .command('prefer <name> <node>')
    .description('run a guest or service on the given node whenever that node is online')
    .option('--remove', 'remove the constraint')
    .addOption(jsonOption)
    .action((name: string, wanted: string, options: RuleOptions) =>
      apply({ kind: 'prefer', names: [name], node: wanted }, options),
    );
}
