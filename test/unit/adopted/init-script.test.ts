/** Tests start_service on a node without systemd. A shell function named `service` replaces Debian's init script. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { NODE_SHELL, STACK_SHELL } from '../../../electron/host/node-scripts/scripts.ts';

/** The first `skipped` starts meet another process of Corosync. Returns the exit code, the number of starts and the state. */
function start(skipped: number, fails = false): string {
  const script = `${NODE_SHELL}${STACK_SHELL}
has_systemd() { false; }
limited() { shift; "$@"; }
sleep() { :; }
has_process() { [ "$state" = running ]; }
starts=0 state=stopped
service() {
  [ "$2" = start ] || { [ "$state" = running ]; return; }
  starts=$((starts + 1))
  [ "$starts" -gt ${skipped} ] || return 0
  ${fails ? 'false' : 'state=running'}
}
start_service corosync
echo "$? $starts $state"`;
  return spawnSync('sh', ['-c', script], { encoding: 'utf8' }).stdout.trim();
}

test('a start that works is not repeated', () => assert.equal(start(0), '0 1 running'));

test('a start is repeated when "corosync -v" or "corosync -t" made the script skip it', () => {
  assert.equal(start(1), '0 2 running');
  assert.equal(start(2), '0 3 running');
});

test('a start that is skipped three times is a failure', () => assert.equal(start(3), '1 3 stopped'));

test('a start that fails is reported, also after a skipped one', () => {
  assert.equal(start(0, true), '1 1 stopped');
  assert.equal(start(1, true), '1 2 stopped');
});
