/** A node that was fenced, reset or stalled keeps the status amber until that is acknowledged. The log lines follow pve-ha-manager 5.2.0. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { checkUp, type Checkup } from '../../../agent/core/health/full-check/checkup.ts';
import { listAcknowledgements, type Acknowledgement } from '../../../agent/core/health/past-events.ts';
import { faultsOfCheckup } from '../../../agent/core/rolling/gates.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { Acknowledgements } from '../../../electron/host/fleet/acknowledgements.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import type { HostReading } from '../../../electron/host/read-host/host-reading.ts';
import { foundIn } from '../../node/provoked-faults.ts';
import { facts, NAMES, pacemaker, reportOf, said } from '../adopted/recorded-cluster.ts';
import { examineAll, NOW_MS, STATS } from './checked-cluster.ts';
import { read } from './proxmox-scenes.ts';

const NOW_S = 1_700_000_000;

/** The answer about the clock of a node that booted this long ago. */
const bootedAgo = (ageS: number) => said(`${NOW_S}\n${ageS} 3\n`);

function see(readings: readonly HostReading[], acknowledged: readonly Acknowledgement[] = []): ClusterState {
  const reports = readings.map((reading, index) => reportOf(`db${index + 1}`, reading));
  return clusterView('payroll', 'payroll', reports, [], null, 0, { acknowledged }) ?? assert.fail();
}

const findWarning = ({ findings }: ClusterState) => findings.find(({ id }) => id === 'node-fenced');

describe('on Pacemaker', () => {
  /** The clock of each node is ten seconds ahead of the one before it. */
  function readHistory(agesS: readonly number[], attributes = 'target="db2" status="success"'): HostReading[] {
    const answers = pacemaker();
    const monitor = answers['monitor']?.kind === 'said' ? answers['monitor'].text : '';
    return NAMES.map((name, index) => {
      const events = agesS.map((ageS) => {
        const time = new Date((NOW_S - ageS + 10 * index) * 1000).toISOString().replace('T', ' ').replace('.000', '');
        return `<fence_event action="reboot" ${attributes} completed="${time}"/>`;
      });
      const history = `<fence_history>${events.join('')}</fence_history></pacemaker-result>`;
      return facts(name, {
        ...answers,
        now: bootedAgo(30),
        monitor: said(monitor.replace('</pacemaker-result>', history)),
      });
    });
  }

  test('three fencings are one warning, which raises no alarm and fails no check', () => {
    const cluster = see(readHistory([100, 140, 175]));
    const { checks, isSound, label, level } = cluster.health;
    assert.deepEqual([level, label, isSound], ['notice', 'db2 was fenced', true]);
    assert.equal(findWarning(cluster)?.lead, 'db2 was fenced 3 times, most recently at 2023-11-14 22:11:40 UTC.');
    assert.ok(checks.every(({ answer }) => answer !== 'no'));
    assert.deepEqual(faultsOfCheckup({ findings: cluster.findings, silent: [] }), []);
  });

  test('an acknowledgement holds for the history of every node, and not for the next fencing', () => {
    const acknowledged = listAcknowledgements(findWarning(see(readHistory([100]))) ?? assert.fail());
    assert.equal(see(readHistory([100]), acknowledged).health.label, 'Partly verified');
    const again = findWarning(see(readHistory([60, 100]), acknowledged));
    assert.equal(again?.lead, 'db2 was fenced at 2023-11-14 22:12:20 UTC.');
  });

  test('an old, a failed and a manually confirmed fencing raise none, nor does that of a removed node', () => {
    for (const readings of [
      readHistory([8 * 86_400]),
      readHistory([100], 'target="db2" status="failed"'),
      readHistory([100], 'target="db2" status="success" delegate="a human"'),
      readHistory([100], 'target="db9" status="success"'),
    ])
      assert.equal(findWarning(see(readings)), undefined);
  });

  describe('after a cleanup of the history', () => {
    /** The line is from the journal of Pacemaker 3.0.0. */
    const line = (ageS: number, target: string, by = 'db1'): string =>
      `${NOW_S - ageS}.221927 db pacemaker-fenced[297]:  notice: Operation 'reboot' targeting ${target} by ${by} for pacemaker-controld.304@db1: OK (complete)`;
    const readJournals = (logs: Readonly<Record<string, string[]>>): HostReading[] =>
      NAMES.map((name) =>
        facts(name, { ...pacemaker(), now: bootedAgo(30), 'fencing-log': said(logs[name]?.join('\n') ?? '') }),
      );

    test('the journal keeps the warning, and an earlier acknowledgement still holds', () => {
      const readings = readJournals({ db1: [line(100, 'db2')], db3: [line(80, 'db2')] });
      assert.equal(findWarning(see(readings))?.lead, 'db2 was fenced at 2023-11-14 22:11:40 UTC.');
      const acknowledged = listAcknowledgements(findWarning(see(readHistory([100]))) ?? assert.fail());
      assert.equal(findWarning(see(readings, acknowledged)), undefined);
    });

    test('no fencing is lost although each node lacks its own', () => {
      const one = line(300, 'db1');
      const two = line(200, 'db2');
      const three = line(100, 'db3');
      const readings = readJournals({ db1: [two, three], db2: [one, three], db3: [one, two] });
      assert.equal(see(readings).health.label, 'db1, db2 and db3 were fenced');
    });

    test('the time is that of the last fencing, whichever journal has it', () => {
      const readings = readJournals({ db1: [line(600, 'db2')], db3: [line(100, 'db2')] });
      assert.equal(findWarning(see(readings))?.lead, 'db2 was fenced at 2023-11-14 22:11:40 UTC.');
    });

    test('a manual confirmation and a removed node raise none', () => {
      const readings = readJournals({ db1: [line(100, 'db2', 'a human'), line(100, 'db9')] });
      assert.equal(findWarning(see(readings)), undefined);
    });
  });
});

describe('on Proxmox VE', () => {
  const BOOT = '-- Boot 5f0c1d0f6f5a4a0e8d1c2b3a49586776 --';
  const line = (ageS: number, text: string): string => `${NOW_S - ageS}.000000 db ${text.replace(':', '[812]:')}`;
  const LOST = line(660, 'pve-ha-lrm: status change active => lost_agent_lock');
  const EXPIRED = line(610, 'watchdog-mux: client watchdog expired - disable watchdog updates');
  const SHUTDOWN = line(650, 'pve-ha-lrm: shutdown LRM, stop all services');
  const FENCED = line(540, "pve-ha-crm: fencing: acknowledged - got agent lock for node 'db2'");

  /** `own`: the lines of db2, and `manager` those of db1. */
  function describeLog(own: readonly string[], manager: readonly string[] = [], beginS = 0): string | undefined {
    const logs: Record<string, string[]> = { db1: ['begin 0', ...manager], db2: [`begin ${beginS}`, ...own] };
    return findWarning(see(read((name) => ({ now: bootedAgo(560), 'reset-log': logs[name]?.join('\n') ?? 'begin 0' }))))
      ?.lead;
  }

  test('a reset counts once, also if the manager has fenced the node afterwards', () => {
    const message = 'db2 was reset by its watchdog at 2023-11-14 22:03:10 UTC.';
    assert.equal(describeLog([LOST, EXPIRED, BOOT], [FENCED]), message);
  });

  test('a reset is found although its last lines have not reached the disk', () => {
    assert.match(describeLog([LOST, BOOT]) ?? '', /^db2 was reset by its watchdog/);
    assert.match(describeLog([BOOT], [FENCED]) ?? '', /^db2 was fenced at/);
  });

  test('a lock that is lost and regained is no reset, nor is a countdown that still runs', () => {
    const regained = line(640, 'pve-ha-lrm: status change lost_agent_lock => active');
    for (const own of [
      [LOST, regained, BOOT],
      [LOST, SHUTDOWN, BOOT],
      [BOOT, LOST],
    ])
      assert.equal(describeLog(own), undefined);
  });

  test('the fencing of a node that was shut down is none, nor is one that the journal of that node does not cover', () => {
    assert.equal(describeLog([SHUTDOWN, BOOT], [FENCED]), undefined);
    assert.equal(describeLog([], [FENCED], NOW_S - 300), undefined);
  });
});

test('an acknowledged pause is a note, until the engine pauses again', () => {
  const check = (acknowledged: readonly Acknowledgement[], ...agesMs: number[]): Checkup => {
    const pauses = agesMs.map(
      (ms, index) =>
        `stats.schedmiss.${index}.delay (flt) = 10399.5\nstats.schedmiss.${index}.timestamp (u64) = ${NOW_MS - ms}\n`,
    );
    const examined = examineAll(() => ({ stats: STATS + pauses.join('') }));
    return checkUp({ hosts: examined.map((node) => ({ ...node, isLive: true })), acknowledged }, examined);
  };
  const acknowledged = check([], 60_000).findings.flatMap(listAcknowledgements);
  assert.match(foundIn(check(acknowledged, 60_000), 'token-short', 'info'), /paused/);
  assert.match(foundIn(check(acknowledged, 10_000, 60_000), 'token-short', 'warning'), /paused/);
});

test('acknowledgements survive a restart, apply to one cluster, and replace a damaged file', (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-acknowledged-'));
  context.after(() => rmSync(folder, { recursive: true, force: true }));
  const open = () => new Acknowledgements(folder);
  const event = { fault: 'node-fenced', node: 'db2', atMs: 1000 };
  const first = open();
  const second = open();
  first.add('payroll', [event]);
  second.add('web', [event]);
  assert.deepEqual(
    ['payroll', 'web', 'mail'].map((id) => open().of(id).length),
    [1, 1, 0],
  );
  open().add('web', [event], Date.now() + 15 * 86_400_000);
  assert.deepEqual([open().of('payroll'), readdirSync(folder).sort()], [[], ['.lock', 'acknowledged.json']]);

  writeFileSync(join(folder, 'acknowledged.json'), '{');
  open().add('payroll', [event]);
  assert.equal(open().of('payroll').length, 1);
  assert.match(readdirSync(folder).join(), /acknowledged\.json\.damaged-/);
});
