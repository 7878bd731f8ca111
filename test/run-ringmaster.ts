/** Runs the `ringmaster` command of this checkout as a script does: without a terminal, a display or an SSH agent. */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { project } from '../build/project.ts';

export const LAUNCHER = join(project, 'build', 'ringmaster.cjs');

interface Output {
  stdout: string;
  stderr: string;
}

interface Ended extends Output {
  readonly code: number | null;
  /** Both outputs and the exit code, for the message of an assertion. */
  readonly all: string;
}

interface Started {
  readonly child: ChildProcessWithoutNullStreams;
  /** Grows while it runs. */
  readonly output: Output;
  readonly ended: Promise<Ended>;
}

/** An account with an empty home directory. */
export class User {
  readonly home = mkdtempSync(join(tmpdir(), 'ringmaster-user-'));
  readonly settings = join(this.home, '.config', 'ringmaster');
  readonly env = { PATH: process.env['PATH'], HOME: this.home };

  /** Returns the whole path. */
  write(path: string, text: string): string {
    const file = join(this.home, path);
    mkdirSync(join(file, '..'), { recursive: true });
    writeFileSync(file, text, { mode: 0o600 });
    return file;
  }

  start(...args: string[]): Started {
    const child = spawn(process.execPath, [LAUNCHER, ...args], { cwd: this.home, env: this.env, timeout: 300_000 });
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const)
      child[name].setEncoding('utf8').on('data', (text: string) => (output[name] += text));
    const ended = new Promise<Ended>((resolve) =>
      child.once('close', (code) =>
        resolve({ ...output, code, all: `${args.join(' ')} -> ${code}\n${output.stdout}${output.stderr}` }),
      ),
    );
    return { child, output, ended };
  }

  run(...args: string[]): Promise<Ended> {
    return this.start(...args).ended;
  }

  remove(): void {
    rmSync(this.home, { recursive: true, force: true });
  }
}
