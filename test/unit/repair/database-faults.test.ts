/** The repair of our agent's config.db: an /etc/pve that has lost its files, and a damaged database. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fault, type NodeFinding } from '../../../agent/core/health/node/fault.ts';
import { storeFinding } from '../../../agent/core/health/node/store-fault.ts';
import { listCandidates, withAssessedCauses } from '../../../agent/core/repair/assessed-causes.ts';
import { withFixes } from '../../../agent/core/repair/fixes.ts';
import { ownFindings } from '../../../agent/core/health/faults/reported-by-nodes.ts';
import { findRemainingFaults } from '../../../agent/core/repair/outcome.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import { CLOCK_S, type HostState } from './simulated-host.ts';

const HOUR_MS = 3_600_000;

/** `backups`: the position of each node's newest backup in the history, and its age in hours. */
function emptied(cluster: SimulatedCluster, backups: Readonly<Record<string, readonly [number, number]>>) {
  return cluster.evidence(({ hostname }): Partial<HostState> => {
    const [index, hours = 0] = backups[hostname] ?? [];
    const backup =
      index === undefined
        ? null
        : { file: `/${hostname}.db`, madeMs: CLOCK_S * 1000 - hours * HOUR_MS, files: 9, version: { epoch: 5, index } };
    return { sharedConf: null, emptied: { backup } };
  });
}

test('an emptied tree is restored from the backup with the latest files, and nothing else is changed', () => {
  const cluster = new SimulatedCluster('agent', 3);
  const evidence = emptied(cluster, { n1: [10, 1], n2: [30, 3] });
  const plan = cluster.plan({}, evidence);
  assert.deepEqual(
    plan.causes.map(({ details, kind }) => [kind, details]),
    [['tree-emptied', ['The newest backup is on n2. It is 3 hours old and has 9 files: /n2.db']]],
  );
  assert.deepEqual(
    plan.steps.map(({ command, where }) => [where, command.replace(/^\S+ /, '')]),
    [['n2', 'pmxcfs restore --missing /n2.db']],
  );
  assert.match(plan.script, /restore --missing/);
  const before = evidence.assessment;
  assert.match(findRemainingFaults(plan, before, before).join(), /^\/etc\/pve has lost all its files/);
  assert.deepEqual(findRemainingFaults(plan, before, cluster.evidence().assessment), []);
});

test('without a backup the repair has no steps, so it cannot end as complete', () => {
  const cluster = new SimulatedCluster('agent', 3);
  const { causes, steps } = cluster.plan({}, emptied(cluster, {}));
  assert.deepEqual([steps, causes[0]?.commands], [[], [{ where: 'n1', command: 'pmxcfs restore --accept-empty' }]]);
});

test('a damaged database is set aside before its pmxcfs starts', () => {
  const cluster = new SimulatedCluster('agent', 3);
  const evidence = cluster.evidence(({ hostname, services }) =>
    hostname === 'n2'
      ? { databaseDamage: 'config.db is damaged.', services: { ...services, pmxcfs: { isRunning: false, boot: null } } }
      : {},
  );
  const { causes, steps } = cluster.plan({}, evidence);
  assert.deepEqual(
    causes.map(({ kind, nodes }) => [kind, nodes]),
    [['database-damaged', ['n2']]],
  );
  const changes = steps.flatMap(({ action, where }) => (action.kind === 'back-up' ? [] : `${action.kind} ${where}`));
  assert.deepEqual(changes, ['reset-database n2', 'start n2']);
});

test('a full disk and a suspended pmxcfs are causes, and only the latter holds back the steps', () => {
  const cluster = new SimulatedCluster('agent', 3);
  cluster.stop(cluster.node(2));
  const plan = cluster.plan();
  const evidence = cluster.evidence();
  const review = (own: NodeFinding) => {
    const findings = ownFindings({ name: 'n1', findings: [own] });
    const candidates = listCandidates({ ...evidence, assessment: { ...evidence.assessment, allFindings: findings } });
    return withAssessedCauses(
      withFixes(plan, { findings, news: [], logins: new Map() }, {}, evidence),
      candidates,
      evidence,
    );
  };
  const full = review(storeFinding({ cause: 'the disk is full', step: 'free up space on that disk' }));
  assert.match(`${full.causes[0]?.title}. ${full.causes[0]?.advice}`, /^n1 cannot store changes.*free up space/i);
  assert.deepEqual(full.steps, plan.steps);
  // An older agent gives its command only in words.
  const { causes, steps } = review(
    fault('files', 'silent', 'the program pmxcfs is not responding', 'resume it with "kill -CONT 77"'),
  );
  assert.match(causes[0]?.advice ?? '', /kill -CONT 77/);
  assert.deepEqual([plan.steps.length > 0, steps], [true, []]);
});
