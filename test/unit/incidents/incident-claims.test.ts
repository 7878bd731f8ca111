/** An incident claims no more than its lines show. The lines are written here, in the wording of each program's source code. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import type { Incident } from '../../../agent/core/incidents/incident.ts';
import { journalScript } from '../../../agent/core/incidents/nodes/log-scripts.ts';
import { cut, dead, explained, Logs, STOP, without } from './incident-logs.ts';

const incidentsOf = async (texts: Record<string, string>): Promise<readonly Incident[]> =>
  (await explained(texts)).incidents;
const tell = async (texts: Record<string, string>): Promise<string> =>
  (await incidentsOf(texts)).map(({ remedy, summary }) => `${summary} ${remedy}`).join('\n');

function running(nodes = 3): Logs {
  const logs = new Logs(nodes).whole(-100, 0, 2000);
  for (const id of logs.ids) logs.start(id, -60);
  return logs.rejoin(-50, [nodes]);
}

describe('a link that fails for 2 s, and again five minutes later,', () => {
  const flap = (logs: Logs, at: number, state: 'up' | 'down'): Logs =>
    logs.link(at, [1], [2], state, 1).link(at, [2], [1], state, 1);
  const twice = (): Logs => flap(flap(flap(running(2), 100, 'down'), 400, 'down'), 402, 'up');
  const firstOf = async (texts: Record<string, string>): Promise<string> =>
    (await incidentsOf(texts))[0]?.headline ?? '';

  test('is up when its peer logs that', async () => {
    const incidents = await incidentsOf(twice().link(102, [1], [2], 'up', 1).texts());
    assert.match(incidents[0]?.headline ?? '', /failed for 2 s$/);
    assert.deepEqual(incidents[1]?.before.linksDown, []);
  });

  test('is up when knet resets its MTU', async () => {
    const logs = twice().say(1, 102, 'corosync', '  [KNET  ] link: Resetting MTU for link 1 because host 2 joined');
    assert.match(await firstOf(without(logs.texts(), 'pve2.log')), /failed for 2 s$/);
  });

  test('does not last until the next restart of the node that has missed its return', async () => {
    const logs = flap(running(2), 100, 'down')
      .link(102, [1], [2], 'up', 1)
      .leave(400, 2)
      .start(2, 402)
      .rejoin(404, [2]);
    assert.match(await firstOf(logs.texts()), /failed for 2 s$/);
  });

  test('has only an upper limit when no line shows its return', async () => {
    assert.match(await firstOf(twice().texts()), /failed for at most 5 min$/);
  });
});

describe('a fencing that an administrator has confirmed', () => {
  const FAILED = "notice: Operation 'reboot' targeting pve3 by pve1 for pacemaker-controld.9@pve1: No route to host";
  const WORDINGS = [
    'notice: Received manual confirmation that pve3 has been fenced',
    'notice: Injecting manual confirmation that pve3 is safely off/down',
    "notice: Operation 'off' targeting pve3 by a human for stonith_admin.41@pve1: OK (complete)",
    'notice: Operation off of pve3 by a human for stonith_admin.41@pve1.0a1b2c3d: OK',
    'notice: Peer pve3 was terminated (off) by a human on behalf of stonith_admin.41@pve1: OK',
  ];
  const ordered = (logs: Logs): Logs =>
    logs.say(
      1,
      109,
      'pacemaker-schedulerd',
      'warning: Cluster node pve3 will be fenced: peer is no longer part of the cluster',
    );

  test('is not told as the work of the cluster, or as a proof that the node was off', async () => {
    for (const line of WORDINGS)
      for (const logs of [ordered(dead().whole(300)), ordered(running().lose(100, [3], true)), new Logs()]) {
        const text = await tell(logs.say(1, 200, 'pacemaker-fenced', line).texts());
        assert.match(text, /an administrator confirmed by hand that it was off/, line);
        assert.doesNotMatch(
          text,
          /cluster fenced|was powered off|was reset|guests on pve3 stopped|requested fencing/,
          line,
        );
      }
  });

  test('keeps the failure of the device, also when a waiting request succeeds with it', async () => {
    const logs = ordered(dead())
      .say(1, 120, 'pacemaker-fenced', FAILED)
      .say(1, 200, 'pacemaker-fenced', ...WORDINGS.slice(0, 1), FAILED.replace('No route to host', 'OK'));
    assert.match(await tell(logs.texts()), /tried to fence it and failed \(No route to host\), and an administrator/);
  });

  test('does not replace an earlier fencing by a device', async () => {
    const logs = ordered(dead())
      .say(1, 120, 'pacemaker-fenced', FAILED.replace('No route to host', 'OK'))
      .say(1, 200, 'pacemaker-fenced', ...WORDINGS.slice(0, 1));
    assert.match(await tell(logs.texts()), /the cluster fenced it/);
  });
});

test('a fenced node whose log goes on is not said to have been reset', async () => {
  const logs = new Logs()
    .whole(0, 130, 150)
    .say(
      1,
      100,
      'pacemaker-fenced',
      "notice: Operation 'off' targeting pve3 by pve1 for pacemaker-controld.9@pve1: OK",
    );
  const text = await tell(logs.texts());
  assert.match(text, /the cluster fenced it, but the node’s log continues/);
  assert.doesNotMatch(text, /was reset|powered off|guests on pve3 stopped/);
});

test('the beginning of a shutdown does not show that the node went down', async () => {
  const logs = new Logs().say(3, 90, 'systemd-logind', 'System is powering down.');
  assert.match(await tell(logs.texts()), /^pve3 began to shut down/);
});

describe('a node that has quorum by itself when it starts', () => {
  const PRIMARY = '  [QUORUM] This node is within the primary component and will provide service.';

  /** It starts at 200 s, and meets the others after `aloneS`. */
  function restarted(nodes: number, aloneS: number, hasLostQuorum: boolean): Logs {
    const logs = running(nodes);
    const rest = logs.ids.slice(0, -1);
    if (hasLostQuorum) logs.lose(80, [nodes], true).ring(89, rest, `left: ${nodes}`, true);
    else logs.ring(100.2, rest, `left: ${nodes}`, true, true);
    return logs
      .say(nodes, 100, 'corosync', STOP)
      .say(nodes, 200, 'corosync', '  [MAIN  ] Corosync Cluster Engine 3.1.7 starting up')
      .say(nodes, 200.1, 'corosync', PRIMARY, '  [QUORUM] Members[0]:')
      .ring(200.11, [nodes], `joined: ${nodes}`, true)
      .say(nodes, 202, 'pacemaker-controld', 'notice: Quorum acquired')
      .ring(200.11 + aloneS, logs.ids, `joined: ${nodes}`);
  }

  test('is joining when it meets the others at once, and nobody is told that the votes were lowered', async () => {
    for (const nodes of [2, 3])
      for (const aloneS of [0.06, 1, 4, 10])
        for (const hasLostQuorum of nodes === 2 ? [false] : [false, true]) {
          const texts = restarted(nodes, aloneS, hasLostQuorum).texts();
          const log = `pve${nodes}.log`;
          const inSeconds = Object.entries(texts).map(
            ([name, text]) => [name, text.replace(/\.\d{3}Z/g, 'Z')] as const,
          );
          const noStart = { ...texts, [log]: texts[log]?.replace(/.*starting up\n/g, '') ?? '' };
          for (const own of [texts, noStart, Object.fromEntries(inSeconds), without(texts, 'pve1.log')])
            assert.doesNotMatch(await tell(own), /split brain|expected/, `${nodes} nodes, ${aloneS} s`);
        }
  });

  test('is a split brain when it stays alone, and the advice names its configuration', async () => {
    const text = await tell(restarted(3, 120, false).texts());
    assert.match(
      text,
      /split brain: pve3 gained quorum while pve1 and pve2 had it too.*expected_votes and wait_for_all/,
    );
    assert.doesNotMatch(text, /Lower the expected votes/);
  });

  test('differs from one whose votes are lowered soon after its start', async () => {
    const logs = running().leave(100, 3).start(3, 200).say(3, 206, 'corosync', PRIMARY, '  [QUORUM] Members[1]: 3');
    assert.match(
      await tell(logs.rejoin(210, [3]).texts()),
      /split brain: pve3 gained quorum.*Lower the expected votes/,
    );
  });
});

test('the logins and commands of the reader and of the nodes are not unusual, and those of others are', async (context) => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-logins-'));
  context.after(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'etc/corosync'), { recursive: true });
  const logs = cut();
  const logIn = (at: number, user: string, from: string): Logs =>
    logs
      .say(3, at, 'sshd-session', `Accepted publickey for ${user} from ${from} port 4711 ssh2`)
      .say(3, at + 0.1, 'systemd-logind', `New session ${at} of user ${user}.`);
  logIn(10, 'ops', '192.0.2.9');
  logIn(20, 'root', '10.0.0.1');
  logIn(30, 'root', '192.0.2.2');
  logIn(35, 'root', '192.0.2.77');
  logs.say(
    3,
    50,
    'sudo',
    "ops : PWD=/ ; USER=root ; COMMAND=/usr/bin/sh -c 'unset LC_ALL; printf %s \\'[ringmaster: begins]\\' >&2; true",
    'ops : (command continued) echo failed',
  );
  const texts = logs.texts();
  writeFileSync(join(root, 'etc/corosync/corosync.conf'), texts['corosync.conf'] ?? '');
  writeFileSync(join(root, 'etc/hosts'), '127.0.1.1 pve3\n192.0.2.2 pve2.example.com pve2\n192.0.2.77 desk\n');
  const env = { ...process.env, RINGMASTER_ROOT: root, SSH_CONNECTION: '192.0.2.9 1 192.0.2.3 22', SUDO_USER: 'ops' };
  const head = gunzipSync(execFileSync('sh', ['-c', journalScript(0, null, true)], { env })).toString();
  const [incident] = await incidentsOf({ ...texts, 'pve3.log': `${head}${texts['pve3.log']}` });
  assert.deepEqual(
    incident?.unusual.map(({ text }) => text),
    ['Accepted publickey for root from 192.0.2.77 port 4711 ssh2', 'New session 35 of user root.'],
  );
});
