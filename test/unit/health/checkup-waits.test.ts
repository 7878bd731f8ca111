/** The health check waits only where a longer sample can change its result. Functions of the shell stand in for the programs. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { manyRetransmits } from '../../../agent/core/health/cluster/retransmits.ts';
import { questionsFor } from '../../../agent/core/read-host/full-check/questions.ts';

const [node, peer] = [1, 2].map((nodeId) => ({
  nodeId,
  name: `n${nodeId}`,
  addresses: [{ address: `10.0.0.${nodeId}` }],
}));
assert.ok(node && peer);
const QUESTIONS = questionsFor({ node, members: [node, peer], hasAgent: false, usesCorosync: true });

const commandOf = (wanted: string): string => QUESTIONS.find(({ name }) => name === wanted)?.command ?? assert.fail();
const run = (script: string): string => execFileSync('sh', ['-c', script], { encoding: 'utf8' });

test('the counter of retransmits is read again only while it may show a lasting loss', () => {
  const cases = [
    { counts: [0, 0, 0], reads: 1, isFault: false },
    { counts: [7, 7, 7], reads: 1, isFault: false },
    { counts: [900, 903, 990], reads: 2, isFault: false },
    { counts: [900, 990, 990], reads: 3, isFault: false },
    { counts: [8, 12, 16], reads: 3, isFault: true },
  ];
  for (const { counts, isFault, reads } of cases) {
    const standIns = `pidof() { :; }; sleep() { second=$((second + 1)); }; second=1
read_key() { echo "stats.srp.mcast_retx (u64) = $(echo ${counts.join(' ')} | cut -d ' ' -f $second)"; }`;
    const output = run(`${standIns}\n${commandOf('retransmits').replace('corosync-cmapctl', 'read_key')}`);
    const readings = [...output.matchAll(/= (\d+)$/gm)].map(([, count], atS) => ({ atS, count: Number(count) }));
    assert.deepEqual(
      readings.map(({ count }) => count),
      counts.slice(0, reads),
    );
    assert.equal(manyRetransmits([{ name: 'n1', series: [readings] }]).length > 0, isFault);
  }
});

test('the counters of a disk are read at once, unless its requests stay open', (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-disk-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const countWaits = (open: number, writesPerWait: number): number => {
    writeFileSync(join(folder, 'stat'), `1 0 0 0 100 0 0 0 ${open} 0 0\n`);
    const standIns = `findmnt() { echo disk; }; readlink() { :; }; basename() { :; }; made=100
sleep() { echo waits; made=$((made + ${writesPerWait})); echo "1 0 0 0 $made 0 0 0 ${open} 0 0" > "$counters"; }`;
    const command = commandOf('disk-after').replace('[ -b ', '[ -n ').replace('/sys/class/block', folder);
    const output = run(`${standIns}\n${command}`);
    assert.match(output, /^1 0 0 0 \d+ .*\n$/m);
    return output.split('waits').length - 1;
  };
  assert.deepEqual([countWaits(0, 0), countWaits(3, 50), countWaits(3, 1), countWaits(3, 0)], [0, 1, 5, 20]);
});

test('one large ping is enough on a sound path, and its loss alone decides nothing', () => {
  const ping = (lost: string): string =>
    run(`getent() { return 2; }; ip() { echo "$4 dev card0"; }; cat() { echo 1500; }; timeout() { shift; "$@"; }
ping() { printf . >&3; case "$*" in ${lost}) return 1 ;; esac; }
exec 3>&1
${commandOf('pings')}`);
  assert.equal(ping('nothing'), '.10.0.0.2 1500 all\n');
  assert.equal(ping("*'-c 1 '*"), '...10.0.0.2 1500 all\n');
  assert.equal(ping("*'-s 1472'*"), '....10.0.0.2 1500 small\n');
  assert.equal(ping('*'), '..10.0.0.2 1500 none\n');
});
