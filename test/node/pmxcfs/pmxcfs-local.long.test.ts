/**
 * The program pmxcfs: local and cluster mode, background and foreground, how it ends, and its exit codes.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { FormerVersion } from '../../../agent/pmxcfs/history/version.ts';
import { IN_THE_MOUNT, LabNodes, until, whyNoLab, type Outcome } from '../lab-nodes.ts';
import { GONE, NODE, PMXCFS, pmxcfsAlone, SUPERVISOR } from '../pmxcfs-alone.ts';

const DATABASE = '/var/lib/ringmaster/tree/config.db';

describe('the program pmxcfs', { skip: whyNoLab }, () => {
  const nodes = new LabNodes();
  const { on, run, isMounted, isRunning, stop, begin } = pmxcfsAlone(nodes);

  before(begin);
  after(() => nodes.remove());

  test('goes to the background: returns 0 when it is mounted, says how it runs, and closes the terminal', () => {
    // Its standard error is a pipe: this call would not return while the process in the background kept it open.
    const { code, err } = on('cd /root && timeout 20 pmxcfs --local');
    assert.equal(code, 0, err);
    assert.match(err, /pmxcfs is running in local mode, mounted at \/etc\/pve/);
    assert.ok(isMounted() && isRunning());
    assert.equal(run(`readlink /proc/$(${PMXCFS})/cwd`).trim(), '/');
    assert.match(run('cat /etc/pve/.members'), /^\{\n"nodename": "pve3",\n"version": 0\n\}\n$/);
  });

  test('returns 4 when it runs already', () => {
    const before = run(PMXCFS);
    for (const options of ['--local', '--local --foreground']) {
      const { code, err } = on(`pmxcfs ${options}`);
      assert.equal(code, 4, err);
      assert.match(err, /already running \(process \d+\)/);
    }
    assert.equal(run(PMXCFS), before);
    assert.ok(isMounted());
  });

  test('files belong to root:www-data and have the mode for their path', () => {
    run(
      'mkdir -p /etc/pve/priv/lock /etc/pve/nodes/pve3/priv; echo a > /etc/pve/local-only; echo b > /etc/pve/priv/key',
    );
    run('echo c > /etc/pve/nodes/pve3/priv/key; echo d > /etc/pve/nodes/pve3/config');
    const paths = [
      '.',
      'local-only',
      'priv',
      'priv/key',
      'nodes/pve3',
      'nodes/pve3/priv',
      'nodes/pve3/priv/key',
      '.version',
    ];
    assert.equal(
      run(`cd /etc/pve && stat -c '%n %u:%g %a' ${paths.join(' ')}`),
      [
        '. 0:33 755',
        'local-only 0:33 640',
        'priv 0:33 700',
        'priv/key 0:33 600',
        'nodes/pve3 0:33 755',
        'nodes/pve3/priv 0:33 700',
        'nodes/pve3/priv/key 0:33 600',
        '.version 0:33 440',
        '',
      ].join('\n'),
    );
  });

  test('keeps the former versions of files, also when it is killed, and pvecm history restores one', () => {
    run('cd /etc/pve && echo one > plan && echo two > plan && sed -i s/two/three/ plan && echo key > priv/own.key');
    run(`echo secret > /etc/pve/priv/own.key; sleep 1; kill -KILL $(${PMXCFS}); ${GONE}`);
    assert.equal(on('timeout 20 pmxcfs --local').code, 0);
    run('rm /etc/pve/plan; sleep 1');
    const { versions } = JSON.parse(run('pvecm history /etc/pve/plan --json')) as { versions: FormerVersion[] };
    assert.deepEqual(
      versions.map(({ id, end, writer }) => [run(`pvecm history --show ${id}`), end, writer]),
      [
        ['three\n', 'removed', NODE],
        ['two\n', 'changed', NODE],
        ['one\n', 'changed', NODE],
      ],
    );
    assert.match(run(`pvecm history --restore ${versions[1]?.id}`), /plan was restored to the version from/);
    assert.equal(run('cat /etc/pve/plan'), 'two\n');
    assert.match(run('pvecm history priv/own.key'), /No history is kept/);
    assert.doesNotMatch(run('zcat /var/lib/ringmaster/tree/history/*.gz'), /own\.key/);
  });

  test('SIGTERM ends it and unmounts, even while the mount is in use', () => {
    nodes.begin(NODE, 'cd /etc/pve/priv && exec sleep 60');
    stop();
    assert.ok(!isMounted() && !isRunning());
    run('pkill -x sleep; true');
  });

  test('in the foreground, SIGINT ends it with 0 and unmounts; --debug logs each operation', async () => {
    const { ended } = nodes.begin(NODE, 'exec timeout 30 pmxcfs --local --debug');
    await until('it is mounted', 15_000, isMounted);
    assert.equal(run('cat /etc/pve/local-only'), 'a\n', 'what was written is there after a restart');
    run('echo more > /etc/pve/said && mkdir /etc/pve/folder');
    run(`kill -INT $(pgrep -f "^[^ ]*node.*agent.mjs pmxcf[s]")`);
    const { code, err } = await ended;
    assert.equal(code, 0, err);
    assert.ok(!isMounted());
    assert.match(err, /write \S*said: done after [\d.]+ ms/);
    assert.match(err, /mkdir \S*folder: done after [\d.]+ ms/);
    const quiet = nodes.begin(NODE, 'exec timeout 30 pmxcfs --local --foreground');
    await until('it is mounted again', 15_000, isMounted);
    run('echo less > /etc/pve/said');
    stop();
    const outcome = await quiet.ended;
    assert.equal(outcome.code, 0);
    assert.doesNotMatch(outcome.err, /done after/);
  });

  test('has an exit code for each reason not to start, and --help lists them', () => {
    const start = (prefix = '', options = '--local'): Outcome => {
      const outcome = on(`${prefix} timeout 20 pmxcfs ${options}`);
      assert.ok(!isRunning() && !isMounted(), `${options}: something is left`);
      return outcome;
    };
    const help = start('', '--help');
    assert.equal(help.code, 0);
    for (const [code, words] of [
      [0, /0 +Exited normally/],
      [1, /1 +Failed/],
      [2, /2 +Usage error/],
      [4, /4 +pmxcfs is already running/],
      [5, /5 +The database is damaged/],
      [6, /6 +The mount point cannot be used/],
      [7, /7 +Root privileges are required/],
    ] as const)
      assert.match(help.out.replaceAll('\n', ' '), words, String(code));

    const unknown = start('', '--locale');
    assert.equal(unknown.code, 2);
    assert.match(unknown.err, /unknown option '--locale'/);
    assert.equal(start('', 'check it all').code, 2);

    const user = start('setpriv --reuid 65534 --regid 65534 --clear-groups');
    assert.equal(user.code, 7, user.err);
    assert.match(user.err, /root privileges are required/);

    run('mount -i -c -t tmpfs tmpfs /etc/pve');
    const { code: busy, err: why } = on('timeout 20 pmxcfs --local');
    run('umount /etc/pve');
    assert.equal(busy, 6, why);
    assert.match(why, /tmpfs is mounted at \/etc\/pve: unmount it first/);

    run(`cp ${DATABASE} /root/whole.db; head -c 8192 /dev/urandom > ${DATABASE}`);
    const damaged = start();
    run(`cp /root/whole.db ${DATABASE}`);
    assert.equal(damaged.code, 5, damaged.err);
    assert.match(damaged.err, /is damaged .*pmxcfs restore/);
  });

  test('back in the cluster, sets aside what it has written alone, and logs where', async () => {
    nodes.run('pve1', 'echo went-on > /etc/pve/went-on');
    run(`kill -CONT $(${SUPERVISOR})`);
    await until(
      'pve3 takes part again',
      30_000,
      () => on(`${IN_THE_MOUNT} && timeout 5 sh -c "echo x > back"`).code === 0,
    );
    assert.equal(run('cat /etc/pve/went-on'), 'went-on\n');
    for (const node of ['pve1', NODE]) assert.notEqual(nodes.on(node, 'cat /etc/pve/local-only').code, 0, node);
    const [, aside = ''] =
      /replaced by the cluster's state; the local changes are backed up in ([^"]+)/.exec(
        run('cat /var/log/ringmaster/events.jsonl'),
      ) ?? [];
    assert.match(aside, /config\.db\.set-aside-/);
    assert.equal(on(`pmxcfs check ${aside}`).code, 0);
    assert.match(run('pmxcfs restore --list'), new RegExp(aside.replaceAll('.', '\\.')));
  });
});
