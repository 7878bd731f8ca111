/** How often the app asks an agent while its window is visible and hidden. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { AgentPulse } from '../../../electron/host/fleet/pace.ts';

function watched(context: TestContext, canHang = true) {
  context.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const state = { isHidden: false, isAlive: true, calls: [] as string[] };
  const greeting = { version: '', hostname: '' };
  const pulse = new AgentPulse(
    {
      hello: async () => (state.calls.push('hello'), greeting),
      reportEvery: async (ms) => void state.calls.push(`report every ${ms}`),
    },
    { isUnwatched: () => state.isHidden },
    canHang,
  );
  const pass = (seconds: number): void => {
    for (let second = 0; second < seconds; second += 1) {
      context.mock.timers.tick(1000);
      if (state.isAlive) pulse.heard();
    }
  };
  return { pass, pulse, state };
}

test('a visible window asks an idle agent every two seconds, and notices a dead one within five', (context) => {
  const { pass, pulse, state } = watched(context);
  state.isAlive = false;
  for (let second = 0; second < 20; second += 1) {
    const asked = state.calls.length;
    pass(1);
    if (state.calls.length > asked) pulse.heard();
  }
  assert.equal(state.calls.length, 10);
  pass(4);
  assert.equal(pulse.isSilent, false);
  pass(1);
  assert.equal(pulse.isSilent, true);
});

test('a hidden window slows the reports, and asks only an agent that misses one', (context) => {
  const { pass, pulse, state } = watched(context);
  pass(2);
  state.isHidden = true;
  pass(60);
  assert.deepEqual(state.calls, ['report every 6000']);
  state.isAlive = false;
  pass(9);
  assert.equal(state.calls.at(-1), 'hello');
  assert.equal(pulse.isSilent, false);
  pass(4);
  assert.equal(pulse.isSilent, true);
});

test('an agent has a second to answer when the window is shown again', (context) => {
  const { pass, pulse, state } = watched(context);
  state.isHidden = true;
  pass(10);
  state.isAlive = false;
  pass(5);
  state.isHidden = false;
  pulse.beat();
  assert.equal(state.calls.at(-1), 'report every 2000');
  assert.equal(pulse.isSilent, false);
  pass(1);
  assert.equal(pulse.isSilent, true);
});

test('a pause of the app is no silence of the agent, and a dead agent is noticed after it', (context) => {
  const { pass, pulse, state } = watched(context);
  pass(2);
  state.isAlive = false;
  context.mock.timers.setTime(Date.now() + 3_600_000);
  assert.equal(pulse.isSilent, false);
  pulse.beat();
  pass(3);
  assert.equal(pulse.isSilent, false);
  pass(1);
  assert.equal(pulse.isSilent, true);
});

test('a simulated agent is neither asked nor silent while its thread is starved', (context) => {
  const { pass, pulse, state } = watched(context, false);
  state.isAlive = false;
  pass(60);
  assert.deepEqual([pulse.isSilent, pulse.quietMs, state.calls], [false, 0, []]);
});
