/** The jobs of a test run: the checks, the test files, and what those need first. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { messageOf } from '../../agent/core/result.ts';
import { npmCommand } from '../npm-command.ts';
import { GENERATED } from './areas.ts';
import { whyNeedsLinux } from './needs-linux.ts';
import { prepare } from './prepare.ts';
import { runInGroup, type GroupOptions } from './process-group.ts';
import { IN_OWN_NETWORK, runFile } from './run-file.ts';
import type { Job } from './schedule.ts';
import { notedSeconds } from './seconds.ts';

const PREPARATION = 'packages, agent and page';
const DEBIAN = 'Debian for the hosts';
const REAL_GUESTS = 'Debian for the guests';

/** A job that takes longer than this is assumed to hang. It is killed, and counts as failed. */
const HANGS_AFTER_MS = 25 * 60_000;
/** Long simulations run at low priority, and the files with generated cases can run all of them. Both need a longer limit. */
const LONGEST_HANGS_AFTER_MS = 120 * 60_000;
/** On full processors, a file can take more than twice its recorded time. */
const SLOWDOWN = 2.5;

const needsPreparation = (file: string): boolean => /^test\/(node|hosts|e2e)\//.test(file);
/** It packs logs with xz, zstd and others, which the preparation installs. */
const needsPackers = (file: string): boolean => file.endsWith('/incident-files.long.test.ts');
const needsRealGuests = (file: string): boolean => /^test\/node\/guests\/.*\/real-/.test(file);
const needsDebian = (file: string): boolean => file.startsWith('test/hosts/') || needsRealGuests(file);
const lastNeedOf = (file: string): string =>
  needsRealGuests(file) ? REAL_GUESTS : needsDebian(file) ? DEBIAN : PREPARATION;
/** These fetch packages from npm or Debian. */
const needsRegistry = (file: string): boolean => /^test\/(hosts|node\/build|e2e\/electron)\//.test(file);

const whySkipped = (file: string): string | null => (process.platform === 'linux' ? null : whyNeedsLinux(file));

/** A job for each script `check:*` of package.json. */
export function checkJobs(): Job[] {
  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8')) as { scripts: Record<string, string> };
  return Object.keys(scripts)
    .filter((name) => name.startsWith('check:'))
    .map((name) => commandJob(name, npmCommand('run', '--silent', name), { inBackground: true }));
}

/** The jobs that must come before those of these files. They need the files' `env`, whose commit chooses the release of Debian. */
export function preparingJobs(all: readonly string[], env: NodeJS.ProcessEnv): Job[] {
  const files = all.filter((file) => whySkipped(file) === null);
  const debian = commandJob(DEBIAN, [process.execPath, 'test/hosts/lab/prepare.ts'], { env });
  const guests = commandJob(REAL_GUESTS, [process.execPath, 'test/node/guests/prepare-real-guests.ts'], { env });
  return [
    ...(files.some((file) => needsPreparation(file) || needsPackers(file))
      ? [preparation(files.some((file) => file.endsWith('.long.test.ts')))]
      : []),
    ...(files.some(needsDebian) ? [{ ...debian, after: PREPARATION }] : []),
    ...(files.some(needsRealGuests) ? [{ ...guests, after: DEBIAN }] : []),
  ];
}

/** The quick files of a folder of `unit/` share a process, and so do those of `sim/`: loading the product costs more than most of them. */
export function fileJobs(files: readonly string[], env: NodeJS.ProcessEnv, { hasBackground = true } = {}): Job[] {
  const nameOf = (file: string): string =>
    file.endsWith('.long.test.ts') || whySkipped(file) !== null
      ? file
      : (/^test\/(unit\/[^/]+|sim)(?=\/)/.exec(file)?.[0] ?? file);
  return [...Map.groupBy(files.toSorted(), nameOf)].map(([name, sharing]) => {
    if (sharing.length === 1) return fileJob(sharing[0] ?? name, env, { hasBackground });
    const inBackground = hasBackground && name === 'test/sim';
    return { name, inBackground, run: () => runFile(name, { env, inBackground, deadlineMs: HANGS_AFTER_MS, sharing }) };
  });
}

/** Without `hasBackground`, a simulation has the usual priority, so that its duration does not include waiting for other files. */
export function fileJob(file: string, env: NodeJS.ProcessEnv, { hasBackground = true } = {}): Job {
  const reason = whySkipped(file);
  if (reason !== null) {
    const tests = [{ name: 'all its tests', outcome: 'skipped', reason }] as const;
    return { name: file, inBackground: false, run: () => Promise.resolve({ tests, output: '' }) };
  }
  const isSimulation = file.startsWith('test/sim/');
  const inBackground = hasBackground && isSimulation;
  return {
    name: file,
    inBackground,
    hasHosts: file.startsWith('test/hosts/'),
    isAlone: file === 'test/node/engine/sixteen-nodes.long.test.ts',
    ...((needsPreparation(file) || needsPackers(file)) && { after: lastNeedOf(file) }),
    run: () =>
      runFile(file, {
        env,
        inBackground,
        deadlineMs:
          (isSimulation && file.endsWith('.long.test.ts')) || GENERATED.includes(file)
            ? LONGEST_HANGS_AFTER_MS
            : Math.max(HANGS_AFTER_MS, notedSeconds()(file) * SLOWDOWN * 1000),
        hasOwnNetwork: needsPreparation(file) && !needsRegistry(file) && canMakeNetworks(),
      }),
  };
}

function canMakeNetworks(): boolean {
  const [program, ...args] = IN_OWN_NETWORK;
  return spawnSync(program, [...args, 'true']).status === 0;
}

const preparation = (forLongTests: boolean): Job => ({
  name: PREPARATION,
  inBackground: false,
  run: () =>
    prepare(forLongTests).then(
      () => outcomeOf(true, ''),
      (error: unknown) => outcomeOf(false, messageOf(error)),
    ),
});

const commandJob = (name: string, command: readonly string[], options: Omit<GroupOptions, 'deadlineMs'>): Job => ({
  name,
  inBackground: options.inBackground === true,
  run: async () => {
    const { status, output, isLate } = await runInGroup(command, { ...options, deadlineMs: HANGS_AFTER_MS });
    return outcomeOf(
      status === 0,
      isLate ? `hung; killed after ${HANGS_AFTER_MS / 60_000} minutes\n${output}` : output,
    );
  },
});

function outcomeOf(isGood: boolean, output: string): Awaited<ReturnType<Job['run']>> {
  const reason = isGood ? '' : output.trim().split('\n').slice(0, 6).join('\n');
  return { tests: [{ name: 'the command', outcome: isGood ? 'passed' : 'failed', reason }], output };
}
