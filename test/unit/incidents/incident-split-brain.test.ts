/** An incident tells of a split brain and of the files that its merge discarded, and claims neither without the lines. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Incident } from '../../../agent/core/incidents/incident.ts';
import { explained, Logs } from './incident-logs.ts';

const COPY = '/var/lib/ringmaster/tree/config.db.set-aside-2026-06-10T13-03-20-100Z';
const SAVED = `pmxcfs: warning: this node's local changes were replaced by the cluster's state; the local changes are backed up in ${COPY}`;
const LOST = `pmxcfs: warning: changes to storage.cfg and user.cfg were set aside in ${COPY}; see "pvecm set-aside list 0a1b2c3d"`;
const HARMLESS = `pmxcfs: notice: no files were lost when ${COPY} was set aside`;

function running(nodes = 3): Logs {
  const logs = new Logs(nodes).whole(-100);
  for (const id of logs.ids) logs.start(id, -60);
  return logs.rejoin(-50, [nodes]).whole(0, 2000);
}
/** Corosync logs this after "pvecm expected 1". */
const force = (logs: Logs, id: number, at: number): Logs =>
  logs.say(id, at, 'corosync', '  [QUORUM] This node is within the primary component', `  [QUORUM] Members[1]: ${id}`);
const cutOff = (): Logs => running().lose(100, [3], true);

async function incidentOf(logs: Logs): Promise<Incident> {
  const { incidents } = await explained(logs.texts());
  assert.equal(incidents.length, 1);
  return incidents[0] ?? assert.fail();
}

test('a forced quorum beside a majority is a split brain, and the lost files are named', async () => {
  const logs = force(cutOff(), 3, 130).rejoin(200, [3]).say(3, 200.2, 'ringmaster-agent', SAVED, LOST);
  const { headline, remedy, severity, steps, summary } = await incidentOf(logs);
  assert.match(summary, /\. There was a split brain: pve3 gained quorum while pve1 and pve2 had it too; /);
  assert.match(summary, /the changes to \/etc\/pve on pve3 were set aside \(storage\.cfg and user\.cfg\)/);
  assert.doesNotMatch(summary, /kept quorum/);
  assert.match(headline, /^pve3 dropped out for \d+ s, with a split brain$/);
  assert.equal(steps.find(({ text }) => text.includes('split brain'))?.time, '2026-06-10T13:02:10.000Z');
  assert.match(remedy ?? '', /pvecm set-aside list.*only when the other nodes are powered off/);
  assert.equal(severity, 'error');
});

test('it is told while it lasts, when the votes were lowered much later or just before the merge, and when both sides lowered them', async () => {
  const both = force(force(running(2).lose(100, [2], true), 1, 130), 2, 150).rejoin(200, [2]);
  for (const logs of [
    force(cutOff(), 3, 130),
    force(cutOff(), 3, 1500).rejoin(1600, [3]),
    force(cutOff(), 3, 199).rejoin(200, [3]),
    both,
  ])
    assert.match((await incidentOf(logs)).summary, /split brain: pve\d gained quorum while/);
});

test('Corosync: it is told when it lasts a moment, and when the majority forms its ring after the votes were lowered', async () => {
  const late = force(running().link(101, [1, 2], [3], 'down').ring(108, [3], 'left: 1 2'), 3, 109);
  for (const logs of [force(cutOff(), 3, 199.95), late.ring(109.5, [1, 2], 'left: 3')])
    assert.match((await incidentOf(logs.rejoin(200, [3]))).summary, /split brain: pve3 gained quorum while pve1 and/);
});

test('the bundled engine logs its quorum before a merge, which is a split brain only with the votes of the old ring', async () => {
  // The lines are those of the demo.
  const summarize = async (gained: string, at: number): Promise<string> => {
    const logs = new Logs();
    const say = (id: number, time: number, line: string): Logs =>
      logs.say(id, time, 'ringmaster-agent', `engine: notice: ${line}`);
    for (const id of logs.ids) {
      logs.say(id, -50, 'ringmaster-agent', 'pmxcfs: notice: /etc/pve is writable');
      say(id, -50, 'this node is in the quorate partition: 3 of 3 votes');
      say(id, -50, 'ring 1.10: pve1, pve2, pve3; 3 of 3 votes; pve3 asked to join');
      say(id, 101, 'ring 1.30: pve1, pve2, pve3; 3 of 3 votes; pve3 asked to join');
    }
    for (const id of [1, 2]) say(id, 100, 'ring 1.20: pve1, pve2; 2 of 3 votes; token lost after 3020 ms');
    say(3, 100, 'quorum is lost: this partition has 1 vote, but needs 2');
    say(3, 100, 'ring 3.20: pve3; 1 of 3 votes; token lost after 3020 ms');
    say(3, at, `this node is in the quorate partition: ${gained}`);
    return (await incidentOf(logs)).summary;
  };
  assert.match(await summarize('1 of 1 vote', 100.9), /split brain: pve3 gained quorum while pve1 and pve2/);
  assert.match(await summarize('3 of 3 votes', 100.99), /kept quorum/);
});

test('a rejoin, and a forced quorum while the others are off, are no split brain', async () => {
  assert.match((await incidentOf(cutOff().rejoin(200, [3]))).summary, /The cluster kept quorum/);
  const { incidents } = await explained(force(running().lose(100, [1, 2], false), 3, 130).texts());
  assert.ok(incidents.length > 0);
  assert.doesNotMatch(incidents.map(({ summary }) => summary).join(), /split brain/);
});

test('a copy without lost files is not mentioned, and that of an older agent is not called a loss', async () => {
  const merged = (...lines: string[]): Promise<Incident> =>
    incidentOf(
      cutOff()
        .rejoin(200, [3])
        .say(3, 200.2, 'ringmaster-agent', ...lines),
    );
  assert.doesNotMatch((await merged(SAVED, HARMLESS)).summary, /set aside/);
  // An upgraded agent has examined the copy of an earlier merge.
  assert.doesNotMatch((await merged(LOST)).summary, /set aside/);
  const { severity, summary } = await merged(SAVED);
  assert.match(summary, /the copy of \/etc\/pve on pve3 was set aside/);
  assert.equal(severity, 'warning');
});
