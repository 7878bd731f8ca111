/** `npm test` and `npm run test:long`: chooses the jobs, runs them, and ends with a summary. test/README.md has the manual. */
import { spawnSync } from 'node:child_process';
import { globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { basename, join, normalize } from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '../agent/result.ts';
import { project } from './project.ts';
import { ENGINE_TURN, PICTURES, RUN_FOLDER } from './test-run/environment.ts';
import { checkJobs, fileJob, preparingJobs } from './test-run/jobs.ts';
import { hasFailed } from './test-run/run-file.ts';
import { runJobs } from './test-run/schedule.ts';
import { dearestFirst, noteSeconds } from './test-run/seconds.ts';
import { summaryOf } from './test-run/summary.ts';

const SUITES = ['check', 'unit', 'sim', 'node', 'hosts', 'e2e'];

const USAGE = `usage: npm test -- [OPTION...] [SUITE | FILE ...]
       npm run test:long -- [OPTION...] [SUITE | FILE ...]

  SUITE           ${SUITES.join(', ')}
  FILE            the path of a test file, or its name without .test.ts or .long.test.ts
  --both-engines  run every suite on both engines; otherwise the commit chooses one, unless a file is named
  --pictures      save screenshots of the app in artefacts/
  --minutes N     end the run after N minutes, and name the files that had no time
  --note-seconds  write the seconds of this run to test/seconds.json, which orders later runs`;

/** When more files fail than this, the cause is not a busy machine, and none is tried again. */
const MAX_SECOND_TRIES = 4;
/** With --minutes, no file begins in this last part of the run: the longest takes five minutes, and some may need a second try. */
const LAST_MINUTES = 8;

function refuse(why: string): never {
  console.error(`${why}\n\n${USAGE}`);
  process.exit(2);
}

function commandLine() {
  try {
    return parseArgs({
      options: {
        long: { type: 'boolean', default: false },
        minutes: { type: 'string' },
        'both-engines': { type: 'boolean', default: false },
        pictures: { type: 'boolean', default: false },
        'note-seconds': { type: 'boolean', default: false },
      },
      allowPositionals: true,
    });
  } catch (error) {
    return refuse(messageOf(error));
  }
}

process.chdir(project);
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => process.exit(130));
// Each running job listens for the end of this process.
process.setMaxListeners(0);

const begun = Date.now();
const { values: options, positionals: named } = commandLine();
const allFiles = globSync('test/*/**/*.test.ts').map((file) => file.replaceAll('\\', '/'));
const filesNamed = (word: string): string[] =>
  allFiles.filter(
    (file) => normalize(file) === normalize(word) || basename(file).replace(/(\.long)?\.test\.ts$/, '') === word,
  );
const filesOf = (suite: string): string[] =>
  allFiles.filter((file) => file.startsWith(`test/${suite}/`) && file.endsWith('.long.test.ts') === options.long);

const words = named.length > 0 ? named : SUITES;
const files = [...new Set(words.flatMap((word) => [...filesOf(word), ...filesNamed(word)]))];
const hasChecks = words.includes('check') && !options.long;
const namesFiles = named.some((word) => filesNamed(word).length > 0);
const unknown = named.filter(
  (word) => !(word === 'check' && hasChecks) && filesOf(word).length + filesNamed(word).length === 0,
);
if (unknown.length > 0)
  refuse(
    `No suite or test file ${unknown.join(', ')} here. "${options.long ? 'npm test' : 'npm run test:long'}" has others.`,
  );

const minutes = Number(options.minutes ?? (options.long || namesFiles ? 90 : 13));
if (!Number.isFinite(minutes)) refuse('--minutes takes a number.');
const runEnds = begun + minutes * 60_000;
const lastBeginning = options.long && options.minutes !== undefined ? runEnds - LAST_MINUTES * 60_000 : Infinity;

const runFolder = mkdtempSync(join(tmpdir(), 'ringmaster-run-'));
process.once('exit', () => rmSync(runFolder, { recursive: true, force: true }));
mkdirSync('artefacts', { recursive: true });
if (files.some((file) => file.startsWith('test/node/')))
  rmSync('artefacts/lab-events', { recursive: true, force: true });

const commit = spawnSync('git', ['rev-parse', 'HEAD'], { encoding: 'utf8' });
const takesTurns = commit.status === 0 && !options['both-engines'] && !namesFiles;
const env = {
  [RUN_FOLDER]: runFolder,
  [ENGINE_TURN]: takesTurns ? commit.stdout.trim() : undefined,
  [PICTURES]: options.pictures ? '1' : undefined,
};
const jobOf = (file: string) => fileJob(file, { env, runEnds });

const cores = availableParallelism();
const first = await runJobs(
  [
    ...preparingJobs(files, { env, runEnds }),
    ...dearestFirst([...(hasChecks ? checkJobs({ env, runEnds }) : []), ...files.map(jobOf)]),
  ],
  { least: cores, most: 3 * cores, lastBeginning },
);

// Nodes and hosts run on real clocks: on a busy machine they may miss a deadline that they meet otherwise.
const failed = first.filter(({ tests }) => hasFailed(tests));
const again = failed.length > MAX_SECOND_TRIES ? [] : failed.filter(({ name }) => /^test\/(node|hosts)\//.test(name));
if (again.length > 0)
  console.log(`\nA second try for ${again.map(({ name }) => basename(name)).join(', ')}, one at a time`);
const second = await runJobs(
  again.map(({ name }) => jobOf(name)),
  { least: 1, most: 1, lastBeginning: Infinity },
);

const results = [...first.filter((result) => !again.includes(result)), ...second];
const summary = summaryOf({
  results,
  // Named all the same: it may be a defect of ours that shows rarely.
  unsteady: again.filter(({ name }) => second.some((result) => result.name === name && !hasFailed(result.tests))),
  seconds: (Date.now() - begun) / 1000,
  otherFiles: allFiles.length - files.length,
});
console.log(summary);
writeFileSync(`artefacts/summary${options.long ? '-long' : ''}.txt`, `${summary}\n`);
if (options['note-seconds']) noteSeconds(results);
process.exit(results.some(({ tests }) => hasFailed(tests)) ? 1 : 0);
