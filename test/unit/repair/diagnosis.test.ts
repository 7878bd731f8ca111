/** What the Health panel gets from the plan of a repair: the button, the causes and the notes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diagnose, isOfferedFor, listNotes, needsDiagnosis } from '../../../agent/core/repair/diagnosis.ts';
import { withEffects } from '../../../agent/core/health/finding.ts';
import type { ClusterEvidence } from '../../../agent/core/repair/evidence.ts';
import { readNetwork } from '../../../agent/core/read-host/full-check/network-questions.ts';
import { FAULTS, SimulatedCluster } from './simulated-cluster.ts';

function diagnoseOf(cluster: SimulatedCluster, evidence: ClusterEvidence = cluster.evidence()) {
  const { allFindings } = evidence.assessment;
  const planWith = (request = {}) => cluster.plan(request, evidence);
  return { ...diagnose(evidence, allFindings, planWith(), planWith), allFindings, planWith };
}

test('the button says what the steps do', () => {
  const expected = {
    'other key': 'Copy the key to n3',
    'one address': 'Update the address of n3',
    reinstalled: 'Bring back or remove n3…',
  } as const;
  for (const [fault, text] of Object.entries(expected)) {
    const cluster = new SimulatedCluster('pacemaker', 3);
    FAULTS[fault as keyof typeof expected](cluster, cluster.node(2));
    assert.equal(diagnoseOf(cluster).offer?.text, text);
  }
  const cluster = new SimulatedCluster('proxmox', 3);
  cluster.stop(cluster.node(1));
  assert.equal(diagnoseOf(cluster).offer?.text, 'Start Corosync on n2');
  FAULTS['other key'](cluster, cluster.node(2));
  assert.equal(diagnoseOf(cluster).offer?.text, 'Copy the key to n3 (+1 fix)');
});

test('each plan with steps is diagnosed and has a button on a finding, and no button leads to an empty review', () => {
  // The simulated hosts lack the findings that our agent reports of its own node. The tests on the demo have them.
  for (const kind of ['pacemaker', 'plain', 'proxmox'] as const)
    for (const [name, provoke] of Object.entries(FAULTS)) {
      const cluster = new SimulatedCluster(kind, 3);
      provoke(cluster, cluster.node(2));
      const { allFindings, causes, offer, planWith } = diagnoseOf(cluster);
      const what = `${kind}: ${name}`;
      if (offer?.kind === 'steps') assert.notDeepEqual(planWith(offer.request).steps, [], what);
      if (planWith().steps.length === 0) continue;
      assert.ok(allFindings.flatMap(withEffects).some(needsDiagnosis), what);
      assert.ok(offer !== null && [...causes, ...allFindings].some((found) => isOfferedFor(offer, found)), what);
    }
});

test('a node that is off gets no button, and lost quorum gets one only while the missing nodes are silent', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  cluster.powerOff(cluster.node(2));
  const { offer, sideChoice } = diagnoseOf(cluster);
  assert.deepEqual([offer, sideChoice?.request], [null, { isSplit: true }]);
  cluster.powerOff(cluster.node(1));
  assert.equal(diagnoseOf(cluster).offer?.text, 'Continue without n2 and n3…');
  assert.equal(diagnoseOf(cluster, { ...cluster.evidence(), respondingNodes: [2] }).offer, null);
});

/** The interface of n3 is down. */
function cutOff(cluster: SimulatedCluster): ClusterEvidence {
  cluster.node(2).network = 1;
  return cluster.evidence(({ hostname }) => {
    const text = `2: eth0: <BROADCAST,${hostname === 'n3' ? 'MULTICAST' : 'UP,LOWER_UP'}> mtu 1500 state UP`;
    return { network: readNetwork(new Map([['network-nics', { kind: 'said', code: 0, text }]]), []) };
  });
}

test('the cause of a cut-off node is a finding with its port and its command, and has no button', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  const { causes, offer } = diagnoseOf(cluster, cutOff(cluster));
  assert.equal(offer, null);
  assert.deepEqual(
    causes.map(({ effects = [], links, nodes, ports, remedy }) => ({
      nodes,
      links,
      ports,
      effects: effects.map(({ id }) => id),
      commands: remedy?.steps?.map(({ command }) => command),
    })),
    [
      {
        nodes: ['n3'],
        links: [0],
        ports: [{ node: 'n3', link: 0 }],
        effects: ['node-absent'],
        commands: ['ip link set eth0 up'],
      },
    ],
  );
});

test('in a split brain the command that reconnects the sides is withheld', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  (cluster.node(2).loaded ?? assert.fail()).expected = 1;
  const { causes, offer } = diagnoseOf(cluster, cutOff(cluster));
  assert.equal(offer?.text, 'Choose the side to keep…');
  assert.deepEqual(
    causes.map(({ remedy }) => remedy?.steps),
    [undefined],
  );
});

test('once a side is held, the network may be fixed, and the held side can still be chosen', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  (cluster.node(2).loaded ?? assert.fail()).expected = 1;
  const protection = cluster.plan({}, cutOff(cluster));
  for (const step of protection.steps) cluster.apply(step, protection);
  const { causes, offer, planWith, sideChoice } = diagnoseOf(cluster, cutOff(cluster));
  assert.deepEqual([offer, causes[0]?.remedy?.steps?.length], [null, 1]);
  assert.deepEqual(planWith(sideChoice?.request).protection?.kept, ['n3']);
  cluster.heal();
  assert.equal(diagnoseOf(cluster).offer?.text, 'Let n3 rejoin');
});

test('a split without a known cause, and a repair that is refused, are told on their findings', () => {
  const split = new SimulatedCluster('pacemaker', 3);
  split.node(2).network = 1;
  const listTexts = ({ allFindings, notes }: ReturnType<typeof diagnoseOf>): string =>
    allFindings
      .flatMap((found) => listNotes(notes, found).map(({ checked = '', text }) => `${found.id}: ${text} ${checked}`))
      .join();
  assert.match(
    listTexts(diagnoseOf(split)),
    /^node-absent: The diagnosis has found no cause on the nodes\. n3 cannot reach n1 and n2, although/,
  );
  const refused = new SimulatedCluster('pacemaker', 3);
  FAULTS['other key'](refused, refused.node(2));
  const diagnosis = diagnoseOf(refused, { ...refused.evidence(), hasOpenTrial: true });
  assert.equal(diagnosis.offer, null);
  assert.match(listTexts(diagnosis), /keys-differ: Ringmaster cannot repair this yet\. A corosync\.conf change/);
});
