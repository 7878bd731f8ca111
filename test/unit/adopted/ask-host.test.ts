/** askHost() retries the query for the running services once if it times out. */
import assert from 'node:assert/strict';
import { PassThrough, Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { test } from 'node:test';
import { askHost } from '../../../electron/host/inspect/ask.ts';
import type { OpenedCommand } from '../../../electron/host/ssh/command.ts';

const TIMED_OUT = 124;

/** A host on which the query for the running services ends with these exit codes, one for each script. */
function hostWith(...codes: number[]) {
  const scripts: string[] = [];
  const open = (script: string): Promise<OpenedCommand> => {
    const code = codes[scripts.push(script) - 1];
    if (code === undefined) return Promise.reject(new Error('The connection was lost.'));
    const mark = /=[0-9a-f]{24}=/.exec(script)?.[0];
    const section = (name: string, text: string, exit: number): string =>
      script.includes(`ask ${name} `) ? `${mark} begin ${name}\n${text}\n${mark} end ${name} ${exit}\n` : '';
    const output = section('conf', 'totem {\n}\n', 0) + section('running', 'corosync\npacemakerd\n', code);
    const stdout = Readable.from([Buffer.from(output)]);
    const closed = finished(stdout).then(() => 0);
    return Promise.resolve({ stdin: new PassThrough(), stdout, stderr: Readable.from([]), closed, close: () => {} });
  };
  return { scripts, open };
}

test('a host that answers in time is asked once', async () => {
  const host = hostWith(0);
  assert.equal((await askHost(host, null))?.running.pacemaker, true);
  assert.equal(host.scripts.length, 1);
});

test('a query for the running services that timed out is repeated, and the other answers are kept', async () => {
  const host = hostWith(TIMED_OUT, 0);
  const facts = await askHost(host, null);
  assert.deepEqual([facts?.isRunningUnknown, facts?.running.pacemaker, facts?.conf], [undefined, true, 'totem {\n}\n']);
  assert.doesNotMatch(host.scripts[1] ?? '', /ask conf /);
});

test('the running services stay unknown when the second query fails too', async () => {
  for (const host of [hostWith(TIMED_OUT, TIMED_OUT), hostWith(TIMED_OUT)]) {
    assert.equal((await askHost(host, null))?.isRunningUnknown, true);
    assert.equal(host.scripts.length, 2);
  }
});
