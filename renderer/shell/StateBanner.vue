<script setup lang="ts">
import { CircleAlert, TriangleAlert } from '@lucide/vue';
import { computed } from 'vue';
import type { ClusterView } from '../../electron/host/api.ts';
import { describeAlarm, showsInAlarm } from '../../agent/core/health/presenter/alarm.ts';
import { verdictTone } from '../../agent/core/health/presenter/label.ts';
import { isExplainedByTrial } from '../../agent/core/health/trial-scope.ts';
import { connectionState, retryNow } from '../shared/connection/backend.ts';
import { silentSince } from '../shared/connection/freshness.ts';
import { useNow } from '../shared/design/environment.ts';
import { isAsPlanned } from '../features/rolling/run-state.ts';
import { goTo, route } from '../shared/routing/route.ts';
import { useDialogs } from '../shared/stores/dialogs.ts';
import { useFleet } from '../shared/stores/fleet.ts';
import { useHealth } from '../features/health/store.ts';
import { isRepairedByOffer } from '../shared/stores/repair-buttons.ts';
import { offerRepair, readPageState } from '../shared/stores/repair-offer.ts';
import { whatIf } from '../features/topology/what-if.ts';
import Button from '../shared/ui/Button.vue';
import { clockTime } from '../shared/words/time.ts';
import { whyNotNow } from '../shared/stores/guard.ts';

/** The alarm above every page: the words of the presenter, and one button. */
interface Alarm {
  readonly id: 'old-state' | 'cluster-trouble';
  readonly isBad: boolean;
  readonly sentence: string;
  /** The sentences after the first. */
  readonly rest?: string;
  /** The age of the state, or the time of the next attempt to connect. */
  readonly note?: string;
  /** Screen readers must not repeat a countdown every second. */
  readonly isCounting?: boolean;
  readonly action: Action | null;
}

interface Action {
  readonly text: string;
  readonly isPrimary?: boolean;
  readonly testId?: string;
  run(): void;
}

const fleet = useFleet();
const health = useHealth();
const dialogs = useDialogs();
const now = useNow();

const showsPanel = computed(
  () => route.value.screen === 'topology' && route.value.rest === '' && whatIf.value === null,
);

const alarm = computed((): Alarm | null => {
  if (silentSince.value !== null) return describeSilence(silentSince.value);
  return fleet.cluster && describeTrouble(fleet.cluster);
});

function describeSilence(sinceMs: number): Alarm {
  const state = connectionState.value;
  const sentence = `The Ringmaster back end is not responding, so this is the state as of ${clockTime(sinceMs)}.`;
  const silent = { id: 'old-state', isBad: true, sentence } as const;
  if (state.kind !== 'lost') return { ...silent, action: null };
  const next =
    state.nextMs === null
      ? 'Reconnecting.'
      : `Retrying in ${Math.max(1, Math.ceil((state.nextMs - now.value) / 1000))} s.`;
  const advice =
    state.failures > 3
      ? ' If the program was stopped, start it again with "npm start" and open the address it prints.'
      : '';
  return { ...silent, note: `${next}${advice}`, action: { text: 'Retry now', run: retryNow } };
}

/** Only nodes that are joining are absent. The diagram shows their progress. */
function awaitsNewNodes({ health: { risks }, members }: ClusterView): boolean {
  const absent = members.filter(({ status }) => status.isOut && status.state !== 'off');
  const areJoining = absent.every(({ hostId }) => fleet.operationOn(hostId ?? '')?.kind === 'join');
  return absent.length > 0 && areJoining && risks.length === 0;
}

/** Another part of the window tells this state: a bar, the drawer, or the card on the overview. */
function isToldElsewhere(cluster: ClusterView): boolean {
  const { facts, findings, trial } = cluster;
  const { level, risks } = cluster.health;
  const hasFailedNode = facts.nodes.some(
    (node) => node.state === 'absent' && !node.isChanging && !node.inStandby && !node.isOff,
  );
  const isChanging = level === 'notice' && !hasFailedNode && findings.some(({ id }) => id === 'changing');
  const isOnlyTimer =
    trial === undefined &&
    level === 'at-risk' &&
    !hasFailedNode &&
    risks.length > 0 &&
    risks.every(({ id }) => id === 'timer-stopped');
  return (
    route.value.screen === 'overview' ||
    isChanging ||
    isOnlyTimer ||
    isExplainedByTrial(cluster) ||
    isAsPlanned(cluster) ||
    awaitsNewNodes(cluster)
  );
}

function describeTrouble(cluster: ClusterView): Alarm | null {
  if (cluster.isShutDown) return null;
  const { asOfMs, findings } = cluster;
  const { alarm, isSound, reset } = cluster.health;
  // A reset and frozen guests are an alarm at any time.
  const isCounting = asOfMs === null && reset !== null;
  const isUrgent = isCounting || findings.some(({ remedy }) => remedy?.action?.kind === 'recover-guests');
  if (asOfMs === null && !isUrgent && (isSound || isToldElsewhere(cluster))) return null;
  const isSlow = isSound && !isUrgent;
  const describe = (part: typeof alarm): string =>
    describeAlarm(part, isCounting ? now.value : undefined, health.shown?.guests);
  const action = isSlow ? null : chooseAction(cluster);
  const rest = [...alarm.toSpliced(0, 1), ...(action?.testId === 'repair' ? describeRepaired(cluster) : [])];
  return {
    id: 'cluster-trouble',
    isBad: isUrgent || verdictTone(cluster.health) === 'bad',
    ...(isSlow
      ? { sentence: 'The nodes are responding slowly.' }
      : { sentence: describe(alarm.toSpliced(1)), rest: describe(rest) }),
    ...(asOfMs !== null && { note: `State as of ${clockTime(asOfMs)}` }),
    isCounting,
    action,
  };
}

/** The repair may begin with another fault than the worst one. If the alarm did not name that fault, its button would seem unrelated. */
function describeRepaired(cluster: ClusterView): string[] {
  const repaired = health.problems.find(({ finding }) => isRepairedByOffer(readPageState(), cluster, finding));
  if (repaired === undefined || repaired === health.problems[0]) return [];
  return repaired.findings.some(showsInAlarm) ? [] : [repaired.brief];
}

/** The button fixes the fault if the app can do that. Otherwise it leads to the cause. */
function chooseAction(cluster: ClusterView): Action {
  const { id: clusterId, members } = cluster;
  const [worst] = health.problems;
  const offer = offerRepair(cluster) ?? (worst && offerRepair(cluster, worst.finding));
  const repair = offer && { ...offer, isPrimary: true, testId: 'repair' };
  if (repair && worst?.finding.remedy?.averts !== undefined) return repair;
  const frozen = cluster.findings.find(({ remedy }) => remedy?.action?.kind === 'recover-guests');
  const action = frozen?.remedy?.action;
  const isDataAtRisk = worst?.findings[0]?.impact === 'data';
  if (
    frozen !== undefined &&
    action?.kind === 'recover-guests' &&
    whyNotNow('recover-guests', clusterId) === null &&
    !isDataAtRisk
  ) {
    const ask = { ...action, kind: 'recover', alarm: frozen.message } as const;
    return { text: 'Recover guests…', isPrimary: true, run: () => dialogs.open({ kind: 'ha', clusterId, ask }) };
  }
  if (repair) return repair;
  if (worst?.finding.fault === 'conf-rejected' && route.value.screen !== 'configuration')
    return { text: 'Edit corosync.conf', run: () => goTo({ screen: 'configuration', rest: '' }) };
  const showsCause = showsPanel.value && health.shownCheck === health.worst;
  if (showsCause && cluster.capabilities.isLive && members.some(({ status }) => status.isOut)) {
    return { text: 'What happened?', run: () => goTo({ screen: 'timeline', rest: '' }) };
  }
  return { text: 'Show the cause', run: showCause };
}

function showCause(): void {
  whatIf.value = null;
  health.chosen = null;
  goTo({ screen: 'topology', rest: '' });
  document.querySelector<HTMLElement>(`[data-testid="health-${health.worst}"] button`)?.focus();
}
</script>

<template>
  <div
    v-if="alarm !== null"
    class="strip"
    :class="{ bad: alarm.isBad }"
    :role="alarm.isBad ? 'alert' : 'status'"
    :data-testid="alarm.id"
    :data-level="alarm.id === 'cluster-trouble' ? fleet.cluster?.health.level : undefined"
  >
    <component :is="alarm.isBad ? CircleAlert : TriangleAlert" class="icon icon-16" aria-hidden="true" />
    <p class="words fills breaks">
      <strong :aria-live="alarm.isCounting ? 'off' : undefined"
        >{{ alarm.sentence }} <span v-if="alarm.rest" class="rest">{{ alarm.rest }}</span></strong
      >
      <span v-if="alarm.note" class="note" aria-live="off">{{ alarm.note }}</span>
    </p>
    <Button
      v-if="alarm.action !== null"
      size="s"
      :variant="alarm.action.isPrimary ? 'primary' : 'secondary'"
      :data-testid="alarm.action.testId"
      @click="alarm.action.run()"
    >
      {{ alarm.action.text }}
    </Button>
  </div>
</template>

<style scoped>
.strip {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  flex: none;
  min-height: 44px;
  padding: var(--gap-2) var(--gap-6);
  border-bottom: 1px solid var(--warn-line);
  background: var(--warn-soft);
  color: var(--warn);
  animation: appear var(--calm) var(--ease);
}

.bad {
  border-color: var(--bad-line);
  background: var(--bad-soft);
  color: var(--bad);
}

.words {
  font-variant-numeric: tabular-nums;
}

strong {
  margin-right: var(--gap-2);
  color: var(--text);
}

.rest {
  font-weight: 400;
}
</style>
