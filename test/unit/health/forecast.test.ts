/** The forecast promises a failover only with evidence for each step. The answers are invented, in the formats of the tools. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rateMembership } from '../../../agent/core/health/checks/membership.ts';
import type { ClusterFacts } from '../../../agent/core/health/cluster/facts.ts';
import { describeScene, forecastLoss, reportForecast } from '../../../agent/core/health/forecast/forecast.ts';
import { forecastGuests } from '../../../agent/core/health/forecast/guests.ts';
import { forecastMembership, type Loss } from '../../../agent/core/health/forecast/membership.ts';
import { listBrokenViews } from '../../broken-states/recorded-views.ts';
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

test('nothing moves while the fence device is broken', () => {
  const broken = assess({ power: { ...POWER, node: null, failedStarts: ['db1', 'db2', 'db3'] } });
  assert.match(
    predict(broken).join('\n'),
    /^shop stops Pacemaker cannot fence db1.*\nweb stops .* power is not working/,
  );
  assert.doesNotMatch(answerOf(broken, 'recovery', 'shop'), /^yes/);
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
