/** Runs ShellCheck with the project's .shellcheckrc, and reports each finding at its line in the source. */
import { execFile } from 'node:child_process';
import { copyFileSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import type { Need } from '../fresh-machine.ts';
import { project } from '../project.ts';
import type { Finding } from './exceptions.ts';
import { findLine, STAND_IN, type Script } from './find-scripts.ts';

export const SHELLCHECK: Need = { command: 'shellcheck', debianPackage: 'shellcheck' };

const UNUSED_VARIABLE = 2034;
const UNQUOTED_CONSTANT = 2248;

const report = z.object({
  comments: z.array(
    z.object({ file: z.string(), line: z.number(), column: z.number(), code: z.number(), message: z.string() }),
  ),
});

/** A node runs a command with `sh`. */
const headOf = ({ file, text }: Script): string => (file.endsWith('.sh') || text.startsWith('#!') ? '' : '#!/bin/sh\n');

/** ShellCheck has started when this returns, so it runs beside the caller. */
export async function runShellCheck(scripts: readonly Script[]): Promise<Finding[]> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'ringmaster-shellcheck-'));
  copyFileSync(join(project, '.shellcheckrc'), join(folder.path, '.shellcheckrc'));
  for (const [index, script] of scripts.entries())
    writeFileSync(join(folder.path, `${index}`), headOf(script) + script.text);
  const shares = Map.groupBy(scripts.keys(), (index) => index % availableParallelism());
  const comments = await Promise.all(shares.values().map((share) => listComments(folder.path, share.map(String))));
  return comments.flat().flatMap(({ code, column, file, line, message }) => {
    const script = scripts[Number(file)];
    if (script === undefined) throw new Error(`ShellCheck names the unknown file ${file}.`);
    const index = line - (headOf(script) === '' ? 1 : 2);
    const text = script.text.split('\n')[index] ?? '';
    const isRemoved = /\brm [^;&|]*$/.test(text.slice(0, column));
    // A command may be a part of a longer one, which reads its variables. With rm, no proof of ShellCheck replaces the quotes.
    const isHarmless = code === UNUSED_VARIABLE || (code === UNQUOTED_CONSTANT && !isRemoved);
    if (script.literal !== null && (isHarmless || (code >= 2000 && text.startsWith(STAND_IN, column - 1)))) return [];
    const isSyntax = script.literal !== null && code < 2000;
    return {
      ...script,
      line: findLine(script, index),
      code: isSyntax ? 'syntax' : `SC${code}`,
      names: [],
      message: `${message}\n    ${text}`,
    };
  });
}

async function listComments(cwd: string, names: readonly string[]): Promise<z.infer<typeof report>['comments']> {
  const env = { ...process.env, SHELLCHECK_OPTS: '', LC_ALL: 'C.UTF-8' };
  const printed = await new Promise<string>((resolve, reject) =>
    // It exits with 1 when it has findings.
    execFile('shellcheck', ['--format=json1', ...names], { cwd, env, maxBuffer: 2 ** 26 }, (error, stdout, stderr) =>
      error === null || error.code === 1
        ? resolve(stdout)
        : reject(new Error(`ShellCheck failed: ${stderr.trim() || error.code}`)),
    ),
  );
  return report.parse(JSON.parse(printed)).comments;
}
