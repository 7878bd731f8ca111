/** Hosts with our agent, as the app sees them through the shell and the agent's report together. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setValue } from '../../../agent/core/conf/edits.ts';
import { setConfigVersion } from '../../../agent/core/conf/index.ts';
import { fault } from '../../../agent/core/health/node/fault.ts';
import { isProxmox } from '../../../agent/core/health/observation/host-state.ts';
import { valueOf } from '../../../agent/core/health/observation/observation.ts';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import type { HostReport } from '../../../electron/host/fleet/host-report.ts';
import { HostSources } from '../../../electron/host/fleet/host-sources.ts';
import { conf, NAMES, observe, pacemaker, partition, recorded, said } from '../adopted/recorded-cluster.ts';
import { report, view } from '../app/node-reports.ts';
import type { NodeFindingId } from '../../../agent/core/health/finding-ids.ts';

type Answers = Record<string, Answer | string>;

const FILE = setConfigVersion(conf, 3);
const runningCorosync = { running: 'corosync', cmap: recorded('knet.cmap'), quorum: partition([1, 2, 3], 3, 3) };
const UNMOUNTED = { 'tree-mount': said('', 1) };

function reportOf(local: number, ring = [1, 2, 3]): NodeReport {
  const base = report({ local, ring, name: 'payroll', net: '10.243.114' });
  const engine = base.engine ?? assert.fail();
  const members = engine.members.map((member) => ({ ...member, name: `db${member.nodeId}` }));
  return { ...base, hostname: `db${local}`, engine: { ...engine, members } };
}

const read = (id: number, more: Answers = {}) =>
  observe({
    system: `db${id} systemd`,
    addresses: `2: eth0    inet 10.243.114.${id}/24 scope global eth0\n`,
    installation: 'program\nmount\nunit\n',
    conf: FILE,
    key: `${'a'.repeat(64)}  -\nbytes 256`,
    'tree-mount': 'ringmaster /etc/pve fuse',
    'tree-conf': FILE,
    'tree-members': '{}',
    ...more,
  });

function hostOf(id: number, more: Answers = {}, told: NodeReport | null = reportOf(id), hostId = `h${id}`): HostReport {
  const sources = new HostSources();
  if (told === null) sources.dropReport();
  else sources.takeReport(told, 1000);
  const finish = sources.beginReading();
  sources.takeReading(read(id, more));
  finish();
  const heard = {
    hostId,
    reachable: true,
    reportedMs: 1000,
    heardMs: 1000,
    observation: sources.observation ?? assert.fail(),
  };
  return told === null ? heard : { ...heard, report: told };
}

const idsOf = (...hosts: HostReport[]): string[] => view(...hosts).findings.map(({ id }) => id);
const withoutThird = (): HostReport[] => [1, 2].map((id) => hostOf(id, {}, reportOf(id, [1, 2])));

test('a mounted /etc/pve does not make a host with our agent one of Proxmox VE', () => {
  for (const installation of ['program\nmount\n', 'mount\n']) {
    const sources = new HostSources();
    sources.takeReading(read(1, { installation }));
    sources.dropReport();
    assert.deepEqual([isProxmox(sources.observation ?? assert.fail()), sources.adopted], [false, null]);
  }
  assert.equal(isProxmox(read(1, { installation: '' }).observation), true);
  const { findings, health } = view(...NAMES.map((_, index) => hostOf(index + 1)));
  assert.deepEqual([health.label, findings], ['Partly verified', []]);
});

test('the two links of the bundled engine are no leftover of Corosync 2', () => {
  const rings = setValue(FILE, 'totem', 'rrp_mode', 'passive');
  assert.deepEqual(idsOf(...[1, 2, 3].map((id) => hostOf(id, { conf: rings, 'tree-conf': rings }))), []);
});

test('the rules for keys and units fire on a host with our agent', () => {
  const key = `${'b'.repeat(64)}  -\nbytes 256`;
  assert.deepEqual(idsOf(hostOf(1), hostOf(2), hostOf(3, { key })), ['keys-differ']);
  const masked = (unit: string): Answers => ({ units: `Id=${unit}.service\nLoadState=masked\nUnitFileState=masked\n` });
  assert.deepEqual(idsOf(hostOf(1), hostOf(2), hostOf(3, masked('ringmaster-pmxcfs'))), ['masked']);
  // The bundled engine does not need Corosync.
  assert.deepEqual(idsOf(hostOf(1), hostOf(2), hostOf(3, masked('corosync'))), []);
});

test('reboot safety is unknown for a node whose pmxcfs does not start, and passes for one that was only stopped', () => {
  const answersWith = (id: NodeFindingId): string[] | undefined => {
    const told = { ...reportOf(3, [3]), findings: [fault('engine', id, 'pmxcfs is not running')] };
    const files = {
      'host-names': '',
      units: 'Id=ringmaster-pmxcfs.service\nLoadState=loaded\nUnitFileState=enabled\n',
    };
    const others = [1, 2].map((local) => hostOf(local, files, reportOf(local, [1, 2])));
    const { checks } = view(...others, hostOf(3, { ...files, ...UNMOUNTED }, told)).health;
    return checks
      .find((check) => check.id === 'reboot')
      ?.results.map(({ answer, subjects }) => `${answer} ${subjects.join()}`);
  };
  for (const id of ['database-damaged', 'failed', 'starting'] as const)
    assert.deepEqual(answersWith(id), ['unknown db3', 'yes db1,db2']);
  assert.deepEqual(answersWith('stopped'), ['yes db1,db2,db3']);
});

test('files that were read before the agent reported a change are unknown until they are read again', () => {
  const sources = new HostSources();
  sources.takeReport(reportOf(1), 0);
  sources.beginReading()();
  sources.takeReading(read(1));
  const finishEarlier = sources.beginReading();
  assert.deepEqual(sources.takeReport({ ...reportOf(1), clockMs: 5 }, 5), []);
  assert.ok(sources.takeReport({ ...reportOf(1), localConfigVersion: 4 }, 10).includes('files'));
  finishEarlier();
  assert.equal(sources.observation?.diskConf.state, 'unreadable');
  sources.beginReading()();
  assert.equal(valueOf(sources.observation.diskConf), FILE);
});

test('a report after a reconnection does not confirm what was read before', () => {
  const sources = new HostSources();
  const hasReading = (): boolean => sources.observation?.installation !== undefined;
  sources.takeReport(reportOf(1), 0);
  sources.takeReading(read(1, { installation: 'program\n' }));
  sources.endConnection();
  assert.ok(hasReading());
  sources.takeReport(reportOf(1), 60_000);
  assert.ok(!hasReading());
  sources.takeReading(read(1, { installation: 'program\n' }));
  sources.takeReport(reportOf(1), 61_000);
  assert.ok(hasReading());
});

test('a deleted agent is one finding that offers its installation, with or without traces', () => {
  for (const installation of ['unit\n', '']) {
    const { findings, members } = view(...withoutThird(), hostOf(3, { ...UNMOUNTED, installation }, null));
    assert.deepEqual(
      findings.map(({ id, nodes, remedy }) => [id, nodes, remedy?.action?.kind]),
      [['agent-missing', ['db3'], 'install-agent']],
    );
    assert.doesNotMatch(JSON.stringify([findings, members]), /start corosync|pve-cluster/);
  }
});

test('a node whose agent does not report stays a member, and the cluster is not healthy', () => {
  const { findings, health, members } = view(hostOf(1), hostOf(2), hostOf(3, {}, null));
  assert.deepEqual(
    [findings.map(({ id }) => id), members[2]?.state, health.isSound],
    [['agent-silent'], 'member', false],
  );
});

test('a member without its agent and its pmxcfs stores no writes, so no further failure is tolerated', () => {
  const { health } = view(
    hostOf(1),
    hostOf(2),
    hostOf(3, { ...UNMOUNTED, ...runningCorosync, installation: 'unit\ncorosync\n' }, null),
  );
  assert.deepEqual([health.level, health.survives], ['degraded', 0]);
  assert.match(health.headline, /db3 cannot store changes/);
});

test('a second host with the name and the id of a node is a clone, whichever the app lists first', () => {
  const addresses = [{ interface: 'eth0', address: '10.243.114.9', prefix: 24, family: 4 } as const];
  const clone = hostOf(
    3,
    { addresses: '2: eth0    inet 10.243.114.9/24 scope global eth0\n' },
    { ...reportOf(3, [3]), addresses },
    'copy',
  );
  const { findings, members } = view(clone, hostOf(1), hostOf(2), hostOf(3));
  assert.equal(members[2]?.hostId, 'h3');
  assert.match(findings.find(({ id }) => id === 'clone')?.message ?? '', /second host at 10\.243\.114\.9 .* of db3/);
});

test('a guest that the agent has taken from Pacemaker for a backup or a migration raises no alarm', () => {
  const idsWith = (resource: string): string[] => {
    const answers = pacemaker({ on: '', resource });
    const monitor = answers['monitor']?.kind === 'said' ? answers['monitor'].text.replace('"app"', '"vm-100"') : '';
    return idsOf(...[1, 2, 3].map((id) => hostOf(id, { ...answers, monitor, installation: 'program\ncorosync\n' })));
  };
  assert.deepEqual(idsWith('managed="false" failed="true"'), []);
  assert.notDeepEqual(idsWith('managed="true" failed="true"'), []);
});

test('the quorum that a new cluster or its second node still lacks is no alarm, but that of a failed node is', () => {
  const levelOf = (first: NodeReport, changing: string): string | undefined => {
    const entries = [1, 2].map((id) => ({
      id: `h${id}`,
      address: `10.0.0.${id}`,
      connection: null,
      changing: `h${id}` === changing ? 'Join' : null,
    }));
    const heard = { hostId: 'h1', reachable: true, reportedMs: 0, heardMs: 0, report: first };
    return clusterView('c', 'c', [heard], entries, null, 0)?.health.level;
  };
  const starting = report({ local: 1, nodes: 1, state: { kind: 'down', reason: 'starting' }, files: false });
  const alone = report({ local: 1, nodes: 2, ring: [1] });
  const restarting = report({ local: 1, nodes: 1, files: false });
  assert.deepEqual([levelOf(restarting, 'h1'), levelOf(restarting, '')], ['notice', 'read-only']);
  assert.deepEqual(
    [levelOf(starting, 'h1'), levelOf(alone, 'h2'), levelOf(alone, 'h1')],
    ['notice', 'notice', 'read-only'],
  );
});

test('a guest without HA is in the check, and fails it when it runs twice outside of a migration', () => {
  const check = (...guests: string[]) => {
    const { findings, health } = view(...guests.map((text, index) => hostOf(index + 1, { 'agent-guests': text })));
    const { answer, results } = health.checks.find(({ id }) => id === 'workloads') ?? assert.fail();
    return [answer, results.flatMap(({ subjects }) => subjects), findings.map(({ message }) => message)];
  };
  assert.deepEqual(check('vm:100\n', 'ct:101\n', ''), ['yes', ['vm:100', 'ct:101'], []]);
  assert.deepEqual(check('vm:100\n', 'vm:100\nmigrating 100\n', ''), ['yes', ['vm:100'], []]);
  assert.deepEqual(check('vm:100\n', '', 'vm:100\n'), ['no', ['vm:100'], ['vm:100 is running twice: on db1 and db3.']]);
  assert.deepEqual(check('', '', '')[2], []);
});

test('guests in the directory of a former node are a finding', () => {
  const guests = [{ node: 'old', guests: 2 }];
  const hosts = [1, 2, 3].map((id) => hostOf(id, {}, { ...reportOf(id), guests }));
  const { findings } = clusterView('payroll', 'payroll', hosts, [], null, 1000) ?? assert.fail();
  assert.match(findings.map(({ lead }) => lead).join(), /Guests are left in \/etc\/pve\/nodes\/old, /);
});
