import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Loss } from '../../../agent/core/health/baseline/compare.ts';
import type { NodeReport, OpenApply } from '../../../agent/rpc/api.ts';
import type { ApplyCheck, ClusterState } from '../../../electron/host/api.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { readTrialState } from '../../../agent/core/health/observation/trial-state.ts';
import { isOnTrial, trialDecision, trialEndWords, trialStory } from '../../../renderer/shared/words/trial-words.ts';
import { inventedReport, withCapabilities, type InventedCluster } from '../../e2e/invented-clusters.ts';

const APPLY: OpenApply = {
  id: 'a1',
  author: 'root@desk',
  leader: 'pve1',
  startedMs: 0,
  fromVersion: 13,
  version: 14,
  method: 'whole-restart',
  phase: 'effect',
  changes: [],
  remainingMs: null,
};
const ALL = [1, 2, 3];

const LINK: Loss = { key: 'link:0', text: 'Link 0 is down.', canOverride: true };
const UNKNOWN: ApplyCheck = { version: 14, stage: 'trial', comparison: null, error: 'SSH timed out.' };
const compared = (stage: ApplyCheck['stage'], ...losses: Loss[]): ApplyCheck => ({
  version: 14,
  stage,
  comparison: { rows: [], losses },
  error: null,
});

interface Scene extends Pick<InventedCluster, 'apart' | 'behind' | 'brokenLink' | 'off'> {
  /** The phase that the nodes report, and the second at which they roll back. */
  readonly apply?: readonly [OpenApply['phase'], number | null];
  readonly report?: Partial<NodeReport>;
  readonly membershipMs?: number;
  /** The latest report of this node is from the scene before. */
  readonly stale?: number;
}

/** The returned function shows the app three nodes at a second, and says what the page tells then. */
function watching() {
  let view: ClusterState | null = null;
  const latest = new Map<number, { readonly report: NodeReport; readonly reportedMs: number }>();
  const at = (second: number, { apply, report, membershipMs = 13_030, stale, ...scene }: Scene): string => {
    const nowMs = second * 1000;
    const [phase, dueS] = apply ?? [];
    const remainingMs = typeof dueS === 'number' ? Math.max(0, dueS * 1000 - nowMs) : null;
    const own = { ...report, apply: phase === undefined ? null : { ...APPLY, phase, remainingMs, membershipMs } };
    for (const node of ALL.filter((one) => one !== stale))
      latest.set(node, {
        report: inventedReport({ name: 'prod', nodes: 3, engine: 'totem', ...scene, report: own }, node),
        reportedMs: nowMs,
      });
    const reports = ALL.map((node) => ({
      hostId: `h${node}`,
      reachable: scene.off?.includes(node) !== true,
      ...(latest.get(node) ?? assert.fail()),
      heardMs: nowMs,
    }));
    view = clusterView('prod', 'prod', reports, [], view, nowMs) ?? assert.fail();
    if (view.trial === undefined) return 'no trial';
    const { harm, headline, next, offers } = trialStory(withCapabilities(view), view.trial, nowMs);
    return [headline, next, harm, `[${offers}]`, isOnTrial(view) ? '' : '[advice]'].filter(Boolean).join(' ');
  };
  return { at, view: (): ClusterState => view ?? assert.fail() };
}

test('a ring that is still forming is not called broken, and one that stays apart is', () => {
  const { at, view } = watching();
  assert.equal(at(0, { apply: ['prepare', null] }), 'Version 14 is being checked on every node. [nothing]');
  assert.match(at(1, { apply: ['effect', 24], apart: [3] }), /^Version 14 is being applied: all nodes are restarting/);
  assert.equal(
    at(6, { apply: ['effect', 24], apart: [3] }),
    'Cluster communication was interrupted after version 14 was applied. Rolling back in 18 s. pve3 is running, but no longer in the cluster. [nothing]',
  );
  assert.match(
    at(24, { apply: ['effect', 24], apart: [3] }),
    /interrupted after version \d+ was applied\. Rolling back to version 13 now\./,
  );
  // The record has ended, and the third node is not back yet.
  assert.match(
    at(26, { apart: [3], behind: ALL }),
    /interrupted after version \d+ was applied\. Rolling back to version 13 now\./,
  );
  const last = view().trial ?? assert.fail();
  assert.equal(at(28, { behind: ALL }), 'no trial');
  assert.equal(trialEndWords(view(), last), 'Version 14 was rolled back after cluster communication was interrupted.');
  const endWith = (applyCheck: ApplyCheck) => trialEndWords({ ...view(), applyCheck }, last);
  assert.equal(
    endWith(compared('rollback', LINK)),
    'Version 14 was not confirmed, and its rollback is incomplete: Link 0 is down.',
  );
  assert.equal(endWith(UNKNOWN), 'Version 14 was not confirmed, and its rollback has not been verified yet.');
});

for (const [state, scene] of Object.entries<Scene>({
  'had rolled back by its own clock': { apply: ['effect', 20] },
  'could not read the apply': {},
  'got no answer from pmxcfs': { report: { fileSystem: null } },
})) {
  test(`the trial does not end and begin again because of an old report of a node that ${state}`, () => {
    const { at } = watching();
    at(0, { apply: ['effect', 20], apart: [3] });
    at(21, { ...scene, apart: [3], behind: ALL });
    const told = [at(22, { behind: ALL, stale: 3 }), at(23, { apply: ['effect', null], behind: ALL })];
    for (const words of told) assert.match(words, /Rolling back to version 13 now/);
    assert.equal(at(24, { behind: ALL }), 'no trial');
  });
}

test('a ring that forms late takes the blame off the version', () => {
  const { at } = watching();
  at(0, { apply: ['effect', 20], apart: [3] });
  assert.match(at(9, { apply: ['effect', 20], apart: [3] }), /interrupted after version \d+ was applied/);
  assert.equal(
    at(10, { apply: ['confirm', 70] }),
    'Version 14 is not confirmed yet. Rolling back in 60 s. [keep-or-roll-back]',
  );
  assert.equal(at(11, {}), 'no trial');
});

test('the trial goes on while no pmxcfs can tell of it', () => {
  const { at } = watching();
  at(0, { apply: ['effect', 20] });
  assert.match(at(2, { report: { fileSystem: null } }), /is being applied.* Rolling back in 18 s/);
});

test('a node that dies is not blamed on the version, and a lost link is told before the question', () => {
  const { at } = watching();
  at(0, { apply: ['confirm', 60] });
  assert.match(
    at(10, { apply: ['confirm', 60], brokenLink: [2] }),
    /Link 1 went down while the change was unconfirmed\. \[keep/,
  );
  at(11, { apply: ['confirm', 60], off: [3] });
  assert.match(
    at(30, { apply: ['confirm', 60], off: [3] }),
    /^Version 14 is not confirmed yet\..* pve3 left the cluster.* \[keep/,
  );
  assert.equal(at(31, { off: [3] }), 'no trial');
});

test('a node and a link that were down before do not count', () => {
  const { at } = watching();
  at(0, { apply: ['prepare', null], off: [3], brokenLink: [2] });
  assert.equal(
    at(20, { apply: ['confirm', 60], off: [3], brokenLink: [2] }),
    'Version 14 is not confirmed yet. Rolling back in 40 s. [keep-or-roll-back]',
  );
});

test('the advice returns when the rollback does not bring the quorum back', () => {
  const dead = watching();
  dead.at(0, { apply: ['effect', 20] });
  assert.match(dead.at(5, { apply: ['effect', 20], off: [2, 3] }), /The cluster has no quorum\. \[nothing\]$/);
  assert.match(
    dead.at(21, { apply: ['effect', null], off: [2, 3], behind: ALL }),
    /are running version 13\..*\[advice\]$/,
  );

  const cut = watching();
  const apart = { apply: ['effect', null], off: [2], apart: [3], behind: ALL } as const;
  cut.at(0, { apply: ['effect', 20] });
  assert.doesNotMatch(cut.at(21, apart), /advice/);
  assert.doesNotMatch(cut.at(60, apart), /advice/);
  assert.match(cut.at(66, apart), /^Version 14 was not kept\..*\[advice\]$/);
  assert.match(cut.at(600, apart), /\[advice\]$/);
});

test('the countdown of a rollback timer is that of its broken ring, where that ends sooner', () => {
  const meta = JSON.stringify({ ...APPLY, id: 'abcdef12', confirmWithinMs: 1, nodes: ALL, disarmed: false });
  const read = (due: string) => readTrialState(`${meta}\n\n900\neffect\nopen\n${due}`);
  assert.deepEqual([read('')?.deadline, read('due 814\n')?.deadline, read('due 950\n')?.deadline], [900, 814, 900]);
  assert.equal(read('due 814\n')?.outcome, '');
});

test('nodes that restart one after the other do not add up to a broken ring', () => {
  const { at } = watching();
  at(0, { apply: ['effect', 20] });
  at(1, { apply: ['effect', 20], apart: [2] });
  at(4, { apply: ['effect', 24], apart: [3] });
  assert.doesNotMatch(at(7, { apply: ['effect', 24], apart: [3] }), /broke/);
});

test('a link that is still down after the rollback is left to the advice within seconds', () => {
  const { at } = watching();
  at(0, { apply: ['confirm', 10] });
  assert.match(at(11, { brokenLink: [2], behind: ALL }), /Rolling back to version 13 now/);
  assert.equal(at(20, { brokenLink: [2], behind: ALL }), 'no trial');
});

test('a long token timeout gives the nodes more time to form a membership, and to recover', () => {
  const { at } = watching();
  const slow = { apply: ['effect', 100], apart: [3], membershipMs: 72_430 } as const;
  at(0, slow);
  assert.doesNotMatch(at(40, slow), /broke/);
  assert.match(at(60, slow), /interrupted after version \d+ was applied/);
  // No node reports the apply and its timeouts any more.
  const apart = { apart: [3], behind: ALL };
  at(101, apart);
  assert.match(at(200, apart), /Rolling back to version 13 now/);
  assert.equal(at(250, apart), 'no trial');
});

test('Keep is the primary button only while nothing is worse', () => {
  const buttons = (check: ApplyCheck | undefined, harm = ''): string => {
    const { advice, keeping } = trialDecision(check, harm);
    return `${advice}, ${keeping}`;
  };
  assert.equal(buttons(compared('trial')), 'keep, plain');
  assert.equal(buttons(compared('trial'), 'A node that the plan removes has left.'), 'keep, plain');
  assert.equal(buttons(compared('trial', LINK)), 'roll-back, override');
  assert.equal(buttons(compared('trial', LINK, { ...LINK, canOverride: false })), 'roll-back, never');
  assert.equal(buttons(UNKNOWN), 'none, plain');
  assert.equal(buttons(undefined), 'keep, plain');
  assert.equal(buttons(undefined, 'Link 0 went down during the trial.'), 'roll-back, plain');
  const many = trialDecision(compared('trial', LINK, LINK, LINK, LINK, LINK), '');
  assert.deepEqual([many.harm, many.losses.length], [`${'Link 0 is down. '.repeat(3)}And 2 more problems.`, 5]);
});
