/** The power cuts as a test suite for one type of cluster. README.md describes its environment variables. */
import assert from 'node:assert/strict';
import { relative } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { messageOf } from '../../agent/core/result.ts';
import { COMMIT } from '../../build/test-run/environment.ts';
import { lotOf } from '../../build/test-run/turns.ts';
import { readNumber } from '../apply-matrix/suite.ts';
import { whyNoHosts } from '../hosts/lab/host-lab.ts';
import { chooseCuts, formatCut, parseCut, type Cut } from './cuts.ts';
import { GRADES, judge, type Grade } from './judge.ts';
import { runCut } from './run-cut.ts';
import type { Target, TargetDefinition } from './target.ts';

const SEEDED_COUNT = 20;

function selectCuts(definition: TargetDefinition): [string, Cut[]] {
  const { POWER_CUTS_COUNT: count, POWER_CUTS_ONLY: only, POWER_CUTS_SEED: seed } = process.env;
  if (only) return ['selected cuts', only.split(',').map((name) => parseCut(name, definition))];
  if (seed || count) {
    const number = readNumber('POWER_CUTS_SEED', 1);
    return [`seed ${number}`, chooseCuts(number, readNumber('POWER_CUTS_COUNT', SEEDED_COUNT), definition)];
  }
  const { defaultCuts, name } = definition;
  const chosen = defaultCuts[lotOf(process.env[COMMIT] ?? '', name) % defaultCuts.length] ?? '';
  return ['chosen by the commit', [parseCut(chosen, definition)]];
}

const formatCounts = (grades: readonly Grade[]): string =>
  GRADES.map((wanted) => `${grades.filter((grade) => grade === wanted).length} ${wanted}`).join(', ');

export function describePowerCuts(definition: TargetDefinition): void {
  const [selection, cuts] = selectCuts(definition);
  const title = `power cuts on ${definition.name}, ${selection}`;
  const isVerbose = Boolean(process.env['POWER_CUTS_VERBOSE']);
  describe(title, { skip: whyNoHosts() }, () => {
    let target: Target;
    const judged: Grade[][] = [];

    before(async () => {
      target = await definition.open();
    });
    after(async () => {
      console.log(`${title}: ${judged.length} of ${cuts.length} cuts judged, ${formatCounts(judged.flat())}`);
      await target?.close();
    });

    for (const cut of cuts) {
      const name = formatCut(cut);
      test(name, async () => {
        const startedMs = performance.now();
        const elapsed = (): string => `${((performance.now() - startedMs) / 1000).toFixed(0)} s`;
        const steps: string[] = [];
        const log = (line: string): void => {
          steps.push(`${elapsed().padStart(7)}  ${line}`);
          if (isVerbose) console.log(steps.at(-1));
        };
        const fail = (reasons: readonly string[]): never => {
          if (!isVerbose) console.log(steps.join('\n'));
          const replay = `POWER_CUTS_ONLY=${name} node ${relative('.', process.argv[1] ?? '')}`;
          return assert.fail([...reasons, `Replay: ${replay}`].join('\n'));
        };
        const { claims, truth } = await runCut(target, cut, log).catch((error: unknown) => {
          console.log(`ABORTED ${name}: ${messageOf(error)}`);
          return fail([messageOf(error)]);
        });
        const results = claims.map((claim) => judge(claim, truth));
        const grades = results.map(({ grade }) => grade);
        judged.push(grades);
        const broken = results.flatMap(({ grade, line }) => (grade === 'false yes' ? line : []));
        console.log(`${broken.length === 0 ? 'ok' : 'FAILED'} ${name}: ${formatCounts(grades)}, ${elapsed()}`);
        for (const { grade, line } of results) if (isVerbose || grade !== 'right') console.log(`    ${line}`);
        if (broken.length > 0) fail(broken);
      });
    }
  });
}
