/** Tests that the app refuses a join that the tools of Proxmox VE would refuse. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { newConf } from '../../../agent/conf/index.ts';
import { loginResult, loginScript, refusalOf } from '../../../electron/host/drivers/adopted/proxmox/join.ts';
import { NODE_SHELL } from '../../../electron/host/node-scripts/scripts.ts';
import {
  checkNewcomer,
  type Newcomer,
  whyLinksRefused,
} from '../../../electron/host/drivers/adopted/proxmox/join-rules.ts';
import { reachResult } from '../../../electron/host/drivers/adopted/reach-members.ts';
import { guestsLeft, readGuests } from '../../../electron/host/drivers/adopted/proxmox/remove-node.ts';

const nodes = [1, 2, 3].map((id) => {
  return { name: `pve${id}`, nodeId: id, votes: 1, addresses: [{ link: 0, address: `10.0.0.${id}` }] };
});
const conf = newConf({ clusterName: 'virt', transport: 'knet', nodes, secauth: 'on' });

describe('a host that is to join a cluster of Proxmox VE', () => {
  const fresh: Newcomer = { name: 'pve4', version: '8.2.4', runsCorosync: false, guests: 0, hasKey: false };
  const failed = (text: string, more: Partial<Newcomer> = {}): string[] =>
    checkNewcomer(text, { ...fresh, ...more }).flatMap(({ id, state }) => (state === 'fail' ? [id] : []));
  const device = 'quorum {\n  device {\n    model: net\n    net {\n      host: 10.0.0.9\n    }\n  }\n';
  const witnessed = conf.replace('quorum {\n', device);

  test('is refused for what pvecm refuses', () => {
    assert.deepEqual(failed(conf), []);
    assert.deepEqual(failed(conf, { version: null }), ['proxmox']);
    assert.deepEqual(failed(conf, { guests: 2 }), ['guests']);
    assert.deepEqual(failed(conf, { hasKey: true }), ['key']);
    assert.deepEqual(failed(conf, { runsCorosync: true }), ['running']);
    assert.deepEqual(failed(witnessed), ['qdevice']);
  });
  test('does not take the place of a node that has its name', () => {
    assert.deepEqual(failed(conf, { name: 'pve2' }), ['name']);
  });
  test('is refused where the links in corosync.conf are not whole', () => {
    assert.equal(whyLinksRefused(conf), null);
    const second = conf.replace('ring0_addr: 10.0.0.1\n', 'ring0_addr: 10.0.0.1\n    ring1_addr: 10.1.0.1\n');
    assert.match(whyLinksRefused(second) ?? '', /pve2 has no address on link 1/);
    const section = conf.replace('totem {\n', 'totem {\n  interface {\n    linknumber: 1\n  }\n');
    assert.match(whyLinksRefused(section) ?? '', /pve1 has no address on link 1/);
    assert.match(whyLinksRefused(section.replace('linknumber: 1', 'linknumber: 0')) ?? 'good', /good/);
  });
  test('learns that pvecm sets up no QDevice for an odd number of nodes', () => {
    const [found] = checkNewcomer(witnessed.replace(/ {2}node \{\n {4}name: pve3[^}]*\}\n/, ''), fresh).filter(
      ({ id }) => id === 'qdevice',
    );
    assert.match(found?.detail ?? '', /With 3 nodes pvecm sets up none again/);
  });
  test('is told the reason of pvecm, which ends with 0 also when it refuses', () => {
    const said =
      'detected the following error(s):\n* this host already contains virtual guests\nCheck if node may join a cluster failed!\n';
    assert.equal(refusalOf(said), 'this host already contains virtual guests');
    assert.equal(refusalOf("waiting for quorum...OK\nsuccessfully added node 'pve4' to cluster.\n"), null);
  });
});

describe('the check whether root can log in at a member', () => {
  /** Runs the check with an ssh that answers `said`, and writes to known_hosts where its options allow that. */
  function check(answer: string): { readonly said: string; readonly files: readonly string[] } {
    const home = mkdtempSync(join(tmpdir(), 'ringmaster-home-'));
    try {
      mkdirSync(join(home, '.ssh'));
      mkdirSync(join(home, 'bin'));
      const ssh = `#!/bin/sh
case "$*" in *StrictHostKeyChecking=yes*) ;; *UserKnownHostsFile=/dev/null*) exit 0 ;; *) echo key > "$HOME/.ssh/known_hosts"; exit 0 ;; esac
${answer}`;
      writeFileSync(join(home, 'bin/ssh'), ssh, { mode: 0o755 });
      const env = { ...process.env, HOME: home, PATH: `${join(home, 'bin')}:${process.env['PATH'] ?? ''}` };
      const script = `${NODE_SHELL}\n${loginScript('10.0.0.1')}`;
      return {
        said: execFileSync('sh', ['-c', script], { encoding: 'utf8', env }).trim(),
        files: existsSync(join(home, '.ssh')) ? readdirSync(join(home, '.ssh')) : [],
      };
    } finally {
      rmSync(home, { recursive: true });
    }
  }
  test('adds no host key', () => {
    assert.deepEqual(check("echo 'Host key verification failed.' >&2; exit 255"), { said: 'ok', files: [] });
  });
  for (const [what, answer, words] of [
    [
      'a refusal',
      'ssh: connect to host 10.0.0.1 port 22: Connection refused',
      /answers at 10\.0\.0\.1 and refuses SSH/,
    ],
    ['silence', 'ssh: connect to host 10.0.0.1 port 22: Connection timed out', /^Nothing answers at 10\.0\.0\.1\.$/],
    ['another host', 'WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!', /another host answers at this address/],
    ['a missing key', 'root@10.0.0.1: Permission denied (publickey).', /cannot log in at 10\.0\.0\.1 with a key/],
  ] as const) {
    test(`tells ${what} apart`, () => {
      const { said } = check(`echo '${answer}' >&2; exit 255`);
      assert.match(loginResult(said, 'pve4', '10.0.0.1').detail, words);
    });
  }
});

describe('the members’ addresses, as a new host sees them', () => {
  const expected = [1, 2, 3].map((id) => ({
    address: `10.0.0.${id}`,
    name: `pve${id}`,
    keys: [`ssh-ed25519 KEY${id}`],
  }));
  const keys = [1, 2, 3].map((id) => `key 10.0.0.${id} ssh-ed25519 KEY${id}`);
  test('every member answers', () => assert.equal(reachResult('virt', keys.join('\n'), expected).state, 'pass'));
  test('nobody, a refusal and another host are told apart', () => {
    const output = [
      'ssh 10.0.0.1 ssh: connect to host 10.0.0.1 port 22: No route to host',
      'ssh 10.0.0.2 ssh: connect to host 10.0.0.2 port 22: Connection refused',
      'ping 10.0.0.3',
      'key 10.0.0.3 ssh-ed25519 STRANGER',
    ];
    const { state, detail } = reachResult('virt', output.join('\n'), expected);
    assert.equal(state, 'fail');
    assert.match(detail, /^Nothing answers at 10\.0\.0\.1, the address of pve1\./);
    assert.match(detail, /A host answers at 10\.0\.0\.2, the address of pve2, and refuses SSH\./);
    assert.match(detail, /Another host answers at 10\.0\.0\.3: it does not have the SSH host key of pve3\./);
  });
});

test('the plan of a removal names the guests that stay, and prints no command while the node is a member', () => {
  const words = guestsLeft(readGuests('qemu-server/100.conf\nlxc/101.conf\n'), 'pve3') ?? '';
  assert.match(words, /guests 100 and 101 stays in \/etc\/pve\/nodes\/pve3/);
  assert.doesNotMatch(words, /\b(mv|rm) /);
  assert.equal(guestsLeft([], 'pve3'), null);
});
