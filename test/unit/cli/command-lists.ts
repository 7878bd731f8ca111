/** Lists the commands, arguments, options, exit codes and finding IDs on which scripts rely. */
import type { Command } from 'commander';
import type { Fault } from '../../../agent/core/health/faults/fault.ts';

interface ListedOption {
  readonly flags: string;
  readonly choices?: readonly string[];
  readonly default?: unknown;
}

interface ListedCommand {
  readonly arguments: readonly string[];
  readonly options: readonly ListedOption[];
  /** The exit codes that the help names. */
  readonly exitCodes: readonly string[];
}

export type CommandList = Readonly<Record<string, ListedCommand>>;

/** The content of test/fixtures/formats/commands.json. */
export interface PromisedCommands {
  readonly programs: CommandList;
  /** The scripts of package.json. */
  readonly scripts: readonly string[];
  /** The options of `npm start`. */
  readonly start: readonly string[];
  /** The JSON field `id` of each finding, by its field `fault`. */
  readonly findings: Readonly<Record<string, string>>;
}

export const listFindingIds = (faults: readonly Fault[]): PromisedCommands['findings'] =>
  Object.fromEntries(faults.map(({ id, releasedId }) => [id, releasedId ?? id]));

export const listPrograms = (programs: readonly Command[]): CommandList =>
  Object.fromEntries(programs.flatMap((program) => Object.entries(listCommands(program))));

function listCommands(command: Command, parents = ''): CommandList {
  const name = `${parents}${command.name()}`;
  const below = command.commands.map((one) => listCommands(one, `${name} `));
  return Object.assign({ [name]: listed(command) }, ...below) as CommandList;
}

function listed(command: Command): ListedCommand {
  return {
    arguments: command.registeredArguments.map((one) => {
      const name = `${one.name()}${one.variadic ? '...' : ''}`;
      const choices = one.argChoices === undefined ? '' : ` ${one.argChoices.join('|')}`;
      return `${one.required ? `<${name}>` : `[${name}]`}${choices}`;
    }),
    options: command.options.map(({ flags, argChoices, defaultValue }) => ({
      flags,
      ...(argChoices !== undefined && { choices: argChoices }),
      ...(defaultValue !== undefined && { default: defaultValue as unknown }),
    })),
    exitCodes: exitCodesOf(command),
  };
}

function exitCodesOf(command: Command): string[] {
  let help = '';
  const { writeOut } = command.configureOutput();
  command.configureOutput({ writeOut: (text) => void (help += text) });
  command.outputHelp();
  command.configureOutput({ ...(writeOut !== undefined && { writeOut }) });
  // The app's commands name their codes in one line, and the agent's in a table.
  const [, line] = /^Exit codes: (.*)/m.exec(help) ?? [];
  if (line !== undefined) return line.match(/(?<=^|, )\d+(?= )/g) ?? [];
  const [, section = ''] = /^Exit codes:\n((?: .*\n)*)/m.exec(help) ?? [];
  return [...section.matchAll(/^ {2}(\d+) /gm)].map(([, code = '']) => code);
}

/** Returns a sentence for everything that is missing or changed. Additions are allowed. */
export const brokenCommands = (promised: CommandList, present: CommandList): string[] =>
  Object.entries(promised).flatMap(([name, before]) => {
    const now = present[name];
    const broken = now === undefined ? ['the command is missing.'] : brokenIn(before, now);
    return broken.map((sentence) => `${name}: ${sentence}`);
  });

function brokenIn(before: ListedCommand, now: ListedCommand): string[] {
  return [
    ...before.arguments.flatMap((one, index) => brokenArgument(one, now.arguments[index])),
    ...now.arguments.slice(before.arguments.length).flatMap((one) => (one.startsWith('<') ? `${one} is new.` : [])),
    ...before.options.flatMap((one) => brokenOption(one, now.options)),
    ...before.exitCodes.filter((one) => !now.exitCodes.includes(one)).map((one) => `the exit code ${one} is missing.`),
  ];
}

/**
 * The name of an argument may change, because only people read it. An argument may become optional, and may take several words
 * where it took one.
 */
function brokenArgument(before: string, now: string | undefined): string[] {
  if (now === undefined) return [`the argument ${before} is missing.`];
  const [had, has] = [before, now].map((one) => ({
    isNeeded: one.startsWith('<'),
    isList: one.includes('...'),
    choices: one.split(' ')[1]?.split('|'),
  }));
  const isNarrower =
    (has?.isNeeded === true && had?.isNeeded === false) ||
    (had?.isList === true && has?.isList === false) ||
    (has?.choices !== undefined && had?.choices?.every((one) => has.choices?.includes(one)) !== true);
  return isNarrower ? [`${before} is now ${now}.`] : [];
}

function brokenOption(before: ListedOption, options: readonly ListedOption[]): string[] {
  const names = before.flags.match(/(?<![\w-])--?[a-z][\w-]*/g) ?? [];
  const name = names.at(-1) ?? before.flags;
  const now = options.find(({ flags }) => names.every((one) => flags.split(/[ ,]+/).includes(one)));
  if (now === undefined) return [`the option ${name} is missing.`];
  const valueIn = (flags: string): string =>
    /<.*\.\.\.>$/.test(flags) ? 'many' : flags.endsWith('>') ? 'one' : 'none';
  if (valueIn(before.flags) !== valueIn(now.flags)) return [`${before.flags} is now ${now.flags}.`];
  const lost =
    now.choices === undefined ? [] : (before.choices ?? ['any text']).filter((one) => !now.choices?.includes(one));
  if (lost.length > 0) return [`${name} no longer takes ${lost.join(', ')}.`];
  return before.default === undefined || before.default === now.default
    ? []
    : [`without ${name} it was ${JSON.stringify(before.default)}, and now it is not.`];
}
