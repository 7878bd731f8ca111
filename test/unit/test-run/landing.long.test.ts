/** The choice of long tests for a landing (build/test-run/landing.ts), on the real files and their real seconds. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { CORE } from '../../../build/test-run/areas.ts';
import { baseOfLanding, changedSince, readAges } from '../../../build/test-run/changes.ts';
import { chooseForLanding, factsOfProject, LANDING_SECONDS, type Choice } from '../../../build/test-run/landing.ts';
import { SHARES, shareOf } from '../../../build/test-run/turns.ts';

const found = (pattern: string): string[] => globSync(pattern).map((file) => file.replaceAll('\\', '/'));
const files = found('test/*/**/*.long.test.ts');
const sources = found('{agent,electron,renderer,build}/**/*.{ts,vue}');
const facts = factsOfProject(files);
const long = (name: string): string => `test/${name}.long.test.ts`;

const choose = (commit: string, changed: readonly string[] = [], among = files): Choice =>
  chooseForLanding({ ...facts, ages: new Map(), commit, files: among, changed });
/** In the order of their choice. */
function chosenFor(...paths: string[]): string[] {
  const { chosen, due } = choose('a', paths);
  return [...chosen.keys()].filter((file) => due.has(file) && !CORE.includes(file));
}
const secondsIn = ({ chosen }: Choice): number =>
  [...chosen.keys()].reduce((sum, file) => sum + facts.secondsOf(file), 0);

test('every long test stands in a folder that is named like a folder of the source', () => {
  const names = new Set(sources.flatMap((source) => source.split('/').slice(0, -1)));
  assert.deepEqual(
    files.filter((file) => !names.has(file.split('/')[2] ?? '')),
    [],
  );
  for (const file of CORE) assert.ok(files.includes(file), `${file} does not exist`);
});

test('each commit runs the core and fills its time, and over many commits every file has its turn', () => {
  const seen = new Set<string>();
  for (let commit = 0; commit < 400; commit += 1) {
    const choice = choose(String(commit));
    assert.ok(CORE.every((file) => choice.chosen.has(file)));
    assert.ok(secondsIn(choice) <= LANDING_SECONDS && secondsIn(choice) > LANDING_SECONDS - 100);
    for (const file of choice.chosen.keys()) seen.add(file);
  }
  assert.deepEqual(
    files.filter((file) => !seen.has(file)),
    [],
  );
});

test('a commit makes the same choice each time, in whatever order the disk lists the files', () => {
  const changed = ['agent/os/reboot.ts', 'agent/core/probe/plan.ts'];
  assert.deepEqual([...choose('a', changed.toReversed(), files.toReversed()).chosen], [...choose('a', changed).chosen]);
});

test('a changed test is due, and so are the files of a changed suite', () => {
  assert.deepEqual(chosenFor(long('node/replace-key/rekey')), [long('node/replace-key/rekey')]);
  assert.deepEqual(chosenFor('test/node/health/health-suite.ts').sort(), [
    long('node/health/health-corosync'),
    long('node/health/health-totem'),
  ]);
  assert.deepEqual(chosenFor('test/node/lab-nodes.ts', 'README.md', 'agent/core/rolling/README.md'), []);
  assert.deepEqual(chosenFor('agent/manual/pictures/add-qdevice.webp'), []);
});

test('a changed source folder gets the tests of its name, the most direct and the cheapest first', () => {
  const [first, second, ...corners] = chosenFor('agent/changes/rolling/node-part.ts').slice(0, 5);
  assert.deepEqual([first, second].sort(), [long('e2e/rolling/rolling'), long('node/rolling/rolling')]);
  assert.ok(corners.every((file) => file.includes('/rolling/')));
  assert.deepEqual(
    corners.map(facts.secondsOf),
    corners.map(facts.secondsOf).sort((a, b) => a - b),
  );
  assert.equal(chosenFor('agent/guests/vm/vm-runner.ts')[0], long('node/guests/vm/real-machine'));
});

test('a folder without tests of its name gets those of the folders that use it', () => {
  assert.ok(chosenFor('agent/os/reboot.ts').includes(long('node/rolling/rolling')));
  const others = files.filter((file) => !CORE.includes(file));
  const oneOfEachFolder = new Map(sources.map((source) => [source.replace(/[^/]*$/, ''), source]));
  const uncovered = [...oneOfEachFolder.values()].filter((source) => choose('a', [source], others).due.size === 0);
  assert.deepEqual(uncovered, []);
});

test('a simulation is due when something that it imports has changed, also one that runs a copy with a defect', () => {
  const { due } = choose('a', ['agent/core/totem/ids.ts']);
  for (const name of ['sim/replica/replicas', 'sim/replica/defects/defects']) assert.ok(due.has(long(name)), name);
  assert.ok(!choose('a', ['agent/core/replica/view-replication.ts']).due.has(long('sim/totem/ring')));
});

test('a folder with many cheap tests leaves time for another, and no change makes a landing longer', () => {
  const chosen = chosenFor('agent/core/pmxcfs/control.ts', 'agent/changes/remove/plan.ts');
  assert.ok(chosen.slice(0, 2).includes(long('node/remove/leave-cluster')));
  const choice = choose('a', files);
  assert.equal(choice.due.size, files.length);
  assert.ok(secondsIn(choice) <= LANDING_SECONDS);
});

test('the tests of a new change go before those of an old one', () => {
  const changed = ['agent/changes/remove/plan.ts', 'agent/guests/vm/vm-runner.ts'];
  const firstAfterOld = (old: string): string | undefined => {
    const { chosen } = chooseForLanding({ ...facts, ages: new Map([[old, 50]]), commit: 'a', files, changed });
    return [...chosen.values()].find((why) => why !== 'core');
  };
  assert.deepEqual(
    changed.map(firstAfterOld),
    changed.toReversed().map((path) => `${path} changed`),
  );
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

test('git tells the base of a landing, and which files have changed, committed or not', (context) => {
  const project = process.cwd();
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-landing-'));
  process.chdir(folder);
  context.after(() => {
    process.chdir(project);
    rmSync(folder, { recursive: true, force: true });
  });
  const git = (...args: string[]): string => execFileSync('git', args, { encoding: 'utf8' }).trim();
  let count = 0;
  const commit = (...paths: string[]): string => {
    for (const path of paths) writeFileSync(path, String((count += 1)));
    const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.org', '-c', 'commit.gpgsign=false'];
    git('add', '.');
    execFileSync('git', [...identity, 'commit', '-q', '-m', 'test']);
    return git('rev-parse', 'HEAD');
  };
  git('init', '-q');
  const base = commit('same', 'old', 'edited');
  assert.equal(baseOfLanding(), null);
  const pushed = commit('old', 'twice');
  git('branch', 'pushed');
  commit('twice', 'with space');
  assert.equal(baseOfLanding([base, '0'.repeat(40)])?.commit, base);
  git('branch', '-q', '--set-upstream-to', 'pushed');
  assert.equal(baseOfLanding()?.commit, pushed);

  for (const path of ['edited', 'untracked']) writeFileSync(path, 'new');
  assert.deepEqual(changedSince(base), ['edited', 'old', 'twice', 'with space', 'untracked']);
  assert.equal(changedSince('0'.repeat(40)), null);
  assert.deepEqual(Object.fromEntries(readAges(base)), { edited: 0, 'with space': 0, twice: 0, old: 1 });

  const source = (from: string, last = ''): string => `import { a } from '${from}';\n${'a();\n'.repeat(40)}${last}`;
  mkdirSync('test');
  for (const name of ['test/imports.ts', 'test/body.ts', 'product.ts']) writeFileSync(name, source('./old.ts', name));
  const beforeMove = commit();
  writeFileSync('test/moved.ts', source('./new.ts', 'test/imports.ts'));
  rmSync('test/imports.ts');
  writeFileSync('test/body.ts', source('./new.ts', 'b();'));
  writeFileSync('product.ts', source('./new.ts', 'product.ts'));
  commit();
  assert.deepEqual(changedSince(beforeMove), ['product.ts', 'test/body.ts', 'test/imports.ts']);
});
