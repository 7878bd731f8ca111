/** Lines that belong together are told as one story, by the clock. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explainFiles, type SavedFile } from '../../../agent/core/incidents/explain-files.ts';
import type { Episode, Reason } from '../../../agent/core/incidents/rules/episode.ts';
import { partOf, sentencesOf } from '../../../agent/core/incidents/sequence.ts';
import { cut, dead, explained, Logs, PAUSE, summary } from './incident-logs.ts';

const at = (second: number, rest: string): string =>
  `${new Date(Date.UTC(2026, 5, 10, 13, 0, second)).toISOString()} db1 ${rest}`;
const said = async (...lines: readonly string[]): Promise<string> =>
  (await explained({ paste: `${lines.join('\n')}\n` })).incidents.map((one) => one.summary).join('\n');

const EXPIRED = 'client watchdog expired - disable watchdog updates';
const OUTDATED = at(1, 'sbd[7]: warning: inquisitor_child: Servant cluster is outdated (age: 600)');
const healthy = (pid: number): string =>
  at(70, `sbd[${pid}]: notice: inquisitor_child: Servant cluster is healthy (age: 0)`);

test('the order of the clauses is that of their times, whatever order the rules give', () => {
  const reason = (text: string, timeMs: number): Reason => ({
    text,
    causes: [],
    remedy: null,
    evidence: [{ timeMs, place: 0, node: 'a', program: 'p', text, sign: { kind: 'boot' }, flood: null }],
  });
  const episode = (beginMs: number, ...reasons: Reason[]): Episode => ({
    nodes: ['a'],
    beginMs,
    endMs: 9,
    effect: null,
    reasons,
    evidence: [],
  });
  const parts = [
    partOf(episode(8, reason('e', 8)), 'z'),
    partOf(episode(2, reason('d', 2)), 'y'),
    partOf(episode(1, reason('c', 5), reason('b', 1)), 'x'),
  ];
  assert.equal(sentencesOf(parts), 'x: b; then c. Meanwhile y: d. Then z: e.');
});

test('a boot after a fencing is its effect', async () => {
  const logs = dead()
    .say(1, 120, 'pacemaker-controld', 'notice: Peer pve3 was terminated (reboot) by pve1 on behalf of crmd.1: OK')
    .say(3, 192, 'kernel', 'Linux version 6.8.12');
  const [incident] = (await explained(logs.texts())).incidents;
  assert.deepEqual(
    incident?.steps.map(({ time, text }) => `${time.slice(14, 19)} ${text}`),
    [
      '01:39 it stopped responding, and no known cause was found',
      '02:00 the cluster fenced it',
      '02:00 any guests on pve3 stopped',
      '03:12 pve3 booted',
    ],
  );
  assert.doesNotMatch(`${incident.decide} ${incident.remedy}`, /BMC/);
});

test('no boot is told before the fencing that it follows, and a late card is no cause', async () => {
  for (const [program, message] of [
    ['pve-ha-crm', "node 'pve3': state changed from 'unknown' => 'fence'"],
    ['pacemaker-controld', 'notice: Requesting fencing (reboot) of node pve3'],
  ] as const) {
    const logs = dead().say(1, 170, program, message).say(3, 250, 'kernel', 'Linux version 6.8.12');
    assert.match((await summary(logs)) ?? '', /no known cause was found; then the cluster .* pve3 booted\.$/);
  }
  const [incident] = (await explained(cut().say(3, 107, 'kernel', 'igb 0000:01:00.0 eno1: NIC Link is Down').texts()))
    .incidents;
  assert.deepEqual([incident?.causes, incident?.unusual.length], [['link-down', 'one-way'], 1]);
});

test('what follows a warning about the watchdog is told', async () => {
  assert.match(await said(OUTDATED, healthy(7)), /The same sbd process on db1 reported a healthy state again/);
  assert.doesNotMatch(await said(OUTDATED, healthy(8)), /healthy/);
  assert.match(await said(OUTDATED, '-- Reboot --'), /The log of db1 ends with a boot marker/);
  assert.match(await said(OUTDATED, '-- Reboot --', healthy(7)), /^db1 was reset and booted: its watchdog fenced it/);
});

test('a reset is told after the known lines before it', async () => {
  for (const [line, start] of [
    ['pmxcfs[7]: [status] crit: cpg_send_message failed: CS_ERR_TRY_AGAIN', '/etc/pve hung on db1'],
    ['pmxcfs[7]: [status] notice: node lost quorum', 'db1 lost quorum'],
    ['corosync[7]: [TOTEM ] Token has not been received in 2737 ms', 'The token was delayed'],
    ["pve-ha-lrm[7]: lost lock 'ha_agent_db1_lock - cfs lock update failed", 'db1 logged a warning'],
  ] as const)
    assert.match(
      await said(at(1, line), at(55, `watchdog-mux[7]: ${EXPIRED}`)),
      new RegExp(`^${start}.*\\. Then db1 was reset[^\\n]*$`),
    );
});

test('a rejoin and the regained quorum are told', async () => {
  assert.match(
    await said(
      at(1, 'pmxcfs[7]: [status] notice: node lost quorum'),
      at(30, 'corosync[7]: [TOTEM ] A new membership (1.8) was formed. Members joined: 3'),
      at(31, 'pmxcfs[7]: [status] notice: node has quorum'),
    ),
    /^db1 lost quorum: .* db1 rejoined; quorum returned\.$/,
  );
});

test('a flap that has healed does not hide a clean leave', async () => {
  const logs = new Logs().ring(0, [1, 2, 3], 'joined: 3').link(100, [1], [3], 'down').link(103, [1], [3], 'up');
  const { incidents } = await explained(logs.ring(111, [1, 2], 'left: 3', true, true).texts());
  assert.match(incidents.at(-1)?.summary ?? '', /^pve3 dropped out: it left the cluster cleanly/);
});

test('a dead switch is one incident, although only two of its nodes are fenced', async () => {
  const logs = new Logs().ring(10, [1, 2, 3], 'joined: 3');
  for (const id of logs.ids) {
    const others = logs.ids.filter((one) => one !== id);
    logs.link(101, [id], others, 'down').ring(108, [id], `left: ${others.join(' ')}`);
    if (id > 1) logs.say(id, 160, 'watchdog-mux', EXPIRED).boot(id, 260);
  }
  const { incidents } = await explained(logs.ring(400, logs.ids, 'joined: 2 3').texts());
  assert.equal(incidents.length, 1);
  assert.match(
    incidents[0]?.summary ?? '',
    /^pve1, pve2 and pve3 lost contact with each other.*; then the watchdogs fenced pve2 and pve3\..*any guests on pve2 and pve3 stopped/,
  );
});

test('the one link that flaps is named', async () => {
  const logs = new Logs();
  for (const second of [0, 10, 20, 30])
    logs.link(second, [1, 3], [2], 'down', 1).link(second + 2, [1, 3], [2], 'up', 1);
  assert.match((await summary(logs)) ?? '', /^The path to pve2 was faulty on link 1 /);
});

test('a CSV keeps its host, and a number is no name of a node', async () => {
  for (const row of [
    `"2026-06-10T13:00:01.000Z","db1","db1 corosync[7]: ${PAUSE}"`,
    `2026-06-10 13:00:01,db1,corosync,"${PAUSE}"`,
    `"2026-06-10T13:00:01.000Z","""db1""","""corosync""","${PAUSE}"`,
    `"6/10/2026, 1:00:01.000 PM",db1,daemon,warn,"${PAUSE}",corosync`,
    `db1;2026-06-10T13:00:01Z;corosync[7];${PAUSE}`,
  ])
    assert.match(await said('time,host,message', row), /^db1 stalled/, row);
  const { incidents } = await explained({ '11.log': `Jun 10 13:00:01 ${PAUSE}\n` });
  assert.match(incidents[0]?.summary ?? '', /^The node of 11\.log stalled/);
});

test('a note names a line that was cut, and shows the control characters of a name', async () => {
  const saved = (name: string, ...chunks: string[]): SavedFile => ({
    name,
    writtenMs: 0,
    read: () => chunks.map((chunk) => Buffer.from(chunk)),
  });
  const long = 'x'.repeat(70_000);
  const found = await explainFiles([
    saved('a\u001b[2J.log', `${at(1, `corosync[7]: ${PAUSE}`)}\n${at(2, 'shop[7]: ')}`, long, long, long, '\n'),
    saved('b\u202e.txt', 'no log'),
  ]);
  const notes = found.ok ? found.value.notes : [];
  assert.deepEqual(
    notes.map((note) => note.slice(0, 46)),
    ['a\\u001b[2J.log has 1 line longer than 64 KiB. ', 'b\\u202e.txt has no log lines from cluster soft'],
  );
});
