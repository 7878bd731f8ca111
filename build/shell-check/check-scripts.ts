/** Runs ShellCheck on the scripts of a project, and tells each finding at its place in the source. */
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import type { Need } from '../fresh-machine.ts';
import { allows, exceptionsIn, EXCLUDED, type Exception } from './exceptions.ts';
import { scriptsIn, scriptsOfFile, type ScriptLocation, type Script } from './find-scripts.ts';
import { parseSources } from './sources.ts';

export const SHELLCHECK: Need = { command: 'shellcheck', debianPackage: 'shellcheck' };

export interface Checked {
  readonly scripts: readonly Script[];
  /** Each begins with FILE:LINE. */
  readonly findings: readonly string[];
}

const report = z.object({
  comments: z.array(
    z.object({
      file: z.string(),
      line: z.number(),
      column: z.number(),
      level: z.string(),
      code: z.number(),
      message: z.string(),
    }),
  ),
});

type Comment = z.infer<typeof report>['comments'][number];

const at = ({ file, line }: Pick<ScriptLocation, 'file' | 'line'>): string => `${file}:${line}`;

/** A node runs a script without a first line of its own with `sh`. */
const headOf = ({ text }: Script): string => (/^#!|\n# shellcheck shell=/.test(text) ? '' : '#!/bin/sh\n');

/** `files`: texts by their paths from the top of the project. */
export async function checkScripts(files: ReadonlyMap<string, string>): Promise<Checked> {
  const sources = parseSources(new Map([...files].filter(([path]) => path.endsWith('.ts'))));
  const others = [...files].flatMap(([path, text]) => (sources.has(path) ? [] : scriptsOfFile(path, text)));
  const scripts = [...scriptsIn(sources), ...others];
  const exceptions = exceptionsIn(sources);
  const used = new Set<Exception>();
  // Scripts share their parts, so the same finding comes many times.
  const findings = new Map<string, string>();
  for (const { code: number, column, file, level, line, message } of await runShellCheck(scripts)) {
    const script = scripts[Number(file)];
    if (script === undefined) throw new Error(`ShellCheck names the unknown file ${file}.`);
    const head = headOf(script);
    const lines = `${head}${script.text}`.split('\n');
    const offset = lines.slice(0, line - 1).reduce((sum, one) => sum + one.length + 1, column - 1 - head.length);
    const place = script.placeOf(Math.max(0, offset));
    // The stand-in is not what a node gets, and a quoted script is checked by itself. An error of the parser hides all else, so it counts.
    const stopsParser = level === 'error' && number < 2000;
    if ((place.kind === 'stand-in' || place.kind === 'quoted') && !stopsParser) continue;
    const code = `SC${number}`;
    const allowing = exceptions.filter((exception) =>
      [place.node, script.built.node].some((node) => node !== null && allows(exception, node, code, message)),
    );
    for (const exception of allowing) used.add(exception);
    if (allowing.length > 0) continue;
    const finding = `${at(place)}: ${code}: ${message}`;
    const within = place.file === script.built.file ? '' : `\n    in the script of ${at(script.built)}`;
    findings.set(finding, `${finding}\n    ${lines[line - 1]?.trim().slice(0, 200) ?? ''}${within}`);
  }
  const wrong = exceptions.flatMap((one) => {
    if (one.code === null) return `${at(one)}: Write "shellcheck allow SC0000: reason" or "shellcheck skip: reason".`;
    return used.has(one) ? [] : `${at(one)}: ShellCheck finds no ${one.code} here. Remove the exception.`;
  });
  const unexplained = scripts.flatMap((script) =>
    [...script.text.matchAll(/# *shellcheck disable=\S+$/gm)].map(
      ({ index }) => `${at(script.placeOf(index))}: Add the reason to this line, after a second #.`,
    ),
  );
  return { scripts, findings: [...new Set([...findings.values(), ...wrong, ...unexplained])].sort() };
}

/** The `file` of a comment is the index of its script. */
async function runShellCheck(scripts: readonly Script[]): Promise<Comment[]> {
  const folder = await mkdtemp(join(tmpdir(), 'ringmaster-shellcheck-'));
  try {
    await Promise.all(scripts.map((one, index) => writeFile(join(folder, `${index}`), `${headOf(one)}${one.text}`)));
    const count = Math.min(availableParallelism(), scripts.length);
    const shares = Array.from({ length: count }, (_, share) =>
      scripts.flatMap((_one, index) => (index % count === share ? `${index}` : [])),
    );
    return (await Promise.all(shares.map((names) => commentsOn(folder, names)))).flat();
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function commentsOn(folder: string, names: readonly string[]): Promise<Comment[]> {
  const args = ['--norc', '--format=json1', `--exclude=${Object.keys(EXCLUDED).join(',')}`, ...names];
  const env = { ...process.env, SHELLCHECK_OPTS: '', LC_ALL: 'C.UTF-8' };
  const printed = await new Promise<string>((resolve, reject) =>
    // It exits with 1 when it has findings.
    execFile('shellcheck', args, { cwd: folder, env, maxBuffer: 2 ** 26 }, (error, stdout, stderr) =>
      error === null || error.code === 1
        ? resolve(stdout)
        : reject(new Error(`ShellCheck failed: ${stderr.trim() || error.code}`)),
    ),
  );
  return report.parse(JSON.parse(printed)).comments;
}
