/** Reads what a fresh app promises about the loss of a node, through the calls of the page. */
import assert from 'node:assert/strict';
import type { Answer } from '../../agent/core/health/checks/answers.ts';
import type { Effect } from '../../agent/core/health/forecast/effects.ts';
import { mayStop } from '../../agent/core/may-stop/may-stop.ts';
import { until } from '../../agent/os/wait.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import type { HostApp } from '../../electron/host/app.ts';
import { factsOf } from '../../renderer/features/may-stop/facts-of.ts';
import { describeStopAnswer } from '../stop-sentences.ts';
import { FreshApp } from '../broken-states/fresh-app.ts';
import { WHOLE, type Cut } from './cuts.ts';
import type { Claim, Said } from './judge.ts';
import { OFF_ON_PURPOSE, type Scene } from './target.ts';

/** The app gets this long to replace "unknown" by an answer. */
const PATIENCE_MS = 15_000;
const SAID: Readonly<Record<Answer, Said>> = { yes: 'yes', no: 'no', off: 'no', unknown: 'unknown' };

/** The node of each workload that runs. */
type Places = ReadonlyMap<string, string>;

const sayIf = (isYes: boolean): Said => (isYes ? 'yes' : 'no');

/** Warnings with which all checks pass still count as "yes". */
function readStatus({ health }: ClusterView, cut: Cut): Claim {
  const { checks, headline, isSound, label, level } = health;
  const has = (wanted: Answer): boolean => checks.some(({ answer }) => answer === wanted);
  const [, names = ''] = /([^.]+) cannot fail over\.$/.exec(headline) ?? [];
  const isOpen = level !== 'good' && has('unknown') && !has('no');
  return {
    source: 'status',
    subject: {
      kind: 'sound',
      wasFlawed: cut.state !== WHOLE || cut.flaws.length > 0,
      announced: names.trim().split(/, | and /),
    },
    said: isOpen ? 'unknown' : sayIf(level === 'good' || (isSound && !has('no'))),
    words: `${label}. ${headline}`,
  };
}

/** A workload that no result names has the answer of the whole check. */
function readFailoverCheck({ health }: ClusterView, name: string): Claim {
  const check = health.checks.find(({ id }) => id === 'recovery') ?? assert.fail('there is no Failover check');
  const result = check.results.find(({ subjects }) => subjects.includes(name));
  const { answer } = result ?? check;
  return {
    source: 'Failover check',
    subject: { kind: 'runs', name },
    said: SAID[answer],
    words: `${answer}. ${result?.message ?? ''}`.trim(),
  };
}

function readEffect(name: string, effect: Effect | undefined): Claim {
  const source = 'What if';
  if (effect === undefined)
    return { source, subject: { kind: 'uninterrupted', name }, said: 'yes', words: 'no effect' };
  const { fate, reason = '', to } = effect;
  const words = `${fate} ${to.join(' or ')} ${reason}`.trim();
  if (fate === 'unknown') return { source, subject: { kind: 'runs', name }, said: 'unknown', words };
  if (fate === 'stops' || fate === 'demoted') return { source, subject: { kind: 'runs', name }, said: 'no', words };
  return { source, subject: { kind: 'runs', name, on: to }, said: 'yes', words };
}

async function readWhatIf(app: HostApp, cluster: ClusterView, nodeId: number, places: Places): Promise<Claim[]> {
  const { effects, isQuorate, possibleResets, resets } = await app.api.forecastFailure(cluster.id, [nodeId], true);
  const source = 'What if';
  const others = resets.filter((name) => cluster.members.find((node) => node.name === name)?.nodeId !== nodeId);
  const effectOn = new Map(effects.map((effect) => [effect.name, effect]));
  return [
    { source, subject: { kind: 'quorum' }, said: sayIf(isQuorate), words: isQuorate ? 'quorum' : 'no quorum' },
    {
      source,
      subject: { kind: 'no-reset' },
      said: others.length === 0 && possibleResets !== undefined ? 'unknown' : sayIf(others.length === 0),
      words: `resets: ${others.join() || 'none'}`,
    },
    ...[...places.keys()].map((name) => readEffect(name, effectOn.get(name))),
  ];
}

/** The answer has only sentences, so a workload counts as announced if a warning has its name or its VMID, or counts it among "2 more". */
async function readMayStop(
  app: HostApp,
  cluster: ClusterView,
  nodeId: number,
  places: Places,
  isOtherStopped: boolean,
): Promise<Claim[]> {
  const details = await app.api.askBeforeStop(cluster.id, nodeId);
  const guests = cluster.capabilities.listGuests ? (await app.api.guests(cluster.id)).guests : null;
  const facts = factsOf({ cluster, guests, operations: [], details }, nodeId, 'off');
  const stop = mayStop(facts);
  const shown = { source: 'may-stop', words: describeStopAnswer(stop).replaceAll(/\s+/g, ' ').trim() } as const;
  const warnings = stop.findings.filter(({ severity }) => severity === 'warning');
  if (stop.answer === 'no' || (isOtherStopped && warnings.some(({ id }) => id === 'drained')))
    return [{ ...shown, subject: { kind: 'all-run' }, said: 'no' }];
  const sayOf = (name: string): Said => {
    const word = new RegExp(String.raw`(?<![\w-])${name.replace('vm:', '')}(?![\w-])`);
    const naming = warnings.filter(({ id, message }) => id !== 'cluster' && word.test(message));
    if (naming.length > 0)
      return naming.every(({ summary }) => summary?.includes('may not restart')) ? 'unknown' : 'no';
    if (warnings.some(({ id }) => id === 'unknown')) return 'unknown';
    const isCutShort = warnings.some(({ id, message }) => id === 'guests' && /\d+ more\b/.test(message));
    const fate = isCutShort ? facts.guests?.find(({ vmid }) => name === `vm:${vmid}`)?.ha?.fate : undefined;
    return fate === 'unknown' ? fate : sayIf(fate !== 'stops');
  };
  return [
    { ...shown, subject: { kind: 'quorum' }, said: 'yes' },
    ...[...places.keys()].map((name): Claim => ({ ...shown, subject: { kind: 'runs', name }, said: sayOf(name) })),
  ];
}

/** `lostCount`: the number of nodes that the cut takes. The Failover check and What if speak only of a failure. */
export async function readPromises(scene: Scene, cut: Cut, places: Places, lostCount: number): Promise<Claim[]> {
  const session = new FreshApp(scene);
  const { app } = session;
  const hosts = [...new Set(Object.values(scene.roles))];
  const find = (): ClusterView | undefined =>
    app.snapshot().clusters.find(({ members }) => members.length === hosts.length);
  const view = (): ClusterView => find() ?? assert.fail('the app shows no cluster');
  const idOf = (node: string): number => view().members.find(({ name }) => name === node)?.nodeId ?? assert.fail(node);
  try {
    await session.addHosts(hosts.flatMap(({ isOn, name }) => (isOn ? name : [])));
    assert.deepEqual(await session.waitForHosts(), [], 'the app has not read these hosts');
    await until(() => find() !== undefined, 60_000, 200);
    if (cut.state === OFF_ON_PURPOSE) await app.api.markOff(view().id, idOf(scene.roles.other.name), true);
    // An open window would run it by itself.
    await app.api.checkUp(view().id);
    const atRisk = [...places].flatMap(([name, node]) => (node === cut.victim ? name : []));
    const readChecks = (): Claim[] => atRisk.map((name) => readFailoverCheck(view(), name));
    await until(() => readChecks().every(({ said }) => said !== 'unknown'), PATIENCE_MS, 500);
    const cluster = view();
    const { survives } = cluster.health;
    return [
      // The administrator has asked for these stops, so the cluster is healthy, and may-stop must announce them.
      ...(cut.state === 'shutdown-lock' ? [] : [readStatus(cluster, cut)]),
      { source: 'tolerance', subject: { kind: 'quorum' }, said: sayIf(survives >= lostCount), words: `${survives}` },
      ...(cut.ending === 'shutdown'
        ? await readMayStop(app, cluster, idOf(cut.victim), places, lostCount > 1)
        : [...readChecks(), ...(await readWhatIf(app, cluster, idOf(cut.victim), places))]),
    ];
  } finally {
    session.close();
  }
}
