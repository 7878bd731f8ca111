/** `npm test` and `npm run test:long`: chooses the jobs, runs them, and ends with a summary. test/README.md has the manual. */
import { globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { basename, join, normalize } from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '../agent/result.ts';
import { project } from './project.ts';
import { BY_TURNS, COMMIT, PICTURES, RUN_FOLDER } from './test-run/environment.ts';
import { checkJobs, fileJob, preparingJobs } from './test-run/jobs.ts';
import { landingAt, presentCommit } from './test-run/landing.ts';
import { ROOMS, testsOfRoom } from './test-run/rooms.ts';
import { hasFailed } from './test-run/run-file.ts';
import { leftOut, runJobs } from './test-run/schedule.ts';
import { dearestFirst, notedSeconds, noteSeconds } from './test-run/seconds.ts';
import { isLeftOut, summaryOf } from './test-run/summary.ts';

const SUITES = ['check', 'unit', 'sim', 'node', 'hosts', 'e2e'];

const USAGE = `usage: npm test -- [OPTION...] [SUITE | FILE ...]
       npm run test:long -- [OPTION...] [SUITE | FILE ...]

  SUITE           ${SUITES.join(', ')}
  FILE            the path of a test file, or its name without .test.ts or .long.test.ts
  --room ROOM     run the long tests of a room: ${Object.keys(ROOMS).join(', ')}
  --landing       run the long tests that .ci/run chooses for this commit
  --list          print the files, and run none
  --pictures      save screenshots of the app in artefacts/
  --minutes N     begin no file that would end after N minutes, and name those; a file that has begun runs to its end
  --note-seconds  write the seconds of this run to test/seconds.json, which orders later runs`;

/** When more files fail than this, the cause is not a busy machine, and none is tried again. */
const MAX_SECOND_TRIES = 4;
/** The core and the changed files of a landing may begin so much later than the others. */
const OVERTIME_MINUTES = 35;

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
        room: { type: 'string', multiple: true, default: [] },
        landing: { type: 'boolean', default: false },
        list: { type: 'boolean', default: false },
        // Every run has both engines. Scripts may still pass the option.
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

if (!options.long && (options.landing || options.room.length > 0))
  refuse('--landing and --room choose long tests: use "npm run test:long".');
const roomFiles = options.room.flatMap((room) => testsOfRoom(room, allFiles) ?? refuse(`There is no room ${room}.`));
const words = named.length + roomFiles.length > 0 ? named : SUITES;
const asked = [...new Set([...words.flatMap((word) => [...filesOf(word), ...filesNamed(word)]), ...roomFiles])];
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
const landing = options.landing ? landingAt(commit, asked) : null;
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
  const overtime = landing?.chosen.get(file)?.isDue === true ? OVERTIME_MINUTES : 0;
  return begun + (minutes + overtime) * 60_000 - secondsOf(file) * 1000;
}

const cores = availableParallelism();
const first = await runJobs(
  [
    ...preparingJobs(files),
    ...dearestFirst([
      ...(hasChecks ? checkJobs() : []),
      ...files.map((file) => ({ ...fileJob(file, env), beginsBy: beginsBy(file) })),
    ]),
  ],
  { least: cores, most: 3 * cores },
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

const others = asked.filter((file) => !files.includes(file)).toSorted();
const results = [
  ...first.filter((result) => !again.includes(result)),
  ...second,
  ...others.map((file) => leftOut(file, 'other commits have their turn')),
];
const summary = summaryOf({
  results,
  // Named all the same: it may be a defect of ours that shows rarely.
  unsteady: again.filter(({ name }) => second.some((result) => result.name === name && !hasFailed(result.tests))),
  seconds: (Date.now() - begun) / 1000,
  otherFiles: allFiles.length - asked.length,
});
console.log(summary);
writeFileSync(`artefacts/summary${options.long ? '-long' : ''}.txt`, `${summary}\n`);
// The seconds of a file that ran only some of its cases say little about a whole run.
if (options['note-seconds']) noteSeconds(results.filter(({ tests }) => !tests.some(isLeftOut)));
process.exit(results.some(({ tests }) => hasFailed(tests)) ? 1 : 0);
