/** The directory /etc/pve below the mount: foreign mounts, dead ones, and files that were written while nothing was mounted. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { LabNodes, until, whyNoLab } from '../lab-nodes.ts';
import { GONE, NODE, PMXCFS, pmxcfsAlone } from '../pmxcfs-alone.ts';

describe('pmxcfs', { skip: whyNoLab }, () => {
  const nodes = new LabNodes();
  const { on, run, stop, begin } = pmxcfsAlone(nodes);

  before(begin);
  after(() => nodes.remove());

  /** Leaves a mount of this source and type whose daemon was killed. */
  const leaveDead = (source: string, type = 'fuse'): void => {
    const options = 'fd=3,rootmode=40000,user_id=0,group_id=0';
    run(`exec 3<> /dev/fuse; mount -i -t ${type} -o ${options} ${source} /etc/pve`);
  };
  /** Removes all mounts, as on a node without an agent. */
  const unmountAll = (): void => void run('while umount -i -c -l /etc/pve 2> /dev/null; do :; done');
  /** One line for each mount at /etc/pve, with its type and source. The topmost mount is last. */
  const mounted = (): string[] =>
    run(`awk '$2 == "/etc/pve" { print $3, $1 }' /proc/mounts`)
      .split('\n')
      .filter((line) => line !== '');

  test('refuses to start where another program has mounted a FUSE file system, above or below ours, and leaves it', () => {
    unmountAll();
    for (const [source, type, words, left] of [
      // Proxmox VE's own pmxcfs.
      ['/dev/fuse', 'fuse', /another file system \(\/dev\/fuse\) is mounted at \/etc\/pve/, ['fuse /dev/fuse']],
      ['host:', 'fuse.sshfs', /another file system \(host:\) is mounted at \/etc\/pve/, ['fuse.sshfs host:']],
    ] as const) {
      leaveDead(source, type);
      const { code, err } = on('timeout 20 pmxcfs --local');
      const after = mounted();
      unmountAll();
      assert.equal(code, 8, err);
      assert.match(err, words);
      assert.deepEqual(after, left);
    }
    for (const [below, above] of [
      ['ringmaster', 'other'],
      ['other', 'ringmaster'],
    ] as const) {
      leaveDead(below);
      leaveDead(above);
      const { code, err } = on('timeout 20 pmxcfs --local');
      const after = mounted();
      unmountAll();
      assert.equal(code, 8, err);
      assert.match(err, /another file system \(other\) is mounted at \/etc\/pve/);
      assert.deepEqual(after, [`fuse ${below}`, `fuse ${above}`]);
    }
  });

  test('sets files aside that were written to the directory while nothing was mounted, and names them', () => {
    unmountAll();
    run('mkdir -p /etc/pve/qemu-server; echo lost > /etc/pve/qemu-server/100.conf; echo x > /etc/pve/probe');
    const { code, err } = on('timeout 20 pmxcfs --local');
    assert.equal(code, 0, err);
    const [, aside = ''] =
      /while it was not mounted: "probe", "qemu-server"\. .*were moved to (\S+)\. /.exec(err) ?? [];
    assert.match(aside, /^\/etc\/pve\.set-aside-/, err);
    assert.equal(run(`cat ${aside}/qemu-server/100.conf; stat -c %a ${aside}`), 'lost\n700\n');
    assert.equal(on('test -e /etc/pve/probe').code, 1);
    stop();
    unmountAll();
    assert.equal(run('stat -c %a /etc/pve; ls -A /etc/pve'), '755\n', 'the directory below is empty again');
    const again = on('timeout 20 pmxcfs --local');
    assert.equal(again.code, 0, again.err);
    assert.doesNotMatch(again.err, /set-aside/);
    stop();
  });

  test('replaces the mounts that killed daemons have left, except the placeholder', () => {
    unmountAll();
    leaveDead('ringmaster');
    leaveDead('ringmaster');
    leaveDead('ringmaster');
    assert.equal(on('ls /etc/pve').code, 2, 'nobody serves it');
    const { code, err } = on('timeout 20 pmxcfs --local');
    assert.equal(code, 0, err);
    assert.deepEqual(mounted(), ['fuse ringmaster', 'fuse ringmaster']);
    assert.equal(run('echo served > /etc/pve/replaced; cat /etc/pve/replaced'), 'served\n');
    stop();
    assert.deepEqual(mounted(), ['fuse ringmaster']);
  });

  test('while it is away, however it ended, nothing can be written to the directory below the mount', async () => {
    assert.equal(on('timeout 20 pmxcfs --local').code, 0);
    run('rm -f /root/enough /root/written /root/refused');
    const writer = nodes.begin(
      NODE,
      `i=0; until [ -e /root/enough ]; do i=$((i + 1)); to=refused
      echo $i | dd of=/etc/pve/w$i status=none 2> /root/why && to=written; echo $i >> /root/$to; done`,
    );
    for (const signal of ['TERM', 'KILL', 'TERM']) {
      const before = Number(on('wc -l < /root/written').out);
      await until('it writes', 10_000, () => Number(on('wc -l < /root/written').out) > before);
      run(`kill -${signal} $(${PMXCFS}); ${GONE}; sleep 0.2`);
      assert.match(on('ls /etc/pve').err, /not connected/, 'a reader does not take it for an empty tree');
      assert.equal(on('timeout 20 pmxcfs --local').code, 0);
    }
    run('touch /root/enough');
    await writer.ended;
    run('for i in $(cat /root/written); do [ "$(cat /etc/pve/w$i)" = $i ] || { echo w$i is lost; exit 1; }; done');
    assert.ok(Number(run('wc -l < /root/refused')) > 0);
    stop();
  });

  test('ends soon after SIGTERM, even right after its start, and even if systemd ends the programs that it starts', () => {
    for (let times = 0; times < 5; times += 1) {
      assert.equal(on('timeout 20 pmxcfs --local').code, 0);
      const begun = Date.now();
      run(`pid=$(${PMXCFS}); kill $pid; while kill -0 $pid 2> /dev/null; do pkill -P $pid || :; done`);
      assert.ok(Date.now() - begun < 2_000, `it took ${Date.now() - begun} ms`);
    }
  });
});
