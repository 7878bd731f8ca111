/**
 * The parts of the manual that come from code. In a page each stands between `<!-- generated: NAME -->` and `<!-- end -->`, and
 * `npm run manual` writes it there. NAME is a command, or one of the facts below.
 */
import { Help, type Command } from 'commander';
import { LIMITS as CONF_LIMITS } from '../../core/conf/index.ts';
import { MAX_RULES } from '../../core/firewall/conf/index.ts';
import { TABLES } from '../../core/guests/conf/guest-options.ts';
import { JOB_TABLE } from '../../core/guests/conf/tables/job-table.ts';
import { STORAGE_TABLE } from '../../core/guests/conf/tables/storage-table.ts';
import type { Handling, Table } from '../../core/guests/conf/tables/table.ts';
import { SET_ASIDE_FORMAT } from '../../changes/set-aside/record.ts';
import { CHECKUP_FORMAT } from '../../inspect/full-check/last-checkup.ts';
import { MAX_AGE_MS, MAX_BYTES } from '../../pmxcfs/history/archive.ts';
import { DATABASE_FORMAT } from '../../pmxcfs/store/tables.ts';
import { GENERATION } from '../../core/replica/messages.ts';
import { RUN_FORMAT } from '../../core/rolling/stored.ts';
import { ROLLOUT_FORMAT } from '../../core/rollout/record.ts';
import { TASK_FORMAT } from '../../core/task-log/task.ts';
import { PACKET_FORMAT } from '../../core/totem/packet.ts';
import { LIMITS as TREE_LIMITS } from '../../core/tree/types.ts';
import { RESTORE_FROM_CLUSTER, RESTORE_IN_CLUSTER } from '../file-system/pmxcfs-program.ts';
import { SHARED_STORAGE_WARNING } from '../members/pvecm-removal.ts';
import { fullName } from './add-help.ts';

const MIB = 1024 * 1024;
const DAY_MS = 86_400_000;

export type Parts = ReadonlyMap<string, string>;

export function withGenerated(markdown: string, parts: Parts): string {
  return markdown.replace(
    /(<!-- generated: (.+?) -->)[^]*?(<!-- end -->)/g,
    (_, begin: string, name: string, end: string) => {
      const part = parts.get(name);
      if (part === undefined)
        throw new Error(
          `internal error: the manual refers to "${name}", which is not a known command or generated section`,
        );
      return `${begin}${part}${end}`;
    },
  );
}

export function generatedParts(programs: readonly Command[]): Parts {
  return new Map([
    ...programs.flatMap(definitionsOf),
    ...programs.map((program) => [`unsupported commands of ${program.name()}`, unsupported(program)] as const),
    ...Object.entries(facts()),
  ]);
}

/** Every command that does something, with those of groups like `pvecm conf`. */
export function commandsOf(command: Command): Command[] {
  const below = new Help().visibleCommands(command).filter((one) => one.name() !== 'help');
  return below.flatMap((one) => (one.commands.length === 0 ? [one] : commandsOf(one)));
}

const facts = (): Record<string, string> => ({
  'options of a machine': optionsOf(TABLES.vm),
  'options of a container': optionsOf(TABLES.container),
  'options of a job': optionsOf(JOB_TABLE),
  'options of a storage': optionsOf(STORAGE_TABLE),
  'limits of corosync.conf': blocks(CONF_LIMITS.map((limit) => `- ${limit}`).join('\n')),
  'limits of the tree': `${grouped(TREE_LIMITS.entries)} files and directories, ${TREE_LIMITS.file / MIB} MiB per file, ${TREE_LIMITS.bytes / MIB} MiB in total`,
  'limits of the history': `${MAX_BYTES / MIB} MiB of compressed text and ${MAX_AGE_MS / DAY_MS} days`,
  'limit of firewall rules': grouped(MAX_RULES),
  'warning about shared storage': blocks(SHARED_STORAGE_WARNING),
  'warnings about a restore': blocks(RESTORE_IN_CLUSTER, RESTORE_FROM_CLUSTER),
  'formats of a node': blocks(
    table('Format', 'Version', [
      [
        'cluster file system database',
        `${DATABASE_FORMAT.plain}, and ${DATABASE_FORMAT.withAppends} after an append to a large file`,
      ],
      ['replication protocol (generation)', `${GENERATION.newest}`],
      ['packets of the bundled engine', `${PACKET_FORMAT}`],
      ['configuration change record', `${ROLLOUT_FORMAT}`],
      ['rolling update record', `${RUN_FORMAT}`],
      ['task log', `${TASK_FORMAT}`],
      ['last health check', `${CHECKUP_FORMAT}`],
      ['record of set-aside changes', `${SET_ASIDE_FORMAT}`],
    ]),
  ),
});

const GUEST_TABLES = new Map([
  ['qm', TABLES.vm],
  ['pct', TABLES.container],
]);
/** These commands take every option of a guest, which their page lists under "Configuration options". */
const guestTableOf = (command: Command): Table | undefined =>
  ['create', 'set', 'restore'].includes(command.name()) ? GUEST_TABLES.get(command.parent?.name() ?? '') : undefined;
const GUEST_OPTIONS =
  'It also takes the [configuration options](#configuration-options), such as `--memory 2048` and `--net0`.';

function rowsOf(command: Command): Row[] {
  const help = new Help();
  const ofGuest = Object.entries(guestTableOf(command) ?? {}).map(
    ([name, { count }]) => `--${name}${count === undefined ? '' : '0'}`,
  );
  const options = help.visibleOptions(command).filter(({ long = '' }) => long !== '--help' && !ofGuest.includes(long));
  return [
    ...help
      .visibleArguments(command)
      .map((one): Row => [code(help.argumentTerm(one)), escaped(help.argumentDescription(one))]),
    ...options.map((one): Row => [code(help.optionTerm(one)), escaped(help.optionDescription(one))]),
  ];
}

function definition(command: Command, ...details: string[]): string {
  const text = command.description();
  const summary = escaped(`${text.charAt(0).toUpperCase()}${text.slice(1)}.`);
  return blocks(summary, `    ${new Help().commandUsage(command)}`, ...details);
}

/** An option or argument that three or more commands share is explained once, with the program. Each name has one such meaning at most. */
function definitionsOf(program: Command): (readonly [string, string])[] {
  const commands = commandsOf(program);
  const groups = [...Map.groupBy(commands.flatMap(rowsOf), (row) => row.join()).values()]
    .filter(({ length }) => length >= 3)
    .toSorted((a, b) => a.length - b.length);
  const shared = new Map(groups.flatMap((rows) => rows.slice(0, 1)));
  const isShared = ([term, meaning]: Row): boolean => shared.get(term) === meaning;
  const define = (command: Command): string => {
    const rows = rowsOf(command);
    const names = rows.filter(isShared).flatMap(([term]) => /^`(--[\w-]+)/.exec(term)?.[1] ?? []);
    const own = rows.filter((row) => !isShared(row));
    return definition(
      command,
      table('Option', 'Meaning', own),
      guestTableOf(command) === undefined ? '' : GUEST_OPTIONS,
      names.length === 0 ? '' : `Common options: ${names.map(code).join(', ')}.`,
    );
  };
  const common = [...shared].toSorted(([a], [b]) => a.localeCompare(b, 'en'));
  const tables = [table('Option', 'Meaning', rowsOf(program)), table('Common option or argument', 'Meaning', common)];
  return [
    [program.name(), definition(program, ...tables)],
    ...commands.map((command) => [fullName(command), define(command)] as const),
  ];
}

/** These commands are hidden, and only say that they are not supported. */
function unsupported(program: Command): string {
  const visible = new Help().visibleCommands(program);
  return program.commands.flatMap((one) => (visible.includes(one) ? [] : [code(one.name())])).join(', ');
}

/** Lists every option of a file, and what is done with it. Options that have the same parts share one table of them. */
function optionsOf(options: Table): string {
  const withParts = new Map<string, string[]>();
  for (const [name, { count, handling, parts }] of Object.entries(options)) {
    if (handling !== 'carried out' || parts === undefined) continue;
    const text = [meanings('Property', parts), sentence('Not supported', parts, ['named', 'refused'])]
      .join('\n\n')
      .trim();
    withParts.getOrInsert(text, []).push(code(numbered(name, count)));
  }
  return blocks(
    meanings('Option', options),
    sentence('Stored for information only', options, ['kept']),
    sentence('Ignored with a warning', options, ['named']),
    sentence('Ignored in a file, and rejected on the command line', options, ['refused']),
    ...[...withParts].flatMap(([text, names]) => [`Properties of ${names.join(', ')}:`, text]),
  );
}

const entriesWith = (options: Table, wanted: readonly Handling[]): [string, Table[string]][] =>
  Object.entries(options).filter(([, { handling, isInternal = false }]) => wanted.includes(handling) && !isInternal);

const meanings = (head: string, options: Table): string =>
  table(
    head,
    'Meaning',
    entriesWith(options, ['carried out']).map(([name, { count, meaning }]) => [
      code(numbered(name, count)),
      escaped(meaning),
    ]),
  );

function sentence(beginning: string, options: Table, wanted: readonly Handling[]): string {
  const names = entriesWith(options, wanted).map(([name]) => code(name));
  return names.length === 0 ? '' : `${beginning}: ${names.join(', ')}.`;
}

type Row = readonly [string, string];

function table(left: string, right: string, rows: readonly Row[]): string {
  const lines = rows.map((row) => `| ${row.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`);
  return rows.length === 0 ? '' : [`| ${left} | ${right} |`, '|---|---|', ...lines].join('\n');
}

const blocks = (...all: string[]): string => `\n\n${all.filter((one) => one !== '').join('\n\n')}\n\n`;
const numbered = (name: string, count: number | undefined): string => (count === undefined ? name : `${name}N`);
const grouped = (count: number): string => count.toLocaleString('en-US').replaceAll(',', ' ');
const code = (text: string): string => `\`${text}\``;
const escaped = (text: string): string => text.replace(/[\\*<`~]/g, '\\$&');
