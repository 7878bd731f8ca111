/** Runs one test file or a folder's, and reads the results of the tests. A file that hangs is killed and counts as failed. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { OWN_NETWORK } from './environment.ts';
import { runInGroup, type GroupOptions } from './process-group.ts';
import type { TestResult } from './reporter.ts';

export interface FileOptions extends GroupOptions {
  /** The file runs in a network namespace that has only loopback and what the file makes. Needs root on Linux. */
  readonly hasOwnNetwork?: boolean;
  /** These files run in one process, and `file` is only their name. */
  readonly sharing?: readonly string[];
}

/** The folder for each file's whole output, below the project. */
const OUTPUTS = 'artefacts/test-output';

/** The beginning of a command line that runs the rest in a new network namespace. */
export const IN_OWN_NETWORK = ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'] as const;

export const hasFailed = (tests: readonly TestResult[]): boolean => tests.some(({ outcome }) => outcome === 'failed');

export async function runFile(file: string, options: FileOptions): Promise<{ tests: TestResult[]; output: string }> {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-test-'));
  const resultsFile = join(folder, 'results');
  // Without --test, which would start one more process of Node for each file: a quarter of a second.
  const command = [
    process.execPath,
    // Some tests on hosts simulate a crash of the app by closing it during an operation. That operation then keeps waiting for its
    // SSH connections, and would keep the test process alive for minutes after the last test.
    ...(file.startsWith('test/hosts/') ? ['--test-force-exit'] : []),
    '--test-reporter=spec',
    '--test-reporter-destination=stdout',
    // A URL, because Node takes the drive of a Windows path for a scheme.
    `--test-reporter=${new URL('reporter.ts', import.meta.url).href}`,
    `--test-reporter-destination=${resultsFile}`,
    ...(options.sharing === undefined ? [file] : [join(import.meta.dirname, 'shared-process.ts'), ...options.sharing]),
  ];
  const { status, output, isLate } = await (options.hasOwnNetwork === true
    ? runInGroup([...IN_OWN_NETWORK, ...command], { ...options, env: { ...options.env, [OWN_NETWORK]: '1' } })
    : runInGroup(command, options));
  const tests = readResults(resultsFile);
  rmSync(folder, { recursive: true, force: true });
  const last = tests.at(-1)?.name;
  if (isLate) {
    const where = last === undefined ? 'before its first test ended' : `after "${last}"`;
    // CI keeps only the summary, and the last lines tell a test from the setup of the next one.
    const lastLines = output.trimEnd().split('\n').slice(-3);
    tests.push(
      failed([`hung ${where}; killed after ${Math.round(options.deadlineMs / 1000)} s`, ...lastLines].join('\n')),
    );
  }
  if (tests.length === 0) tests.push(failed(`ended with ${status ?? 'a signal'} before any test`));
  if (status !== 0 && !hasFailed(tests)) tests.push(failed(`ended with ${status ?? 'a signal'} after "${last}"`));

  saveOutput(file, output);
  return { tests, output };
}

/** Two suites may have files of the same name. */
function saveOutput(file: string, output: string): void {
  const suite = /^test\/(\w+)\//.exec(file)?.[1] ?? '';
  mkdirSync(join(OUTPUTS, suite), { recursive: true });
  writeFileSync(join(OUTPUTS, suite, `${basename(file, '.test.ts')}.txt`), output);
}

/** The file itself failed, not one of its tests. */
const failed = (reason: string): TestResult => ({ name: 'the file', outcome: 'failed', reason });

/** Empty when the process ended before its first test did. */
function readResults(path: string): TestResult[] {
  if (!existsSync(path)) return [];
  const lines = readFileSync(path, 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line) as TestResult);
}
