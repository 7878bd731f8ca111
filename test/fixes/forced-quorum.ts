/** What the tests of a forced quorum and a split brain expect of the alarm and of its advice, on every type of cluster. */
import assert from 'node:assert/strict';
import { remedyText, withEffects } from '../../agent/core/health/finding.ts';
import { until } from '../../agent/os/wait.ts';
import type { ClusterState } from '../../electron/host/api.ts';

/** The app shows a forced quorum and "pmxcfs -l" within this time. */
export const ALARM_MS = 10_000;

/** Call it right after the fault. It only watches, because "Check again" would hide a slow watcher. */
export async function expectAlarm(view: () => ClusterState, fault: string): Promise<void> {
  const startMs = Date.now();
  const isShown = (): boolean =>
    [...view().findings, ...view().members.flatMap(({ findings = [] }) => findings)]
      .flatMap(withEffects)
      .some((found) => found.fault === fault);
  assert.ok(await until(isShown, ALARM_MS, 100), `no alarm for ${fault} in time: ${view().health.headline}`);
  console.log(`${fault} after ${Date.now() - startMs} ms: ${view().health.headline}`);
}

const BRINGS_BACK =
  /powered on|power (it|them) on|(?<!cannot )\bstart (it|the (node|cluster|engine)|corosync|pacemaker|another|db\d|hp\d)|systemctl (re)?start (corosync|pacemaker)|\bbring\b|check the (cable|network|cluster network)|restor\w+ the connection|repair the network|nft |reconnect/i;
const WAITS = /^Do not (start or reconnect|reconnect or restart)\b/;
const PROTECTS = /^(First (protect the data|choose the side)|The repair must restore the nodelist first)/;

/** Reads all that the page can show as an administrator would, and not by the flags of the findings. */
export function assertProtectsFirst({ checkup, findings, health, members }: ClusterState): void {
  const all = [
    ...findings,
    ...(checkup.last?.news ?? []),
    ...health.checks.flatMap(({ results }) => results.flatMap(({ finding }) => finding ?? [])),
    ...members.flatMap((member) => member.findings ?? []),
  ].flatMap(withEffects);
  const remedies = all.flatMap(({ fault, remedy }) => (remedy === null || fault === 'split-brain' ? [] : remedy));
  const { waiting = [], others = [] } = Object.groupBy(remedies, ({ doNot = '', text }) =>
    WAITS.test(doNot) && PROTECTS.test(text) ? 'waiting' : 'others',
  );
  const texts = [
    health.headline,
    ...others.map(remedyText),
    ...waiting.flatMap(({ byHand }) => byHand ?? []),
    ...all.flatMap(({ cause = '', message, summary = '' }) => [cause, message, summary]),
    ...members.flatMap(({ status, trouble }) => [status.why ?? '', trouble?.reason ?? '']),
  ];
  assert.deepEqual([...new Set(texts.filter((text) => BRINGS_BACK.test(text) && !WAITS.test(text)))], []);
  assert.ok(
    waiting.some(({ text }) => text.includes('choose the side to keep')),
    remedies.map(remedyText).join('\n'),
  );
}
