import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import { statusOf } from '../../../agent/core/health/observation/observation.ts';
import { findMissedChanges, noteVersions } from '../../../electron/host/drivers/adopted/missed-changes.ts';
import { planAdopted } from '../../../electron/host/drivers/adopted/plan.ts';
import { AdoptedHistory } from '../../../electron/host/task-log/adopted-history.ts';
import { assess, read } from '../health/proxmox-scenes.ts';
import { conf, digest, facts, NAMES, recorded, said } from './recorded-cluster.ts';

test('the plan says how to bring an offline node back, and a finding says so until it is back, also after restarts', (t) => {
  const status = statusOf(facts('db1').observation) ?? assert.fail();
  const nodes = NAMES.map((name, index) => ({ name, nodeId: index + 1, facts: facts(name) }));
  const own = { manager: 'plain' as const, nodes, status, present: conf };
  const members = own.status.members.map((member) =>
    member.nodeId === 3 ? { ...member, state: 'absent' as const } : member,
  );
  const edit = { text: setValue(conf, 'totem', 'token', '9000'), baseDigest: digest(conf), editedMs: null };
  const plan = planAdopted({ ...own, status: { ...own.status, members } }, edit, [], digest);
  assert.ok(plan.ok);
  const copy = /systemd\.mask=corosync\.service.*scp root@10\.243\.114\.1:\/etc\/corosync\/corosync\.conf/;
  assert.match(plan.value.warnings.find((warning) => warning.startsWith('db3 is offline')) ?? '', copy);

  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-history-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const history = (): AdoptedHistory => new AdoptedHistory(folder, assert.fail);
  const cluster = { name: 'payroll', members: members.map((member) => ({ ...member, name: member.name ?? '' })) };
  // A Corosync that has restarted knows nothing of db3.
  const cmap = said(recorded('knet.cmap').replace(/^runtime\.members\.3\..*\n/gm, ''));
  const changed = facts('db1', { conf: said(plan.value.text), cmap });
  noteVersions(history(), facts('db1'));
  assert.deepEqual(findMissedChanges(history(), cluster, [facts('db1')]), []);
  noteVersions(history(), changed);
  const [found, ...others] = findMissedChanges(history(), cluster, [changed]);
  assert.deepEqual([found?.nodes, others], [['db3'], []]);
  assert.match(found?.message ?? '', /from version 1 to 2/);
  assert.match(found?.remedy?.text ?? '', copy);
  noteVersions(history(), facts('db3', { conf: said(plan.value.text) }));
  assert.deepEqual(findMissedChanges(history(), cluster, [changed]), []);
});

test('Proxmox VE takes an edit without a node only if that is marked as off, and the online nodes have the fix', () => {
  const status = statusOf(facts('db1').observation) ?? assert.fail();
  const members = status.members.map((node) => (node.nodeId === 3 ? { ...node, state: 'absent' as const } : node));
  const [, , db3 = assert.fail()] = assess(read(() => ({}))).members;
  const edit = { text: setValue(conf, 'totem', 'token', '5000'), baseDigest: digest(conf), editedMs: null };
  const plan = (packages: readonly string[], version: number | null): string => {
    const nodes = packages.map((installed, index) => {
      const name = `db${index + 1}`;
      return {
        name,
        nodeId: index + 1,
        facts: facts(name, { packages: said(`corosync ${installed} install ok installed\n`) }),
      };
    });
    const off = version === null ? [] : [{ ...db3, offMark: { isOff: true, objection: null, sinceMs: 0, version } }];
    const planned = planAdopted(
      { manager: 'proxmox', nodes, off, present: conf, status: { ...status, members } },
      edit,
      [],
      digest,
    );
    return planned.ok ? (planned.value.nodes[2]?.effect ?? '') : planned.error;
  };
  const fixed = '3.1.10-pve3';
  assert.match(plan([fixed, fixed], 1), /^is off on purpose/);
  assert.match(plan([fixed, fixed], null), /db3 is offline and could not rejoin.*mark it/);
  assert.match(plan([fixed, '3.1.10-pve2'], 1), /ghost member.*db2 is not known to have it\. Start db3/);
  assert.match(plan([fixed], 1), /db2 is not known to have it/);
  assert.match(plan([fixed, fixed], 0), /its corosync\.conf is unknown/);
});

test('hosts that disagree do not make the history grow with each inspection', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-history-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const history = new AdoptedHistory(folder, assert.fail);
  const records = t.mock.method(history, 'recordNodeVersions');
  const current = setConfigVersion(conf, 7);
  const hosts = [
    facts('db1', { conf: said(current) }),
    facts('db1', { running: said(''), cmap: null, quorum: null }),
    facts('db1', { conf: said(conf.replaceAll('10.243.114.', '10.243.115.')) }),
  ];
  for (const host of [...hosts, ...hosts, ...hosts]) noteVersions(history, host);
  assert.equal(records.mock.callCount(), 2);
});
