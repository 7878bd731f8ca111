/** Properties of everything that the presenter says, over all recorded states of real clusters and over invented ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listFindings } from '../../../agent/core/health/checks/answers.ts';
import { NODE_STATES } from '../../../agent/core/health/cluster/node-state.ts';
import { remedyText, withEffects } from '../../../agent/core/health/finding.ts';
import { isDown } from '../../../agent/core/health/harms.ts';
import { listAlarmSentences } from '../../../agent/core/health/presenter/alarm.ts';
import { listCheckRows } from '../../../agent/core/health/presenter/check-rows.ts';
import { verdictTone } from '../../../agent/core/health/presenter/label.ts';
import { listProblems } from '../../../agent/core/health/presenter/problems.ts';
import { findWorkloadFaults } from '../../../agent/core/health/presenter/workload-faults.ts';
import { trayView } from '../../../electron/attention.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { seeded } from '../../../electron/simulator/chance.ts';
import { listLiveStates } from '../../../renderer/features/diagram/live-state.ts';
import { listRecordings, viewOfPhase } from '../../broken-states/recorded-views.ts';
import type { Phase } from '../../broken-states/recording.ts';
import { listStatusErrors } from '../../called-healthy.ts';
import { inventedSnapshot } from '../../e2e/invented-clusters.ts';

const RECORDED = (['pcs', 'proxmox'] as const).flatMap((type) =>
  listRecordings(type).flatMap(({ broken, id }) => {
    const cluster = broken && viewOfPhase(broken);
    return broken && cluster ? { id: `${type} ${id}`, phase: broken, cluster } : [];
  }),
);

/** The recordings have no cluster of our agent. */
const INVENTED = Array.from({ length: 200 }, (_, seed) => {
  const chance = seeded(seed + 1);
  const nodes = 2 + chance.below(5);
  const pick = (probability: number): number[] =>
    Array.from({ length: nodes }, (_, index) => index + 1).filter(() => chance.happens(probability));
  const scene = { nodes, off: pick(0.15), apart: pick(0.15), brokenLink: pick(0.1), withoutFiles: pick(0.05) };
  const [cluster = assert.fail()] = inventedSnapshot([{ name: 'prod', ...scene }]).clusters;
  return { id: JSON.stringify(scene), cluster };
});

const ALL = [...RECORDED, ...INVENTED];

type Names = Readonly<Record<string, string>>;

/** Both sets keep the alphabetical order of the names, by which lists are sorted. */
const DOTTED: Names = {
  hp1: 'a-node-that-is-down-and-has-a-long-name',
  hp2: 'fencing-2',
  hp3: 'pmxcfs-3',
  address: 'a.is.down',
  app: 'app_10.0.0.5',
  db: 'db.awaits.fencing.because.of.a.very.long.name',
};
const WORDS: Names = { hp1: 'down', hp2: 'fencing', hp3: 'twice' };
const RESOURCE_WORDS: Names = { app: 'down', db: 'fencing' };

function replaceNames(text: string, names: Names): string {
  const pattern = Object.keys(names).map((name) => name.replaceAll('.', '\\.'));
  return text.replace(
    new RegExp(`(?<![a-z0-9])(${pattern.join('|')})(?![a-z0-9])`, 'g'),
    (name) => names[name] ?? name,
  );
}

/** `address` is also the name of a field. */
function rename(value: unknown, names: Names): unknown {
  if (typeof value === 'string') return replaceNames(value, names);
  if (Array.isArray(value)) return value.map((item) => rename(item, names));
  if (typeof value !== 'object' || value === null) return value;
  const isFieldName = (key: string): boolean => key === 'address' && !('app' in value);
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [
      isFieldName(key) ? key : replaceNames(key, names),
      rename(item, names),
    ]),
  );
}

const viewRenamed = (phase: Phase, names: Names): ClusterView =>
  viewOfPhase({ ...phase, frames: rename(phase.frames, names) as Phase['frames'] }) ?? assert.fail();

function present(cluster: ClusterView) {
  const problems = listProblems(cluster);
  return {
    label: cluster.health.label,
    alarm: cluster.health.headline,
    problems: problems.map(({ cause, effects, finding: { remedy }, links, nodes, tone, workloads }) => ({
      cause,
      effects,
      links,
      nodes,
      tone,
      workloads,
      action: remedy && remedyText(remedy),
    })),
    rows: listCheckRows(cluster, problems, null).map(({ state, status, summary }) => [state, status, summary]),
    cards: listLiveStates(cluster),
    workloads: findWorkloadFaults(cluster),
  };
}

test('names with dots, or with the words "down" and "fencing" in them, change only the names', () => {
  assert.ok(RECORDED.length > 100);
  const back = Object.fromEntries(Object.entries(DOTTED).map(([name, other]) => [other, name]));
  for (const { cluster, id, phase } of RECORDED) {
    const renamed = JSON.stringify(present(viewRenamed(phase, DOTTED)));
    assert.doesNotMatch(renamed, /\bhp[123]\b/, id);
    assert.deepEqual(JSON.parse(replaceNames(renamed, back)), JSON.parse(JSON.stringify(present(cluster))), id);
  }
});

test('a node or resource that is called "down" or "fencing" changes only the names', () => {
  for (const names of [WORDS, RESOURCE_WORDS])
    for (const { cluster, id, phase } of RECORDED) {
      // These words cannot be changed back, so the old names are replaced in both texts. The word "app" is in sentences too.
      const describe = (view: ClusterView): string => replaceNames(JSON.stringify(present(view)), names);
      assert.deepEqual(JSON.parse(describe(viewRenamed(phase, names))), JSON.parse(describe(cluster)), id);
    }
});

test('the label, the alarm, the tray and the diagram name the same nodes in the same state', () => {
  for (const { cluster, id } of ALL.filter(({ cluster }) => cluster.facts.reporter.isLive)) {
    const { alarm, headline, isSound, label } = cluster.health;
    const failed = cluster.facts.nodes.filter(({ status }) => NODE_STATES[status.state].isFailure);
    const counted = /(\d+) (?:of \d+ )?nodes? (?:offline|cut off|fenced|out)/.exec(label)?.[1];
    if (counted !== undefined) assert.equal(Number(counted), failed.length, `${id}: ${label}`);
    assert.ok(!isSound || failed.length === 0, id);
    assert.doesNotMatch(`${label} ${headline}`, /nodes? down|(?<!between \w+ and )(hp|pve)\d (is|are|went) down/, id);

    const cards = listLiveStates(cluster);
    for (const [index, { name, status }] of cluster.facts.nodes.entries()) {
      if (!NODE_STATES[status.state].isFailure) continue;
      assert.equal(cards[index]?.label, NODE_STATES[status.state].title, id);
      assert.ok(failed.length > 3 || headline.includes(name), `${id}: ${name} is not in "${headline}"`);
    }

    const { lines } = trayView({ clusters: [{ ...cluster, asOfMs: null }], hosts: [] });
    const sentences = listAlarmSentences(alarm);
    assert.equal(lines.length, sentences.length, id);
    for (const [index, sentence] of sentences.entries())
      assert.ok(lines[index]?.text.includes(sentence.slice(0, 80)), `${id}: ${sentence}`);
  }
});

test('the alarm, the panel and the diagram have the same resets and outages', () => {
  for (const { cluster, id } of ALL) {
    const { causes, headline, outages, reset } = cluster.health;
    const problems = listProblems(cluster);
    const reported = causes.flatMap(withEffects).filter(({ severity }) => severity !== 'info');
    for (const node of reported.flatMap(({ resets = [] }) => resets)) assert.ok(reset?.nodes.includes(node), id);
    assert.equal(/be reset by/.test(headline), reset !== null, `${id}: ${headline}`);
    const cards = listLiveStates({ ...cluster, asOfMs: null });
    const marked = cluster.facts.nodes.flatMap(({ name }, index) =>
      cards[index]?.alarm?.text === 'Reset' ? name : [],
    );
    assert.deepEqual(marked, reset === null || reset.isUncertain ? [] : reset.nodes, id);
    for (const outage of outages) {
      assert.ok(outages.length > 3 || headline.includes(outage.id), `${id}: ${outage.id} is not in "${headline}"`);
      assert.ok(
        problems.some(({ workloads }) => workloads.includes(outage.id)),
        id,
      );
      assert.ok(!isDown(outage) || findWorkloadFaults(cluster).down.includes(outage.id), id);
    }
  }
});

test('no check is green while one of its findings is an alarm, and the panel is red exactly when the alarm is', () => {
  for (const { cluster, id } of ALL.filter(({ cluster }) => cluster.facts.reporter.isLive)) {
    const { causes, checks, headline, isSound } = cluster.health;
    const rows = listCheckRows(cluster, listProblems(cluster), null);
    const alarming = [...causes.flatMap(withEffects), ...listFindings(checks, 'no')].filter(
      ({ severity }) => severity !== 'info',
    );
    for (const { check, lead } of alarming)
      assert.notEqual(rows.find((row) => row.id === check)?.state ?? 'passed', 'passed', `${id}: ${lead}`);
    if (cluster.facts.nodes.some(({ status }) => NODE_STATES[status.state].isFailure))
      assert.match(rows[0]?.state ?? '', /error|warning/, `${id}: ${headline}`);
    const states = rows.map(({ state }) => state);
    assert.ok(isSound || states.some((state) => state !== 'passed' && state !== 'off'), `${id}: ${headline}`);
    const isUnknown = causes.some((cause) => cause.id === 'state-unknown');
    assert.equal(
      states.includes('error') || isUnknown,
      verdictTone(cluster.health) === 'bad',
      `${id}: ${headline} ${states.join()}`,
    );
  }
});

test('the status is never better than the worst of the six checks', () => {
  const restored = (['pcs', 'proxmox'] as const)
    .flatMap(listRecordings)
    .flatMap(({ id, restored: phase }) => [viewOfPhase(phase) ?? []].flat().map((cluster) => ({ id, cluster })));
  assert.ok(restored.length > 100);
  for (const { cluster, id } of [...ALL, ...restored]) assert.deepEqual(listStatusErrors(cluster), [], id);
});
