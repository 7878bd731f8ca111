/** Runs ShellCheck, and tells each of its findings at its place in the source. */
import { execFile } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import type { Need } from '../fresh-machine.ts';
import { EXCLUDED, type Finding } from './exceptions.ts';
import { LEFT_OUT, type Script } from './script.ts';

export const SHELLCHECK: Need = { command: 'shellcheck', debianPackage: 'shellcheck' };

const UNUSED_VARIABLE = 2034;
const UNQUOTED_CONSTANT = 2248;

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

/** A node runs a script without a first line of its own with `sh`. */
const headOf = ({ text }: Script): string => (/^#!|\n# shellcheck shell=/.test(text) ? '' : '#!/bin/sh\n');

const withHead = (script: Script): string => headOf(script).concat(script.text);

/** ShellCheck has started when this returns, so it runs beside the caller. */
export async function runShellCheck(scripts: readonly Script[]): Promise<Finding[]> {
  return (await listComments(scripts)).flatMap(({ code, column, file, level, line, message }) => {
    const script = scripts[Number(file)];
    if (script === undefined) throw new Error(`ShellCheck names the unknown file ${file}.`);
    const lines = withHead(script).split('\n');
    const offset = lines
      .slice(0, line - 1)
      .reduce((sum, one) => sum + one.length + 1, column - 1 - headOf(script).length);
    const place = script.placeOf(Math.max(0, offset));
    // The stand-in is not what a node gets, and a quoted script is checked by itself. An error of the parser hides all else, so it counts.
    const stopsParser = level === 'error' && code < 2000;
    if ((place.kind === 'stand-in' || place.kind === 'quoted') && !stopsParser) return [];
    // The node script may be what reads the variable.
    if (code === UNUSED_VARIABLE && script.text.includes(LEFT_OUT)) return [];
    // ShellCheck has proved this value harmless. It sees only one file of several, though, and with rm nothing is left to a proof.
    const isRemoved = /\brm [^;&|]*$/.test(lines[line - 1]?.slice(0, column) ?? '');
    if (code === UNQUOTED_CONSTANT && place.node !== null && !isRemoved) return [];
    // A message about a variable begins with its name.
    const names = message.split(' ', 1);
    return { place, built: script.built, code: `SC${code}`, names, message, line: lines[line - 1] ?? '' };
  });
}

/** The `file` of a comment is the index of its script. */
async function listComments(scripts: readonly Script[]): Promise<Comment[]> {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-shellcheck-'));
  try {
    for (const [index, script] of scripts.entries()) writeFileSync(join(folder, `${index}`), withHead(script));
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
  const args = [
    '--norc',
    '--enable=quote-safe-variables',
    '--format=json1',
    `--exclude=${Object.keys(EXCLUDED).join(',')}`,
    ...names,
  ];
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
