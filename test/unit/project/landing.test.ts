/** The choice of long tests for a landing (build/test-run/landing.ts), on the real files and their real seconds. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { reachedFrom } from '../../../build/test-run/imports.ts';
import {
  changedSince,
  chooseForLanding,
  LANDING_SECONDS,
  landingSeconds,
  type Choice,
} from '../../../build/test-run/landing.ts';
import { CORE, ROOMS, testsOfRoom } from '../../../build/test-run/rooms.ts';
import { SHARES, shareOf } from '../../../build/test-run/turns.ts';

const DAY_S = 24 * 3600;
const files = globSync('test/*/**/*.long.test.ts').map((file) => file.replaceAll('\\', '/'));
const imports = new Map(files.map((file) => [file, [...reachedFrom(file, 'with types')].map((one) => one.file)]));
const secondsOf = landingSeconds();
const long = (name: string): string => `test/${name}.long.test.ts`;

const choose = (commit: string, changed: Record<string, number> = {}, among = files): Map<string, Choice> =>
  chooseForLanding({
    commit,
    files: among,
    changed: new Map(Object.entries(changed)),
    importsOf: (file) => imports.get(file) ?? [],
    secondsOf,
  });
const dueAfter = (path: string): string[] =>
  [...choose('a', { [path]: 0 })].flatMap(([file, { isDue }]) => (isDue && !CORE.includes(file) ? file : [])).sort();
const secondsIn = (chosen: Map<string, Choice>): number =>
  [...chosen.keys()].reduce((sum, file) => sum + secondsOf(file), 0);

test('every long test belongs to a room, and the core has a file of every room', () => {
  const rooms = Object.keys(ROOMS).map((room) => ({ room, tests: testsOfRoom(room, files) ?? [] }));
  const homeless = files.filter((file) => !rooms.some(({ tests }) => tests.includes(file)));
  assert.deepEqual(homeless, [], 'add these to build/test-run/rooms.ts');
  for (const { room, tests } of rooms)
    assert.ok(
      tests.some((file) => CORE.includes(file)),
      `the core has no file of ${room}`,
    );
  for (const file of CORE) assert.ok(files.includes(file), `${file} does not exist`);
  for (const beginning of Object.values(ROOMS).flat())
    assert.ok(
      files.some((file) => file.startsWith(`test/${beginning}`)),
      `no file begins with ${beginning}`,
    );
});

test('each commit runs the core and fills its time, and over many commits every file has its turn', () => {
  const seen = new Set<string>();
  for (let commit = 0; commit < 200; commit += 1) {
    const chosen = choose(String(commit));
    assert.ok(CORE.every((file) => chosen.get(file)?.isDue));
    assert.ok(secondsIn(chosen) <= LANDING_SECONDS && secondsIn(chosen) > LANDING_SECONDS - 100);
    for (const file of chosen.keys()) seen.add(file);
  }
  assert.deepEqual(
    files.filter((file) => !seen.has(file)),
    [],
  );
});

test('a commit makes the same choice each time, in whatever order the disk lists the files', () =>
  assert.deepEqual([...choose('a', {}, files.toReversed())], [...choose('a')]));

test('a changed test is due, and so are the files of a changed suite', () => {
  assert.deepEqual(dueAfter(long('node/rekey')), [long('node/rekey')]);
  assert.deepEqual(dueAfter('test/node/health/health-suite.ts'), [long('node/health-corosync'), long('node/health-totem')]);
  assert.deepEqual(dueAfter('test/node/lab-nodes.ts'), []);
  assert.deepEqual(dueAfter('README.md'), []);
});

test('a simulation is due when something that it imports has changed, also one that runs a copy with a defect', () => {
  const due = dueAfter('agent/replica/view-replication.ts');
  for (const name of ['sim/replica/replicas', 'sim/replica/defects/defects']) assert.ok(due.includes(long(name)), name);
  assert.deepEqual(
    due.filter((file) => !file.startsWith('test/sim/') || file === long('sim/ring')),
    [],
  );
});

test('all new changes run, however long they take; those of past landings only as far as they fit', () => {
  const changedAgo = (age: number) => Object.fromEntries(files.map((file) => [file, age]));
  assert.equal(choose('a', changedAgo(3600)).size, files.length);
  assert.ok(secondsIn(choose('a', changedAgo(3 * DAY_S))) <= LANDING_SECONDS);
  assert.equal(choose('a', { [long('hosts/ha')]: 3 * DAY_S }).get(long('hosts/ha'))?.why, 'changed');
});

test('each turn has the first seeds, and all turns together have every seed', () => {
  for (const length of [1, 3, 5, 10, 700]) {
    const seeds = Array.from({ length }, (_, index) => index);
    const turns = Array.from({ length: SHARES }, (_, lot) => shareOf(seeds, 2, lot));
    for (const turn of turns) assert.deepEqual(turn.slice(0, 2), seeds.slice(0, 2));
    assert.ok(turns.every((turn) => turn.length >= Math.min(3, length) && turn.length <= 3 + length / SHARES));
    assert.deepEqual(new Set(turns.flat()), new Set(seeds));
  }
});

test('git tells which files have changed and when, committed or not', (context) => {
  const [project, folder] = [process.cwd(), mkdtempSync(join(tmpdir(), 'ringmaster-landing-'))];
  process.chdir(folder);
  context.after(() => {
    process.chdir(project);
    rmSync(folder, { recursive: true, force: true });
  });
  const commit = (day: number, ...paths: string[]): string => {
    for (const path of paths) writeFileSync(path, String(day));
    const env = { ...process.env, GIT_COMMITTER_DATE: `2026-01-0${day}T00:00:00Z` };
    const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.org', '-c', 'commit.gpgsign=false'];
    execFileSync('git', ['add', '.']);
    execFileSync('git', [...identity, 'commit', '-q', '-m', 'test'], { env });
    return execFileSync('git', ['rev-parse', 'HEAD'], { encoding: 'utf8' }).trim();
  };
  execFileSync('git', ['init', '-q']);
  const base = commit(1, 'same', 'old', 'edited');
  commit(2, 'old', 'twice');
  commit(5, 'twice', 'with space');
  for (const path of ['edited', 'untracked']) writeFileSync(path, 'new');
  const ages = { edited: 0, old: 3 * DAY_S, twice: 0, untracked: 0, 'with space': 0 };
  assert.deepEqual(changedSince(base), new Map(Object.entries(ages)));
  assert.equal(changedSince('0'.repeat(40)), null);

  const source = (from: string, last = ''): string => `import { a } from '${from}';\n${'a();\n'.repeat(40)}${last}`;
  mkdirSync('test');
  for (const name of ['test/imports.ts', 'test/body.ts', 'product.ts']) writeFileSync(name, source('./old.ts', name));
  const beforeMove = commit(6);
  writeFileSync('test/moved.ts', source('./new.ts', 'test/imports.ts'));
  rmSync('test/imports.ts');
  writeFileSync('test/body.ts', source('./new.ts', 'b();'));
  writeFileSync('product.ts', source('./new.ts', 'product.ts'));
  commit(7);
  assert.deepEqual([...(changedSince(beforeMove)?.keys() ?? [])], ['product.ts', 'test/body.ts', 'test/imports.ts']);
});
