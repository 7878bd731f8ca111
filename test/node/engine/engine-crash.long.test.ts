/**
 * Corosync is killed, stays down, hangs and restarts repeatedly while the mount is in use (a lab of three nodes). The file
 * system stays mounted and readable, refuses writes with a reason, and becomes writable again by itself.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { LabNodes, until, whyNoCorosyncLab } from '../lab-nodes.ts';

/** Shell functions for a node: the pid of an agent's process, and the result of a write. */
const functions = `
  agent() { if [ "$1" = engine ]; then pgrep -x corosync; else pgrep -f "agent.mjs $1"; fi; }
  now() { date +%s%3N; }
  mounted() { grep ' /etc/pve ' /proc/self/mountinfo | tail -n 1 | cut -d' ' -f1; }
  try() { s=$(now); if echo "$1" | dd of=/etc/pve/try status=none 2> /tmp/said; then r=written; else r=$(sed -n '1s/.*: //p' /tmp/said); fi
    echo "$r after $(($(now) - s)) ms"; }
  again() { e=$(($(now) + 40000)); while [ "$(now)" -lt $e ]; do
    case "$(try again)" in written*) echo written; return;; esac; sleep 0.1
  done; echo 'not within 40 s'; }
`;

const took = (outcome: string): number => Number(/after (\d+) ms/.exec(outcome)?.[1]);

function refusedAtOnce(outcome: string): void {
  assert.match(outcome, /^Permission denied after/);
  assert.ok(took(outcome) < 1000, outcome);
}

/** EIO: the write was under way when the engine failed, and may have reached the others. */
function refusedUnderWay(outcome: string, withinMs: number): void {
  assert.match(outcome, /^(Permission denied|Input\/output error) after/);
  assert.ok(took(outcome) < withinMs, outcome);
}

describe('an engine that fails under a mount in use', { skip: whyNoCorosyncLab }, () => {
  const lab = new LabNodes();
  const run = (script: string): string[] =>
    lab
      .run('pve1', functions + script)
      .trim()
      .split('\n');
  let mount = '';

  /** Keeps reading on pve1 until the returned function is called, which returns the numbers of reads and failures. */
  function read(): () => Promise<{ readonly reads: number; readonly failures: number }> {
    const script = `rm -f /tmp/enough; n=0; f=0; while [ ! -e /tmp/enough ]; do
      n=$((n + 1)); [ "$(cat /etc/pve/kept)" = kept ] && ls /etc/pve > /dev/null || f=$((f + 1)); sleep 0.02
    done; echo "$n $f"`;
    const { ended } = lab.begin('pve1', script);
    return async () => {
      lab.run('pve1', 'touch /tmp/enough');
      const [reads = 0, failures = 0] = (await ended).out.trim().split(' ').map(Number);
      return { reads, failures };
    };
  }

  /** The mount was never gone, accepts writes again, and every node has the last one. */
  async function recovered(): Promise<void> {
    assert.equal(run('again').at(-1), 'written');
    assert.equal(run('mounted').join(), mount, 'it is the same mount');
    for (const name of ['pve1', 'pve2', 'pve3'])
      await until(`${name} has it`, 10_000, () => lab.on(name, 'cat /etc/pve/try').out === 'again\n');
  }

  before(async () => {
    await lab.formed({ engine: 'corosync' });
    run('echo kept > /etc/pve/kept');
    mount = run('mounted').join();
    assert.match(mount, /^\d+$/);
  });
  after(() => lab.remove());

  test('killed: writes fail at once and say why, reads go on, and it is writable again by itself', async () => {
    const enough = read();
    const [first = '', ...later] = run('kill -9 $(agent engine); sleep 0.1; try one; try two; try three');
    refusedUnderWay(first, 5000);
    for (const outcome of later) refusedAtOnce(outcome);
    await recovered();
    const { reads, failures } = await enough();
    assert.ok(reads > 10, `${reads} reads`);
    assert.equal(failures, 0);
    const events = run('tail -n 40 /var/log/ringmaster/events.jsonl').join('\n');
    assert.match(events, /engine was killed by SIGKILL/);
    assert.match(events, /"source":"pmxcfs"[^\n]*\/etc\/pve is read-only\./);
  });

  test('stays down: the mount stays and is read, writes fail, and pvecm status says what is missing', async () => {
    // Stop the supervisor, so that it does not restart the engine.
    run('kill -STOP $(agent supervise); kill -9 $(agent engine)');
    try {
      // A write that began when the engine was killed may still be under way.
      refusedUnderWay(run('try no').join(), 5000);
      for (let times = 0; times < 3; times += 1) assert.match(run('try no').join(), /^Permission denied/);
      assert.equal(run('cat /etc/pve/kept').join(), 'kept');
      const status = lab.on('pve1', 'pvecm status');
      assert.notEqual(status.code, 0);
      assert.match(`${status.out}${status.err}`, /this node is not an active cluster member: /);
      lab.run('pve2', 'echo meanwhile > /etc/pve/meanwhile');
    } finally {
      run('kill -CONT $(agent supervise)');
    }
    await recovered();
    assert.equal(run('cat /etc/pve/meanwhile').join(), 'meanwhile');
  });

  test('hangs: a write fails within a minute, reads go on, and writes work again when the engine does', async () => {
    const enough = read();
    run('kill -STOP $(agent engine)');
    try {
      refusedUnderWay(run('try hanging').join(), 60_000);
    } finally {
      run('kill -CONT $(agent engine)');
    }
    await recovered();
    assert.equal((await enough()).failures, 0);
  });

  test('is killed five times as soon as it is back: the mount is as before', async () => {
    const enough = read();
    const deaths = run(
      `n=0; while [ $n -lt 5 ]; do p=$(agent engine); [ -n "$p" ] && kill -9 $p && n=$((n + 1)); sleep 0.2; done; echo $n`,
    );
    assert.equal(deaths.join(), '5');
    await recovered();
    assert.equal((await enough()).failures, 0);
  });
});
