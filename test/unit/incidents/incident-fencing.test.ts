/** Tests incidents in which a node is fenced. The log lines are written here, in the wording of each program's source code. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dead, explained, found, Logs, STOP, summary } from './incident-logs.ts';

test('the HA of Proxmox VE: a watchdog resets a node that is cut off, and not one that has lost power', async () => {
  const recovered = (logs: Logs): Logs =>
    logs
      .say(1, 170, 'pve-ha-crm', "node 'pve3': state changed from 'unknown' => 'fence'")
      .say(
        1,
        230,
        'pve-ha-crm',
        "fencing: acknowledged - got agent lock for node 'pve3'",
        "recover service 'vm:104' from fenced node 'pve3' to node 'pve1'",
      )
      .boot(3, 260)
      .rejoin(273, [3]);
  const alone = (): Logs => new Logs().lose(100, [3], true).say(3, 100, 'kernel', 'eno1: Link is Down');
  const expired = recovered(alone().say(3, 160, 'watchdog-mux', 'client watchdog expired - disable watchdog updates'));
  assert.equal(
    await summary(expired),
    'pve3 dropped out for 3 min: its NIC eno1 lost its link; then its watchdog fenced it. The cluster kept quorum; HA assigned VM 104 to pve1; pve3 booted.',
  );
  assert.deepEqual(await found(expired), ['pve3: link-down, fenced']);
  // The reset often takes the last lines with it.
  assert.deepEqual(await found(recovered(alone())), ['pve3: link-down, fenced']);
  assert.deepEqual(await found(recovered(dead())), ['pve3: power-loss, fenced']);
  const paused = dead().whole(0).say(3, 160, 'watchdog-mux', 'client watchdog expired - disable watchdog updates');
  assert.deepEqual(await found(recovered(paused)), ['pve3: stall, fenced']);
  assert.deepEqual(
    await found(recovered(dead().say(3, 90, 'watchdog-mux', 'client watchdog expired - disable watchdog updates'))),
    ['pve3: fenced'],
  );
});

test('a fencing belongs to the fault that blocked /etc/pve before it', async () => {
  const fenced = (logs: Logs): Logs =>
    logs.say(3, 90, 'watchdog-mux', 'client watchdog expired').boot(3, 260).rejoin(273, [3]);
  const FULL = '[database] crit: commit transaction failed: database or disk is full#010';
  assert.equal(
    await summary(fenced(dead().say(3, 25, 'pmxcfs', FULL))),
    'pve3 dropped out once in 4 min: its disk was full; then its watchdog fenced it. The cluster kept quorum; any guests on pve3 stopped; pve3 booted.',
  );
  assert.deepEqual(await found(fenced(dead().say(2, 25, 'pmxcfs', FULL))), ['pve2: disk', 'pve3: fenced']);
  const died = dead().say(3, 25, 'systemd', 'pve-cluster.service: Main process exited, code=killed, status=6/ABRT');
  assert.deepEqual(await found(fenced(died).say(3, 268, 'pmxcfs', '[main] notice: resolved node name')), [
    'pve3: crash, fenced',
  ]);
  const stuck = dead();
  for (let at = 25; at < 100; at += 0.25) stuck.say(1, at, 'corosync', '  [TOTEM ] Retransmit List: 4f 50');
  assert.deepEqual(await found(fenced(stuck)), ['pve3: mtu, fenced']);
});

test('an old fault, or one before a fencing by Pacemaker, is an incident of its own', async () => {
  const FULL = '[database] crit: commit transaction failed: database or disk is full#010';
  const back = (logs: Logs): Logs => logs.boot(3, 260).rejoin(273, [3]);
  const old = dead().say(3, -3_600, 'pmxcfs', FULL).say(3, 90, 'watchdog-mux', 'client watchdog expired');
  assert.deepEqual(await found(back(old)), ['pve3: disk', 'pve3: fenced']);
  const ordered = dead()
    .say(3, 25, 'pmxcfs', FULL)
    .say(1, 98, 'pacemaker-schedulerd', 'warning: Cluster node pve3 will be fenced: db failed there')
    .say(1, 103, 'pacemaker-controld', 'notice: Peer pve3 was terminated (reboot) by pve2 on behalf of crmd.1: OK');
  assert.deepEqual(await found(back(ordered)), ['pve3: disk', 'pve3: fenced, resource-failure']);
});

test('a switch that fails resets all nodes in one incident', async () => {
  const logs = new Logs();
  for (const id of logs.ids) {
    const others = logs.ids.filter((one) => one !== id);
    logs.link(101, [id], others, 'down').ring(108, [id], `left: ${others.join(' ')}`);
    logs
      .say(id, 115, 'pve-ha-lrm', `lost lock 'ha_agent_pve${id}_lock - cfs lock update failed - Permission denied`)
      .boot(id, 230 + 20 * id);
  }
  const { incidents } = await explained(logs.rejoin(303, [3]).texts());
  assert.deepEqual(
    incidents.map(({ nodes, causes, during }) => [nodes.length, causes, during.quorate]),
    [[3, ['link-down', 'one-way', 'fenced'], false]],
  );
});

test('Pacemaker and sbd', async () => {
  const done = (logs: Logs, at: number): Logs =>
    logs
      .say(
        1,
        at,
        'pacemaker-controld',
        'notice: Peer pve3 was terminated (reboot) by pve2 on behalf of pacemaker-controld.1@pve1: OK',
      )
      .boot(3, 160)
      .rejoin(173, [3]);
  assert.deepEqual(await found(done(new Logs().lose(100, [3], true), 112)), ['pve3: link-down, one-way, fenced']);
  assert.deepEqual(await found(done(dead(), 112)), ['pve3: power-loss, stall, fenced']);
  const ordered = dead().say(
    1,
    98,
    'pacemaker-schedulerd',
    'warning: Cluster node pve3 will be fenced: db failed there',
  );
  assert.match((await summary(done(ordered, 103))) ?? '', /: the cluster fenced it, because db had failed there/);
  assert.deepEqual(
    await found(
      dead()
        .say(3, 99.5, 'sbd', '/dev/sdb: notice: servant_md: Received command reset from pve1 on disk /dev/sdb')
        .boot(3, 160)
        .rejoin(173, [3]),
    ),
    ['pve3: fenced'],
  );
});

test('a reset by the watchdog is found without its last line, and after the node has returned', async () => {
  const LOST = 'status change active => lost_agent_lock';
  const reset = (logs: Logs): Logs => logs.boot(3, 260).rejoin(273, [3]);
  const crashed = dead().say(3, 100, 'systemd', 'corosync.service: Main process exited, code=killed, status=11/SEGV');
  assert.deepEqual(await found(reset(crashed.say(3, 106, 'pve-ha-lrm', LOST))), ['pve3: crash, fenced']);
  const stopped = new Logs().say(3, 100, 'corosync', STOP).ring(100.2, [1, 2], 'left: 3');
  assert.match(
    (await summary(reset(stopped.say(3, 106, 'pve-ha-lrm', LOST)))) ?? '',
    /its Corosync was stopped cleanly; then its watchdog fenced it/,
  );
  assert.deepEqual(await found(reset(dead().say(3, 40, 'pve-ha-lrm', LOST))), ['pve3: fenced']);
  const late = new Logs().lose(25, [3], true).say(3, 90, 'watchdog-mux', 'client watchdog expired').rejoin(95, [3]);
  assert.deepEqual(await found(reset(late.lose(100, [3], false))), [
    'pve3: link-down, one-way, fenced',
    'pve3: fenced',
  ]);
  const ignored = dead().say(3, 99, 'sbd', 'pcmk: info: set_servant_health: Quorum lost: Ignore');
  assert.deepEqual(await found(reset(ignored)), ['pve3: link-down, power-loss']);
});

test('a cut between two nodes is one incident of the node that was fenced', async () => {
  const logs = new Logs(2).lose(100, [2], true);
  logs.say(1, 112, 'pacemaker-controld', 'notice: Peer pve2 was terminated (reboot) by pve1 on behalf of crmd.1: OK');
  assert.deepEqual(await found(logs.boot(2, 160).rejoin(173, [2])), ['pve2: link-down, one-way, fenced']);
});
