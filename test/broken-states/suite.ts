/** The broken states as a test suite for one type of cluster. README.md describes its environment variables. */
import assert from 'node:assert/strict';
import { relative } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { messageOf } from '../../agent/core/result.ts';
import { whyNoHosts } from '../hosts/lab/host-lab.ts';
import { isAgent, type TargetType } from './cluster.ts';
import { saveJournals, type Journals } from './journals/journals.ts';
import { judgeJournals } from './journals/judge.ts';
import { REPAIR_RESULTS } from './repair-plan.ts';
import { describeState, findState, generateState, type BrokenState } from './states.ts';
import type { Runner } from './runner.ts';

/** They are fixed, because a new state may find a fault that the commit has not caused. */
const DEFAULT_STATES = {
  pcs: '1.21,1.12',
  proxmox: '1.41,1.13',
  'agent-bundled': '1.15,1.20',
  'agent-corosync': '2.10,2.13',
} as const;

function readNumber(name: string, defaultValue: number): number {
  const text = process.env[name] ?? '';
  if (!/^\d*$/.test(text)) throw new Error(`${name} is "${text}", and must be a whole number.`);
  return text === '' ? defaultValue : Number(text);
}

function selectStates(type: TargetType): BrokenState[] {
  const isSeeded = Boolean(process.env['BROKEN_STATES_SEED'] || process.env['BROKEN_STATES_COUNT']);
  const only = process.env['BROKEN_STATES_ONLY'] || (isSeeded ? '' : DEFAULT_STATES[type]);
  if (only !== '') return only.split(',').map((id) => findState(type, id));
  const seed = readNumber('BROKEN_STATES_SEED', 1);
  const length = readNumber('BROKEN_STATES_COUNT', isAgent(type) ? 20 : 18);
  return Array.from({ length }, (_, index) => generateState(type, seed, index + 1));
}

/** `addMore` adds tests that run last on the same cluster. A run with chosen or seeded states leaves them out. */
export function describeBrokenStates(
  type: TargetType,
  open: (directory: string) => Promise<Runner>,
  addMore?: () => void,
): void {
  const states = selectStates(type);
  const directory = process.env['BROKEN_STATES_RECORD'] ?? '';
  const journalDirectory = process.env['BROKEN_STATES_JOURNALS'] ?? '';
  describe(`broken states on ${type}`, { skip: whyNoHosts() }, () => {
    let runner: Runner | undefined;
    const counts = { right: 0, wrong: 0, unsteady: 0, aborted: 0 };
    const repairs: string[] = [];
    const incidents = { right: 0, honest: 0, wrong: 0 };
    const judgeIncidents = async (journals: Journals): Promise<readonly string[]> => {
      const { mistakes, verdict } = await judgeJournals(journals, journals.broken);
      incidents[verdict] += 1;
      return mistakes;
    };

    before(async () => {
      runner = await open(directory);
    });
    after(async () => {
      const summary = Object.entries(counts).map(([result, count]) => `${count} ${result}`);
      console.log(`broken states on ${type}: ${states.length} states, ${summary.join(', ')}`);
      const results = REPAIR_RESULTS.map((result) => `${repairs.filter((found) => found === result).length} ${result}`);
      if (repairs.length > 0) console.log(`repairs on ${type}: ${results.join(', ')}`);
      const verdicts = Object.entries(incidents).map(([verdict, count]) => `${count} ${verdict}`);
      console.log(`incidents on ${type}: ${verdicts.join(', ')}`);
      await runner?.close();
    });

    for (const state of states)
      test(`${state.id} ${describeState(state)}`, async () => {
        assert.ok(runner);
        const startedMs = performance.now();
        const elapsed = (): string => `${((performance.now() - startedMs) / 1000).toFixed(0)} s`;
        const steps: string[] = [];
        const log = (line: string): void => {
          steps.push(`${elapsed().padStart(7)}  ${line}`);
          if (process.env['BROKEN_STATES_VERBOSE']) console.log(steps.at(-1));
        };
        const finish = (result: keyof typeof counts, details: string, mistakes: readonly string[]): void => {
          counts[result] += 1;
          console.log(`${result} ${state.id} (${elapsed()}) ${describeState(state)} | ${details}`);
          if (mistakes.length === 0) return;
          console.log(mistakes.map((mistake) => `    ! ${mistake}`).join('\n'));
          const engine = isAgent(type) ? `BROKEN_STATES_ENGINE=${type.replace('agent-', '')} ` : '';
          const replay = `${engine}BROKEN_STATES_ONLY=${state.id} node ${relative('.', process.argv[1] ?? '')}`;
          assert.fail([...mistakes, ...steps, `Replay: ${replay}`].join('\n'));
        };
        if (journalDirectory !== '') {
          const journals = await runner.record(state, log);
          saveJournals(journalDirectory, journals);
          const falseStories = await judgeIncidents(journals);
          return finish(falseStories.length > 0 ? 'wrong' : 'right', 'the journals are saved', falseStories);
        }
        const report = await runner.run(state, log).catch(messageOf);
        if (typeof report === 'string') return finish('aborted', 'the test cluster failed', [report]);
        const { headlines, isSteady, journals, mistakes, problems, repair } = report;
        // A busy machine adds faults that the state does not know, so a false story is printed for review, and fails only its replay.
        for (const story of await judgeIncidents(journals)) console.log(`    incident: ${story}`);
        repairs.push(...(repair === null ? [] : [repair.result]));
        const failures =
          repair === null || repair.details.length === 0 ? [] : [`${repair.result}: ${repair.details.join('; ')}`];
        const result = mistakes.length > 0 ? 'wrong' : isSteady ? 'right' : 'unsteady';
        const tools = problems.length > 0 ? `${problems.length} problems, such as ${problems[0]}` : 'no problem';
        const details = `tools: ${tools} | app: ${headlines.join(' / ') || 'no cluster'} | repair: ${repair?.result ?? 'none'}`;
        finish(result, details, [...mistakes, ...failures]);
      });
    if (!['ONLY', 'SEED', 'COUNT'].some((name) => process.env[`BROKEN_STATES_${name}`])) addMore?.();
  });
}
