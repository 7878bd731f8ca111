import assert from 'node:assert/strict';
import { test } from 'node:test';
import { entryOf } from '../../../agent/core/health/faults/catalogue.ts';
import { unreadable } from '../../../agent/core/health/observation/observation.ts';
import { FAULTS_OF_KIND } from '../../../agent/core/repair/cause-wording.ts';
import { changesOf, FAULTS, SimulatedCluster } from './simulated-cluster.ts';

test('a cause has the words of its finding, and adds only what the repair proposes', () => {
  const faults = {
    'other key': 'keys-differ',
    'one address': 'address',
    masked: 'masked',
    reinstalled: 'not-a-member',
  };
  for (const [fault, id] of Object.entries(faults)) {
    const cluster = new SimulatedCluster('pacemaker', 3);
    FAULTS[fault as keyof typeof faults](cluster, cluster.node(2));
    const evidence = cluster.evidence();
    const found = evidence.assessment.findings.find((candidate) => candidate.fault === id) ?? assert.fail(id);
    const [cause] = cluster.plan({}, evidence).causes;
    assert.equal(`${cause?.title}.`, found.lead);
    if (id === 'address') assert.deepEqual(cause?.details, ['The proposed file uses 192.0.2.103 as ring0_addr of n3.']);
  }
});

test('every fault that words a cause is in the catalogue', () => {
  for (const id of Object.values(FAULTS_OF_KIND).flat()) assert.equal(entryOf({ id }).id, id);
});

test('a cause with several findings lists them, and one without any says only what the steps do', () => {
  const cluster = new SimulatedCluster('plain', 5);
  for (const index of [3, 4]) FAULTS['other key'](cluster, cluster.node(index));
  assert.deepEqual(cluster.plan().causes[0]?.title.match(/n\d has a different cluster key/g), [
    'n4 has a different cluster key',
    'n5 has a different cluster key',
  ]);
  const unobserved = cluster.evidence(() => ({ observation: { keyDigest: unreadable('timed out', 0) } }));
  const [cause] = cluster.plan({}, unobserved).causes;
  assert.deepEqual([cause?.title, cause?.details], ['Copy the key to n4 and n5', []]);
});

test('a stopped Pacemaker that the status reports is started, also when the CIB has only fence devices', () => {
  const cluster = new SimulatedCluster('pacemaker', 2);
  for (const node of cluster.nodes) FAULTS['stopped service'](cluster, node);
  const plan = cluster.plan(
    {},
    cluster.evidence(() => ({ ha: { resources: [], hasFencing: true } })),
  );
  assert.equal(plan.causes[0]?.title, 'Pacemaker is not running on n1 and n2');
  assert.deepEqual(changesOf(plan), ['n1 start pacemaker', 'n2 start pacemaker']);
});

test('the planner reports a lack of quorum only if the assessment has found one', () => {
  const cluster = new SimulatedCluster('agent', 3);
  cluster.powerOff(cluster.node(2));
  // Our agent reports this also while a read-only disk leaves too few nodes to store /etc/pve.
  const evidence = cluster.evidence(({ ring }) => ({ ring: ring && { ...ring, isQuorate: false } }));
  const listKinds = (allFindings: typeof evidence.assessment.allFindings): string[] =>
    cluster
      .plan({}, { ...evidence, assessment: { ...evidence.assessment, allFindings } })
      .causes.map(({ kind }) => kind);
  const { allFindings } = evidence.assessment;
  assert.deepEqual(listKinds(allFindings), ['unreachable', 'unknown']);
  assert.deepEqual(listKinds(allFindings.filter(({ fault }) => fault !== 'no-quorum')), ['unreachable']);
});
