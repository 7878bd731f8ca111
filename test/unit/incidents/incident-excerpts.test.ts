/** The incidents of the field, and excerpts that have a few lines of one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cut, explained, found, Logs, PAUSE, STOP, summary, verdicts, without } from './incident-logs.ts';
import { STORIES } from './incident-stories.ts';

for (const [name, { logs, says, verdicts: wanted }] of Object.entries(STORIES)) {
  test(name, async () => {
    const explanation = await explained(logs().texts());
    assert.deepEqual(verdicts(explanation), wanted);
    assert.match(
      explanation.incidents.map(({ summary: text, remedy }) => `${text} ${remedy ?? ''}`.trim()).join(),
      says,
    );
  });
}

const pasted = (...lines: readonly string[]): Record<string, string> => ({
  'ash.log': lines.map((line, at) => `2026-03-10T04:00:${String(at).padStart(2, '0')}+00:00 ash ${line}\n`).join(''),
});

test('an upgrade to Corosync 3.2 is named as the cause, unless the build has the old features', async () => {
  const start = (features: string): string[] => [
    '[MAIN  ] Corosync Cluster Engine 3.2.0 starting up',
    `[MAIN  ] Corosync built-in features: systemd ${features} pie relro bindnow`,
  ];
  const NEW = start('enforce_encryption without_udpu');
  const NO_KEY = '[MAIN  ] Could not open /etc/corosync/authkey: No such file or directory';
  const UNREADABLE = Array.from(
    { length: 12 },
    () => '[KNET  ] rx: Unable to decrypt packet from 10.0.0.2:5405 sock 19',
  );
  const explain = async (...lines: string[]): Promise<string> => {
    const { incidents } = await explained(pasted(...lines.map((line) => `corosync[1]: ${line}`)));
    assert.equal(incidents.length, 1, lines.join());
    return `${incidents[0]?.summary} ${incidents[0]?.remedy}`;
  };
  for (const lines of [
    ['[MAIN  ] Invalid transport type. Should be knet'],
    ['[MAIN  ] corosync is compiled to require enabled encryption'],
    ['parser error: /etc/corosync/corosync.conf:5: Invalid cipher type. Should be aes256, aes192 or aes128'],
    ['parser error: /etc/corosync/corosync.conf:6: Invalid hash type. Should be md5, sha1, sha256, sha384 or sha512'],
    [...NEW, NO_KEY],
    [...NEW, ...UNREADABLE],
  ])
    assert.match(await explain(...lines), /Corosync 3\.2.*Install the previous Corosync package/);
  for (const lines of [
    ['[MAIN  ] Invalid transport type. Should be udpu, udp or knet'],
    [...start('unencrypted udpu'), NO_KEY],
    ['[MAIN  ] Corosync Cluster Engine 3.1.10 starting up', ...UNREADABLE],
  ])
    assert.doesNotMatch(await explain(...lines), /3\.2/);
});

test('a dropped start, a refused address and a name that does not resolve each get their remedy', async () => {
  // The messages of systemd's src/core/transaction.c and Corosync's exec/totemconfig.c.
  for (const [line, remedy] of Object.entries({
    'systemd[1]: a.service: Job corosync.service/start deleted to break ordering cycle starting with a.service/start':
      /systemctl start corosync\.service/,
    'corosync[1]: [TOTEM ] new config has different address for link 0 (addr changed from 10.0.0.1 to 10.0.1.1). Internal value was NOT changed.':
      /undo the edit or to complete it/,
    'corosync[1]: [MAIN  ] parse error in config: No interfaces defined': /\/etc\/hosts/,
    "corosync[1]: [MAIN  ] failed to parse node address 'birch'": /\/etc\/hosts/,
  }))
    assert.match((await explained(pasted(line))).incidents[0]?.remedy ?? '', remedy, line);
});

test('fencing after a failed monitor does not get the remedy of a failed stop', async () => {
  const { incidents } = await explained(
    pasted(
      'pacemaker-controld[1]: error: Result of monitor operation for db on birch: not running',
      'pacemaker-schedulerd[1]: warning: Cluster node birch will be fenced: db failed there',
    ),
  );
  const remedies = incidents.map(({ remedy }) => remedy).join();
  assert.match(remedies, /on-fail=fence/);
  assert.doesNotMatch(remedies, /a stop fails/);
});

test('a decisive line is an incident by itself', async () => {
  for (const [line, wanted] of Object.entries({
    'kernel: Out of memory: Kill process 1210 (corosync) score 300 or sacrifice child': 'ash: out-of-memory',
    "corosync[1]: corosync: totempg.c:618: totempg_deliver_fn: Assertion `assembly' failed.": 'ash: crash',
    'corosync[1]: [MAIN  ] parse error in config: No multicast address specified': 'ash: bad-config',
    'corosync[1]: [TOTEM ] Marking ringid 1 interface 10.0.1.1 FAULTY': 'ash: link-down, packet-loss',
    'corosync[1]: [KNET  ] pmtud: Aborting PMTUD process: Too many attempts. MTU might have changed during discovery.':
      'ash: mtu',
    'corosync[1]: [MAIN  ] Totem is unable to form a cluster because of an operating system or network fault':
      'ash: firewall, unknown',
    'sbd[1]: warning: servant: Latency: 6 exceeded threshold 3 on disk /dev/sdb': 'ash: disk',
    'sbd[1]: warning: inquisitor_child: /dev/sdb requested a reset': 'ash: fenced',
    'crmd[1]: error: Result of stop operation for db on ash: Timed Out | call=9 key=db_stop_0 timeout=20000ms':
      'ash: resource-failure',
    'pengine[1]: warning: stage6: Scheduling Node birch for STONITH': 'birch: fenced',
    'corosync[1]: [TOTEM ] Failed to receive the leave message. failed: 2': 'node 2: unknown',
    'pmxcfs[1]: [main] crit: Unable to get local IP address': 'ash: bad-config',
    'pve-ha-lrm[1]: unable to start service vm:100': 'ash: resource-failure',
    'pmxcfs[1]: [status] notice: node lost quorum': 'ash: unknown',
    'kernel: e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:': 'ash: card-hang',
    'kernel: Kernel panic - not syncing: Fatal exception': 'ash: crash',
  }))
    assert.deepEqual(verdicts(await explained(pasted(line))), [wanted], line);
});

test('the reason why Corosync exits is named, and not only its exit status', async () => {
  const exit = 'corosync[1]: [MAIN  ] Corosync Cluster Engine exiting with status 8 at main.c:1445.';
  // The messages are those in the program of Corosync 3.1.7.
  for (const [why, remedy] of [
    ['Could only read 96 bits of minimum 1024 bits from /etc/corosync/authkey', /^Copy the key file/],
    ['Could not open /srv/ring.key: No such file or directory', /^Copy the key file/],
    ['Could not read /etc/corosync/authkey: Is a directory', /^Copy the key file/],
    ["Can't open logfile '/var/log/ha/ring.log' for reason: No such file or directory (2)", /^Create the directory/],
    ['parse error in config: No multicast address specified', /^Run corosync -t/],
  ] as const) {
    const [incident] = (await explained(pasted(`corosync[1]: [MAIN  ] ${why}.`, exit))).incidents;
    assert.ok(incident?.summary.includes(why), incident?.summary);
    assert.match(incident?.remedy ?? '', remedy);
    assert.doesNotMatch(incident?.remedy ?? '', /pvecm/);
  }
});

test('a link failover is no silent node, unless the other link fails too', async () => {
  const down = (link: number): string => `link: host: 3 link: ${link} is down`;
  const best = (link: number): string => `host: host: 3 (passive) best link: ${link} (pri: 1)`;
  const summarize = async (...lines: readonly (readonly [second: number, message: string])[]): Promise<string> => {
    const text = lines.map(
      ([second, message]) => `2026-03-10T04:00:${second}+00:00 ash corosync[1]: [KNET  ] ${message}\n`,
    );
    return (await explained({ 'ash.log': text.join('') })).incidents.map((incident) => incident.summary).join('\n');
  };
  const later = [50, 'pmtud: Global data MTU changed to: 1397'] as const;
  assert.match(
    await summarize([10, down(0)], [10, best(1)], [40, best(0)]),
    /^Link 0 between ash and node 3 failed for 30 s: .* link 1 took over until link 0 returned\.$/,
  );
  assert.match(await summarize([10, down(0)], [10, best(1)], later), /link 1 took over\.$/);
  assert.match(await summarize([10, down(1)], [10, best(0)], later), /link 0 stayed active\.$/);
  for (const lines of [
    [[10, down(0)], [10, best(1)], [11, down(1)], [11, best(1)], later],
    [[10, down(0)], [10, best(0)], later],
    [
      [10, down(0)],
      [10, best(1)],
    ],
  ] as const)
    assert.match(await summarize(...lines), /node 3 did not respond/);
});

test('a lesser line is passed over only where the log shows that nothing followed', async () => {
  const late = (): Logs => new Logs().say(1, 100, 'corosync', '  [TOTEM ] Token has not been received in 2737 ms');
  assert.deepEqual(await found(late()), ['pve1: packet-loss, stall, unknown']);
  assert.deepEqual(await found(late().whole(0, 200)), []);
});

test('what did not happen is said only for a time that the log covers', async () => {
  const pause = (): Logs => new Logs().say(2, 100, 'corosync', PAUSE.replace('10399', '3100'));
  assert.match((await summary(pause())) ?? '', /^pve2 stalled: /);
  const [incident] = (await explained(pause().whole(0, 200).texts())).incidents;
  assert.match(incident?.summary ?? '', /^pve2 stalled and stayed in the cluster: /);
  assert.deepEqual(incident?.silences, [
    { node: 'pve2', source: 'engine', from: '2026-06-10T13:01:40.000Z', to: '2026-06-10T13:01:50.000Z' },
  ]);
  const stopping = cut().whole(0, 200).say(3, 120, 'systemd', '104.scope: Deactivated successfully.');
  assert.doesNotMatch((await summary(stopping)) ?? '', /no guest stopped/);
});

test('an open answer has the command that fetches the missing log', async () => {
  const [incident] = (await explained(without(cut().texts(), 'pve3.log'))).incidents;
  assert.match(
    incident?.decide ?? '',
    /On pve3, save the log with: journalctl -o short-iso-precise --since "2026-06-10 12:51 UTC" --until "2026-06-10 13:12 UTC"/,
  );
});

test('a cluster with two links is not told to get a second one', async () => {
  const texts = cut().texts();
  const conf = texts['corosync.conf']?.replace(/ring0_addr: 10\.0\.(.*)/g, '$&\n ring1_addr: 10.1.$1') ?? '';
  const [incident] = (await explained({ ...texts, 'corosync.conf': conf })).incidents;
  assert.match(incident?.remedy ?? '', /something they share/);
  assert.doesNotMatch(incident?.remedy ?? '', /second link/);
});

test('ids come from evidence', async () => {
  const lost = [
    'corosync[1]: [KNET  ] link: host: 3 link: 0 is down',
    'corosync[1]: [TOTEM ] A new membership (1.9) was formed. Members left: 3',
  ];
  const { nodes, incidents } = await explained(pasted(...lost));
  assert.deepEqual(
    [nodes.map(({ name, nodeId }) => `${name} ${nodeId}`), incidents[0]?.nodes],
    [['node 3 3', 'ash null'], ['node 3']],
  );
  const named = await explained(
    pasted(
      ...lost,
      'crmd[1]: notice: Node cedar state is now lost',
      'crmd[1]: notice: Node (null)[7] - state is now lost',
    ),
  );
  assert.deepEqual(
    named.nodes.map(({ name }) => name),
    ['cedar', 'ash'],
  );
});

test('a node that was removed keeps its name and its past, also when another one gets its id', async () => {
  const logs = new Logs()
    .lose(100, [3], false)
    .say(1, 500, 'ringmaster', 'cluster: notice: root removes pve3 (node 3) from the cluster');
  logs
    .say(1, 5_000, 'ringmaster', 'cluster: notice: pve9 joins as node 3')
    .rejoin(5_005, [3])
    .lose(9_000, [3], false)
    .rejoin(9_030, [3]);
  const texts = without(logs.texts(), 'pve3.log');
  const { incidents } = await explained({
    ...texts,
    'corosync.conf': texts['corosync.conf']?.replace('pve3', 'pve9') ?? '',
  });
  assert.deepEqual(
    incidents.map(({ headline, ongoing }) => [headline, ongoing]),
    [
      ['pve3 dropped out and is no longer in the cluster', false],
      ['pve9 dropped out for 30 s', false],
    ],
  );
});

test('a host that ran alone as node 1 before it joined is one node', async () => {
  const logs = cut().say(
    3,
    0,
    'corosync',
    '  [MAIN  ] Corosync Cluster Engine 3.1.7 starting up',
    '  [TOTEM ] A new membership (1.5) was formed. Members joined: 1',
    '  [QUORUM] Members[1]: 1',
  );
  const explanation = await explained(
    without(logs.say(3, 20, 'corosync', STOP).start(3, 25).rejoin(30, [3]).texts(), 'corosync.conf'),
  );
  assert.deepEqual(
    explanation.nodes.map(({ name }) => name),
    ['pve1', 'pve2', 'pve3'],
  );
  assert.deepEqual(verdicts(explanation), ['pve3: link-down, one-way']);
});

test('the network test of an earlier release is no wrong key', async () => {
  const logs = new Logs();
  for (let at = 10; at < 10.7; at += 0.05)
    for (const id of [1, 2])
      logs.say(
        id,
        at,
        'corosync',
        '  [KNET  ] nsscrypto: Digest does not match.',
        '  [KNET  ] rx: Unable to decrypt packet from 10.0.0.3:5405 (size 104)!',
      );
  assert.deepEqual(await found(logs.start(3, 14).rejoin(17, [3])), []);
  const { incidents } = await explained(logs.say(1, 9, 'ringmaster', 'cluster: notice: pve3 joins as node 3').texts());
  assert.deepEqual(
    incidents.map(({ headline, severity, remedy }) => [headline, severity, remedy]),
    [['Ringmaster added pve3 to the cluster', 'info', null]],
  );
});

test('a change of the engine is one incident, and no fault', async () => {
  const logs = new Logs().rejoin(0, [3]);
  for (const id of logs.ids)
    logs
      .say(id, 100, 'ringmaster', 'pmxcfs: notice: this node changes its engine from totem to corosync')
      .say(id, 100 + id, 'corosync', STOP)
      .start(id, 104);
  const { incidents } = await explained(logs.rejoin(108, [3]).texts());
  assert.deepEqual(
    incidents.map(({ headline, severity }) => [headline, severity]),
    [['Ringmaster changed the engine to Corosync', 'info']],
  );
});

test('a boot that the journal of one unit marks late is no second boot', async () => {
  const texts = new Logs().whole(0).leave(100, 3).boot(3, 200).rejoin(213, [3]).texts();
  const unit = new Logs().say(3, 50, 'cron', 'one').say(3, 230, 'cron', 'two').texts()['pve3.log'] ?? '';
  const marked = unit.replace('\n', '\n-- Reboot --\n').replaceAll('cron[77]', 'pve-ha-lrm[77]');
  assert.deepEqual(verdicts(await explained({ ...texts, 'unit.log': marked })), ['pve3: restart']);
});

test('lines without a time give no duration', async () => {
  const text = ['link: host: 2 link: 0 is down', 'rx: host: 2 link: 0 is up']
    .map((line) => `corosync[1]: [KNET  ] ${line}\n`)
    .join('');
  const [incident] = (await explained({ 'paste.txt': text })).incidents;
  assert.equal(incident?.headline, 'Link 0 between node 2 and this node failed');
  assert.doesNotMatch(incident.decide ?? '', /--since/);
});

test('a node left in order only if the log covers the time in which a failure would show', async () => {
  const logs = (): Logs => new Logs().leave(100, 3);
  assert.deepEqual(verdicts(await explained(without(logs().texts(), 'pve3.log'))), ['pve3: unknown']);
  assert.deepEqual(verdicts(await explained(without(logs().whole(0).texts(), 'pve3.log'))), ['pve3: restart']);
});

test('a node that hears of its own fencing was not reset by it', async () => {
  const [incident] = (await explained(pasted('crmd[1]: crit: We were allegedly just fenced by birch for birch!')))
    .incidents;
  assert.match(incident?.summary ?? '', /was notified that it had been fenced while it was still running/);
  assert.doesNotMatch(incident?.summary ?? '', /reset|guests/);
});

test('a warning of sbd names the servant that has failed', async () => {
  const lines = [
    'Servant cluster is outdated (age: 4)',
    'Latency: No liveness for 4 s exceeds threshold of 3 s (healthy servants: 0)',
  ];
  const { incidents } = await explained(pasted(...lines.map((line) => `sbd[1]: warning: inquisitor_child: ${line}`)));
  assert.deepEqual(
    incidents.map(({ summary: text }) => text),
    ['sbd warned on ash: the servant that monitors Corosync’s membership did not report a healthy state for 4 s.'],
  );
});

test('a short drop-out of the bundled engine without a failed link is no cut in one direction', async () => {
  const logs = new Logs();
  const say = (id: number, at: number, text: string): Logs => logs.say(id, at, 'ringmaster', `engine: notice: ${text}`);
  for (const id of logs.ids) say(id, 0, 'ring 1.10: pve1, pve2, pve3; 3 of 3 votes; merged');
  say(3, 100, 'pve1 (node 1) left the ring: token lost after 820 ms; last heard 83 ms earlier, on link 0');
  say(3, 100, 'ring 3.14: pve3; 1 of 3 votes; token lost after 820 ms');
  for (const id of [1, 2]) say(id, 100.5, 'ring 1.14: pve1, pve2; 2 of 3 votes; token lost after 820 ms');
  for (const id of logs.ids) say(id, 103, 'ring 1.18: pve1, pve2, pve3; 3 of 3 votes; merged');
  assert.deepEqual(await found(logs), ['pve3: link-down, stall, unknown']);
  say(3, 100, 'quorum is lost: 1 vote, 2 needed').say(
    3,
    104,
    'ringmaster',
    'pmxcfs: notice: the tree can be written to',
  );
  assert.deepEqual(await found(logs), ['pve3: packet-loss, stall']);
});

test('a later loss of quorum, and a join that failed, are no part of an incident', async () => {
  const logs = new Logs().say(1, 10, 'ringmaster', 'cluster: notice: spare joins as node 4');
  const { incidents, nodes } = await explained(logs.lose(100, [3], false).ring(170, [1], 'left: 2').texts());
  assert.deepEqual(
    incidents.map(({ summary: text }) => /quorum was lost|lost quorum/i.test(text)),
    [false, true],
  );
  assert.deepEqual(
    nodes.map(({ name }) => name),
    ['pve1', 'pve2', 'pve3'],
  );
});

test('a second cut names the node that left, although the first one returns to its side', async () => {
  const logs = new Logs(4).rejoin(0, [4]).lose(100, [3], true);
  logs
    .link(121, [1, 2], [4], 'down')
    .link(121, [4], [1, 2], 'down')
    .ring(128, [1, 2], 'left: 4')
    .ring(128, [4], 'left: 1 2')
    .ring(129, [3, 4], 'joined: 3');
  assert.deepEqual(await found(logs.rejoin(160, [3, 4])), ['pve3: link-down, one-way', 'pve4: link-down, one-way']);
});

// The next three stories follow the journals of real servers with Corosync 3.1.9.
test('the check of a file with corosync -t is no stop', async () => {
  const exit = '  [MAIN  ] Corosync Cluster Engine exiting normally';
  const texts = new Logs().whole(0, 300).ring(10, [1, 2, 3], 'joined: 3').say(1, 100, 'corosync', exit).texts();
  assert.equal((await explained(texts)).incidents.length, 1);
  const log = texts['pve1.log']?.replace(`[77]: ${exit}`, `[850]: ${exit}`) ?? '';
  assert.deepEqual((await explained({ ...texts, 'pve1.log': log })).incidents, []);
  // A daemon in a quiet cluster has no line before it.
  const quiet = new Logs().whole(0, 300).say(1, 100, 'corosync', exit).texts();
  assert.deepEqual((await explained(quiet)).incidents, []);
});

test('an error of corosync -t is no failed start, if systemd was not starting Corosync', async () => {
  const stop = [
    'systemd[1]: Stopping corosync.service - Corosync Cluster Engine...',
    'corosync[320]: [MAIN  ] Node was shut down by a signal',
    'systemd[1]: Stopped corosync.service - Corosync Cluster Engine.',
  ];
  const start = 'systemd[1]: Starting corosync.service - Corosync Cluster Engine...';
  const error = "corosync[505]: Can't read file /etc/corosync/corosync.conf: No such file or directory";
  const tell = async (...lines: string[]): Promise<string> =>
    (await explained(pasted(...lines))).incidents.map((incident) => incident.summary).join();
  assert.doesNotMatch(await tell(...stop, error), /refused to start/);
  assert.match(await tell(...stop, start, error), /refused to start/);
  const cutLog = pasted(...stop, error)['ash.log']?.replace(/^.*Can't read file/m, '[...]\n$&') ?? '';
  assert.match((await explained({ 'ash.log': cutLog })).incidents.map((one) => one.summary).join(), /refused to start/);
});

test('packets that fail their check between a trial of corosync.conf and a join are no wrong key', async () => {
  const logs = new Logs().whole(0, 300).ring(1, [1, 2], 'joined: 2');
  for (let at = 20; at < 34; at += 0.5)
    logs.say(1, at, 'corosync', '  [KNET  ] rx: Unable to decrypt packet from 10.0.0.3:5405 (size 88)!');
  logs.start(3, 40).rejoin(70, [3]);
  assert.match((await found(logs)).join(), /wrong-key/);
  logs.say(1, 15, 'ringmaster-agent', 'pmxcfs: notice: corosync.conf version 3 of root@pve1 is on trial on this node');
  assert.deepEqual(await found(logs), []);
});

test('pauses that follow each other at once are one incident', async () => {
  const logs = new Logs();
  for (const at of [100, 110.5, 121])
    logs.say(3, at, 'corosync', '  [MAIN  ] Corosync main process was not scheduled for 10400.0 ms');
  assert.deepEqual(
    (await explained(logs.texts())).incidents.map(({ headline }) => headline),
    ['pve3 stalled 3 times in 31 s'],
  );
});
