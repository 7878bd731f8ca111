/** Runs all checks on the scripts of a project, and applies the exceptions to their findings. */
import { applyExceptions, type Finding } from './exceptions.ts';
import { findCommands, findScriptFiles, STAND_IN, type Script } from './find-scripts.ts';
import { runShellCheck } from './run-shellcheck.ts';
import { createChecker, parseSources, type Files } from './sources.ts';
import { findUndefinedNames, findUndefinedWords } from './undefined-names.ts';
import { findUnquotedValues } from './unquoted-values.ts';

const MAX_LINES = 5;
const QUOTING = /\b(?:SC20(?:46|68|86)|SC2248|all)\b/;

/** Each finding begins with FILE:LINE. */
export async function checkScripts(files: Files): Promise<{ scripts: readonly Script[]; findings: readonly string[] }> {
  const sources = parseSources(files);
  const commands = findCommands(sources);
  const scripts = [...findScriptFiles(files), ...commands];
  const running = runShellCheck(scripts);
  const checker = createChecker(sources);
  const all = [
    ...commands.flatMap(checkLength),
    ...scripts.flatMap(checkDirectives),
    ...findUndefinedNames(scripts, sources, checker),
    ...findUndefinedWords(scripts, sources),
    ...findUnquotedValues(commands, sources, checker),
    ...(await running),
  ];
  const findings = applyExceptions(all, sources).map(
    ({ code, file, line, message }) => `${file}:${line}: ${code}: ${message}`,
  );
  return { scripts, findings: [...new Set(findings)].sort() };
}

/** Comments do not count, nor do lines that only insert other scripts or set a variable. */
function checkLength(command: Script): Finding[] {
  const lines = command.text
    .replaceAll(STAND_IN, '')
    .split('\n')
    .filter((line) => /\w/.test(line) && !/^\s*#|^\w+=[\w-]*$/.test(line));
  const message = `A command has at most ${MAX_LINES} lines. Move this one into a .sh file, as build/README.md describes.`;
  return lines.length > MAX_LINES ? [{ ...command, code: 'long', names: [], message }] : [];
}

function checkDirectives(script: Script): Finding[] {
  return [...script.text.matchAll(/# *shellcheck disable=(\S+)(.*)\n?(.*)/g)].flatMap((match) => {
    const [, codes = '', reason, next = ''] = match;
    const before = script.text.slice(0, match.index);
    const finding = { ...script, line: script.line + before.split('\n').length - 1, code: 'exception', names: [] };
    if (reason === '') return { ...finding, message: 'Add the reason to this line, after a second #.' };
    const isWide = /^(?:#.*\n|\n)*$/.test(before) || /^\w+\(\) [{(]$/.test(next);
    return QUOTING.test(codes) && isWide
      ? { ...finding, message: 'Move this line to the one command that needs it.' }
      : [];
  });
}
