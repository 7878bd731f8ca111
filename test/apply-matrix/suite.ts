/** The apply matrix as a test suite for one target. README.md describes its environment variables. */
import assert from 'node:assert/strict';
import { relative } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { COMMIT } from '../../build/test-run/environment.ts';
import { lotOf } from '../../build/test-run/turns.ts';
import { messageOf } from '../../agent/core/result.ts';
import { formatCombination, isMembership, parseCombination } from './combinations.ts';
import {
  chooseDefaultRun,
  chooseMemberships,
  chooseMoves,
  chooseRun,
  COMMON_STATES,
  type AnyCombination,
} from './combinations.ts';
import type { Report } from './invariant.ts';
import { runCombination } from './run-combination.ts';
import { runMembership } from './run-membership.ts';
import type { Target, TargetDefinition } from './target.ts';

const DEFAULT_COUNT = 2;
/** Leaves room for the versions that one combination uses. */
const VERSION_STEP = 100;

export function readNumber(name: string, defaultValue: number): number {
  const text = process.env[name] ?? '';
  if (!/^\d*$/.test(text)) throw new Error(`${name} is "${text}", and must be a whole number.`);
  return text === '' ? defaultValue : Number(text);
}

function selectCombinations({ defaults = '', extraStates, name }: TargetDefinition): [string, AnyCombination[]] {
  const hasSeed = (process.env['APPLY_MATRIX_SEED'] ?? '') !== '';
  const only = process.env['APPLY_MATRIX_ONLY'] || (hasSeed ? '' : defaults);
  if (only === '' || only === 'membership' || only === 'knet') {
    const seed = readNumber('APPLY_MATRIX_SEED', lotOf(process.env[COMMIT] ?? '', name) % 100_000);
    const count = readNumber('APPLY_MATRIX_COUNT', DEFAULT_COUNT);
    const choose =
      only === 'knet' ? chooseMoves : only !== '' ? chooseMemberships : hasSeed ? chooseRun : chooseDefaultRun;
    return [hasSeed ? `seed ${seed}` : 'chosen by the commit', choose(seed, count, extraStates)];
  }
  const combinations = only.split(',').map(parseCombination);
  const foreign = combinations.find(({ state }) => ![...COMMON_STATES, ...extraStates].includes(state));
  if (foreign !== undefined) throw new Error(`The target ${name} does not have the state ${foreign.state}.`);
  return ['selected combinations', combinations];
}

async function readLogs({ logsScript, nodes }: Target): Promise<string[]> {
  return Promise.all(nodes.map(async (node) => `--- ${node.name}\n${(await node.attempt(logsScript)).stdout}`));
}

const toAbortedReport = (error: unknown): Report => ({
  outcome: 'aborted',
  violations: [messageOf(error)],
  availability: { violations: [], longestOutageMs: 0, resets: [] },
});

export function describeApplyMatrix(definition: TargetDefinition): void {
  const [selection, combinations] = selectCombinations(definition);
  const title = `apply matrix on ${definition.name}, ${selection}`;
  describe(title, { skip: definition.skip }, () => {
    let target: Target;
    const counts = { kept: 0, 'rolled back': 0, refused: 0, failed: 0 };

    before(async () => {
      target = await definition.open(combinations.some(isMembership));
    });
    after(async () => {
      const summary = Object.entries(counts).map(([result, count]) => `${count} ${result}`);
      console.log(`${title}: ${combinations.length} combinations, ${summary.join(', ')}`);
      await target?.close();
    });

    for (const [index, combination] of combinations.entries()) {
      const name = formatCombination(combination);
      test(name, async () => {
        const startedMs = performance.now();
        const elapsed = (): string => `${((performance.now() - startedMs) / 1000).toFixed(0)} s`;
        const steps: string[] = [];
        const log = (line: string): void => {
          steps.push(`${elapsed().padStart(7)}  ${line}`);
          if (process.env['APPLY_MATRIX_VERBOSE']) console.log(steps.at(-1));
        };
        const version = (index + 1) * VERSION_STEP;
        const running = isMembership(combination)
          ? runMembership(target, combination, version, log)
          : runCombination(target, combination, version, log);
        const report = await running.catch(toAbortedReport);
        const { availability, outcome } = report;
        const violations = [...availability.violations, ...report.violations];
        const hasPassed = violations.length === 0 && outcome !== 'aborted';
        counts[hasPassed ? outcome : 'failed'] += 1;
        const outage = `longest outage ${(availability.longestOutageMs / 1000).toFixed(0)} s`;
        const resets = `resets: ${availability.resets.map(({ node }) => node).join(' ') || 'none'}`;
        console.log(`${hasPassed ? 'ok' : 'FAILED'} ${name}: ${outcome}, ${elapsed()}, ${outage}, ${resets}`);
        if (hasPassed) return;
        const replay = `APPLY_MATRIX_ONLY=${name} node ${relative('.', process.argv[1] ?? '')}`;
        console.log([...violations, ...steps, ...(await readLogs(target))].join('\n'));
        assert.fail([...violations, `Replay: ${replay}`].join('\n'));
      });
    }
  });
}
