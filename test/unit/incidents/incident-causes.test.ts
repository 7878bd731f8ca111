/** The causes that a lab cannot provoke. Each message is worded as in the source of its program. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cut, dead, explained, found, Logs, PAUSE, STOP, summary, verdicts, without } from './incident-logs.ts';

test('a pause during a backup is one sentence, with the ring as it was', async () => {
  const logs = new Logs().lose(100, [3], false).say(3, 110.4, 'corosync', PAUSE).rejoin(114, [3]);
  logs
    .say(3, 5, 'vzdump', 'INFO: Starting Backup of VM 103 (qemu)')
    .say(3, 50, 'vzdump', 'INFO: Finished Backup of VM 103 (00:00:45)');
  logs.say(3, 51, 'pvescheduler', 'INFO: Starting Backup of VM 104 (qemu)').whole(0, 200);
  const [incident] = (await explained(logs.texts())).incidents;
  assert.ok(incident);
  assert.equal(
    incident.summary,
    'pve3 dropped out for 14 s: its Corosync was not scheduled for 10.4 s, during the backup of VM 104. The cluster kept quorum; no guest stopped.',
  );
  assert.deepEqual(incident.before, { members: ['pve1', 'pve2', 'pve3'], absent: [], quorate: true, linksDown: [] });
  assert.deepEqual(
    [incident.during.members, incident.during.absent, incident.during.linksDown.length],
    [['pve1', 'pve2'], ['pve3'], 2],
  );
});

test('the kernel decides between a dead link and a cut in one direction, in the words of each driver', async () => {
  assert.deepEqual(await found(cut()), ['pve3: link-down, one-way']);
  for (const message of [
    'e1000e 0000:00:1f.6 eno1: NIC Link is Down',
    'e1000e: eno1 NIC Link is Down',
    'igb 0000:01:00.0 eno1: igb: eno1 NIC Link is Down',
    'bnx2 0000:01:00.0 eno1: NIC Copper Link is Down',
    'tg3 0000:02:00.0 eno1: Link is down',
    'r8169 0000:03:00.0 eno1: Link is Down',
    'mlx5_core 0000:41:00.0 eno1: Link down',
    'igc 0000:02:00.0 eno1: PCIe link lost, device now detached',
    'mlx4_en: eno1: Link Down',
    'atlantic 0000:05:00.0 eno1: atlantic: link change old 10000 new 0',
    'r8152 2-1:1.0 eno1: carrier off',
    'bond0: (slave eno1): link status definitely down, disabling slave',
    'bond0: link status definitely down for interface eno1, disabling it',
    'vmbr0: port 1(eno1) entered disabled state',
    '[ 4711.000001] ixgbe 0000:04:00.0 eno1: NIC Link is Down',
  ])
    assert.match((await summary(cut().say(3, 100, 'kernel', message))) ?? '', /its NIC eno1 lost its link/, message);
  const unrelated = cut().say(
    3,
    100,
    'kernel',
    'fwbr104i0: port 2(tap104i0) entered disabled state',
    'ata3: SATA link down (SStatus 0 SControl 300)',
  );
  assert.deepEqual(
    await found(unrelated.say(3, 20, 'kernel', 'eno2: Link is Down').say(1, 100, 'kernel', 'eno2: Link is Down')),
    ['pve3: link-down, one-way'],
  );
});

test('what ended a node', async () => {
  const back = (logs: Logs): Logs => logs.rejoin(221, [3]);
  assert.deepEqual(await found(back(dead().boot(3, 208))), ['pve3: power-loss']);
  assert.deepEqual(
    await found(back(dead().say(3, 100, 'kernel', 'Kernel panic - not syncing: Fatal exception').boot(3, 208))),
    ['pve3: crash'],
  );
  const killed = (): Logs =>
    back(
      dead()
        .whole(0, 300)
        .say(3, 100.1, 'systemd', 'corosync.service: Main process exited, code=killed, status=9/KILL')
        .start(3, 218),
    );
  assert.deepEqual(await found(killed()), ['pve3: crash']);
  assert.deepEqual(
    await found(killed().say(3, 100, 'kernel', 'Out of memory: Killed process 1533 (corosync) total-vm:561000kB')),
    ['pve3: out-of-memory'],
  );
  assert.deepEqual(
    await found(killed().say(3, 100, 'kernel', 'Out of memory: Killed process 99 (kvm) total-vm:561000kB')),
    ['pve3: crash'],
  );
  assert.deepEqual(
    await found(back(dead().say(3, 100, 'pmxcfs', '[quorum] crit: quorum_dispatch failed: 2').start(3, 218))),
    ['pve3: crash'],
  );
  assert.deepEqual(await found(back(dead().start(3, 218))), ['pve3: power-loss, crash']);
  assert.deepEqual(await found(back(dead().whole(0, 300).start(3, 218))), ['pve3: crash']);
  // A log that ends may have been cut there, and one that begins with the boot may lack a shutdown.
  assert.deepEqual(await found(dead()), ['pve3: unknown']);
  assert.deepEqual(await found(back(new Logs().lose(100, [3], false).boot(3, 208))), ['pve3: power-loss, unknown']);
  const stuck = dead()
    .say(3, 99, 'kernel', 'I/O error, dev sda, sector 4711 op 0x1:(WRITE)')
    .say(3, 110.4, 'corosync', PAUSE)
    .rejoin(114, [3]);
  assert.deepEqual(await found(stuck), ['pve3: disk, stall']);
  const swapping = dead().say(3, 109, 'kernel', 'Out of memory: Killed process 99 (kvm) total-vm:561000kB');
  assert.deepEqual(await found(swapping.say(3, 110.4, 'corosync', PAUSE).rejoin(114, [3])), [
    'pve3: out-of-memory, stall',
  ]);
  const older = dead().say(3, 109, 'kernel', 'Out of memory: Kill process 99 (kvm) score 316 or sacrifice child');
  assert.deepEqual(await found(older.say(3, 110.4, 'corosync', PAUSE).rejoin(114, [3])), [
    'pve3: out-of-memory, stall',
  ]);
});

test('a reboot by a person is no power loss, though the card goes down and pmxcfs loses Corosync', async () => {
  const logs = new Logs().say(3, 90, 'systemd-logind', 'System is rebooting.').say(3, 100, 'corosync', STOP);
  logs
    .say(3, 100.1, 'pmxcfs', '[confdb] crit: cmap_dispatch failed: 2')
    .say(3, 101, 'pmxcfs', '[main] notice: teardown filesystem');
  logs
    .ring(100.2, [1, 2], 'left: 3')
    .link(101.5, [1, 2], [3], 'down')
    .say(3, 103, 'kernel', 'eno1: Link is Down', 'watchdog: watchdog0: watchdog did not stop!');
  const { incidents } = await explained(
    logs
      .boot(3, 150)
      .say(3, 158, 'pmxcfs', "[main] notice: resolved node name 'pve3' to '10.0.0.3'")
      .rejoin(163, [3])
      .texts(),
  );
  assert.deepEqual(
    incidents.map(({ summary: text, severity }) => [text, severity]),
    [['pve3 dropped out for 63 s: it was rebooted cleanly. The cluster kept quorum.', 'info']],
  );
});

test('a reboot that takes the network down before Corosync is no dead link', async () => {
  const logs = new Logs().say(3, 90, 'systemd-logind', 'System is rebooting.').lose(100, [3], true);
  logs.say(3, 100, 'kernel', 'vmbr0: port 1(eno1) entered disabled state').say(3, 115, 'corosync', STOP);
  assert.deepEqual(await found(logs.boot(3, 150).rejoin(163, [3])), ['pve3: restart']);
});

test('nodes that notice a crash late, as with a long token timeout, have not stalled', async () => {
  const logs = new Logs().say(3, 100, 'systemd', 'corosync.service: Main process exited, code=killed, status=6/ABRT');
  assert.deepEqual(await found(logs.ring(166, [1, 2], 'left: 3')), ['pve3: crash']);
});

test('all nodes lose power after a quiet time', async () => {
  const logs = new Logs();
  for (const id of logs.ids)
    logs.say(id, 10, 'pmxcfs', '[dcdb] notice: data verification successful').boot(id, 300 + id);
  assert.deepEqual(await found(logs.rejoin(318, [3])), ['pve1+pve2+pve3: power-loss']);
});

test('an old corosync.conf after a power loss is named once', async () => {
  const logs = dead().boot(3, 300).rejoin(313, [3]).ring(313.3, [1, 2], 'left: 3');
  logs.say(
    3,
    313.1,
    'corosync',
    '  [CMAP  ] Received config version (5) is different than my config version (4)! Exiting',
    STOP,
  );
  assert.match(
    (await summary(logs)) ?? '',
    /without a preceding shutdown; then it had version 4 of corosync.conf, while the other nodes had version 5\./,
  );
});

test('what does not change the ring', async () => {
  const full = new Logs().say(
    2,
    100,
    'pmxcfs',
    '[database] crit: commit transaction failed: database or disk is full#010',
  );
  assert.deepEqual(
    await found(
      full
        .say(2, 200, 'pmxcfs', '[main] notice: teardown filesystem')
        .say(2, 203, 'pmxcfs', '[main] notice: resolved node name'),
    ),
    ['pve2: disk'],
  );
  const second = new Logs()
    .link(100, [1, 2], [3], 'down', 1)
    .link(100.3, [3], [1, 2], 'down', 1)
    .link(400, [1, 2], [3], 'up', 1)
    .link(400, [3], [1, 2], 'up', 1);
  assert.match(
    (await summary(second.say(3, 99, 'kernel', 'eno2: Link is Down'))) ?? '',
    /^Link 1 of pve3 failed for 5 min: its NIC eno2/,
  );
  assert.deepEqual(await found(new Logs().say(2, 100, 'corosync', PAUSE.replace('10399', '3100'))), ['pve2: stall']);
  assert.deepEqual(
    await found(
      new Logs().say(2, 100, 'systemd', 'pve-cluster.service: Main process exited, code=killed, status=6/ABRT'),
    ),
    ['pve2: crash'],
  );
  assert.deepEqual(
    await found(new Logs().say(2, 100, 'kernel', 'INFO: task pmxcfs:1201 blocked for more than 122 seconds.')),
    ['pve2: disk'],
  );
  const flaps = new Logs()
    .link(100, [1], [3], 'down')
    .link(102, [1], [3], 'up')
    .link(130, [3], [2], 'down')
    .link(132, [3], [2], 'up');
  assert.deepEqual(await found(flaps), ['pve3: packet-loss, link-down, unknown']);
  assert.deepEqual(await found(flaps.whole(0, 300)), ['pve3: packet-loss, link-down']);
  const smaller = '  [KNET  ] pmtud: PMTUD link change for host: 3 link: 0 from 8885 to 1397';
  assert.deepEqual(await found(new Logs().say(1, 100, 'corosync', smaller).say(2, 125, 'corosync', smaller)), [
    'pve3: mtu',
  ]);
  assert.deepEqual(
    await found(
      new Logs(2).say(
        1,
        100,
        'corosync-qdevice',
        "Can't connect to qnetd host. (-5986): Network address not available",
      ),
    ),
    ['pve1: unknown, witness'],
  );
});

test('a first start, a join and everyday noise are no incidents', async () => {
  const logs = new Logs().boot(1, 0).boot(2, 5).ring(17, [1, 2], 'joined: 2');
  logs
    .say(3, 50, 'pmxcfs', '[main] notice: teardown filesystem')
    .start(3, 52)
    .say(3, 53, 'pmxcfs', '[main] notice: resolved node name')
    .rejoin(55, [3]);
  logs.say(1, 56, 'corosync', '  [KNET  ] pmtud: PMTUD link change for host: 3 link: 0 from 469 to 1397');
  logs
    .say(1, 300, 'corosync', '  [TOTEM ] Retransmit List: 4f')
    .say(1, 900, 'corosync', '  [TOTEM ] Retransmit List: a0 a1');
  logs.say(
    2,
    400,
    'kernel',
    'Memory cgroup out of memory: Killed process 5 (php)',
    'I/O error, dev sr0, sector 0',
    'eno4: Link is Down',
  );
  for (let at = 500; at < 510; at += 1)
    logs.say(
      1,
      at,
      'corosync',
      '  [KNET  ] nsscrypto: Digest does not match.',
      '  [KNET  ] rx: Unable to decrypt packet from 10.9.9.9:5405 (size 80)!',
    );
  assert.deepEqual(await found(logs.whole(1_000)), []);
});

test('incidents that are close together or overlap stay apart, and one is not split', async () => {
  assert.deepEqual(await found(cut().lose(135, [3], true).rejoin(160, [3])), [
    'pve3: link-down, one-way',
    'pve3: link-down, one-way',
  ]);
  assert.deepEqual(await found(new Logs(5).lose(100, [4, 5], true).rejoin(130, [4, 5])), [
    'pve4+pve5: link-down, one-way',
  ]);
  const logs = dead()
    .say(2, 5_000, 'corosync', STOP)
    .ring(5_000.1, [1], 'left: 2')
    .start(2, 5_003)
    .ring(5_006, [1, 2], 'joined: 2');
  const { incidents } = await explained(logs.boot(3, 9_000).rejoin(9_013, [3]).texts());
  assert.deepEqual(
    incidents.map(({ nodes, causes, during }) => [nodes, causes, during.quorate]),
    [
      [['pve3'], ['power-loss'], true],
      [['pve2'], ['restart'], false],
    ],
  );
  const two = new Logs().whole(10).lose(100, [2, 3], false).boot(2, 200).boot(3, 201).rejoin(214, [2, 3]);
  assert.deepEqual(await found(two), ['pve2+pve3: power-loss']);
});

test('without the log of a node it does not guess', async () => {
  const { incidents, notes } = await explained(without(cut().texts(), 'pve3.log'));
  assert.deepEqual(
    incidents.map(({ nodes, causes }) => [nodes, causes]),
    [[['pve3'], ['unknown']]],
  );
  assert.match(incidents[0]?.decide ?? '', /^Check the log of pve3:/);
  assert.deepEqual(notes, ['There is no log from pve3.']);
  assert.deepEqual(verdicts(await explained(without(cut().texts(), 'pve1.log', 'pve2.log'))), [
    'pve3: link-down, one-way, unknown',
  ]);
  assert.deepEqual(verdicts(await explained(without(cut().texts(), 'pve3.log', 'pve2.log', 'corosync.conf'))), [
    'node 3: unknown',
  ]);
});

test('Corosync 2 has no links, and names a ring by an address', async () => {
  const logs = new Logs();
  for (const [id, members, left] of [
    [1, '1 2', '3'],
    [2, '1 2', '3'],
    [3, '3', '1 2'],
  ] as const) {
    logs.say(id, 101, 'corosync', ' [TOTEM ] A processor failed, forming new configuration.');
    logs.say(
      id,
      103,
      'corosync',
      ` [TOTEM ] A new membership (10.0.0.${members[0]}:1204) was formed. Members left: ${left}`,
      ` [QUORUM] Members[${members.split(' ').length}]: ${members}`,
    );
    logs.say(
      id,
      140,
      'corosync',
      ` [TOTEM ] A new membership (10.0.0.1:1208) was formed. Members joined: ${left}`,
      ' [QUORUM] Members[3]: 1 2 3',
    );
  }
  assert.deepEqual(await found(logs), ['pve3: link-down, one-way']);
  assert.deepEqual(
    await found(logs.say(3, 104, 'corosync', ' [TOTEM ] Received message has invalid digest... ignoring.')),
    ['pve3: wrong-key'],
  );
});

test('the first ring of two installations has one id, and says nothing about the clocks', async () => {
  const logs = cut();
  for (const [id, at] of [
    [1, -4_000],
    [2, -900],
    [3, -300],
  ] as const)
    logs.say(
      id,
      at,
      'corosync',
      '  [MAIN  ] Corosync Cluster Engine 3.1.7 starting up',
      '  [TOTEM ] A new membership (1.5) was formed. Members joined: 1',
    );
  const { nodes, notes } = await explained(logs.texts());
  assert.deepEqual(
    nodes.map(({ clockAheadMs }) => clockAheadMs),
    [0, 0, 0],
  );
  assert.deepEqual(
    notes.filter((note) => note.includes('clock')),
    [],
  );
});

test('clocks that differ or are set give the same incidents', async () => {
  const logs = cut()
    .lose(1_000, [2], false)
    .say(2, 1_010.4, 'corosync', PAUSE)
    .rejoin(1_014, [2])
    .lose(2_000, [3], false)
    .boot(3, 2_100)
    .rejoin(2_113, [3]);
  const times = async (ahead?: (id: number, at: number) => number): Promise<string[]> =>
    (await explained(logs.texts(ahead))).incidents.map(({ begin, end, summary: text }) => `${begin} ${end} ${text}`);
  const right = await times();
  assert.equal(right.length, 3);
  for (const seconds of [3, -47, 7_200, -86_400 * 365]) {
    for (const odd of [1, 2, 3]) {
      assert.deepEqual(await times((id) => (id === odd ? seconds : 0)), right, `pve${odd} by ${seconds}`);
      assert.deepEqual(
        await times((id, at) => (id === odd && at > 500 ? seconds : 0)),
        right,
        `pve${odd} set by ${seconds}`,
      );
    }
  }
  assert.deepEqual(await times((id, at) => (id === 3 && at > 2_050 ? -3_600 : 0)), right);
  assert.deepEqual((await explained(logs.texts((id) => (id === 1 ? 47 : 0)))).notes, [
    'The clock of pve1 was 47 s ahead. Its timestamps were adjusted.',
  ]);
});
