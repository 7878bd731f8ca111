/** A reporter for Node's test runner: one line of JSON for each result, which run-file.ts reads. */
import { relative } from 'node:path';
import type { EventData } from 'node:test';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';

/** The result of a test, or of a suite that failed by itself: in a hook, or by its time limit. */
export interface TestResult {
  readonly name: string;
  readonly outcome: 'passed' | 'failed' | 'skipped';
  /** The first lines of the error, or the reason of the skip. Empty for a test that passed. */
  readonly reason: string;
}

const ERROR_LINES = 4;
const LINE_LENGTH = 240;

export default async function* report(
  source: AsyncIterable<{ readonly type: string; readonly data?: unknown }>,
): AsyncGenerator<string> {
  /** Tests that ended because their suite failed: they are named with the suite. */
  let cancelled: string[] = [];
  for await (const { type, data } of source) {
    let result: TestResult | null = null;
    if (type === 'test:pass') result = passedOrSkipped(data as EventData.TestPass);
    if (type === 'test:diagnostic') result = lateError((data as EventData.TestDiagnostic).message);
    if (type === 'test:fail') {
      const { name, details } = data as EventData.TestFail;
      const { failureType } = details.error as Error & { failureType?: string };
      if (failureType === 'cancelledByParent') cancelled.push(name);
      else if (failureType !== 'subtestsFailed') {
        const others = cancelled.length === 0 ? [] : [shortened(`did not run to their end: ${cancelled.join('; ')}`)];
        result = { name, outcome: 'failed', reason: [...firstLines(details.error), ...others].join('\n') };
        cancelled = [];
      }
    }
    if (result !== null) yield `${JSON.stringify(result)}\n`;
  }
}

/** Node's runner names an error that comes after the end of its test only in a message, and then exits with 1. */
function lateError(message: string): TestResult | null {
  const [, error] =
    /^Error: .* after the test ended\. This activity created the error "(.*)" (?:and|which) /s.exec(message) ?? [];
  if (error === undefined) return null;
  return {
    name: 'an error after the end of a test',
    outcome: 'failed',
    reason: firstLines(new Error(error)).join('\n'),
  };
}

function passedOrSkipped({ name, skip, details }: EventData.TestPass): TestResult | null {
  if (skip !== undefined && skip !== false)
    return { name, outcome: 'skipped', reason: skip === true ? 'no reason given' : skip };
  return details.type === 'suite' ? null : { name, outcome: 'passed', reason: '' };
}

/** The message, and the line of the test that threw it. Of a comparison, the lines that differ. */
function firstLines(thrown: Error): string[] {
  const { cause } = thrown;
  const error = cause instanceof Error ? cause : thrown;
  const lines = stripVTControlCharacters(error.message)
    .split('\n')
    .filter((line) => line.trim() !== '');
  const differing = lines.filter((line) => /^[+-] (?!actual - expected)/.test(line));
  const shown = differing.length > 0 ? [...lines.slice(0, 1), ...differing] : lines;
  const place = /file:\/\/\S*\/test\/\S+?:\d+/.exec(error.stack ?? '')?.[0];
  return [...shown.slice(0, ERROR_LINES).map(shortened), ...(place === undefined ? [] : [`at ${ofProject(place)}`])];
}

const shortened = (line: string): string => (line.length > LINE_LENGTH ? `${line.slice(0, LINE_LENGTH)}...` : line);

function ofProject(place: string): string {
  const [, url = '', line = ''] = /^(.*):(\d+)$/.exec(place) ?? [];
  return `${relative(process.cwd(), fileURLToPath(url))}:${line}`;
}
