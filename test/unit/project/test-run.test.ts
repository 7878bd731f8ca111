/** The list of failures that `npm test` prints (build/test-run): a person reads it first. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { LEFT_OUT } from '../../../build/test-run/environment.ts';
import type { TestResult } from '../../../build/test-run/reporter.ts';
import { runFile } from '../../../build/test-run/run-file.ts';
import { placesFor, runJobs, type Job } from '../../../build/test-run/schedule.ts';
import { summaryOf } from '../../../build/test-run/summary.ts';

const FILES = {
  'comparison.test.ts': `test('adds', () => assert.deepEqual({ a: 1, sum: 3 }, { a: 1, sum: 4 }));`,
  'hook.test.ts': `describe('a lab', () => {
    before(() => { throw new Error('no lab'); });
    test('one', () => {});
    test('two', () => {});
  });`,
  'hang.test.ts': `test('ends', () => {}); setInterval(() => {}, 1000);`,
  'crash.test.ts': `process.exit(3);`,
  'late.test.ts': `after(() => new Promise((done) => setTimeout(done, 100)));
    test('ends', () => void setTimeout(() => void Promise.reject(new Error('too late')), 20));`,
  'each.test.ts': `test.beforeEach(() => assert.fail('the hook')); test('hooked', () => {});`,
  'exit.test.ts': `test('ends', () => {}); test('exits', () => process.exit(0));`,
  'plain.test.ts': `test('plain', () => {});`,
  'skip.test.ts': `test('needs root', { skip: 'no root' }, () => {});`,
};

describe('the result of a test file', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ringmaster-run-'));
  let results: { file: string; tests: TestResult[] }[];
  const only = (name: keyof typeof FILES): TestResult => {
    const tests = results.find(({ file }) => file.endsWith(name))?.tests ?? [];
    return tests.find(({ outcome }) => outcome !== 'passed') ?? assert.fail(`${name} passed`);
  };

  before(async () => {
    // "node --test" sets it: a test runner below another one then reports to that one only.
    delete process.env['NODE_TEST_CONTEXT'];
    const folder = join(directory, 'test');
    mkdirSync(folder);
    const imports = `import assert from 'node:assert/strict'; import { after, before, describe, test } from 'node:test';\n`;
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), imports + text);
    const files = Object.keys(FILES)
      .filter((name) => !/^(each|exit|plain)/.test(name))
      .map((name) => join(folder, name));
    results = await Promise.all(files.map(async (file) => ({ file, ...(await runFile(file, { deadlineMs: 5000 })) })));
  });
  after(() => rmSync(directory, { recursive: true, force: true }));

  test('names the lines of a comparison that differ, and the place', () => {
    const { name, reason } = only('comparison.test.ts');
    assert.equal(name, 'adds');
    assert.match(
      reason,
      /^Expected values to be strictly deep-equal:\n\+ +sum: 3\n- +sum: 4\nat .*comparison\.test\.ts:2$/,
    );
  });

  test('names the error of a hook once, with the tests that it kept from running', () => {
    const { name, reason } = only('hook.test.ts');
    assert.equal(name, 'a lab');
    assert.match(reason, /^no lab\nat .*\ndid not run to their end: one; two$/);
  });

  test('names the last test that ended before a file hung', () => {
    assert.match(only('hang.test.ts').reason, /^hung after "ends"; killed after 5 s\n.*✔ ends/s);
  });

  test('is a failure when the process ends before any test', () => {
    assert.equal(only('crash.test.ts').reason, 'ended with 3 before any test');
  });

  test('names an error that came after its test had ended', () => {
    const { name, reason } = only('late.test.ts');
    assert.equal(name, 'an error after the end of a test');
    assert.match(reason, /^Error: too late$/m);
  });

  test('in a shared process, hooks stay with their file, and no file hides the failure or the tests of another', async () => {
    const shared = async (...names: (keyof typeof FILES | 'missing.test.ts')[]): Promise<string[]> => {
      const sharing = names.map((name) => join(directory, 'test', name));
      const { tests } = await runFile('shared', { deadlineMs: 20_000, sharing });
      return tests.map(({ name, outcome }) => `${basename(name)} ${outcome}`);
    };
    assert.deepEqual(await shared('each.test.ts', 'missing.test.ts', 'hook.test.ts', 'plain.test.ts'), [
      'hooked failed',
      'missing.test.ts loads failed',
      'a lab failed',
      'plain passed',
    ]);
    assert.equal((await shared('exit.test.ts', 'plain.test.ts')).at(-1), 'the file failed');
  });

  test('names why a test was skipped', () =>
    assert.deepEqual(only('skip.test.ts'), { name: 'needs root', outcome: 'skipped', reason: 'no root' }));
});

describe('the schedule of a run', () => {
  const limits = { least: 2, most: 2 };
  const job = (name: string, steps: string[], more: Partial<Job> = {}): Job => ({
    name,
    inBackground: false,
    run: async () => {
      steps.push(`${name} begins`);
      await sleep(10);
      steps.push(`${name} ends`);
      return { tests: [{ name, outcome: 'passed', reason: '' }], output: '' };
    },
    ...more,
  });

  test('holds a job back until the one that it needs has ended, and begins others meanwhile', async () => {
    const steps: string[] = [];
    await runJobs([job('build', steps), job('node', steps, { after: 'build' }), job('unit', steps)], limits);
    assert.deepEqual(steps.slice(0, 3), ['build begins', 'unit begins', 'build ends']);
    assert.ok(steps.includes('node ends'));
  });

  test('limits the jobs with hosts, and gives the other places to lighter jobs', async () => {
    const steps: string[] = [];
    const jobs = [job('pcs', steps, { hasHosts: true }), job('pve', steps, { hasHosts: true }), job('unit', steps)];
    await runJobs(jobs, { ...limits, withHosts: 1 });
    assert.deepEqual(steps.slice(0, 4), ['pcs begins', 'unit begins', 'pcs ends', 'pve begins']);
  });

  test('has one more place while the processors have room, and one less while they are full', () => {
    const places = (running: number, share: number): number => placesFor(running, share, { least: 2, most: 6 });
    assert.deepEqual([places(3, 0.3), places(3, 0.8), places(3, 1), places(6, 0), places(2, 1)], [4, 3, 2, 6, 2]);
  });

  test('lets a file that has begun run to its end, also after its time', async () => {
    const steps: string[] = [];
    const slow = job('slow', steps, { beginsBy: Date.now() + 200 });
    const [result] = await runJobs([{ ...slow, run: () => sleep(300).then(slow.run) }], limits);
    assert.equal(result?.tests[0]?.outcome, 'passed');
  });

  test('names a file that has no time in a limited run, in the last lines', async () => {
    const steps: string[] = [];
    const results = await runJobs([job('a.test.ts', steps, { beginsBy: Date.now() - 1 })], limits);
    assert.deepEqual(steps, []);
    assert.deepEqual(summaryOf({ results, unsteady: [], seconds: 60, otherFiles: 0 }).split('\n').slice(-4), [
      'Left out, because the time of this run was over:',
      '  a.test.ts: all its tests',
      '',
      '0 passed, 0 failed, 0 skipped, 1 left out in 1.0 min',
    ]);
  });
});

test('the summary tells what this machine cannot run from what the run has left out', () => {
  const tests: TestResult[] = [
    { name: 'mounts', outcome: 'skipped', reason: 'needs root' },
    { name: 'later seeds', outcome: 'skipped', reason: `${LEFT_OUT}they go by turns` },
  ];
  const summary = summaryOf({ results: [{ name: 'a', tests, seconds: 1 }], unsteady: [], seconds: 6, otherFiles: 3 });
  assert.match(
    summary,
    /cannot run them:\n {2}a: mounts\n +needs root\n\nLeft out, because they go by turns:\n {2}a: later seeds\n/,
  );
  assert.match(summary, /does not run 3 other test files.*\n0 passed, 0 failed, 1 skipped, 1 left out in 0.1 min$/);
});
