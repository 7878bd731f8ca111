/** Every pair of faults on the model of the Proxmox VE demo, through the real readers and the assessment, with a simulated clock. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withEffects } from '../../../agent/core/health/finding.ts';
import type { Observation } from '../../../agent/core/health/observation/observation.ts';
import { CLOCK_QUESTIONS, QUESTIONS } from '../../../agent/core/read-host/observation/questions.ts';
import { readObservation } from '../../../agent/core/read-host/observation/read-observation.ts';
import { prepareAnswers } from '../../../electron/demo/proxmox/answers.ts';
import { SimulatedCluster } from '../../../electron/demo/proxmox/cluster.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { emptyClusters } from '../../../electron/host/fleet/clusters.ts';
import { hostReportOf } from '../../../electron/host/fleet/host-report.ts';
import { listStatusErrors } from '../../called-healthy.ts';
import { listFalseClaims, listPairs, nameFaults, Truth, type DemoFault } from '../../fault-pairs/oracle.ts';

const NODES = ['pve1', 'pve2', 'pve3'];
const START_MS = Date.UTC(2026, 0, 1);

/** `observe` lets this many seconds pass, and reads the hosts that are on. `edit` adds a fault that the model lacks. */
function watchModel(edit: (observation: Observation) => Observation = (observation) => observation) {
  const model = new SimulatedCluster(START_MS);
  const fleet = emptyClusters();
  const last = new Map<string, Observation>();
  function observe(seconds: number): ClusterState {
    for (let second = 0; second < seconds; second += 1) model.advance(model.nowMs + 1000);
    const hosts = NODES.map((name) => {
      const server = model.server(name);
      const isOn = server.bootMs !== null;
      if (isOn) {
        const answer = prepareAnswers(model, server);
        const answers = new Map([...CLOCK_QUESTIONS, ...QUESTIONS].map(({ name: id }) => [id, answer(id)]));
        last.set(name, edit(readObservation(answers, model.nowMs, last.get(name) ?? null)));
      }
      const lost = { kind: 'unreachable', reason: 'no route', sinceMs: START_MS } as const;
      const connection = isOn ? ({ kind: 'connected', sudo: false } as const) : lost;
      return { id: name, name, address: server.addresses[1] ?? '', connection, isOn };
    });
    const reports = hosts.map(({ id, isOn }) => hostReportOf(id, last.get(id) ?? assert.fail(), isOn));
    fleet.update(reports, hosts, model.nowMs);
    // The app holds a worse view back for a second while the nodes contradict each other.
    const [cluster, ...others] = fleet.update(reports, hosts, model.nowMs + 1000);
    assert.ok(cluster !== undefined && others.length === 0, 'the hosts are one cluster');
    assert.deepEqual(listStatusErrors(cluster), []);
    return cluster;
  }
  function provoke(fault: DemoFault): void {
    const server = model.server(fault.node);
    if (fault.kind === 'power') model.powerOff(server);
    else if (fault.kind === 'cable') server.cutLinks = [...server.cutLinks, fault.link];
    else if (fault.kind === 'key') server.key = `the wrong key of ${fault.node}`;
    else server.isIsolated = true;
  }
  observe(0);
  return { model, observe, provoke };
}

function listFalseOutages({ guests }: SimulatedCluster, { health, members }: ClusterState): string[] {
  // The last node cannot know whether the others have quorum among themselves.
  const isKnown = members.filter(({ status }) => status.state === 'offline').length < 2;
  return guests.flatMap(({ isHa, isRunning, node, sid }) => {
    const fate = health.outages.find(({ id }) => id === sid)?.fate;
    // HA cannot know that a guest still runs on a node that it must fence.
    const isBeingFenced =
      fate === 'awaits-fencing' && members.some(({ name, status }) => name === node && status.isOut);
    if (isRunning) return fate === undefined || isBeingFenced ? [] : `${sid} runs, and is called ${fate}`;
    return isHa && isKnown && fate === undefined ? `${sid} is down, and no outage` : [];
  });
}

test('the nodes, ports, resets and guests that the app names are the real ones', () => {
  const wrong = listPairs(NODES).flatMap((faults) => {
    const { model, observe, provoke } = watchModel();
    const truth = new Truth(NODES, faults);
    faults.forEach(provoke);
    const early = observe(5);
    const claims = [...listFalseClaims(truth, early, true), ...listFalseOutages(model, early)];
    const announced = early.health.causes.flatMap(withEffects).flatMap(({ resets = [] }) => resets);
    const late = observe(150);
    const reset = NODES.filter((name) => (model.server(name).bootMs ?? 0) > START_MS);
    if (announced.join() !== reset.join()) claims.push(`"${announced.join()}" will be reset, but "${reset.join()}" is`);
    const later = [...listFalseClaims(truth, late, true), ...listFalseOutages(model, late)];
    return [...claims, ...later.map((claim) => `later, ${claim}`)].map((claim) => `${nameFaults(faults)}: ${claim}`);
  });
  assert.deepEqual(wrong, []);
});

test('two cables on different nodes and links are the cause of the reset, and the third node is not blamed', () => {
  const { observe, provoke } = watchModel();
  provoke({ kind: 'cable', node: 'pve1', link: 0 });
  provoke({ kind: 'cable', node: 'pve3', link: 1 });
  const { health, members } = observe(5);
  assert.match(
    health.headline,
    /^Link 0 is down on pve1, and link 1 is down on pve3\. pve3 is cut off\. pve3 will be reset/,
  );
  assert.match(health.causes[0]?.remedy?.text ?? '', /eno3 on pve1, and of eno1 and eno2 on pve3/);
  assert.equal(members[1]?.ports, undefined);
});

test('a wrong key leads the alarm, also beside a dead link of another node', () => {
  const { observe, provoke } = watchModel();
  provoke({ kind: 'cable', node: 'pve1', link: 1 });
  provoke({ kind: 'key', node: 'pve3' });
  assert.match(observe(5).health.headline, /^pve3 has a different cluster key .* pve3 will be reset/);
});

test('lost messages lead the alarm, and not the dead spare link of another node', () => {
  const retransmits = [0, 5, 10].map((atS) => ({ atS, count: 20 * atS }));
  const { observe, provoke } = watchModel(({ statistics, ...rest }) => ({
    ...rest,
    statistics:
      statistics.state === 'known'
        ? { ...statistics, value: { ...statistics.value, retransmits, linksInUse: [0] } }
        : statistics,
  }));
  provoke({ kind: 'cable', node: 'pve2', link: 1 });
  const { causes, headline } = observe(5).health;
  assert.match(headline, /^The cluster keeps retransmitting messages/);
  assert.deepEqual(
    causes.slice(0, 2).map(({ fault, impact, links }) => [fault, impact, links]),
    [
      ['retransmits', 'service', [0]],
      ['link-down', 'redundancy', [1]],
    ],
  );
});

test('the last node is told that only quorum averts its reset, and when forcing it is safe', () => {
  const { observe, provoke } = watchModel();
  for (const node of ['pve1', 'pve2']) provoke({ kind: 'power', node });
  const coming = observe(5)
    .health.causes.flatMap(withEffects)
    .find(({ fault }) => fault === 'reset-coming');
  assert.deepEqual(coming?.resets, ['pve3']);
  assert.match(coming.remedy?.text ?? '', /force quorum if you are sure that they are powered off/);
  assert.match(coming.remedy?.doNot ?? '', /^Do not force quorum if pve1 and pve2 may still be running/);
});

test('with two of three nodes in maintenance mode, the status says that nothing can fail over', () => {
  const { model, observe } = watchModel();
  for (const name of ['pve2', 'pve3']) model.server(name).isInMaintenance = true;
  const { checks, label, level } = observe(30).health;
  assert.equal(checks.find(({ id }) => id === 'recovery')?.answer, 'no');
  assert.equal(level, 'notice', label);
});

test('a node that its watchdog has reset keeps the status amber after it has rejoined', () => {
  const { model, observe, provoke } = watchModel();
  provoke({ kind: 'isolation', node: 'pve3' });
  assert.ok(observe(70).findings.every(({ id }) => id !== 'node-fenced'));
  model.server('pve3').isIsolated = false;
  observe(10);
  const { isSound, label, level } = observe(60).health;
  assert.deepEqual([level, label, isSound], ['notice', 'pve3 was reset', true]);
});
