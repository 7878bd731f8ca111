/** Preflight, Keep and rollback on a real pair with Corosync and a QDevice. Corosync's own tools judge the result. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { COMMANDS, processesIn } from '../../jepsen/processes.ts';
import { apply, CONF, edit } from './apply-suite.ts';
import { LabNodes, until, whyNoCorosyncLab, type Outcome } from '../lab-nodes.ts';

const PAIR = ['pve1', 'pve2'] as const;
const inTotem = (line: string): string => `s/^totem {/&\\n  ${line}/`;
const TRIAL = '--confirm-within 120';
const BREAK_UIDGID = `mkdir -p /etc/corosync/uidgid.d && printf 'uidgid {\\n  gid: \\n}\\n' > /etc/corosync/uidgid.d/monitor`;
const FIX_UIDGID = 'rm /etc/corosync/uidgid.d/monitor';

describe('the health of a pair with a QDevice during an apply', { skip: whyNoCorosyncLab }, () => {
  const lab = new LabNodes();
  const applyEdit = (expression: string, options = ''): Outcome =>
    lab.on('pve1', `${edit(expression)} && ${apply(options)}`);
  const beginTrial = (expression: string): string => lab.run('pve1', `${edit(expression)} && ${apply(TRIAL)}`);
  const pids = (): string[] => PAIR.map((node) => lab.run(node, 'pidof corosync'));
  const tieBreaker = (): string =>
    /Tie-breaker:\s+Node with (\w+) node ID[^]*Node ID 1[^]*|$/.exec(
      lab.run('spare1', 'corosync-qnetd-tool -l'),
    )?.[1] ?? '';
  const allVote = (): Promise<boolean> =>
    until('three votes', 60_000, () => PAIR.every((node) => lab.quorate(node, 3)));

  before(async () => {
    await lab.formed({ nodes: 2, free: 1, engine: 'corosync' });
    lab.run('pve1', 'pvecm qdevice setup spare1');
    await allVote();
  });
  after(() => lab.remove());

  test('a bad file in uidgid.d, or another authkey, is refused before anything changes', () => {
    lab.run('pve2', BREAK_UIDGID);
    const uidgid = applyEdit(inTotem('join: 60'));
    lab.run('pve2', FIX_UIDGID);
    assert.match(uidgid.err, /pve2: .*\/etc\/corosync\/uidgid\.d\/monitor.*Nothing was changed/);
    lab.run('pve2', 'cp -p /etc/corosync/authkey /root/authkey && head -c 256 /dev/urandom > /etc/corosync/authkey');
    const key = applyEdit(inTotem('join: 60'));
    lab.run('pve2', 'cat /root/authkey > /etc/corosync/authkey');
    assert.match(key.err, /authkey on pve\d differs from the one on pve\d.*Nothing was changed/);
  });

  test('a frozen pmxcfs on a node that stays online refuses a change on both nodes', async () => {
    const pid = processesIn(lab.directory, 'pve2', COMMANDS.pmxcfs)[0] ?? assert.fail();
    for (const node of PAIR) lab.run(node, edit(inTotem('join: 60')));
    process.kill(pid, 'SIGSTOP');
    try {
      for (const [node, command] of [
        ['pve1', apply('')],
        ['pve1', 'pvecm qdevice remove'],
        ['pve2', apply('')],
      ] as const)
        assert.match(
          lab.on(node, command).err,
          // pmxcfs on the other node may notice the hang before the command does.
          /cannot be changed (while \/etc\/pve hangs on pve2\.|now: .*pve2 cannot store changes .*: pmxcfs is not responding)/,
          `${node}: ${command}`,
        );
    } finally {
      process.kill(pid, 'SIGCONT');
    }
    // Corosync was never frozen, so allVote() passes at once. Wait for pmxcfs too, or the next apply is refused.
    await until('pve2 stores changes again', 30_000, () =>
      PAIR.every((node) => !/cannot store|not responding/.test(lab.on(node, 'pvecm status').out)),
    );
    await allVote();
    for (const node of PAIR) assert.doesNotMatch(lab.run(node, `cat ${CONF}`), /join: 60/);
  });

  test('a value that knet rejects is rolled back, and --yes is no override', () => {
    const { code, err } = applyEdit(inTotem('knet_pmtud_interval: 100000'));
    assert.equal(code, 1);
    assert.match(err, /^pvecm: .*knet has rejected totem\.knet_pmtud_interval: 100000.*is running again on all nodes/m);
    assert.doesNotMatch(lab.run('pve2', `cat ${CONF}`), /pmtud/);
  });

  test('qnetd gets a new tie_breaker, and the old one again after the rollback', () => {
    const plan = beginTrial('s/algorithm: .*/&\\n      tie_breaker: highest/');
    assert.match(plan, /corosync-qdevice .* applying the change restarts that service/);
    assert.equal(tieBreaker(), 'highest');
    assert.match(lab.run('pve2', 'pvecm conf revert'), /is running again on all nodes/);
    assert.equal(tieBreaker(), 'lowest');
    for (const node of PAIR) assert.match(lab.run(node, 'corosync-quorumtool -s'), /Total votes: +3/);
  });

  test('a link that never connects needs an override, and is no obstacle to the next edit', () => {
    for (const [index, node] of PAIR.entries())
      lab.run(
        node,
        `ip link add dead type veth peer name end && ip addr add 10.97.0.${index + 1}/24 dev dead && ip link set dead up && ip link set end up`,
      );
    beginTrial('s/ring0_addr: .*\\.\\([12]\\)$/&\\n    ring1_addr: 10.97.0.\\1/');
    const { code, err, out } = lab.on('pve2', 'pvecm conf confirm');
    assert.equal(code, 1);
    assert.match(out, /Link 1: none -> down \[worse\]/);
    assert.match(err, /Link 1 has not connected between pve1 and pve2.*--accept-loss link:1/);
    assert.match(lab.run('pve2', 'pvecm conf confirm --accept-loss link:1'), /is confirmed\. Accepted: Link 1/);
    assert.equal(applyEdit(inTotem('join: 60')).code, 0);
  });

  test('a rollback stops no Corosync that could not start again, and names the node that differs', async () => {
    const running = pids();
    beginTrial(inTotem('token: 3100'));
    lab.run('pve2', BREAK_UIDGID);
    const { code, out } = lab.on('pve1', 'pvecm conf revert');
    assert.deepEqual(pids(), running);
    assert.equal(code, 1);
    assert.match(out, /is not complete\. On pve2: the cluster engine is running version \d+ instead of/);
    assert.match(
      lab.run('pve1', 'pvecm status'),
      /At risk\nThe rollback of corosync\.conf version \d+ is not complete/,
    );
    lab.run('pve2', `${FIX_UIDGID} && corosync-cfgtool -R`);
    await until('the end of the warning', 30_000, () => !lab.run('pve1', 'pvecm status').includes('is not complete'));
  });

  test('with token: 30000, Keep does not trust a membership that is only cached', () => {
    assert.equal(applyEdit(inTotem('token: 30000')).code, 0);
    lab.run('pve1', `${edit('1i # on trial')} && ${apply('--confirm-within 10')}`);
    lab.good('cut', 'pve2');
    const { code, err } = lab.on('pve1', 'pvecm conf confirm');
    assert.match(lab.run('pve1', 'corosync-quorumtool -s'), /Nodes: +2/);
    assert.equal(code, 1);
    assert.match(err, /The Corosync token was not received on pve1 and pve2/);
  });
});
