/** What the app says about a shutdown and about the workloads, as its page computes it. */
import assert from 'node:assert/strict';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import { until } from '../../../agent/os/wait.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { factsOf } from '../../../renderer/features/may-stop/facts-of.ts';
import { describeStopAnswer } from '../../stop-sentences.ts';
import type { Host } from '../lab/host.ts';

const WAIT_MS = 120_000;

const clusterOf = (app: HostApp) =>
  app.snapshot().clusters.find(({ members }) => members.length === 3) ?? assert.fail('the app shows no cluster');

async function waitForText(read: () => Promise<string> | string, pattern: RegExp): Promise<string> {
  let text = '';
  const matches = async (): Promise<boolean> => {
    text = await Promise.resolve().then(read).catch(String);
    return pattern.test(text);
  };
  await until(matches, WAIT_MS, 1000);
  assert.match(text, pattern);
  return text;
}

/** Resolves to the text of "Is it safe to shut down?" as soon as it matches. */
export const waitForStopAnswer = (app: HostApp, { number }: Host, pattern: RegExp): Promise<string> =>
  waitForText(async () => {
    const { capabilities, id } = clusterOf(app);
    const details = await app.api.askBeforeStop(id, number).catch(() => null);
    const listed = capabilities.listGuests ? await app.api.guests(id).catch(() => null) : null;
    const known = { cluster: clusterOf(app), guests: listed?.guests ?? null, operations: [], details };
    return describeStopAnswer(mayStop(factsOf(known, number, 'off')));
  }, pattern);

/** The text is the answer of the check, and the message of each of its results. */
export const waitForWorkloads = (app: HostApp, pattern: RegExp): Promise<string> =>
  waitForText(() => {
    const check = clusterOf(app).health.checks.find(({ id }) => id === 'workloads');
    return [check?.answer, ...(check?.results ?? []).map(({ message }) => message)].join('\n');
  }, pattern);
