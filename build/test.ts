/** `npm test`, `npm run test:long` and `npm run check`: chooses the jobs, runs them, and ends with a summary. test/README.md has the manual. */
import { globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '../agent/core/result.ts';
import './runtime.cjs';
import { project } from './project.ts';
import { testsOfArea } from './test-run/areas.ts';
import { baseOfLanding, presentCommit } from './test-run/changes.ts';
import { BY_TURNS, COMMIT, PICTURES, RUN_FOLDER } from './test-run/environment.ts';
import { checkJobs, fileJob, fileJobs, preparingJobs } from './test-run/jobs.ts';
import { landingAt } from './test-run/landing.ts';
import { hasFailed } from './test-run/run-file.ts';
import { leftOut, runJobs } from './test-run/schedule.ts';
import { dearestFirst, notedSeconds, noteSeconds } from './test-run/seconds.ts';
import { isLeftOut, summaryOf } from './test-run/summary.ts';

const SUITES = ['unit', 'sim', 'node', 'hosts', 'e2e'];

const USAGE = `usage: npm test -- [OPTION...] [SUITE | FILE ...]
       npm run test:long -- [OPTION...] [SUITE | FILE ...]

  SUITE           ${SUITES.join(', ')}; or check, which is "npm run check"
  FILE            the path of a test file, or its name without .test.ts or .long.test.ts, or SUITE/NAME
  --area FOLDER   run the tests of a source folder, such as rolling or pmxcfs; it may be repeated
  --landing       run the long tests that .ci/run chooses for this commit
  --since COMMIT  compare the landing with this commit, and not with the one that git suggests
  --list          print the files, and run none
  --pictures      save screenshots of the app in artefacts/
  --minutes N     begin no file that would end after N minutes, and name those; a file that has begun runs to its end
  --note-seconds  run one file at a time, and write the seconds to test/seconds.json, which orders later runs`;

/** When more files fail than this, the cause is not a busy machine, and none is tried again. */
const MAX_SECOND_TRIES = 4;
/** On a slow machine, the core and the due files of a landing may begin so much later than the others. */
const OVERTIME_MINUTES = 15;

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
        area: { type: 'string', multiple: true, default: [] },
        since: { type: 'string' },
        landing: { type: 'boolean', default: false },
        list: { type: 'boolean', default: false },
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
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => process.exit(130));
// Each running job listens for the end of this process.
process.setMaxListeners(0);

const begun = Date.now();
const { values: options, positionals: named } = commandLine();
const allFiles = globSync('test/*/**/*.test.ts').map((file) => file.replaceAll('\\', '/'));
const ownFiles = allFiles.filter((file) => file.endsWith('.long.test.ts') === options.long);
const filesOf = (suite: string): string[] => ownFiles.filter((file) => file.startsWith(`test/${suite}/`));

/** A path may leave out the area, so that it survives a move of the file. */
function filesNamed(word: string): string[] {
  const path = word.replaceAll('\\', '/').replace(/^(\.\/)?test\//, '');
  if (allFiles.includes(`test/${path}`)) return [`test/${path}`];
  const nameOf = (file: string): string => basename(file).replace(/(\.long)?\.test\.ts$/, '');
  const suite = path.includes('/') ? `test/${path.split('/')[0]}/` : '';
  return allFiles.filter((file) => nameOf(file) === nameOf(path) && file.startsWith(suite));
}

if (!options.long && options.landing) refuse('--landing chooses long tests: use "npm run test:long".');
const some = (tests: string[], area: string): string[] =>
  tests.length > 0 ? tests : refuse(`No folder of these tests is named ${area}.`);
const areaFiles = options.area.flatMap((area) => some(testsOfArea(area, ownFiles), area));
const words = named.length + areaFiles.length > 0 ? named : SUITES;
const asked = [...new Set([...words.flatMap((word) => [...filesOf(word), ...filesNamed(word)]), ...areaFiles])];
const hasChecks = words.includes('check') && !options.long;
const unknown = named.filter(
  (word) => !(word === 'check' && hasChecks) && filesOf(word).length + filesNamed(word).length === 0,
);
if (unknown.length > 0)
  refuse(
    `No suite or test file ${unknown.join(', ')} here. "${options.long ? 'npm test' : 'npm run test:long'}" has others.`,
  );

const minutes = Number(options.minutes ?? Infinity);
if (Number.isNaN(minutes)) refuse('--minutes takes a number.');

const commit = presentCommit();
const since = options.since === undefined ? null : { commit: options.since, why: 'as --since says' };
const landing = options.landing ? landingAt(commit, since ?? baseOfLanding(), asked) : null;
const files = asked.filter((file) => landing?.chosen.has(file) ?? true);
if (landing !== null) console.log(`${landing.text}\n`);
if (options.list) {
  if (landing === null) console.log(files.toSorted().join('\n'));
  process.exit(0);
}

const runFolder = mkdtempSync(join(tmpdir(), 'ringmaster-run-'));
process.once('exit', () => rmSync(runFolder, { recursive: true, force: true }));
mkdirSync('artefacts', { recursive: true });
if (files.some((file) => file.startsWith('test/node/')))
  rmSync('artefacts/lab-events', { recursive: true, force: true });

const env = {
  [RUN_FOLDER]: runFolder,
  [COMMIT]: commit,
  [BY_TURNS]: options.landing ? '1' : undefined,
  [PICTURES]: options.pictures ? '1' : undefined,
};
const secondsOf = landing?.secondsOf ?? notedSeconds();
function beginsBy(file: string): number {
  const overtime = landing?.due.has(file) === true ? OVERTIME_MINUTES : 0;
  return begun + (minutes + overtime) * 60_000 - secondsOf(file) * 1000;
}

const cores = availableParallelism();
// A recording run has one file at a time. Otherwise a file's duration would depend on the files next to it.
const isRecording = options['note-seconds'];
const first = await runJobs(
  [
    ...preparingJobs(files, env),
    ...dearestFirst([
      ...(hasChecks ? checkJobs() : []),
      ...fileJobs(files, env, { hasBackground: !isRecording }).map((job) => ({ ...job, beginsBy: beginsBy(job.name) })),
    ]),
  ],
  isRecording ? { least: 1, most: 1 } : { least: cores, most: 3 * cores, withHosts: Math.ceil(1.5 * cores) },
);

// Nodes and hosts run on real clocks: on a busy machine they may miss a deadline that they meet otherwise.
const failed = first.filter(({ tests }) => hasFailed(tests));
const again = failed.length > MAX_SECOND_TRIES ? [] : failed.filter(({ name }) => /^test\/(node|hosts)\//.test(name));
if (again.length > 0)
  console.log(`\nA second try for ${again.map(({ name }) => basename(name)).join(', ')}, one at a time`);
const second = await runJobs(
  again.map(({ name }) => fileJob(name, env)),
  { least: 1, most: 1 },
);

const isOnlyChecks = hasChecks && asked.length === 0;
const others = asked.filter((file) => !files.includes(file)).toSorted();
const results = [
  ...first.filter((result) => !again.includes(result)),
  ...second,
  ...others.map((file) =>
    leftOut(
      file,
      landing?.due.has(file) ? 'they are due, but other changes took the time' : 'other commits have their turn',
    ),
  ),
];
const summary = summaryOf({
  results,
  // Named all the same: it may be a defect of ours that shows rarely.
  unsteady: again.filter(({ name }) => second.some((result) => result.name === name && !hasFailed(result.tests))),
  seconds: (Date.now() - begun) / 1000,
  otherFiles: isOnlyChecks ? 0 : allFiles.length - asked.length,
});
console.log(summary);
writeFileSync(`artefacts/summary${options.long ? '-long' : isOnlyChecks ? '-check' : ''}.txt`, `${summary}\n`);
// The seconds of a file that ran only some of its cases say little about a whole run.
if (isRecording) noteSeconds(results.filter(({ tests }) => !tests.some(isLeftOut)));
process.exit(results.some(({ tests }) => hasFailed(tests)) ? 1 : 0);
