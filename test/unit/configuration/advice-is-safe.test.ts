/** Follows each piece of advice on timers, as it is printed, on generated clusters with sbd, a QDevice and Pacemaker. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  applyEdits,
  reviewChange,
  setValue,
  type Diagnostic,
  type ReviewFacts,
} from '../../../agent/core/conf/index.ts';
import { checkProfile, PROFILE_IDS } from '../../../agent/core/conf/profiles.ts';
import { watchdogOfSbd } from '../../../agent/core/conf/watchdogs/self-fencing.ts';
import type { Finding } from '../../../agent/core/health/finding.ts';
import { clusterFencingOf } from '../../../agent/core/health/observation/fencing.ts';
import { valueOf } from '../../../agent/core/health/observation/observation.ts';
import { observe } from '../adopted/recorded-cluster.ts';
import { checked, listed } from '../health/checked-cluster.ts';
import { answersOf, fencedClusters, follow, listHarms, withQDevice, type FencedCluster } from './fenced-cluster.ts';
import { confOf, factsOf } from './sample-designs.ts';

/** `verify` returns the rules whose advice it has followed. Each of `rules` must occur, so that no rule escapes the generator. */
async function forAllClusters(
  numRuns: number,
  rules: readonly string[],
  verify: (cluster: FencedCluster) => string[],
): Promise<void> {
  const followed = new Set<string>();
  const property = fc.property(fencedClusters, (cluster) => verify(cluster).forEach((rule) => followed.add(rule)));
  await fc.assert(property, {
    seed: 7,
    numRuns,
    endOnFailure: true,
    plugins: [fc.defaultReporter({ includeErrorInReport: true })],
  });
  assert.deepEqual(
    rules.filter((rule) => !followed.has(rule)),
    [],
  );
}

function readFacts(cluster: FencedCluster): ReviewFacts {
  const members = listed().slice(0, cluster.nodes.length);
  const hosts = members.map(({ name, nodeId }) => ({
    name,
    observation: observe(answersOf(cluster, nodeId)).observation,
  }));
  const [watchdog] = hosts
    .flatMap(({ observation }) => watchdogOfSbd(valueOf(observation.sbd)) ?? [])
    .sort((a, b) => a.timeoutS - b.timeoutS);
  const quorum = { quorate: true, expectedVotes: members.length, totalVotes: members.length, quorum: 2, flags: [] };
  const ring = { localNode: 1, quorum, members: members.map((node) => ({ ...node, state: 'member' as const })) };
  return {
    ...factsOf(cluster.conf, { pacemaker: true, ring, watchdog }),
    fencing: clusterFencingOf(hosts),
    raisesVersion: true,
  };
}

const checkHealth = (cluster: FencedCluster): readonly Finding[] =>
  checked((id) => answersOf(cluster, id), listed().slice(0, cluster.nodes.length)).findings;

const TIMER_FINDINGS = [
  'sbd-qdevice-timeout',
  'sbd-start-timeout',
  'sbd-start-delay',
  'sbd-msgwait',
  'sbd-disks-differ',
  'sbd-settings-differ',
  'sbd-ignores-pacemaker',
  'watchdog-wait',
  'fencing-timeout',
];

test('the advice of the health check ends its finding and does no harm, alone and in any order', async () => {
  await forAllClusters(70, [...TIMER_FINDINGS, 'no-fencing'], (cluster) => {
    const before = checkHealth(cluster);
    const advised = before.filter(({ id }) => TIMER_FINDINGS.includes(id));
    const textOf = ({ remedy }: Finding): string =>
      remedy?.steps?.map(({ command }) => command).join('\n') ?? remedy?.text ?? '';
    for (const found of advised) {
      const after = checkHealth(follow(cluster, textOf(found)));
      const isNew = ({ id, severity }: Finding): boolean =>
        id === found.id || (severity !== 'info' && !before.some((old) => old.id === id && old.severity === severity));
      assert.deepEqual(
        after.filter(isNew).map(({ message }) => message),
        [],
        `${found.id}: ${textOf(found)}`,
      );
    }
    const isEnabled = !Object.values(cluster.properties).includes('false');
    for (const order of [advised, advised.toReversed()]) {
      const repaired = order.map(textOf).reduce(follow, cluster);
      if (isEnabled)
        assert.deepEqual(
          listHarms(repaired).filter((harm) => !harm.includes('3.0.2')),
          [],
        );
    }
    // Enabling fencing brings its timers into effect, so only the name of the property is checked.
    const disabled = before.filter(({ id }) => id === 'no-fencing');
    disabled.map(textOf).reduce(follow, cluster);
    return [...advised, ...disabled].map(({ id }) => id);
  });
});

const listErrors = (problems: readonly Diagnostic[]): string[] =>
  problems.flatMap(({ message, rule, severity }) =>
    severity === 'error' || (severity === 'warning' && rule === 'consensus-below-token') ? message : [],
  );

test('the advice of every platform ends its finding and does no harm', async () => {
  const rules = [
    'sbd-watchdog',
    'sbd-startmode',
    'stonith-timeout',
    'concurrent-fencing',
    'token',
    'consensus',
    'join',
  ];
  const tried = new Set<string>();
  await forAllClusters(
    20,
    rules.map((rule) => `profile-${rule}`),
    (cluster) => {
      const known = readFacts(cluster);
      return PROFILE_IDS.flatMap((profile) => {
        const facts = { ...known, profile };
        const { problems } = reviewChange(cluster.conf, facts);
        // The guards of an edit depend on the file and on an armed watchdog, and many clusters share these.
        const key = [profile, cluster.conf, Boolean(facts.watchdog)].join();
        const fixed = (tried.has(key) ? [] : problems).flatMap(({ fix, rule }) => {
          tried.add(key);
          if (fix === null) return [];
          const after = reviewChange(applyEdits(cluster.conf, fix.edits), facts).problems;
          assert.deepEqual(listErrors(after), listErrors(problems), `${profile}: ${fix.title}`);
          assert.ok(!after.some((left) => left.rule === rule), `${profile}: ${fix.title}`);
          return rule;
        });
        const advised = problems.filter(({ rule }) => /^profile-(sbd|stonith|concurrent)/.test(rule));
        if (advised.length === 0) return fixed;
        const texts = advised.map(({ why }) => why);
        texts.toReversed().reduce(follow, cluster);
        const left = checkProfile(cluster.conf, profile, readFacts(texts.reduce(follow, cluster)));
        assert.deepEqual(
          advised.filter(({ rule }) => left.some((own) => own.rule === rule)),
          [],
        );
        return [...fixed, ...advised.map(({ rule }) => rule)];
      });
    },
  );
});

test('the advice on an edit does no harm, and the edit passes afterwards', async () => {
  await forAllClusters(80, ['dependent-timers', 'watchdog'], (cluster) => {
    const { conf, nodes } = cluster;
    const slower = setValue(setValue(conf, 'totem', 'token', '40000'), 'totem', 'consensus', '60000');
    const longerSync = conf.includes('sync_timeout')
      ? setValue(conf, 'quorum.device', 'sync_timeout', '80000')
      : withQDevice(conf, 30);
    const facts = readFacts(cluster);
    const isOnTimers = ({ message, rule }: Diagnostic): boolean =>
      rule === 'dependent-timers' || message.startsWith('All nodes would reset');
    return [slower, ...(nodes.length === 2 ? [longerSync] : [])].flatMap((draft) => {
      const found = reviewChange(draft, facts).problems.find(isOnTimers);
      if (found === undefined) return [];
      const prepared = follow(cluster, found.why);
      assert.deepEqual(reviewChange(draft, readFacts(prepared)).problems.filter(isOnTimers), [], found.why);
      assert.deepEqual(listHarms({ ...prepared, conf: draft }), listHarms(prepared), found.why);
      return found.rule;
    });
  });
});

test('the advice to disable sbd names the properties that Pacemaker reads', async () => {
  await forAllClusters(40, ['watchdog'], (cluster) => {
    const { problems } = reviewChange(setValue(cluster.conf, 'totem', 'join', '60'), readFacts(cluster));
    const found = problems.find(({ rule }) => rule === 'watchdog');
    if (found === undefined) return [];
    // The restart that follows is one without sbd.
    const { properties } = follow(cluster, found.why.replace(/systemctl disable sbd.*/, ''));
    const prefix = cluster.isModern && 'fencing-enabled' in properties ? 'fencing' : 'stonith';
    assert.deepEqual([properties[`${prefix}-enabled`], properties[`${prefix}-watchdog-timeout`]], ['false', '0']);
    return [found.rule];
  });
});

test('design advice has no fix that sbd forbids', async () => {
  const [cluster] = await fc.sample(
    fencedClusters.filter(({ disks, nodes }) => disks.length === 0 && (nodes[2]?.settings ?? null) !== null),
    { seed: 7, numRuns: 1 },
  );
  assert.ok(cluster);
  const conf = setValue(cluster.conf, 'quorum', 'last_man_standing', '1');
  const facts = readFacts({ ...cluster, conf });
  const findAdvice = (known: ReviewFacts) =>
    reviewChange(conf, known).advice.find(({ rule }) => rule === 'last-man-without-wait');
  assert.ok(findAdvice({ ...facts, watchdog: null })?.fix);
  assert.equal(findAdvice(facts)?.fix, null);
  assert.match(findAdvice(facts)?.why ?? '', /No quick fix is offered.*loss of quorum/);
});

test('no platform offers a token timeout with which the HA watchdog of Proxmox VE would reset healthy nodes', () => {
  const findToken = (profile: 'azure' | 'suse') =>
    reviewChange(confOf([1, 1, 1]), { ...factsOf(null, { proxmox: true }), profile }).problems.find(
      ({ rule }) => rule === 'profile-token',
    );
  assert.equal(findToken('suse')?.fix?.title, 'Set "token: 5000"');
  assert.equal(findToken('azure')?.fix, null);
  assert.match(findToken('azure')?.why ?? '', /No quick fix is offered.*HA fences healthy nodes/);
});
