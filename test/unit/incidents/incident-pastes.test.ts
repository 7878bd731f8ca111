/** The kinds of lines that people post. The messages are worded as in the sources that agent/core/incidents/signs cites. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explained, Logs } from './incident-logs.ts';

const said = async (...lines: readonly string[]): Promise<string> =>
  (await explained({ paste: `${lines.join('\n')}\n` })).incidents.map(({ summary }) => summary).join('\n');
const at = (second: number, rest: string): string => `Jun 10 13:00:${String(second).padStart(2, '0')} ${rest}`;

const PAUSE = 'Corosync main process was not scheduled for 4200.0000 ms (threshold is 800.0000 ms).';

test('a line is read whatever stands in front of its program', async () => {
  for (const line of [
    `TIMESTAMP> db1 corosync[7]: [MAIN  ] ${PAUSE}`,
    `| 13:00:01 | db1 | \`corosync[7]: [MAIN  ] ${PAUSE}\` (the first sign) |`,
    `[7] db1 corosyncwarning [MAIN  ] ${PAUSE}`,
    `*db1 corosync[PID]: [MAIN  ] ${PAUSE}*`,
    `2026/06/10 13:00:01 db1 corosync[7]: [MAIN  ] ${PAUSE}`,
    `Jun 10 13:09:00\tFound: Jun 10 13:00:01 db1 corosync[7]: [MAIN  ] ${PAUSE}`,
    String.raw`[Jun 10 13:00:01 db1 corosync\[7\]: \[MAIN \] ]` + PAUSE,
    `Jun 10 13:00:01 db1 /usr/sbin/corosync[7]: [MAIN  ] ${PAUSE}`,
  ])
    assert.match(await said(line), /^db1 stalled: its Corosync was not scheduled for 4\.2 s/, line);
});

test('a message is read without its program, and in the form of dmesg', async () => {
  for (const [line, answer] of [
    ['[ 4711.000001] e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:', /its NIC eno1 hung/],
    ['Out of memory: Killed process 7 (corosync) total-vm:561000kB', /memory ran out/],
    ['client watchdog expired - disable watchdog updates', /its watchdog fenced it/],
    ["* db_stop_0 on db1 'error' (1): call=9, status='Timed Out', exitreason='',", /stop of db ended with "Timed Out"/],
    [at(1, 'db1 crmd: notice: High CPU load detected: 61.200001'), /^db1 logged a fault: it ran under a load of 61/],
  ] as const)
    assert.match(await said(line), answer, line);
});

test('a reset by Pacemaker itself is told with its reason', async () => {
  for (const [line, answer] of [
    ['pacemaker-controld[9]: emerg: Signaling sbd[7] to panic the system: Quorum lost', /had lost quorum/],
    ['crmd[9]: emerg: Signaling sbd(7) to panic the system: crm_update_quorum', /had lost quorum/],
    ['pacemaker-controld[9]: emerg: Panicking the system directly: Notified of own fencing', /its own fencing/],
    ['pacemaker-fenced[9]: emerg: Panicking the system directly: Watchdog self-fencing required', /fence itself/],
    ['pacemakerd[9]: emerg: Panicing the system directly: pcmk_child_exit', /one of its daemons had failed/],
    ['pacemakerd[9]: emerg: Panicking the system directly: Received SIGQUIT', /of this: Received SIGQUIT/],
  ] as const) {
    const summary = await said(at(1, `db1 ${line}`));
    assert.match(summary, /Pacemaker reset it, because /, line);
    assert.match(summary, answer, line);
  }
});

test('lines without a date beside others are named', async () => {
  const paste = `${at(1, `db1 corosync[7]: [MAIN  ] ${PAUSE}`)}\n[ 47.1] igb 0000:01:00.0 eno1: NIC Link is Down\n`;
  assert.deepEqual((await explained({ paste })).notes, [
    'paste has a line without a date, which cannot be placed on the timeline.',
  ]);
});

test('each program’s own account of a failure is told', async () => {
  for (const [line, answer] of [
    ['pacemaker-execd[7]: warning: db_stop_0[8] timed out after 20000ms', /stop of db .*Timed Out after 20s/],
    [
      'pacemaker-execd[7]: notice: db_start_0[8] error output [ ocf-exit-reason:No such disk ]',
      /reported "No such disk"/,
    ],
    ['pacemaker-attrd[7]: notice: Setting fail-count-db#monitor_10000[db1]: (unset) -> 1', /monitor of db failed/],
    ['pacemakerd[7]: error: pacemaker-based[8] terminated with signal 11 (Segmentation fault)', /killed by signal 11/],
    ["stonith-ng[7]: notice: Operation 'monitor' [8] for device 'ilo' returned: -62 (Timer expired)", /ilo: Timer/],
    ['crmd[7]: notice: Peer db2 was terminated (off) by db1 for db1: OK', /^db2 was powered off/],
    ['pve-ha-lrm[7]: loop take too long (61 seconds)', /one cycle of its HA service took 61 s/],
    ["pve-ha-lrm[7]: lost lock 'ha_agent_db1_lock - cfs lock update failed", /HA had lost its lock/],
    ['pve-ha-lrm[7]: shutdown LRM, stop all services', /shut down cleanly/],
    ['pmxcfs[7]: [database] crit: missing directory inode (inode = 0000000000000009)', /config\.db is damaged/],
    ['corosync[7]: [MAIN  ] Corosync Cluster Engine exiting with status 18 at main.c:1.', /a second Corosync/],
    ['corosync-qdevice[7]: Server certificate is expired.', /QDevice certificate/],
    ['kernel: INFO: task corosync:7 blocked in I/O wait for more than 120 seconds.', /daemons hung/],
    ['systemd[1]: corosync.service: The kernel OOM killer killed some processes in this unit.', /memory ran out/],
  ] as const)
    assert.match(await said(at(1, `db1 ${line}`)), answer, line);
});

test('a fencing is told with the failure before it, and with the error of its agent', async () => {
  const order = at(2, 'db1 pacemaker-controld[7]: notice: Requesting fencing (reboot) of node db1');
  assert.match(
    await said(at(1, 'db1 pacemaker-execd[7]: warning: db_stop_0[8] timed out after 20000ms'), order),
    /^db1 was to be fenced: .*after the stop of db had failed there \(Timed Out after 20s\)\.$/,
  );
  assert.match(
    await said(
      at(3, 'db2 pacemaker-fenced[7]: warning: fence_ipmilan[8] stderr: [ ERROR: Connection timed out ]'),
      at(4, "db2 pacemaker-fenced[7]: error: Operation 'reboot' targeting db1 by db2 for crmd.7@db2: Error"),
    ),
    /^db1 was to be fenced: .* failed \(Error; fence_ipmilan: Connection timed out\)\.$/,
  );
});

test('a node whose log goes on after sbd’s order is not called reset', async () => {
  const order = at(1, 'db1 sbd[7]: emerg: do_exit: Rebooting system: reboot');
  assert.match(await said(order), /^db1 was reset/);
  assert.match(await said(order, at(50, 'db1 kernel: dm-0: still waiting')), /^db1 was to be fenced.*log continues/);
});

test('a node is called alone only by a list of members, and lesser lines stand beside an unknown cause', async () => {
  const ring = at(9, 'db1 corosync[7]: [TOTEM ] A new membership (1.9) was formed. Members left: 2');
  assert.match(await said(ring), /db1 lost contact with it, and/);
  assert.match(
    await said(ring, at(9, 'db1 corosync[7]: [QUORUM] Members[1]: 1')),
    /db1 lost contact with it and was left isolated/,
  );
  const lockup = at(1, 'db1 kernel: watchdog: BUG: soft lockup - CPU#1 stuck for 22s! [kvm:8]');
  assert.match(await said(lockup, ring), /just before: kernel on db1 wrote .watchdog: BUG: soft lockup/);
});

test('an error that no rule knows is quoted, also in a whole log', async () => {
  const logs = new Logs().say(1, 100, 'pacemaker-based', 'error: Could not write the CIB');
  assert.match(
    (await explained(logs.texts())).incidents[0]?.summary ?? '',
    /^pve1 logged an error: pacemaker-based wrote "error: Could not write the CIB"/,
  );
  assert.match((await explained(logs.whole(0, 200).texts())).incidents[0]?.summary ?? '', /^pve1 logged an error/);
});

test('a node that loses all the nodes that its log names may be the one that was cut off', async () => {
  const lost = ['db2', 'db3'].map((node) => at(1, `db1 crmd[7]: notice: Node ${node} state is now lost`));
  assert.match(
    await said(...lost),
    /db1 lost contact with all of these nodes at once, so it may itself have been isolated/,
  );
});

test('an excerpt that ends before the new ring tells who has left', async () => {
  const own = (second: number, message: string): string => at(second, `db1 corosync[7]: ${message}`);
  const down = own(1, '[KNET  ] link: host: 2 link: 0 is down');
  const lost = own(3, '[TOTEM ] A processor failed, forming new configuration: token timed out (3000ms)');
  const left = [own(7, '[QUORUM] Sync members[2]: 1 3'), own(7, '[QUORUM] Sync left[1]: 2')];
  const failed = own(7, '[TOTEM ] Failed to receive the leave message. failed: 2');
  for (const lines of [left, [down, ...left], [down, lost, ...left], [down, lost, failed]])
    assert.match(await said(...lines), /^node 2 dropped out: [^\n]*$/);
  assert.match(await said(own(7, '[QUORUM] Sync left[1]: 2      09:14:07')), /^node 2 dropped out/);
  assert.match(await said(own(6, '[CFG   ] Node 2 was shut down by sysadmin'), ...left), /left the cluster cleanly/);
});

test('an excerpt without the lines of its rings tells when a node came back', async () => {
  const own = (second: number, message: string): string => at(second, `db1 corosync[7]: [QUORUM] Sync ${message}`);
  const lines = [
    own(7, 'members[2]: 1 3'),
    own(7, 'left[1]: 2'),
    own(40, 'members[3]: 1 2 3'),
    own(40, 'joined[1]: 2'),
  ];
  assert.match(await said(...lines), /^node 2 dropped out for 33 s: [^\n]*$/);
});

test('an NFS server that does not answer is named beside a stall, and is not its cause', async () => {
  const nfs = at(1, 'db1 kernel: nfs: server 10.0.0.9 not responding, still trying');
  const stall = at(30, 'db1 corosync[7]: [MAIN  ] Corosync main process was not scheduled for 9000.1 ms');
  const { incidents } = await explained({ paste: [nfs, stall].join('\n') });
  assert.deepEqual(
    incidents.map(({ causes }) => causes),
    [['stall']],
  );
  assert.match(incidents[0]?.summary ?? '', /while the NFS server 10\.0\.0\.9 was not responding/);
});

test('an error at a join does not hide the join, and the start of a unit is no incident', async () => {
  const join = at(1, 'db1 corosync[7]: [TOTEM ] A new membership (1.8) was formed. Members joined: 2 3');
  assert.match(await said(join, at(2, 'db1 shop[7]: the request failed')), /^db1 formed a membership with other nodes/);
  const starts = ['Starting Corosync Cluster Engine...', 'Started shop.service.'];
  const { incidents, unusual } = await explained({
    paste: starts.map((one) => at(1, `db1 systemd[1]: ${one}`)).join('\n'),
  });
  assert.deepEqual([incidents, unusual.map(({ text }) => text)], [[], starts.slice(1)]);
});

test('a lesser incident does not hide the line that says more', async () => {
  const hang = at(1, 'db1 kernel: e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:');
  assert.match(await said(hang, at(1, 'db1 corosync-qdevice[7]: Connect timeout')), /QDevice.*NIC eno1 hung\.$/);
  assert.equal(
    await said(
      at(1, 'db1 corosync[7]: [TOTEM ] A processor failed, forming new configuration.'),
      at(5, 'db1 corosync[7]: [TOTEM ] Failed to receive the leave message. failed: 2 3'),
    ),
    'node 2 and node 3 dropped out: db1 lost contact with all of these nodes at once, so it may itself have been isolated; no known cause was found on either side.',
  );
  const error = at(1, 'db1 /fence_ipmilan: Failed: Timed out waiting to power ON');
  assert.match(await said(error), /a fence device failed \(Timed out waiting to power ON\)/);
  assert.match(
    await said(error, at(2, 'db1 crmd[7]: notice: Peer db2 was terminated (reboot) by db1 for db1: OK')),
    /^db2 was reset: the cluster fenced it, although a fence agent logged an error[^\n]*$/,
  );
});

test('an exit status of Corosync is no crash, also when only systemd logs it', async () => {
  const exit = (status: number): string =>
    at(1, `db1 systemd[1]: corosync.service: Main process exited, code=exited, status=${status}/n/a`);
  assert.match(await said(exit(18)), /a second Corosync instance was started, and exited/);
  assert.match(await said(exit(8)), /refused to start \(its configuration could not be loaded\)/);
  const [other] = (await explained({ paste: exit(15) })).incidents;
  assert.match(`${other?.summary} ${other?.remedy}`, /with status 15\. The process exited on its own/);
});

test('a reload that Corosync refuses is no failed start', async () => {
  for (const line of [
    'Unable to reload config file: parser error: /etc/corosync/corosync.conf:48: Missing closing brace',
    'Configuration is not valid: parse error in config: The token timeout parameter (1 ms) may not be less than (30 ms).',
    "Cannot configure new interface definitions: failed to parse node address 'ring3'",
  ]) {
    const text = await said(at(1, `db1 corosync[7]:   [CFG   ] ${line}`));
    assert.match(text, /refused to reload corosync\.conf \(.+\), and kept running/);
    assert.doesNotMatch(text, /failed on|refused to start/);
  }
});

test('the programs around the cluster are read too', async () => {
  for (const [line, answer] of [
    [
      'pacemakerd[7]: info: Could not connect to Corosync CMAP: CS_ERR_LIBRARY',
      /^Pacemaker could not connect to Corosync on db1/,
    ],
    [
      'pengine[7]: warning: Forcing db away from db2 after 3 failures (max=3)',
      /^db failed on db2: .*migration-threshold/,
    ],
    ['pengine[7]: warning: db cannot run on db2 due to reaching migration threshold', /^db failed on db2: /],
    ['dlm_controld[7]: 90 fence request 2 pid 8 nodedown time 1 fence_all dlm_stonith', /^node 2 was to be fenced/],
    ['dlm_controld[7]: 90 fence result 2 pid 8 result 1 exit status', /tried to fence it and failed/],
    ['dlm_controld[7]: 90 fence result 2 pid 8 result 0 exit status', /^node 2 was reset/],
    ['dlm_controld[7]: 90 daemon node 2 kill due to stateful merge', /dlm_controld wrote .*stateful merge/],
    ['Filesystem(data)[7]: ERROR: Could not unmount /data', /Filesystem\(data\) wrote "ERROR: Could not unmount/],
    ['pvestatd[7]: ipcc_send_rec[1] failed: Connection refused', /pvestatd wrote "ipcc_send_rec/],
    ["pvescheduler[7]: jobs: cfs-lock 'file-jobs_cfg' error: no quorum!", /pvescheduler wrote .*no quorum!/],
  ] as const)
    assert.match(await said(at(1, `db1 ${line}`)), answer, line);
});

test('an excerpt with only a join says so, and a whole log does not', async () => {
  const join = at(1, 'db1 corosync[7]: [TOTEM ] A new membership (1.8) was formed. Members joined: 3');
  assert.match(await said(join), /^db1 formed a membership with another node: they had been separated/);
  assert.deepEqual((await explained(new Logs().ring(100, [1, 2, 3], 'joined: 3').texts())).incidents, []);
});

test('a line keeps its program when another daemon has logged the same words', async () => {
  const lines = ['db1 attrd', 'db2 crmd'].map((writer, second) => at(second, `${writer}[7]: error: No room`));
  const [incident] = (await explained({ paste: lines.join('\n') })).incidents;
  assert.deepEqual(
    incident?.unusual.map(({ program }) => program),
    ['attrd', 'crmd'],
  );
});
