import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { ServiceKeeper } from '../../../agent/cli/installation/service-keeper.ts';
import type { KeeperTimes, ServiceCommand } from '../../../agent/cli/installation/service-keeper.ts';

const times: KeeperTimes = { firstDelayMs: 20, longestDelayMs: 80, healthyAfterMs: 60_000, killAfterMs: 200 };
const script = (text: string): ServiceCommand => ({ kind: 'run', command: ['/bin/sh', '-c', text] });

async function until(what: string, holds: () => boolean): Promise<void> {
  for (let tries = 0; tries < 200; tries += 1) {
    if (holds()) return;
    await sleep(20);
  }
  assert.fail(`not within 4 s: ${what}`);
}

describe('a kept service', () => {
  test('is tried again when its start cannot be prepared', async () => {
    let isFull = true;
    const command = (): ServiceCommand => (isFull ? assert.fail('no space left') : script('exec sleep 60'));
    const keeper = new ServiceKeeper('engine', command, () => undefined, times);
    keeper.start();
    assert.deepEqual([keeper.state().state, keeper.state().reason], ['failed', 'could not be started: no space left']);
    isFull = false;
    await until('it runs', () => keeper.state().state === 'running');
    await keeper.stop();
  });

  test('runs until it is stopped, and then stays stopped', async () => {
    const keeper = new ServiceKeeper(
      'engine',
      () => script('exec sleep 60'),
      () => undefined,
      times,
    );
    keeper.start();
    const { pid, state } = keeper.state();
    assert.equal(state, 'running');
    keeper.start();
    assert.equal(keeper.state().pid, pid, 'a second start changes nothing');
    await keeper.stop();
    assert.deepEqual(keeper.state(), {
      name: 'engine',
      state: 'stopped',
      pid: null,
      restarts: 0,
      reason: 'stopped on request',
    });
  });

  test('is restarted when it ends, and its last error message is recorded', async () => {
    const events: string[] = [];
    const keeper = new ServiceKeeper(
      'pmxcfs',
      () => script('echo the disk is full >&2; exit 3'),
      (_, text) => events.push(text),
      times,
    );
    keeper.start();
    await until('two restarts', () => keeper.state().restarts >= 2);
    await keeper.stop();
    assert.match(events[0] ?? '', /^pmxcfs exited with code 3: the disk is full; restarting it in 0\.02 s$/);
    assert.match(events[1] ?? '', /restarting it in 0\.04 s$/, 'the delay doubles');
    const after = keeper.state().restarts;
    await sleep(150);
    assert.equal(keeper.state().restarts, after, 'no restart after stop');
  });

  test('is killed when it ignores SIGTERM', async () => {
    const events: string[] = [];
    const keeper = new ServiceKeeper(
      'engine',
      () => script('trap "" TERM; echo up >&2; while :; do sleep 1; done'),
      (_, text) => events.push(text),
      times,
    );
    keeper.start();
    await sleep(200);
    await keeper.stop();
    assert.deepEqual(events, ['engine did not stop within 0.2 s and was killed']);
  });

  test('is stopped with a reason while there is no command, and starts once there is one', async () => {
    let plan: ServiceCommand = { kind: 'idle', reason: 'there is no corosync.conf' };
    const keeper = new ServiceKeeper(
      'engine',
      () => plan,
      () => undefined,
      times,
    );
    keeper.start();
    assert.deepEqual(keeper.state(), {
      name: 'engine',
      state: 'stopped',
      pid: null,
      restarts: 0,
      reason: 'there is no corosync.conf',
    });
    plan = script('exec sleep 60');
    keeper.start();
    assert.equal(keeper.state().state, 'running');
    await keeper.stop();
  });

  test('a program that cannot be started is reported as failed', async () => {
    const keeper = new ServiceKeeper(
      'engine',
      () => ({ kind: 'run', command: ['/nonexistent/engine'] }),
      () => undefined,
      times,
    );
    keeper.start();
    await until('failed', () => keeper.state().state === 'failed');
    assert.match(keeper.state().reason ?? '', /could not be started: .*ENOENT/);
    await keeper.stop();
  });
});
