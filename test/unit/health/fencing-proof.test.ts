/** A node counts as fenced only if its boots show that it went down. The lines follow Pacemaker 3.0.0 and pve-ha-manager 5.2.0. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { listAcknowledgements } from '../../../agent/core/health/past-events.ts';
import { listCheckRows } from '../../../agent/core/health/presenter/check-rows.ts';
import { formatProblems } from '../../../agent/core/health/presenter/plain-text.ts';
import { readPacemakerStatus, readSummary } from '../../../agent/core/pacemaker/status.ts';
import { readBoots } from '../../../agent/core/read-host/observation/boots.ts';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { facts, NAMES, pacemaker, partition, reportOf, said, STOPPED } from '../adopted/recorded-cluster.ts';
import { assess, read } from './proxmox-scenes.ts';

type Answers = Record<string, Answer>;

const NOW_S = 1_700_000_000;
const toTime = (ageS: number): string => new Date((NOW_S - ageS) * 1000).toISOString().slice(0, 19).replace('T', ' ');

/** `past`: the ages of the first and the last line of each earlier boot. */
const booted = (ageS: number, ...past: readonly (readonly [number, number])[]): Answers => ({
  now: said(`${NOW_S}\n${ageS} 3\n`),
  boots: said(
    past
      .map(([begin, end], index) => ` ${index - past.length} 5f0c Tue ${toTime(begin)} UTC Tue ${toTime(end)} UTC\n`)
      .join(''),
  ),
});

const tell = (cluster: ClusterState): string => formatProblems(cluster).flat().join('\n');

describe('on Pacemaker, which reports a fencing of db2 an hour ago', () => {
  const fenced = (ageS: number): string =>
    `${NOW_S - ageS}.2 db pacemaker-fenced[297]:  notice: Operation 'reboot' targeting db2 by db3 for pacemaker-controld.304@db1: OK (complete)\n`;
  const units = (state: string, boot: string): Answer =>
    said(
      ['corosync', 'pacemaker']
        .map((unit) => `Id=${unit}.service\nLoadState=loaded\nActiveState=${state}\nUnitFileState=${boot}\n`)
        .join('\n'),
    );
  const withAgent = (agent: string): Answers => {
    const { cib } = pacemaker();
    return { cib: said(cib?.kind === 'said' ? cib.text.replace('fence_ipmilan', agent) : '') };
  };
  const readAll = (own: Answers, all: Answers = {}) =>
    NAMES.map((name) =>
      facts(name, {
        ...pacemaker(),
        system: said(`${name}\nsystemd`),
        units: units('active', 'disabled'),
        key: said('0123456789ab\nbytes 256'),
        'host-names': said(`/etc/hostname ${name}\n`),
        'fencing-log': said(name === 'db2' ? '' : fenced(3600)),
        ...all,
        ...(name === 'db2' && own),
      }),
    );
  const see = (own: Answers, all: Answers = {}): ClusterState => assess(readAll(own, all));
  const WITHOUT_DB2 = { quorum: partition([1, 3]) };
  const NOT_STARTED = {
    ...STOPPED,
    monitor: said('', 102),
    units: units('inactive', 'disabled'),
    'unit-log': said(''),
  };

  test('the warning says when, by whom, and when the node has booted, also after a later reboot', () => {
    for (const own of [booted(3590), booted(600, [9000, 3610], [3590, 650])])
      assert.match(
        tell(see(own)),
        /db2 was fenced at 2023-11-14 21:13:20 UTC\. db3 carried out the fencing\. db2 booted at 2023-11-14 21:13:30 UTC\. It has rejoined/,
      );
  });

  test('a device that reports success and does nothing is an error, also after a later reboot', () => {
    for (const own of [booted(9000), booted(600, [9000, 650])]) {
      const cluster = see(own);
      assert.match(cluster.health.headline, /^Pacemaker reports a fencing of db2 at .* but the node kept running\./);
      assert.doesNotMatch(tell(cluster), /was fenced/);
      assert.equal(cluster.health.checks.find(({ id }) => id === 'recovery')?.answer, 'no');
    }
  });

  test('that error ends with a fencing that works, or with an acknowledgement', () => {
    const log = { 'fencing-log': said(fenced(3600) + fenced(620)) };
    assert.equal(see(booted(600, [9000, 630]), log).health.label, 'db2 was fenced');
    const reports = readAll(booted(9000)).map((reading, index) => reportOf(`db${index + 1}`, reading));
    const acknowledged = see(booted(9000)).findings.flatMap(listAcknowledgements);
    assert.equal(clusterView('payroll', 'payroll', reports, [], null, 0, { acknowledged })?.health.level, 'good');
  });

  test('fabric fencing leaves the node running on purpose', () => {
    const cluster = see(booted(9000), withAgent('fence_scsi'));
    assert.deepEqual([cluster.health.label, cluster.health.isSound], ['db2 was isolated', true]);
    assert.match(tell(cluster), /isolated by fabric fencing at .* db2 has not rebooted since\./);
  });

  test('an agent that the nodes report as a fabric agent counts as one', () => {
    const own = withAgent('fence_site_switch');
    assert.equal(see(booted(9000), own).findings[0]?.fault, 'fencing-ineffective');
    const support = { 'resource-support': said('fabric fence_site_switch\nunits\n') };
    assert.equal(see(booted(9000), { ...own, ...support }).health.label, 'db2 was isolated');
  });

  test('a much later boot is proof only if the journal has the boot before it', () => {
    assert.equal(see(booted(600)).health.label, 'db2 was reported as fenced');
    assert.equal(see(booted(600, [9000, 3610])).health.label, 'db2 was fenced');
  });

  test('a boot that began with a wrong clock does not turn a real fencing into an error', () => {
    assert.equal(see(booted(600, [9000, 3610], [3590 + 18_000, 650])).health.label, 'db2 was fenced');
  });

  test('a boot before the report is proof only with sbd, whose wait outlasts the reset', () => {
    assert.equal(see(booted(3640), withAgent('fence_sbd')).health.label, 'db2 was fenced');
    assert.equal(see(booted(3640)).health.label, 'db2 was reported as fenced');
  });

  test('a node that the app cannot ask is only reported as fenced', () => {
    assert.match(tell(assess(readAll(booted(3590)), ['db2'])), /reported as fenced .* Nothing confirms that db2 went/);
  });

  test('a node whose last answer is from before the fencing has not kept running', () => {
    const { findings } = see({ now: said(`${NOW_S - 3605}\n9000 3\n`) }, { 'fencing-log': said(fenced(3600)) });
    assert.deepEqual(
      findings.flatMap(({ summary }) => summary ?? []),
      ['db2 was reported as fenced'],
    );
  });

  test('a clock that is behind does not turn a real fencing into an error', () => {
    assert.equal(see({ now: said(`${NOW_S - 900}\n3590 3\n`) }).health.label, 'db2 was fenced');
  });

  test('a node that has booted without the cluster has both facts in the alarm, and advice to start it', () => {
    const cluster = see({ ...booted(3590), ...NOT_STARTED }, WITHOUT_DB2);
    assert.match(
      cluster.health.headline,
      /on db2: the node was fenced at .*, and has booted with the service disabled/,
    );
    assert.match(tell(cluster), /db3 carried out the fencing\. db2 booted at [^.]*\.\n/);
    assert.match(tell(cluster), /^Action: .*:\n +systemctl start corosync pacemaker$/m);
    const reboot = listCheckRows(see(booted(3590)), [], null).find(({ id }) => id === 'reboot');
    assert.match(`${reboot?.status}: ${reboot?.summary}`, /^Off: The cluster services are disabled at boot/);
  });

  test('so has a node on which only Pacemaker is disabled', () => {
    const { monitor, units: disabled, 'unit-log': log } = NOT_STARTED;
    const { headline } = see({
      ...booted(3590),
      running: said('corosync'),
      monitor,
      units: disabled,
      'unit-log': log,
    }).health;
    assert.match(headline, /^Pacemaker is not running on db2: the node was fenced at /);
  });

  test('the fencing is not blamed for a later reboot or stop', () => {
    const rebooted = see({ ...booted(600, [3590, 650]), ...NOT_STARTED }, WITHOUT_DB2);
    assert.match(tell(rebooted), /Corosync is not running on db2\. corosync\.service is disabled at boot/);
    assert.doesNotMatch(tell(rebooted), /journalctl/);
    const log = { 'unit-log': said('corosync Stopped corosync.service') };
    const stopped = see({ ...booted(3590), ...NOT_STARTED, ...log }, WITHOUT_DB2);
    assert.match(stopped.health.headline, /^Corosync is not running on db2\. /);
    assert.match(tell(stopped), /db2 was fenced at .* db2 booted at [^]*journalctl -b -u corosync/);
  });

  test('a node that is still off has the report, and no claim about its boot', () => {
    const text = tell(assess(readAll(booted(9000), WITHOUT_DB2), ['db2']));
    assert.match(text, /Pacemaker reports a fencing of db2 at .* db3 carried .* unknown whether db2 has booted since/);
  });

  test('the history tells a confirmation from a fencing', () => {
    const xml = `<r><fence_history><fence_event target="db2" status="success" delegate="a human" completed="${toTime(9)}Z"/></fence_history></r>`;
    assert.deepEqual(
      [readSummary(xml).resets[0]?.isConfirmation, readPacemakerStatus(xml).fencings],
      [true, undefined],
    );
  });
});

describe('on Proxmox VE, whose manager on db3 took the lock of db2 an hour ago', () => {
  const line = (ageS: number, text: string): string => `${NOW_S - ageS}.000000 db ${text.replace(':', '[812]:')}\n`;
  const active = (ageS: number): string => line(ageS, 'pve-ha-lrm: status change wait_for_agent_lock => active');
  const TAKEN = line(3600, "pve-ha-crm: fencing: acknowledged - got agent lock for node 'db2'");
  const see = (own: Answers, log = ''): string => {
    const logs: Record<string, string> = { db2: log, db3: TAKEN };
    return tell(assess(read((name) => ({ 'reset-log': `begin 0\n${logs[name] ?? ''}`, ...(name === 'db2' && own) }))));
  };

  test('a node that has booted since was fenced', () => {
    assert.match(
      see(booted(3650, [9000, 3750]), active(8000)),
      /db2 was fenced at .* The HA manager on db3 took over its lock\. db2 booted at /,
    );
  });

  test('the other side of a split brain was not, even if it had just booted or has rebooted since', () => {
    assert.equal(see(booted(9000), active(8000)), '');
    assert.equal(see(booted(3800), active(3770)), '');
    assert.equal(see(booted(600, [9000, 650]), active(8000)), '');
  });

  test('nor was an idle node, whose watchdog is closed', () => {
    assert.equal(see(booted(9000)), '');
  });

  test('a lost lock is no reset if the node has run on for an hour', () => {
    const lost = `${line(3700, 'pve-ha-lrm: status change active => lost_agent_lock')}-- Boot 5f0c --\n`;
    assert.equal(see(booted(60, [9000, 100]), lost), '');
  });
});

test('the boots are read in the formats of systemd 239 and 257', () => {
  const past = [{ beginMs: Date.UTC(2026, 0, 5, 9), endMs: Date.UTC(2026, 0, 6, 10) }];
  for (const dash of ['—', ' ']) {
    const times = `Mon 2026-01-05 09:00:00 UTC${dash}Tue 2026-01-06 10:00:00 UTC`;
    assert.deepEqual(readBoots(`init 17\n-1 5f0c ${times}\n 0 6a1d ${times}\n`), { past, initMs: 17_000 });
  }
});
