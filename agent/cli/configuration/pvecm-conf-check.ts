/** `pvecm conf check`: says what is wrong in a corosync.conf, and what the file means for its cluster. */
import { readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { type Command, Option } from 'commander';
import * as z from 'zod/mini';
import { dialectOfEngine } from '../../conf/engines.ts';
import {
  besideReload,
  confTextOf,
  consequencesOf,
  diagnose,
  dialectWarning,
  MAX_CONF_BYTES,
  recogniseDialect,
  reloadFindings,
  syntaxErrorOf,
  type Consequence,
  type Diagnostic,
  type Dialect,
  type Environment,
} from '../../conf/index.ts';
import type { Node } from '../../node/node.ts';
import { messageOf } from '../../result.ts';
import { answer, jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { consequenceLines } from '../pvecm-output.ts';
import { complain } from '../terminal.ts';
import { firstBytesOf, readConfFile } from './conf-file.ts';

const EXIT_ERRORS = 1;
const EXIT_UNREADABLE = 2;
const FILE_START = { line: 1, column: 1, endLine: 1, endColumn: 1 };

/** The JSON that `--env` reads. */
const environmentSchema = z.object({
  hostname: z.string(),
  ips: z.array(z.string()),
  hosts: z._default(z.record(z.string(), z.string()), {}),
  authkey: z._default(z.boolean(), true),
  paths: z.exactOptional(
    z.record(
      z.string(),
      z.object({ kind: z.enum(['missing', 'file', 'folder', 'unreadable']), bytes: z.exactOptional(z.number()) }),
    ),
  ),
}) satisfies z.ZodMiniType<Environment>;

interface CheckOptions extends JsonOption {
  /** Earlier releases call the bundled engine `ringmaster` here. */
  readonly dialect?: Dialect | 'ringmaster';
  readonly env?: string;
  readonly against?: string;
}

export function addCheck(conf: Command, context: PvecmContext): void {
  conf
    .command('check <file...>')
    .description('say what is wrong in a file and why; needs neither a cluster nor root')
    .addOption(
      new Option(
        '--dialect <dialect>',
        'program that is to read the file; ringmaster is another name for bundled. Without it: the engine of this node for its own files, else the one that the file is written for',
      ).choices(['corosync3', 'corosync2', 'bundled', 'ringmaster'] satisfies CheckOptions['dialect'][]),
    )
    .option('--env <file>', 'JSON of the machine: hostname, ips, hosts, authkey')
    .option(
      '--against <file>',
      'the file that runs: also say what gets worse, and what a reload would not bring into effect',
    )
    .addOption(jsonOption)
    .action((files: string[], options: CheckOptions) => void (context.exitCode = check(files, options, context.node)));
}

const PROGRAMS: Readonly<Record<Dialect, string>> = {
  corosync3: 'Corosync 3',
  corosync2: 'Corosync 2',
  bundled: 'the bundled engine',
};

/** `text`: the file that runs, where one is given, because a reload does not change the program. */
function dialectOf(file: string, text: string, options: CheckOptions, { engine, files, paths }: Node) {
  if (options.dialect !== undefined) {
    const dialect = options.dialect === 'ringmaster' ? 'bundled' : options.dialect;
    return { dialect, why: 'as --dialect says', isInferred: false } as const;
  }
  // The nodes of Proxmox VE and Pacemaker have their file at the same path.
  const isOwn =
    files.hasTree() &&
    [paths.conf, join(paths.mount, 'corosync.conf')].some(
      (own) => isSameFile(file, own) || isSameFile(file, `${own}.new`),
    );
  if (!isOwn) return { ...recogniseDialect(text), isInferred: true };
  return { dialect: dialectOfEngine(engine.choice()), why: 'which this node runs', isInferred: false };
}

function isSameFile(one: string, other: string): boolean {
  try {
    return realpathSync(one) === realpathSync(other);
  } catch {
    return false;
  }
}

function check(files: readonly string[], options: CheckOptions, node: Node): number {
  let environment: Environment | undefined;
  let running: string | null = null;
  try {
    if (options.env !== undefined) environment = environmentSchema.parse(JSON.parse(readFileSync(options.env, 'utf8')));
    if (options.against !== undefined) running = readConfFile(options.against);
  } catch (error) {
    const file = environment === undefined && options.env !== undefined ? options.env : options.against;
    complain(`pvecm: ${file} cannot be used: ${messageOf(error)}\n`);
    return EXIT_UNREADABLE;
  }
  let worst = 0;
  for (const file of files) {
    let bytes: Uint8Array;
    try {
      bytes = firstBytesOf(file);
    } catch (error) {
      worst = EXIT_UNREADABLE;
      const unreadable = { rule: 'unreadable', severity: 'error', ...FILE_START, message: messageOf(error) };
      if (options.json === true) answer(options, { file, errors: [unreadable], warnings: [], live: false }, '');
      else complain(`${file}: cannot be read: ${messageOf(error)}\n`);
      continue;
    }
    const read = confTextOf(bytes);
    const { dialect, why, isInferred } = dialectOf(file, running ?? (read.ok ? read.value : ''), options, node);
    const hasTree = dialect === 'bundled' || (dialect === 'corosync3' && node.files.hasTree());
    const { found, consequences } = read.ok
      ? judge(read.value, { running, dialect, hasTree, isInferred, ...(environment !== undefined && { environment }) })
      : { found: [noText(bytes, read.error)], consequences: [] };
    const errors = found.filter(({ severity }) => severity === 'error');
    const warnings = found.filter(({ severity }) => severity === 'warning');
    // `live`: would a reload bring the whole file into effect? It accepts errors that only prevent the next start.
    const held = found.some(({ rule }) => ['needs-restart', 'reload-refused', 'reload-destroys'].includes(rule));
    const live = errors.every(({ timeBomb }) => timeBomb) && !held;
    const taken = read.ok
      ? [`${file}: checked for ${PROGRAMS[dialect]}, ${why}`, ...consequenceLines(consequences)]
      : [];
    answer(
      options,
      { file, errors: errors.map(asJson), warnings: warnings.map(asJson), live, dialect, consequences },
      asText(file, found) + taken.map((line) => `${line}\n`).join(''),
    );
    if (errors.length > 0) worst = Math.max(worst, EXIT_ERRORS);
  }
  return worst;
}

interface Reading {
  readonly running: string | null;
  readonly dialect: Dialect;
  readonly isInferred: boolean;
  readonly hasTree: boolean;
  readonly environment?: Environment;
}

/** A file with errors makes no cluster, so it has no consequences. */
function judge(text: string, reading: Reading): { found: Diagnostic[]; consequences: readonly Consequence[] } {
  const { dialect, isInferred, running } = reading;
  const ofText = diagnose(text, reading);
  if (syntaxErrorOf(ofText) !== null) return { found: ofText, consequences: [] };
  const ofReload = running === null ? [] : reloadFindings(running, text, dialect);
  const ofDialect = isInferred && dialect === 'corosync2' ? dialectWarning(text) : null;
  const found = [...besideReload(ofText, ofReload), ...(ofDialect === null ? [] : [ofDialect]), ...ofReload];
  if (found.some(({ severity }) => severity === 'error')) return { found, consequences: [] };
  const { rows, warnings } = consequencesOf(text, reading);
  return { found: [...found, ...warnings], consequences: rows };
}

const noText = (bytes: Uint8Array, clause: string): Diagnostic => ({
  ...FILE_START,
  rule: bytes.length > MAX_CONF_BYTES ? 'file-too-large' : 'not-text',
  severity: 'error',
  message: `This file ${clause}`,
  why: 'Nothing else was checked.',
  key: null,
  fix: null,
  timeBomb: false,
});

function asJson({ rule, severity, line, column, endLine, endColumn, message, why, fix, timeBomb }: Diagnostic): object {
  const place = { rule, severity, line, column, endLine, endColumn, message, why };
  return { ...place, ...(timeBomb ? { timeBomb } : {}), ...(fix === null ? {} : { fix }) };
}

/** In the format of a compiler: place, severity, message; below it the reason and the fix. */
function asText(file: string, found: readonly Diagnostic[]): string {
  if (found.length === 0) return `${file}: no problems found\n`;
  const isRefused = found.some(({ rule }) => rule === 'reload-refused');
  const lines = found.map(({ line, column, severity, rule, message, why, fix, timeBomb }) => {
    const later =
      timeBomb && !isRefused ? ' A running cluster accepts it at a reload, and does not start with it.' : '';
    const way = fix === null ? '' : `\n    fix: ${fix.title}`;
    return `${file}:${line}:${column}: ${severity}: ${message} [${rule}]\n    ${why}${later}${way}\n`;
  });
  return lines.join('');
}
