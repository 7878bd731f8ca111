/** Logs that were once explained wrongly, or whose decisive line was hidden. The messages are worded as in the sources of their programs. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Incident } from '../../../agent/core/incidents/incident.ts';
import { explained, Logs, STOP, verdicts, without } from './incident-logs.ts';

function running(nodes = 3): Logs {
  const logs = new Logs(nodes).whole(-100);
  for (const id of logs.ids) logs.start(id, -60);
  return logs.rejoin(-50, [nodes]).whole(0, 5000);
}
const restarted = (logs: Logs): Logs => logs.leave(100, 3).start(3, 104).rejoin(107, [3]);

async function onlyIncident(texts: Readonly<Record<string, string>>): Promise<Incident> {
  const { incidents } = await explained(texts);
  assert.equal(incidents.length, 1, incidents.map(({ summary }) => summary).join('\n'));
  return incidents[0] ?? assert.fail();
}
const excerpt = (program: string, ...messages: string[]): Record<string, string> => ({
  'pve1.log': new Logs().say(1, 100, program, ...messages).texts()['pve1.log'] ?? '',
});

describe('lost messages', () => {
  const RETRANSMIT = '  [TOTEM ] Retransmit List: 1b 1d 1e';
  const GIVES_UP = '  [TOTEM ] FAILED TO RECEIVE';
  const LEFT = [
    '  [TOTEM ] A new membership (10.0.0.1:12) was formed. Members left: 2',
    '  [TOTEM ] Failed to receive the leave message. failed: 2',
  ];

  test('the node that logs "FAILED TO RECEIVE" has left, and not the node that it has lost', async () => {
    for (const lines of [[GIVES_UP], [RETRANSMIT, GIVES_UP, ...LEFT]]) {
      const { causes, nodes, summary } = await onlyIncident(excerpt('corosync', ...lines));
      assert.deepEqual([nodes, causes[0]], [['pve1'], 'packet-loss']);
      assert.match(summary, /FAILED TO RECEIVE/);
    }
  });

  test('that holds with the logs of all nodes', async () => {
    const logs = running().say(3, 107.9, 'corosync', RETRANSMIT, GIVES_UP).ring(108, [3], 'left: 1 2');
    const { causes, nodes } = await onlyIncident(logs.ring(108, [1, 2], 'left: 3').rejoin(109, [3]).texts());
    assert.deepEqual([nodes, causes[0]], [['pve3'], 'packet-loss']);
  });

  test('an outage with an unknown cause quotes the warnings before it', async () => {
    const { causes, summary } = await onlyIncident(excerpt('corosync', RETRANSMIT, ...LEFT));
    assert.deepEqual(causes, ['unknown']);
    assert.match(summary, /Corosync logged "Retransmit List: 1b 1d 1e" on pve1/);
  });
});

describe('a clean stop', () => {
  const STARTED = "[main] notice: resolved node name 'pve3' to '10.0.0.3' for default node IP address";
  const stopped = (): Logs =>
    running()
      .say(3, 50, 'pmxcfs', '[status] notice: received log')
      .say(
        3,
        100,
        'pmxcfs',
        '[main] notice: teardown filesystem',
        '[main] notice: exit proxmox configuration filesystem (0)',
      );

  test('of pve-cluster is no crash, although pmxcfs logs its next start twice', async () => {
    const logs = stopped().say(3, 102, 'pmxcfs', STARTED).say(3, 102.04, 'pmxcfs', STARTED);
    assert.equal(
      (await onlyIncident(logs.texts())).summary,
      '/etc/pve was unavailable on pve3: its pmxcfs was restarted cleanly.',
    );
  });

  test('of pve-cluster is the cause when HA resets the node a minute later', async () => {
    const logs = stopped()
      .say(3, 110, 'pve-ha-lrm', 'status change active => lost_agent_lock')
      .say(3, 160, 'watchdog-mux', 'client (PID 2302) watchdog expired - disable watchdog updates')
      .lose(170, [3], false)
      .boot(3, 260)
      .rejoin(273, [3]);
    const { remedy, summary } = await onlyIncident(logs.texts());
    assert.match(summary, /its pmxcfs was stopped cleanly; then its watchdog fenced it/);
    assert.match(remedy ?? '', /stop pve-ha-lrm and then pve-ha-crm/);
  });

  test('of Corosync is no clean reboot when Pacemaker fences the node', async () => {
    const logs = running()
      .leave(100, 3)
      .say(
        1,
        102,
        'pacemaker-controld',
        'notice: Peer pve3 was terminated (reboot) by pve1 on behalf of pacemaker-controld.1: OK',
      )
      .boot(3, 160)
      .rejoin(173, [3]);
    const { remedy, summary } = await onlyIncident(logs.texts());
    assert.match(summary, /its Corosync was stopped cleanly; then the cluster fenced it/);
    assert.match(remedy ?? '', /Stop Pacemaker first/);
  });
});

describe('a trial of corosync.conf', () => {
  const OF_AGENT = [
    'cluster: notice: corosync.conf version 4 by ann is installed on this node and waiting for confirmation',
    'cluster: notice: corosync.conf version 4 is confirmed',
  ] as const;
  const OF_TIMER = [
    'Version 4 of corosync.conf is on trial (rolling-restart).',
    'The new corosync.conf was confirmed.',
  ] as const;
  const tried = (logs: Logs, [begin, end]: readonly [string, string], endsAt: number): Logs =>
    logs.say(3, 70, 'ringmaster', begin).say(3, endsAt, 'ringmaster', end);
  const ROLLED_BACK = 'Node 3 has left. The old file is back, and all nodes are online.';

  for (const [name, lines] of Object.entries({ agent: OF_AGENT, timer: OF_TIMER }))
    test(`explains a restart only until the ${name} logs the confirmation`, async () => {
      assert.deepEqual(verdicts(await explained(tried(restarted(running()), lines, 120).texts())), [
        'pve3: restart, planned',
      ]);
      const later = await onlyIncident(tried(restarted(running()), lines, 82).texts());
      assert.deepEqual(later.causes, ['restart']);
      assert.ok(later.unusual.every(({ program }) => program === 'kernel'));
    });

  test('explains no restart if it only reloads the file', async () => {
    const logs = tried(restarted(running()), ['Version 4 of corosync.conf is on trial (reload).', OF_TIMER[1]], 120);
    assert.deepEqual((await onlyIncident(logs.texts())).causes, ['restart']);
  });

  test('explains the cut that its rollback has ended, and no later one', async () => {
    const cutAt = (at: number): Logs =>
      tried(
        running()
          .lose(at, [3], true)
          .rejoin(at + 30, [3]),
        [OF_TIMER[0], ROLLED_BACK],
        106,
      );
    assert.deepEqual((await onlyIncident(cutAt(75).texts())).causes, ['planned']);
    assert.deepEqual((await onlyIncident(cutAt(110).texts())).causes, ['link-down', 'one-way']);
  });

  test('the report of a rollback is understood by itself', async () => {
    assert.match(
      (await onlyIncident(excerpt('ringmaster', ROLLED_BACK))).summary,
      /then rolled it back: .*"Node 3 has left"/,
    );
  });
});

describe('a line that says what is wrong', () => {
  const NO_DEVICE = 'error: Resource start-up disabled since no STONITH resources have been defined';

  for (const [program, message, cause, remedy] of [
    ['pacemaker-schedulerd', NO_DEVICE, 'bad-config', /pcs stonith create/],
    ['pacemaker-controld', 'error: Corosync quorum is not configured', 'bad-config', /corosync_votequorum/],
    [
      'pacemaker-controld',
      'emerg: Shutting down: stonith-watchdog-timeout (5s) too short (must be >15000ms)',
      'bad-config',
      /SBD_WATCHDOG_TIMEOUT/,
    ],
    [
      'pacemaker-schedulerd',
      'error: ocf resource db might be active on 2 nodes (attempting recovery)',
      'resource-failure',
      /Check the data/,
    ],
    [
      'sbd',
      'warning: open_any_device: Failed to open /dev/sdb. Trying any other configured devices',
      'disk',
      /SBD_DEVICE/,
    ],
    [
      'sbd',
      'warning: servant_md: Found fencing message - aborting start-up. Manual intervention required!',
      'fenced',
      /message LOCAL clear/,
    ],
    [
      'kernel',
      'drbd r0/0 drbd0: Split-Brain detected but unresolved, dropping connection!',
      'resource-failure',
      /which copy/,
    ],
    [
      'corosync',
      "  [SERV  ] Service engine 'corosync_quorum' failed to load for reason 'configuration error: nodelist or quorum.expected_votes must be configured!'",
      'bad-config',
      /getent hosts/,
    ],
    [
      'ringmaster-agent',
      'pmxcfs: warning: the database in /var/lib/ringmaster/tree is missing: this node resynchronizes from the others',
      'disk',
      /pmxcfs restore/,
    ],
    [
      'ringmaster-agent',
      'engine: warning: corosync.conf was missing on this node; the last working version was restored',
      'bad-config',
      /pvecm conf apply/,
    ],
  ] as const)
    test(`gets its remedy, and no request for more logs: ${message.trim().slice(0, 70)}`, async () => {
      const incident = await onlyIncident(excerpt(program, message));
      assert.deepEqual([incident.causes, incident.decide], [[cause], null]);
      assert.match(incident.remedy ?? '', remedy);
    });

  test('is one incident however often it is repeated, and an outage does not hide it', async () => {
    const logs = restarted(running());
    for (const at of [105, 1005, 1905]) logs.say(3, at, 'pacemaker-schedulerd', NO_DEVICE);
    assert.deepEqual(verdicts(await explained(logs.texts())), ['pve3: restart', 'pve3: bad-config']);
  });
});

describe('a split brain', () => {
  const forced = (logs: Logs): Logs =>
    logs.say(3, 130, 'corosync', '  [QUORUM] This node is within the primary component', '  [QUORUM] Members[1]: 3');
  const ownLog = (logs: Logs): Record<string, string> => without(logs.texts(), 'pve1.log', 'pve2.log');

  test('is named as possible by the log of the node that has regained quorum alone', async () => {
    const { remedy, summary } = await onlyIncident(ownLog(forced(running().lose(100, [3], true))));
    assert.match(
      summary,
      /pve3 regained quorum without the other nodes.* split brain if the other nodes had quorum too/,
    );
    assert.match(remedy ?? '', /only when the other nodes are powered off/);
  });

  test('is not suspected after a rejoin, after a clean stop of the others, or with a QDevice', async () => {
    for (const logs of [
      running().lose(100, [3], true).rejoin(130, [3]),
      forced(running().ring(100, [3], 'left: 1 2', false, true)),
      forced(running().lose(100, [3], true)).say(3, 0, 'corosync-qdevice', 'Initializing'),
    ])
      assert.doesNotMatch((await onlyIncident(ownLog(logs))).summary, /split brain/);
  });

  test('is named when both nodes of a pair keep quorum, unless one is fenced', async () => {
    // Corosync logs no line on the quorum, because that does not change.
    const pair = (): Logs => {
      const logs = running(2).link(101, [1], [2], 'down').link(101, [2], [1], 'down');
      for (const id of logs.ids)
        logs.say(
          id,
          108,
          'corosync',
          `  [TOTEM ] A new membership (${id}.9) was formed. Members left: ${3 - id}`,
          `  [QUORUM] Members[1]: ${id}`,
        );
      return logs.rejoin(200, [2]);
    };
    assert.match((await onlyIncident(pair().texts())).summary, /split brain: both pve1 and pve2 kept quorum/);
    const fenced = pair().say(
      1,
      112,
      'pacemaker-controld',
      'notice: Peer pve2 was terminated (reboot) by pve1 on behalf of pacemaker-controld.1: OK',
    );
    for (const { summary } of (await explained(fenced.texts())).incidents) assert.doesNotMatch(summary, /split brain/);
  });
});

describe('an address change', () => {
  /** As the real Proxmox VE programs log it: pve2 restarts pmxcfs, and pve3 is the first to remove the temporary link 1. */
  function changed(report = 'The new addresses were kept.'): Logs {
    const logs = running();
    for (const id of logs.ids)
      logs.say(id, 100, 'ringmaster', 'An address change has begun (links: 0 1).').say(id, 125, 'ringmaster', report);
    return logs
      .say(2, 113, 'pmxcfs', '[main] notice: teardown filesystem')
      .say(2, 114, 'pmxcfs', '[main] notice: exit proxmox configuration filesystem (0)')
      .say(2, 114.5, 'pmxcfs', "[main] notice: resolved node name 'pve2' to '192.0.2.102' for default node IP address")
      .link(122, [1, 2], [3], 'down', 1);
  }

  test('is one planned incident, which has ended although the temporary link stays down', async () => {
    const { causes, ongoing, severity, summary } = await onlyIncident(changed().texts());
    assert.deepEqual([causes, ongoing, severity], [['planned'], false, 'info']);
    assert.match(summary, /^Ringmaster changed node addresses: .*links and restarted pmxcfs on pve2/);
    const undone = await onlyIncident(changed('Nobody confirmed it in time. The old addresses are back.').texts());
    assert.match(undone.summary, /rolled it back/);
  });

  test('explains no other link, no later failure and no lost node', async () => {
    for (const logs of [
      changed().link(104, [1, 2], [3], 'down', 2),
      changed().link(200, [1, 2], [3], 'down', 0),
      changed().lose(102, [1], true).rejoin(111, [1]),
    ]) {
      const found = verdicts(await explained(logs.texts()));
      assert.equal(found.filter((verdict) => !verdict.endsWith('planned')).length, 1, found.join('; '));
    }
  });
});

describe('a shutdown of all nodes, after which the last one to stop returns late', () => {
  function restartTwo(): Logs {
    const logs = running().say(1, 100, 'corosync', STOP).say(3, 100, 'corosync', STOP);
    logs.ring(100.2, [2], 'left: 1 3', false, true).say(2, 104, 'corosync', STOP);
    return logs.boot(1, 115).boot(3, 115).ring(128, [1, 3], 'joined: 1 3');
  }
  const findFirst = async (texts: Readonly<Record<string, string>>): Promise<Incident> =>
    (await explained(texts)).incidents.find(({ nodes }) => nodes.includes('pve1')) ?? assert.fail();

  test('has ended for the other nodes while it is still off', async () => {
    const { ongoing, summary } = await findFirst(without(restartTwo().texts(), 'pve2.log'));
    assert.equal(ongoing, false, summary);
    assert.match(summary, /^pve1 and pve3 dropped out for 28 s/);
  });

  test('does not count its absence for the other nodes', async () => {
    const { summary } = await findFirst(restartTwo().boot(2, 400).rejoin(415, [2]).texts());
    assert.match(summary, /^pve1 and pve3 dropped out for 28 s/);
  });
});
