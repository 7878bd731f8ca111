/** The forecast promises a failover only with evidence for each step. The answers are invented, in the formats of the tools. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rateMembership } from '../../../agent/core/health/checks/membership.ts';
import { assessCluster } from '../../../agent/core/health/cluster/assess.ts';
import type { ClusterFacts } from '../../../agent/core/health/cluster/facts.ts';
import { describeScene, forecastLoss, reportForecast } from '../../../agent/core/health/forecast/forecast.ts';
import { gatherEvidence } from '../../../agent/core/health/forecast/pacemaker-evidence.ts';
import { forecastGuests } from '../../../agent/core/health/forecast/guests.ts';
import { drainOf, forecastMembership, shutdownOf, type Loss } from '../../../agent/core/health/forecast/membership.ts';
import { absent, known, unreadable, type Observation } from '../../../agent/core/health/observation/observation.ts';
import { stopFacts } from '../../../agent/core/may-stop/collect.ts';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import { listBrokenViews } from '../../broken-states/recorded-views.ts';
import { facts } from '../adopted/recorded-cluster.ts';
import { formatCib, formatMonitor, type Invented } from './invented-pacemaker.ts';
import { answerOf, assessAnswers, listFaults } from './pacemaker-answers.ts';

const POWER: Invented = { id: 'power', agent: 'stonith:fence_ipmilan', node: 'db3' };
const SHOP: Invented = { id: 'shop', agent: 'systemd:shop' };
const WEB: Invented = { id: 'web', agent: 'ocf:heartbeat:Dummy' };
const ORDER = '<constraints><rsc_order id="order" first="shop" then="web"/></constraints></configuration>';

const SCHEDULER = `= next\n= loss db1
 * Fence (reboot) db1 'peer is no longer part of the cluster'
 * Move       shop     ( db1 -> db2 )
 * Move       web      ( db1 -> db2 )
= times\n`;

function assess({ power = POWER, unit = 'LoadState=loaded\n' } = {}) {
  const resources = [power, SHOP, WEB];
  return assessAnswers({
    monitor: formatMonitor(resources),
    cib: formatCib(resources).replace('</configuration>', ORDER),
    scheduler: SCHEDULER,
    'resource-support': `script ${WEB.agent} /Dummy installed\nunit systemd:shop shop.service\nunits\n${unit}`,
  });
}

const withoutDb3 = (cluster: ClusterFacts): ClusterFacts => ({
  ...cluster,
  nodes: cluster.nodes.map((node) => (node.nodeId === 3 ? { ...node, state: 'absent' } : node)),
  quorum: { ...cluster.quorum, totalVotes: 2 },
});

const withWatchdogs = (cluster: ClusterFacts): ClusterFacts => ({
  ...cluster,
  nodes: cluster.nodes.map((node) => ({ ...node, isWatchdogArmed: true })),
});

function predict(assessment = assess(), loss: Loss = { nodeIds: [1] }, change = (cluster: ClusterFacts) => cluster) {
  const scene = { ...describeScene(assessment.facts), cluster: change(assessment.facts.cluster) };
  return reportForecast(scene, forecastLoss(scene, loss)).effects.map(({ fate, name, reason = '', to }) =>
    `${name} ${fate} ${to.join()}${reason}`.trim(),
  );
}

test('a sound cluster gets a plain yes', () => {
  assert.deepEqual(predict(), ['shop moves db2', 'web moves db2']);
  assert.equal(answerOf(assess(), 'recovery', 'web'), 'yes: If db1 failed, it would start on db2.');
  assert.deepEqual(predict(assess(), { nodeIds: [2] }), []);
});

test('a node that is already down counts, also for the failure of a node that runs nothing', () => {
  for (const nodeId of [1, 2])
    assert.deepEqual(predict(assess(), { nodeIds: [nodeId] }, withoutDb3), ['shop stops', 'web stops']);
});

test('shutdown-lock keeps the resources of a node that shuts down, unless it is drained first', () => {
  const resources = [POWER, WEB];
  const lock = '<nvpair id="lock" name="shutdown-lock" value="true"/></cluster_property_set>';
  const cib = formatCib(resources).replace('</cluster_property_set>', lock);
  const scene = describeScene(assessAnswers({ monitor: formatMonitor(resources), cib, scheduler: SCHEDULER }).facts);
  const { forecast, status } = scene.pacemaker ?? assert.fail();
  const transition = { ...(forecast?.losses['db1'] ?? assert.fail()), fenced: [] };
  const fateOf = (loss: Loss) => forecastLoss(scene, loss, { status, transition }).resources[0]?.fate;
  assert.deepEqual([shutdownOf([1]), drainOf([1]), { nodeIds: [1] }].map(fateOf), ['stops', 'moves', 'moves']);
});

test('a node in transient maintenance is fenced only while fencing is enabled, by either name of that property', () => {
  const attribute =
    '<instance_attributes id="s"><nvpair id="m" name="maintenance" value="true"/></instance_attributes>';
  const status = `<status><node_state id="1" uname="db1"><transient_attributes id="1">${attribute}</transient_attributes></node_state></status>`;
  const listFenced = (properties: Readonly<Record<string, boolean>>) => {
    const pairs = Object.entries(properties).map(
      ([name, value]) => `<nvpair id="${name}" name="${name}" value="${value}"/>`,
    );
    const cib = `<cib crm_feature_set="3.20.5"><configuration><crm_config><cluster_property_set id="cib-bootstrap-options">${pairs.join('')}</cluster_property_set></crm_config></configuration>${status}</cib>`;
    const { pacemaker } = describeScene(assessAnswers({ monitor: formatMonitor([POWER, WEB]), cib }).facts);
    return gatherEvidence(pacemaker).inTransientMaintenance;
  };
  assert.deepEqual(listFenced({}), ['db1']);
  assert.deepEqual(listFenced({ 'stonith-enabled': false }), []);
  assert.deepEqual(listFenced({ 'fencing-enabled': false }), []);
  assert.deepEqual(listFenced({ 'stonith-enabled': false, 'fencing-enabled': true }), ['db1']);
});

test('an unmanaged resource blocks the stop of one that it is ordered after', () => {
  const resources = [POWER, SHOP, WEB];
  const monitor = formatMonitor(resources).replace(/(<resource id="web" [^>]*)managed="true"/, '$1managed="false"');
  const cib = formatCib(resources).replace('</configuration>', ORDER);
  const scene = describeScene(assessAnswers({ monitor, cib, scheduler: SCHEDULER }).facts);
  const { forecast, status } = scene.pacemaker ?? assert.fail();
  const transition = { ...(forecast?.losses['db1'] ?? assert.fail()), fenced: [] };
  const { effects } = reportForecast(scene, forecastLoss(scene, shutdownOf([1]), { status, transition }));
  const details = { pacemaker: effects, free: {}, ownStorages: {} };
  const answer = mayStop(stopFacts({ cluster: scene.cluster, guests: [], details }, 1, 'off'));
  assert.equal(answer.headline, 'No: the shutdown would hang');
  assert.doesNotMatch(answer.findings.map(({ message }) => message).join(), /moves/);
});

test('with no-quorum-policy=ignore, nothing is said to pause without quorum', () => {
  const resources = [POWER, WEB];
  const policy = '<nvpair id="policy" name="no-quorum-policy" value="ignore"/></cluster_property_set>';
  const cib = formatCib(resources).replace('</cluster_property_set>', policy);
  const cluster = withoutDb3(assessAnswers({ monitor: formatMonitor(resources), cib }).facts.cluster);
  const details = { pacemaker: [{ name: 'web', fate: 'moves', to: ['db2'] }], free: {}, ownStorages: {} } as const;
  const { findings } = mayStop(stopFacts({ cluster, guests: [], details }, 1, 'off'));
  assert.match(findings.map(({ message }) => message).join(' '), /Pacemaker ignores that.*Pacemaker moves web to db2/);
});

test('nothing moves while the fence device is broken', () => {
  const broken = assess({ power: { ...POWER, node: null, failedStarts: ['db1', 'db2', 'db3'] } });
  assert.match(
    predict(broken).join('\n'),
    /^shop stops Pacemaker cannot fence db1.*\nweb stops .* power is not working/,
  );
  assert.doesNotMatch(answerOf(broken, 'recovery', 'shop'), /^yes/);
});

test('a fence device with one plug for two nodes proves no fencing', () => {
  const withMap = (map: string) => assess({ power: { ...POWER, parameters: { pcmk_host_map: map } } });
  assert.deepEqual(predict(withMap('db1:1,4;db2:2;db3:3')), ['shop moves db2', 'web moves db2']);
  assert.match(
    answerOf(withMap('db1:1,3;db2:2;db3:3'), 'recovery', 'shop'),
    /^unknown: .* the same plug for db1 and db3/,
  );
});

test('may-stop warns of a managed unit that the node would start again at its boot', () => {
  const answer = (boot: string): string => {
    const { facts: known, verdict } = assess({ unit: `LoadState=loaded\nUnitFileState=${boot}\n` });
    return mayStop(stopFacts({ cluster: known.cluster, verdict, guests: [], details: null }, 2, 'off')).headline;
  };
  assert.match(answer('enabled'), /^Yes, but .*a service may run twice after the next boot/);
  assert.doesNotMatch(answer('disabled'), /twice/);
});

test('a missing unit stops its resource and those that depend on it, and an unread one is unknown', () => {
  const missing = assess({ unit: 'LoadState=not-found\n' });
  const reason = 'db2 does not have the service shop.service.';
  assert.deepEqual(predict(missing), [`shop stops ${reason}`, `web stops It depends on shop. ${reason}`]);
  assert.ok(listFaults(missing).includes(`warning no-failover: shop and web may not fail over from db1. ${reason}`));
  const unread = assess({ unit: '' });
  assert.match(predict(unread).join('\n'), /^shop unknown .*\nweb unknown /);
  assert.match(answerOf(unread, 'recovery', 'web'), /^unknown: It depends on shop/);
  assert.deepEqual(listFaults(unread), listFaults(assess()));
});

test('a watchdog resets the nodes that lose quorum, with their guests', () => {
  const cluster = withWatchdogs(assess().facts.cluster);
  const guests = ['db1', 'db2', 'db3'].map((node) => ({ node }));
  const describe = (facts: ClusterFacts, loss: Loss): string[] =>
    Object.entries(forecastGuests(facts, guests, loss, forecastMembership(facts, loss))).flatMap(([fate, some]) =>
      (some as typeof guests).map(({ node }) => `${node} ${fate}`),
    );
  const cut = { nodeIds: [], ports: (cluster.links ?? []).map((link) => ({ nodeId: 2, link })) };
  assert.deepEqual(describe(cluster, { nodeIds: [1] }), ['db1 stopping']);
  assert.deepEqual(describe(withoutDb3(cluster), { nodeIds: [1] }), ['db1 stopping', 'db2 reset']);
  assert.deepEqual(describe(cluster, cut), ['db2 reset']);
  assert.deepEqual(describe(assess().facts.cluster, cut), ['db2 isolated']);
});

test('a link that is down already makes the other one critical', () => {
  const cluster = { ...withWatchdogs(assess().facts.cluster), links: [0, 1] };
  const loss = { nodeIds: [], ports: [{ nodeId: 1, link: 0 }] };
  const linksDown = [2, 3].map((peer) => ({ link: 1, nodes: [1, peer] as const }));
  assert.deepEqual(
    predict(assess(), loss, () => cluster),
    [],
  );
  assert.deepEqual(forecastMembership({ ...cluster, linksDown }, loss).resets, [1]);
  assert.deepEqual(
    predict(assess(), loss, () => ({ ...cluster, linksDown })),
    ['shop moves db2', 'web moves db2'],
  );
});

test('one of two nodes takes over only while the QDevice votes for it', () => {
  const asPair = (cluster: ClusterFacts): ClusterFacts => ({
    ...cluster,
    nodes: cluster.nodes.slice(0, 2),
    quorum: { ...cluster.quorum, witness: { votes: 1, members: [1, 2].map((nodeId) => ({ nodeId, votes: true })) } },
  });
  assert.deepEqual(predict(assess(), { nodeIds: [1] }, asPair), ['shop moves db2', 'web moves db2']);
  assert.deepEqual(predict(assess(), { nodeIds: [1], withoutQDevice: [2] }, asPair), ['shop stops', 'web stops']);
  assert.deepEqual(predict(assess(), { nodeIds: [], withoutQDevice: [1, 2] }, asPair), []);
});

test('sbd without a disk resets a node that loses quorum, and an unread sbd may do so', () => {
  const listResets = (...states: readonly Observation['sbd'][]) => {
    const hosts = states.map((sbd, index) => {
      const id = `db${index + 1}`;
      return { id, isLive: true, observation: { ...facts(id).observation, sbd } };
    });
    const { cluster } = assessCluster({ hosts })?.facts ?? assert.fail();
    const { possibleResets, resets } = forecastMembership(cluster, { nodeIds: [1, 2] });
    return [resets, possibleResets];
  };
  const sbd = { runs: true, isEnabled: true, hasDisk: false, timeoutS: 5, isStale: false, hasTimeoutOption: false };
  const armed = known(sbd, 0);
  const withDisk = known({ ...sbd, hasDisk: true }, 0);
  assert.deepEqual(listResets(armed, armed, armed), [[3], []]);
  assert.deepEqual(listResets(withDisk, withDisk, withDisk), [[], []]);
  assert.deepEqual(listResets(armed, armed, unreadable('late', 0)), [[], [3]]);
  assert.deepEqual(listResets(armed, armed), [[], [3]], 'no connection');
  assert.deepEqual(listResets(absent(0), absent(0)), [[], []], 'a cluster without sbd');
});

test('the status of a degraded cluster says that the next failure resets the last node', () => {
  const { cluster } = assess().facts;
  const describe = (facts: ClusterFacts): string =>
    rateMembership({ ...cluster, ...withoutDb3(facts) }, false, false).headline;
  assert.equal(describe(cluster), 'Degraded: one more failure pauses services that need quorum.');
  assert.equal(
    describe({ ...withWatchdogs(cluster), hasFiles: true }),
    'Degraded: one more failure makes the watchdog reset the remaining node, which stops every guest.',
  );
});

test('in no recorded state does the Failover check pass while every node failure ends the quorum', () => {
  const fragile = (['pcs', 'proxmox'] as const).flatMap(listBrokenViews).filter(({ facts }) => {
    const members = facts.nodes.filter(({ state }) => state !== 'absent');
    return members.every(({ nodeId }) => !forecastMembership(facts, { nodeIds: [nodeId] }).quorate);
  });
  assert.ok(fragile.length > 10);
  for (const { health } of fragile)
    assert.notEqual(health.checks.find(({ id }) => id === 'recovery')?.answer, 'yes', health.headline);
});
