/** The assessment of states that once showed wrongly. The answers are edits of those that a real Corosync gave (test/fixtures/adopt). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { protect } from '../../../agent/core/conf/encryption.ts';
import { removeNode, setValue } from '../../../agent/core/conf/index.ts';
import { finding, isRepairable } from '../../../agent/core/health/finding.ts';
import { runningKeysOf, listMemberIds } from '../../../agent/core/health/observation/host-state.ts';
import { statusOf, hostnameOf } from '../../../agent/core/health/observation/observation.ts';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import { withAssessedCauses } from '../../../agent/core/repair/assessed-causes.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { diskTextOf, type HostReading } from '../../../electron/host/read-host/host-reading.ts';
import {
  conf,
  facts,
  NAMES,
  NO_SUCH_FILE,
  pacemaker,
  partition,
  proxmox,
  recorded,
  reportOf,
  said,
  STOPPED,
} from '../adopted/recorded-cluster.ts';
import { FAULTS, SimulatedCluster } from '../repair/simulated-cluster.ts';

type Answers = Record<string, Answer | null>;

function assess(hosts: readonly HostReading[]): ClusterState {
  const reports = (isMember: boolean) =>
    hosts.flatMap((host) =>
      (statusOf(host.observation) !== null) === isMember ? reportOf(hostnameOf(host.observation), host) : [],
    );
  return clusterView('payroll', 'payroll', reports(true), [], null, 0, { others: reports(false) }) ?? assert.fail();
}

const all = (answers: Answers): HostReading[] => NAMES.map((name) => facts(name, answers));
const idsOf = ({ findings }: ClusterState): string[] =>
  findings.flatMap(({ id, severity }) => (severity === 'info' ? [] : id));

test('a status without a fault needs a DC, and every resource in its requested state', () => {
  assert.equal(assess(all(pacemaker())).health.label, 'Partly verified');
  assert.equal(assess(all(pacemaker({ on: '', resource: 'target_role="Stopped"' }))).health.label, 'Partly verified');
  const unmanaged = assess(all(pacemaker({ resource: 'managed="false"' })));
  assert.deepEqual([unmanaged.health.label, unmanaged.findings[0]?.summary], ['Partly verified', 'app is unmanaged']);
  for (const [answers, words] of [
    [pacemaker({ dc: '' }), /no DC/],
    [pacemaker({ on: '' }), /\. app is down\./],
    [pacemaker({ resource: 'failed="true"' }), /^app has failed\. app is down\./],
    [pacemaker({ options: 'maintenance-mode="true"' }), /maintenance mode/],
    [{ ...pacemaker(), monitor: { kind: 'late' } }, /unknown: no node has reported the status of Pacemaker/],
  ] as const) {
    const { headline, isSound } = assess(all(answers)).health;
    assert.equal(isSound, false, headline);
    assert.match(headline, words);
  }
});

test('a key that is lost or cut on all nodes alike is an error, and so Repair is offered', () => {
  const digest = `${'a'.repeat(64)}  -\n`;
  const encrypted = said(setValue(conf, 'totem', 'crypto_hash', 'sha256'));
  const findKeyFaults = (key: string, text = encrypted) =>
    assess(all({ ...pacemaker(), conf: text, key: said(key) })).findings.filter(({ id }) => id.startsWith('key'));
  assert.deepEqual(findKeyFaults(`${digest}bytes 128\n`), []);
  for (const [key, evidence] of [
    ['missing\n', /does not exist/],
    [`${digest}bytes 20\n`, /has 20 bytes, but needs 128/],
  ] as const) {
    const [found = assert.fail(key), ...more] = findKeyFaults(key);
    assert.deepEqual([found.severity, found.nodes, isRepairable(found), more], ['error', NAMES, true, []]);
    assert.match(found.evidence[0]?.text ?? '', evidence);
  }
  assert.deepEqual(findKeyFaults('missing\n', said(protect(conf, 'none'))), []);
});

test('a card says that sbd fences its node only while sbd is running', () => {
  const cib =
    said(`<cib><configuration><crm_config><cluster_property_set><nvpair name="stonith-watchdog-timeout" value="10"/>
</cluster_property_set></crm_config></configuration><status/></cib>`);
  const findFencing = (sbd: Answer) => assess(all({ ...pacemaker(), cib, sbd })).topology.nodes[0]?.fencing?.text;
  assert.deepEqual([said('sbd-runs\nsbd-file\n'), said('sbd-file\n'), { kind: 'late' } as const].map(findFencing), [
    'sbd',
    'No fence device',
    undefined,
  ]);
});

test('a masked service that the cluster needs is a warning while it still runs', () => {
  const findMasked = (unit: string, boot: string) => {
    const units = said(`Id=${unit}.service\nLoadState=masked\nActiveState=active\nUnitFileState=${boot}\n`);
    const { findings } = assess(NAMES.map((name) => facts(name, { ...pacemaker(), ...(name === 'db2' && { units }) })));
    return findings.flatMap(({ id, nodes }) => (id === 'masked' ? nodes : []));
  };
  assert.deepEqual(findMasked('corosync', 'masked'), ['db2']);
  assert.deepEqual(findMasked('pacemaker', 'masked-runtime'), ['db2']);
  assert.deepEqual(findMasked('corosync-qdevice', 'masked'), []);
  assert.deepEqual(findMasked('corosync', 'disabled'), []);
});

test('Corosync without a quorum provider is not quorate, and the repair names that', () => {
  const cmap = said(recorded('knet.cmap').replace(/^(quorum|runtime\.votequorum)\..*\n/gm, ''));
  const text = said(conf.replace(/quorum \{[^}]*\}\n/, ''));
  const hosts = NAMES.map((name, index) =>
    facts(name, {
      ...pacemaker({ dc: '', on: '' }),
      conf: text,
      cmap: said(
        (cmap.kind === 'said' ? cmap.text : '').replace('local_node_pos (u32) = 0', `local_node_pos (u32) = ${index}`),
      ),
      quorum: said('Cannot initialize QUORUM service', 1),
    }),
  );
  const view = assess(hosts);
  assert.deepEqual([view.quorum.quorate, view.health.isSound, idsOf(view)], [false, false, ['no-quorum-provider']]);
  const cluster = new SimulatedCluster('pacemaker', 3);
  const { causes } = withAssessedCauses(cluster.plan({}), view.findings, cluster.evidence());
  assert.match(causes[0]?.title ?? '', /without a quorum provider/);
});

test('two partitions with quorum are a split brain, each with its own votes, and a resource in both runs twice', () => {
  const majority = { ...pacemaker({ dc: 'db2', on: 'db3' }) };
  const view = assess([
    facts('db1', { ...pacemaker(), quorum: partition([1], 1) }),
    facts('db2', { ...majority, quorum: partition([2, 3]) }),
    facts('db3', { ...majority, quorum: partition([2, 3], 3, 3) }),
  ]);
  assert.equal(view.health.level, 'split-brain');
  assert.match(view.health.headline, /app is running twice, which can corrupt data\. Quorum is forced on db1/);
  assert.deepEqual(
    view.islands.map(({ nodeIds, votes }) => [nodeIds, votes.total, votes.needed]),
    [
      [[2, 3], 2, 2],
      [[1], 1, 1],
    ],
  );
});

test('the running addresses are shown, and a file with others is a risk for the next restart', () => {
  const view = assess(
    NAMES.map((name) => facts(name, name === 'db2' ? { conf: said(conf.replaceAll('.114.', '.115.')) } : {})),
  );
  assert.equal(view.members[1]?.addresses[0]?.address, '10.243.114.2');
  assert.deepEqual(view.findings.find(({ id }) => id === 'restart-risk')?.nodes, ['db2']);
  const harmless = assess(all({ conf: said(setValue(conf, 'totem', 'token', '5000')) }));
  assert.deepEqual([...new Set(idsOf(harmless))], ['stale']);
});

test('a host stays in its cluster whichever character is missing from the structure of its file', () => {
  for (const { index } of conf.matchAll(/[{}]/g)) {
    const damaged = conf.slice(0, index) + conf.slice(index + 1);
    assert.equal(
      statusOf(facts('db1', { ...STOPPED, conf: said(damaged) }).observation)?.clusterName,
      'payroll',
      damaged,
    );
  }
});

test('a listed node that is reachable and wiped is shown as that', () => {
  const two = [facts('db1', { quorum: partition([1, 2]) }), facts('db2', { quorum: partition([1, 2], 3, 2) })];
  const view = assess([...two, facts('db3', { ...STOPPED, conf: NO_SUCH_FILE })]);
  assert.deepEqual([view.members[2]?.status.role, idsOf(view)], ['wiped', ['not-a-member']]);
});

test('one stopped node says nothing about the others', () => {
  const view = assess([facts('db1', STOPPED)]);
  assert.equal(view.health.label, 'Unknown');
  assert.deepEqual(
    view.members.map(({ status }) => status.state),
    ['stopped', 'unknown', 'unknown'],
  );
});

test('a removed node that is switched on again with its own quorum is a split brain, and no former node', () => {
  const removed = removeNode(conf, 3);
  assert.ok(removed.ok);
  const cmap = said(recorded('knet.cmap').replace(/^nodelist\.node\.2\..*\n/gm, ''));
  const rest = facts('db1', { conf: said(removed.value), cmap, quorum: partition([1, 2], 2) });
  assert.equal(assess([rest, facts('db3', { quorum: partition([3], 1) })]).health.level, 'split-brain');
  assert.notEqual(assess([rest, facts('db3', { quorum: partition([3]) })]).health.level, 'split-brain');
});

test('an observation is plain JSON without the key, and a fact that was not answered again is not carried over', () => {
  const secret = 'c2VjcmV0LWtleQ==';
  const keyed = facts('db1', {
    conf: said(setValue(conf, 'totem', 'key', secret)),
    cmap: said(`${recorded('knet.cmap')}totem.key (str) = ${secret}\n`),
  });
  const json = JSON.stringify(keyed.observation);
  assert.ok(diskTextOf(keyed)?.includes(secret) && !json.includes(secret));
  assert.deepEqual(JSON.parse(json), keyed.observation);
  const { diskConf } = facts('db1', { conf: { kind: 'late' } }, keyed, 5000).observation;
  assert.deepEqual(diskConf, { state: 'unreadable', reason: 'timed out', atMs: 5000 });
});

test('a member without a name is online', () => {
  const quorum = said(recorded('knet.quorum-s').replace(/db[12]/g, ''));
  assert.deepEqual(listMemberIds(facts('db1', { quorum }).observation), [1, 2, 3]);
});

test('a node that has cut its nodelist down does not hide the others, although they have no quorum', () => {
  const cmap = said(recorded('knet.cmap').replace(/^nodelist\.node\.[12]\..*\n/gm, ''));
  const others = [facts('db2', { quorum: partition([2]) }), facts('db3', { quorum: partition([3]) })];
  const view = assess([facts('db1', { cmap, quorum: partition([1], 1) }), ...others]);
  assert.match(view.health.headline, /The partition \(db1\) has quorum with a nodelist that lacks db2 and db3/);
  assert.deepEqual([view.members.length, view.islands.length], [3, 3]);
});

test('a repair with steps for another fault still says how to stop a guest that runs twice', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  FAULTS['other key'](cluster, cluster.node(2));
  const plan = cluster.plan({});
  const twice = finding('running-twice', 'error', 'vm:100 is running twice.', { remedy: 'Stop one copy.' });
  assert.ok(plan.steps.length > 0);
  assert.equal(withAssessedCauses(plan, [twice], cluster.evidence()).causes[0]?.advice, 'Stop one copy.');
});

const onProxmox = (more: Answers = {}, scene: Parameters<typeof proxmox>[0] = {}): HostReading[] =>
  NAMES.map((name) => facts(name, { ...proxmox({ guests: name === 'db1' ? 'vm:100' : '', ...scene }), ...more }));

test('Proxmox VE names a guest that HA has given up, and a stopped pve-ha-lrm', () => {
  assert.equal(assess(onProxmox()).health.label, 'Partly verified');
  assert.equal(assess(onProxmox({}, { state: 'error' })).health.headline, 'HA resource vm:100 has failed.');
  const stopped = onProxmox({ system: said('db1 systemd'), 'ha-node': said('watchdog closed') }).slice(0, 1);
  assert.match(assess([...stopped, ...onProxmox().slice(1)]).health.headline, /pve-ha-lrm is not running on db1,/);
});

test('no HA manager is active as soon as pve-ha-crm has stopped on every node', () => {
  const stopped = { units: said('Id=pve-ha-crm.service\nLoadState=loaded\nActiveState=inactive\n') };
  assert.deepEqual(idsOf(assess(onProxmox(stopped))), ['no-ha-manager']);
  assert.deepEqual(idsOf(assess([...onProxmox(stopped).slice(0, 2), ...onProxmox().slice(2)])), []);
});

test('a guest runs twice when it still runs on a host that was deleted from the nodelist', () => {
  const shorter = removeNode(conf, 3);
  assert.ok(shorter.ok);
  const cmap = said(recorded('knet.cmap').replace(/^nodelist\.node\.2\..*\n/gm, ''));
  const files = { conf: said(shorter.value), 'tree-conf': said(shorter.value) };
  const [first = assert.fail(), second = assert.fail()] = [1, 2].map((id) =>
    facts(`db${id}`, {
      ...proxmox({ guests: id === 1 ? 'vm:100' : '' }),
      ...files,
      cmap,
      quorum: partition([1, 2], 2, id),
    }),
  );
  const deleted = facts('db3', { ...proxmox({ guests: 'vm:100' }), quorum: partition([3]) });
  const { findings, members } = assess([first, second, deleted]);
  assert.equal(members.length, 2);
  assert.equal(findings.find(({ id }) => id === 'running-twice')?.message, 'vm:100 is running twice: on db1 and db3.');
});

test('a broken /etc/pve/corosync.conf is not blamed on the files of the nodes', () => {
  const typo = said(conf.replace('}\n', ''));
  const messagesOf = (hosts: HostReading[]): string[] =>
    assess(hosts).findings.flatMap(({ id, message }) => (id === 'invalid-conf' ? message.split(' has a ', 1) : []));
  const shared = onProxmox({ 'tree-conf': typo });
  const both = onProxmox({ 'tree-conf': typo, conf: typo });
  assert.deepEqual(messagesOf(shared), ['/etc/pve/corosync.conf']);
  assert.deepEqual(messagesOf(both), ['corosync.conf on db1, db2 and db3']);
  assert.deepEqual(messagesOf([...both.slice(0, 1), ...shared.slice(1)]), [
    'corosync.conf on db1',
    '/etc/pve/corosync.conf',
  ]);
});

test('a link that is down does not hide that HA is disarmed', () => {
  const stats = said(recorded('knet.stats').replace(/(node2\.link0\.connected \(u8\) = )1/, '$10'));
  const cmap = said(`${recorded('knet.cmap')}nodelist.node.0.ring1_addr (str) = 10.243.115.1\n`);
  const disarmed = { manager: { disarm: { state: 'disarmed' } } };
  const hosts = [...onProxmox({ stats, cmap }, disarmed).slice(0, 1), ...onProxmox({}, disarmed).slice(1)];
  assert.match(assess(hosts).health.headline, /^Link 0 .* is down.* HA is disarmed: it does not fence nodes/);
});

/** hosts/security/footprint-pcs has this state on a real Corosync. */
test('after a reload without a quorum section Corosync still has quorum, but would not get it again', () => {
  const text = said(conf.replace(/quorum \{[^}]*\}\n/, ''));
  const reloaded = (name: string): HostReading => {
    const cmap = runningKeysOf(facts(name).observation);
    const keys = [...cmap].flatMap(([key, value]) => (key.startsWith('quorum.') ? [] : `${key} (str) = ${value}\n`));
    const files = { conf: text, 'tree-conf': text };
    return facts(name, {
      ...proxmox({ guests: name === 'db1' ? 'vm:100' : '' }),
      ...files,
      cmap: said(keys.join('')),
      quorum: said('Unable to start votequorum status tracking: CS_ERR_BAD_HANDLE', 1),
    });
  };
  const view = assess(NAMES.map(reloaded));
  assert.deepEqual([view.summary, idsOf(view)], ['Quorate: 3 of 3 votes, 2 needed.', ['restart-risk']]);
  assert.match(view.health.headline, /could not rejoin .* corosync.conf has no quorum provider/);
});

test('a file that pmxcfs has just installed is no fault until it has had time to load', () => {
  const shorter = removeNode(conf, 3);
  const text = said(shorter.ok ? shorter.value : assert.fail());
  const findAfter = (seconds: number): string[] => {
    const hosts = NAMES.map((name) => {
      const { observation, ...host } = facts(name, {
        ...proxmox({ guests: name === 'db1' ? 'vm:100' : '' }),
        'tree-conf': said(conf),
        conf: text,
      });
      const diskConf = { ...observation.diskConf, isChange: true, sinceMs: observation.atMs - seconds * 1000 } as const;
      return { ...host, observation: { ...observation, diskConf } };
    });
    return [...new Set(idsOf(assess(hosts)))];
  };
  assert.deepEqual([findAfter(2), findAfter(9)], [[], ['restart-risk', 'tree-drift']]);
});
