/** `pvecm conf check`: says what is wrong in a corosync.conf, and what the file means for its cluster. */
import { readFileSync } from 'node:fs';
import type { Command } from 'commander';
import * as z from 'zod/mini';
import { toReportedAdvice, type ReportedAdvice } from '../../core/conf/change-report/change-report.ts';
import { reviewChange, syntaxErrorOf } from '../../core/conf/index.ts';
import type { Consequence, Diagnostic, Environment, ReviewFacts } from '../../core/conf/index.ts';
import { diagnose } from '../../core/conf/diagnose.ts';
import { groupProblems } from '../../core/conf/problem-groups.ts';
import { isAboutReload } from '../../core/conf/review.ts';
import type { Node } from '../../node/node.ts';
import { messageOf } from '../../core/result.ts';
import { answer, jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { consequenceLines } from '../../core/changes/edit-conf/plan-text.ts';
import { complain } from '../terminal.ts';
import { displayName, firstBytesOf, readConfFile, STDIN, readConfText } from './conf-file.ts';
import { chooseTarget, dialectOption, nameDialect, profileOption, type DialectOption } from './conf-target.ts';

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

interface CheckOptions extends JsonOption, DialectOption {
  readonly env?: string;
  readonly against?: string;
}

export function addCheck(conf: Command, context: PvecmContext): void {
  conf
    .command('check <file...>')
    .description('validate corosync.conf files (- for standard input); needs no cluster and no root privileges')
    .addOption(dialectOption)
    .addOption(profileOption)
    .option('--env <file>', 'also validate against the host in this JSON file: hostname, ips, hosts, authkey')
    .option(
      '--against <file>',
      'compare with the running configuration, and report new risks and changes that require a restart',
    )
    .addOption(jsonOption)
    .action((files: string[], options: CheckOptions) => void (context.exitCode = check(files, options, context.node)));
}

function check(files: readonly string[], options: CheckOptions, node: Node): number {
  let environment: Environment | undefined;
  let running: string | null = null;
  if ([...files, options.against].filter((file) => file === STDIN).length > 1) {
    complain('pvecm: standard input (-) can be read only once\n');
    return EXIT_UNREADABLE;
  }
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
      if (options.json === true)
        answer(options, { file, errors: [unreadable], warnings: [], notes: [], live: false }, '');
      else complain(`${file}: cannot be read: ${messageOf(error)}\n`);
      continue;
    }
    const read = readConfText(bytes);
    const given = options.against === undefined ? [file] : [file, options.against];
    const { description, ...target } = chooseTarget(given, running ?? (read.ok ? read.value : ''), options, node);
    const { advice, consequences, found } = read.ok
      ? evaluate(read.value, {
          ...target,
          running,
          profile: options.profile,
          ...(environment !== undefined && { environment }),
        })
      : { found: [notChecked(read.error)], consequences: [], advice: [] };
    const errors = found.filter(({ severity }) => severity === 'error');
    const warnings = found.filter(({ severity }) => severity === 'warning');
    // `live`: would a reload bring the whole file into effect? It accepts errors that only prevent the next start.
    const held = found.some(isAboutReload);
    const live = errors.every(({ timeBomb, rejectedBy }) => timeBomb || rejectedBy === 'corosync-qdevice') && !held;
    const taken = read.ok
      ? [`${displayName(file)}: checked for ${description}`, ...consequenceLines(consequences), ...formatAdvice(advice)]
      : [];
    answer(
      options,
      {
        file,
        errors: errors.map(asJson),
        warnings: warnings.map(asJson),
        notes: found.filter(({ severity }) => severity === 'info').map(asJson),
        live,
        dialect: nameDialect(target, options),
        consequences,
        advice,
      },
      asText(displayName(file), found) + taken.map((line) => `${line}\n`).join(''),
    );
    if (errors.length > 0) worst = Math.max(worst, EXIT_ERRORS);
  }
  return worst;
}

interface Evaluation {
  readonly found: readonly Diagnostic[];
  readonly consequences: readonly Consequence[];
  readonly advice: readonly ReportedAdvice[];
}

/** A file with errors makes no cluster, so it has no consequences. */
function evaluate(text: string, facts: ReviewFacts): Evaluation {
  const ofText = diagnose(text, facts);
  if (syntaxErrorOf(ofText) !== null) return { found: ofText, consequences: [], advice: [] };
  const { advice, consequences, problems } = reviewChange(text, facts);
  // The exit code tells whether the file works. Neither its layout, which is no proof of Proxmox VE, nor a refusal of an apply decides that.
  const isDecisive = ({ rejectedBy, rule }: Diagnostic): boolean =>
    ofText.some((own) => own.rule === rule) && !(facts.isInferred === true && rejectedBy === 'Proxmox VE');
  const found = problems.map((problem): Diagnostic =>
    problem.severity === 'error' && !isDecisive(problem) ? { ...problem, severity: 'warning' } : problem,
  );
  return found.some(({ severity }) => severity === 'error')
    ? { found, consequences: [], advice: [] }
    : { found, consequences, advice: advice.map(toReportedAdvice) };
}

const formatAdvice = (advice: readonly ReportedAdvice[]): string[] => [
  ...(advice.length === 0 ? [] : ['Design advice:']),
  ...advice.flatMap(({ message, remedy, rule, why }) => [`  ${message} [${rule}]`, `    ${why} ${remedy}`]),
];

const notChecked = ({ clause, rule }: { readonly clause: string; readonly rule: string }): Diagnostic => ({
  ...FILE_START,
  rule,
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

/** In the format of a compiler: place, severity, message. Problems with one cause share the reason and the fix below them. */
function asText(file: string, found: readonly Diagnostic[]): string {
  if (found.length === 0) return `${file}: no problems found\n`;
  const isRefused = found.some(({ rule }) => rule === 'reload-refused');
  const entries = groupProblems(found).map(({ fix, lead, members }) => {
    const places = [...new Set([lead, ...members])].map(
      ({ column, line, message, rule, severity }) => `${file}:${line}:${column}: ${severity}: ${message} [${rule}]\n`,
    );
    const later =
      lead.timeBomb && !isRefused
        ? ' A reload does not detect this, so the cluster engine fails at its next start.'
        : '';
    return `${places.join('')}    ${lead.why}${later}${fix === null ? '' : `\n    fix: ${fix.title}`}\n`;
  });
  return entries.join('');
}
