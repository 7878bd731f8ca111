/** Runs all checks on the scripts of a project, and applies the exceptions to their findings. */
import ts from 'typescript';
import { Composition } from './composition.ts';
import { allows, exceptionsIn, isSkipped, type Exception, type Finding } from './exceptions.ts';
import { findScripts, type Found } from './find-scripts.ts';
import { References } from './references.ts';
import { runShellCheck } from './run-shellcheck.ts';
import { formatPlace, placeOfNode, scriptsOfFile, type Script } from './script.ts';
import { parseSources, type Sources } from './sources.ts';
import { UndefinedNames } from './undefined-names.ts';
import { UnquotedValues } from './unquoted-values.ts';

export interface Checked {
  readonly scripts: readonly Script[];
  /** Each begins with FILE:LINE. */
  readonly findings: readonly string[];
}

/** `files`: texts by their paths from the top of the project. */
export async function checkScripts(files: ReadonlyMap<string, string>): Promise<Checked> {
  const sources = parseSources(new Map([...files].filter(([path]) => path.endsWith('.ts'))));
  const others = [...files].flatMap(([path, text]) => (sources.has(path) ? [] : scriptsOfFile(path, text)));
  const found = findScripts(sources, files);
  const scripts = [...found.scripts, ...others];
  const exceptions = exceptionsIn(sources);
  const running = runShellCheck(scripts);
  const own = checkNamesAndValues({ sources, files, found, others, exceptions });

  const used = new Set<Exception>();
  // Scripts share their parts, so the same finding comes many times.
  const findings = new Map<string, string>();
  for (const { built, code, line, message, names, place } of [...(await running), ...own]) {
    if (place.node !== null && isSkipped(place.node)) continue;
    const allowing = exceptions.filter((exception) =>
      [place.node, built.node].some((node) => node !== null && allows(exception, node, code, names)),
    );
    for (const exception of allowing) used.add(exception);
    if (allowing.length > 0) continue;
    const finding = `${formatPlace(place)}: ${code}: ${message}`;
    const within = place.file === built.file ? '' : `\n    in the script of ${formatPlace(built)}`;
    findings.set(finding, `${finding}\n    ${line.trim().slice(0, 200)}${within}`);
  }
  const wrong = exceptions.flatMap((exception) => {
    const at = formatPlace(exception);
    if (exception.code === null)
      return `${at}: Write "shellcheck allow CODE NAMES: reason" or "shellcheck skip: reason".`;
    return used.has(exception) ? [] : `${at}: The check finds no ${exception.code} here. Remove the exception.`;
  });
  return {
    scripts,
    findings: [...new Set([...findings.values(), ...wrong, ...scripts.flatMap(checkDirectives)])].sort(),
  };
}

const QUOTING = /\b(?:SC20(?:46|68|86)|SC2248|all)\b/;

function checkDirectives(script: Script): string[] {
  return [...script.text.matchAll(/# *shellcheck disable=(\S+)(.*)\n?(.*)/g)].flatMap((match) => {
    const [, codes = '', reason, next = ''] = match;
    const at = formatPlace(script.placeOf(match.index));
    const isForFile = /^(?:#.*\n|\n)*$/.test(script.text.slice(0, match.index));
    if (reason === '') return `${at}: Add the reason to this line, after a second #.`;
    if (codes.includes('SC2154'))
      return `${at}: Remove SC2154. The check knows the variables of settings and libraries.`;
    const isWide = isForFile || /^\w+\(\) [{(]$/.test(next);
    return QUOTING.test(codes) && isWide ? `${at}: Move this line to the one command that needs it.` : [];
  });
}

interface Project {
  readonly sources: Sources;
  readonly files: ReadonlyMap<string, string>;
  readonly found: Found;
  readonly others: readonly Script[];
  readonly exceptions: readonly Exception[];
}

const namesIn = (value: ts.Node): string[] => value.getText().match(/\w+/g) ?? [];

function checkNamesAndValues({ exceptions, files, found, others, sources }: Project): Finding[] {
  const references = new References(sources);
  const isAllowed = (value: ts.Node): boolean =>
    isSkipped(value) || exceptions.some((exception) => allows(exception, value, 'unquoted', namesIn(value)));
  // RegExp has a method exec too.
  const isOurs = ({ parent }: ts.Node): boolean =>
    ts.isCallExpression(parent) &&
    (!parent.expression.getText().endsWith('.exec') ||
      references.declarationsOf(parent.expression).some((declared) => sources.has(declared.getSourceFile().fileName)));
  const sent = found.sent.filter(isOurs);
  const values = new UnquotedValues(references, isAllowed);
  for (const script of [...found.builders, ...sent]) values.check(script);

  const composition = new Composition(references, files, values.parameters);
  const names = new UndefinedNames((path, reader) => composition.read(path, reader));
  composition.forEachWhole({ ...found, sent }, others, (script, prelude) => names.check(script, prelude));
  for (const writer of composition.writers) values.check(writer);

  const unquoted = [...values.found].map(([value, origin]): Finding => {
    const place = placeOfNode(value);
    const text = value.getText().replace(/\s+/g, ' ').slice(0, 60);
    const message = `${text} needs quote() or quoteAll(). It may be any text: see ${formatPlace(placeOfNode(origin))}.`;
    const line = value.getSourceFile().text.split('\n')[place.line - 1] ?? '';
    return { place, built: place, code: 'unquoted', names: namesIn(value), message, line };
  });
  return [...names.findings, ...unquoted];
}
