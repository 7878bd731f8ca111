/** The promises of /etc/pve on three real nodes, with either engine. Each test leaves the cluster whole for the next. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until, type LabNodes } from '../lab-nodes.ts';

const MEMBERS = ['pve1', 'pve2', 'pve3'] as const;
/** For the others to miss a node: Corosync takes 8 s with three nodes (measured), the bundled engine one. */
const MISSED_MS = 30_000;
/** For a node that returns to be a member and to have the tree. */
const BACK_MS = 40_000;

export function treeSuite(lab: LabNodes): void {
  test('a change of one node is visible on the others', async () => {
    lab.run('pve1', 'cd /etc/pve && mkdir -p a/b && echo one > a/b/f');
    await lab.shows('pve2', 'cat /etc/pve/a/b/f', 'one\n');
    lab.run('pve2', 'cd /etc/pve && echo two >> a/b/f && mv a/b/f a/g');
    await lab.shows('pve3', 'cat /etc/pve/a/g; ls /etc/pve/a', 'one\ntwo\nb\ng\n');
    lab.run('pve3', 'cd /etc/pve && rmdir a/b && rm a/g && rmdir a');
    await lab.shows('pve1', 'test -e /etc/pve/a || echo gone', 'gone\n');
  });

  test('a file may have one mebibyte; a byte more is refused', async () => {
    lab.run('pve1', 'head -c 1048576 /dev/urandom > /etc/pve/big');
    const sum = lab.run('pve1', 'sha256sum < /etc/pve/big');
    for (const name of MEMBERS) await lab.shows(name, 'sha256sum < /etc/pve/big', sum);
    assert.match(lab.on('pve1', 'bash -c "echo x >> /etc/pve/big"').err, /too large/i);
    assert.equal(lab.run('pve2', 'stat -c %s /etc/pve/big; rm /etc/pve/big'), '1048576\n');
  });

  test('when three nodes make the same directory at once, one succeeds', async () => {
    const codes = await Promise.all(
      MEMBERS.map(async (name) => (await lab.begin(name, 'mkdir /etc/pve/race').ended).code),
    );
    assert.equal(codes.filter((code) => code === 0).length, 1, String(codes));
    lab.run('pve1', 'rmdir /etc/pve/race');
  });

  test('a node that is cut off can read but not write; after the cut it has what the others wrote', async () => {
    lab.good('cut', 'pve3');
    await until('two votes on pve1', MISSED_MS, () => lab.quorate('pve1', 2));
    await until('a write on pve1', MISSED_MS, () => lab.on('pve1', 'echo meanwhile > /etc/pve/news').code === 0);
    await until('pve3 without quorum', MISSED_MS, () => /Quorate: +No/.test(lab.on('pve3', 'pvecm status').out));
    assert.match(lab.on('pve3', 'echo never > /etc/pve/never').err, /Permission denied/);
    assert.match(lab.run('pve3', 'stat -c %a /etc/pve/corosync.conf'), /440/);
    lab.good('heal');
    await lab.shows('pve3', 'cat /etc/pve/news', 'meanwhile\n', BACK_MS);
    await until('a write on pve3', BACK_MS, () => lab.on('pve3', 'echo back > /etc/pve/news').code === 0);
    await lab.shows('pve1', 'cat /etc/pve/news; test -e /etc/pve/never || echo refused', 'back\nrefused\n');
    lab.run('pve1', 'rm /etc/pve/news');
  });

  test('a node that was killed has, after its start, what the others wrote meanwhile', async () => {
    lab.good('kill', 'pve2');
    await until('two votes', MISSED_MS, () => lab.quorate('pve1', 2));
    await until('a write on pve3', MISSED_MS, () => lab.on('pve3', 'echo while-away > /etc/pve/away').code === 0);
    lab.good('start', 'pve2');
    await lab.shows('pve2', 'cat /etc/pve/away', 'while-away\n', BACK_MS);
    await until('three votes', BACK_MS, () => lab.quorate('pve1', 3));
    lab.run('pve2', 'rm /etc/pve/away');
  });

  test('lines that many writers on all nodes append to one file are all there, once each', async () => {
    const line = (name: string): string =>
      `for n in $(seq 20); do echo ${name}-$n >> /etc/pve/lines || exit 1; done; exit 0`;
    lab.run('pve1', ': > /etc/pve/lines');
    const ended = await Promise.all(
      MEMBERS.flatMap((name) => ['a', 'b'].map((one) => lab.begin(name, line(`${name}${one}`)).ended)),
    );
    assert.deepEqual(
      ended.map(({ code }) => code),
      ended.map(() => 0),
    );
    await lab.shows('pve3', 'wc -l < /etc/pve/lines; sort -u /etc/pve/lines | wc -l', '120\n120\n');
    lab.run('pve3', 'rm /etc/pve/lines');
  });

  test('the tree survives the death of all nodes at once', async () => {
    lab.run('pve2', 'echo kept > /etc/pve/kept');
    await lab.together(...MEMBERS.map((name) => ['kill', name]));
    await lab.together(...MEMBERS.map((name) => ['start', name]));
    await until('three votes on every node', BACK_MS, () => MEMBERS.every((name) => lab.quorate(name, 3)));
    for (const name of MEMBERS) await lab.shows(name, 'cat /etc/pve/kept', 'kept\n', BACK_MS);
    await until('a write on pve3', BACK_MS, () => lab.on('pve3', 'rm /etc/pve/kept').code === 0);
  });
}
