/**
 * No process hangs on the mount forever: without an answer of the other nodes, with a killed or stopped pmxcfs, and during an
 * unmount while writers wait.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { IN_THE_MOUNT, LabNodes, until, whyNoLab } from '../lab-nodes.ts';

describe('the mount under fault', { skip: whyNoLab }, () => {
  const nodes = new LabNodes();
  const pidOrNone = (node: string): number | null => {
    const found = nodes.on(node, 'pgrep -f "agent.mjs pmxcf[s]"').out.trim();
    return /^\d+$/.test(found) ? Number(found) : null;
  };
  /** Throws when it does not run: kill without a process id would signal the test's own process group. */
  const pidOf = (node: string): number => {
    const pid = pidOrNone(node);
    assert.ok(pid !== null, `pmxcfs does not run on ${node}`);
    return pid;
  };
  /** Without the placeholder beneath (mountpoint.ts). */
  const mounts = (node: string): number => Number(nodes.on(node, 'grep -c " /etc/pve " /proc/mounts').out) - 1;
  const serves = (node: string): boolean =>
    nodes.on(node, `${IN_THE_MOUNT} && timeout 5 sh -c "echo x > probe"`).code === 0;
  /** A new process serves, at a single mount. */
  const isBack = (node: string, before: number): boolean => {
    const now = pidOrNone(node);
    return now !== null && now !== before && mounts(node) === 1 && serves(node);
  };

  /** A write on pve1 then waits for the other nodes. */
  const signalOthers = (signal: 'STOP' | 'CONT'): void => {
    for (const node of ['pve2', 'pve3']) nodes.run(node, `kill -${signal} $(pgrep -f "agent.mjs pmxcf[s]")`);
  };

  before(() => nodes.formed());
  after(() => nodes.remove());

  test('while the other nodes do not answer, reads go on, a signal ends a write, and other writers get EIO in time', async () => {
    nodes.run('pve1', 'echo there > /etc/pve/there');
    try {
      signalOthers('STOP');
      const interrupted = nodes.on('pve1', 'timeout -k 20 -s INT 1 sh -c "echo x > /etc/pve/signal"');
      // timeout(1) returns 124 when the signal was enough, and 137 when it had to kill.
      assert.equal(interrupted.code, 124, interrupted.err);
      signalOthers('CONT');
      await until('pve1 can write again', 30_000, () => serves('pve1'));
      signalOthers('STOP');
      const begun = Date.now();
      const waiting = nodes.begin('pve1', 'echo x > /etc/pve/waits');
      assert.equal(nodes.run('pve1', 'timeout 5 cat /etc/pve/there'), 'there\n');
      const { code, err } = await waiting.ended;
      assert.notEqual(code, 0);
      assert.match(err, /Input\/output error|I\/O error|Permission denied/);
      assert.ok(Date.now() - begun < 60_000, 'the writer waited for more than 60 s');
    } finally {
      signalOthers('CONT');
    }
    await until('pve1 can write again', 30_000, () => serves('pve1'));
    // The writes may have been done after all. The kernel, which was told that they failed, must not cache that.
    for (const name of ['signal', 'waits']) {
      const isListed = nodes.on('pve1', `ls /etc/pve | grep -qx ${name}`).code === 0;
      assert.equal(nodes.on('pve1', `test -e /etc/pve/${name}`).code === 0, isListed, name);
      assert.equal(nodes.on('pve2', `test -e /etc/pve/${name}`).code === 0, isListed, `${name} on pve2`);
    }
  });

  test('a node whose files are read all the time stays in the ring, and all nodes can write', async () => {
    // pve1 can write as soon as one of the paused nodes is back.
    await until('all nodes in the ring', 30_000, () => nodes.quorate('pve1', 3));
    nodes.run('pve1', 'echo there > /etc/pve/there');
    const rings = (): string => nodes.run('pve1', 'grep -c "ring .* votes" /var/log/ringmaster/events.jsonl');
    const before = rings();
    // For longer than the token timeout, by more readers than this machine has cores.
    const reader = 'end=$(($(date +%s) + 8)); while [ $(date +%s) -lt $end ]; do cat /etc/pve/there; done > /dev/null';
    const readers = Array.from({ length: 8 }, () => nodes.begin('pve1', reader));
    for (const node of ['pve1', 'pve2', 'pve3']) assert.ok(serves(node), `${node} can write`);
    for (const { ended } of readers) assert.equal((await ended).code, 0);
    assert.equal(rings(), before, 'the ring has changed');
  });

  test('an unmount while a writer waits works, and pmxcfs mounts again', async () => {
    const pid = pidOf('pve1');
    signalOthers('STOP');
    try {
      const waiting = nodes.begin('pve1', 'echo x > /etc/pve/waits2');
      await until('the writer waits', 10_000, () => nodes.on('pve1', 'pgrep -f waits[2]').code === 0);
      nodes.run('pve1', 'timeout -s KILL 10 umount -l /etc/pve');
      signalOthers('CONT');
      await waiting.ended;
    } finally {
      signalOthers('CONT');
    }
    await until('it is mounted again', 30_000, () => isBack('pve1', pid));
    assert.equal(mounts('pve1'), 1);
  });

  test('after kill -9 of pmxcfs during writes it is mounted again, and all acknowledged writes are there', async () => {
    const pid = pidOf('pve2');
    // A file is committed when it is closed. Shells ignore errors of close(2), and dd(1) reports them.
    const writer = nodes.begin(
      'pve2',
      'for i in $(seq 1 500); do echo $i | dd of=/etc/pve/k$i status=none || break; echo $i; done; exit 0',
    );
    await until('it writes', 60_000, () => nodes.on('pve2', 'test -e /etc/pve/k3').code === 0);
    nodes.run('pve2', `kill -9 ${pid}`);
    const { out, err } = await writer.ended;
    assert.match(err, /endpoint is not connected|connection abort|No such device|^$/);
    const last = out.trim().split('\n').at(-1) ?? '';
    await until('it is mounted again', 30_000, () => isBack('pve2', pid));
    assert.equal(mounts('pve2'), 1);
    assert.equal(nodes.run('pve3', `cat /etc/pve/k${last}`), `${last}\n`);
  });

  test('the engine stops and starts without pmxcfs: files can be read meanwhile, and written afterwards', async () => {
    const service = (verb: string): string =>
      nodes.run('pve1', `/var/lib/ringmaster/current/ringmaster-agent service ${verb} engine`);
    const pid = pidOf('pve1');
    nodes.run('pve1', 'echo there > /etc/pve/there');
    service('stop');
    assert.equal(nodes.run('pve1', 'cat /etc/pve/there'), 'there\n');
    assert.match(nodes.on('pve1', 'echo x > /etc/pve/there').err, /Permission denied/);
    // A link without answers counts as down after 3.2 s.
    await sleep(4_000);
    service('start');
    await until('pve1 can write again', 30_000, () => serves('pve1'));
    assert.equal(pidOf('pve1'), pid);
    const events = nodes
      .run('pve1', 'cat /var/log/ringmaster/events.jsonl')
      .split('this node has left the membership')
      .at(-1);
    assert.doesNotMatch(events ?? '', /link 0 to \w+ is down/, 'the stopped engine still watches its links');
  });

  test('a pmxcfs that waits for its own mount ends it, and says why', async () => {
    const conf = '/etc/corosync/corosync.conf';
    nodes.run('pve3', `cp ${conf} /root/kept; ln -sf /etc/pve/corosync.conf ${conf}`);
    try {
      await until('it says why', 60_000, () =>
        /pmxcfs has been blocked .* is a symbolic link into \/etc\/pve/.test(
          nodes.run('pve3', 'cat /var/log/ringmaster/events.jsonl'),
        ),
      );
    } finally {
      nodes.run('pve3', `rm ${conf}; cp /root/kept ${conf}`);
    }
    await until('it is mounted again', 60_000, () => serves('pve3'));
  });

  test('a stopped pmxcfs can be unmounted by force', async () => {
    const pid = pidOf('pve2');
    nodes.run('pve2', `kill -STOP ${pid}`);
    try {
      nodes.run('pve2', 'timeout -s KILL 10 umount -i -c -f -l /etc/pve');
    } finally {
      nodes.run('pve2', `kill -CONT ${pid}`);
    }
    await until('it is mounted again', 30_000, () => isBack('pve2', pid));
  });

  test('stopping the service removes the mount although a file is open, and starting it mounts again', async () => {
    nodes.run('pve3', 'echo x > /etc/pve/open');
    const holder = nodes.begin('pve3', 'exec 5< /etc/pve/open; read line');
    await until(
      'it is held',
      10_000,
      () => nodes.on('pve3', 'ls -l /proc/[0-9]*/fd 2>/dev/null | grep -q /etc/pve/open').code === 0,
    );
    const pid = pidOf('pve3');
    nodes.run('pve3', `kill ${pid}`);
    await until('it is mounted again', 30_000, () => isBack('pve3', pid));
    assert.equal(mounts('pve3'), 1);
    holder.child.stdin?.end('\n');
    await holder.ended;
  });
});
