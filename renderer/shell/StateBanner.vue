<script setup lang="ts">
import { computed, ref } from 'vue';
import type { ClusterView } from '../../electron/host/api.ts';
import { isExplainedByTrial } from '../../agent/core/health/trial-scope.ts';
import { connectionState, retryNow } from '../connection/backend.ts';
import { silentSince } from '../connection/freshness.ts';
import { useNow } from '../design/environment.ts';
import CheckupDialog from '../health/CheckupDialog.vue';
import { isAsPlanned } from '../rolling/run-state.ts';
import { goTo, route } from '../routing/route.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { useFleet } from '../stores/fleet.ts';
import { needsRepair, openRepair } from '../stores/repair-offer.ts';
import Button from '../ui/Button.vue';
import {
  countdownWords,
  culprit,
  culpritWords,
  healthProblemWords,
  rejectedConfWords,
  verdictTone,
} from '../words/health-words.ts';
import { clockTime } from '../words/time.ts';

/** Says on every screen when the data is old, or the cluster is not as it should be. */
interface Strip {
  readonly id: 'old-state' | 'countdown' | 'frozen-guests' | 'cluster-trouble' | 'conf-in-the-way';
  readonly isBad: boolean;
  readonly headline: string;
  readonly why: string;
  /** The reasons, which are shown on request. */
  readonly more?: string;
  /** The first one has a button. The others are offered with the reasons. */
  readonly actions: readonly { readonly text: string; readonly isPrimary?: boolean; run(): void }[];
}

const MAX_NAME_ON_BUTTON = 16;

const fleet = useFleet();
const dialogs = useDialogs();
const now = useNow();
const isExplained = ref(false);
const showsCheckup = ref(false);

const strips = computed<readonly Strip[]>(() => {
  if (silentSince.value !== null) return [oldState(silentSince.value)];
  // The bar of a trial tells what the trial has done. It cannot tell of another fault, or that its own facts are old.
  const isTold = fleet.cluster !== null && isExplainedByTrial(fleet.cluster) && fleet.cluster.asOfMs === null;
  const others = isTold ? [] : [trouble.value, rejected.value];
  return [countdown.value, ...frozen.value, ...others].filter((strip) => strip !== null);
});

function oldState(sinceMs: number): Strip {
  const state = connectionState.value;
  const headline = `Showing the state as of ${clockTime(sinceMs)}.`;
  const silent = 'The Ringmaster back end is not responding.';
  const strip = { id: 'old-state', isBad: true, headline } as const;
  if (state.kind !== 'lost') return { ...strip, why: silent, actions: [] };
  const next =
    state.nextMs === null
      ? 'Reconnecting.'
      : `Retrying in ${Math.max(1, Math.ceil((state.nextMs - now.value) / 1000))} s.`;
  const advice =
    state.failures > 3
      ? ' If the program was stopped, start it again with "npm start" and open the address it prints.'
      : '';
  return { ...strip, why: `${silent} ${next}${advice}`, actions: [{ text: 'Retry now', run: retryNow }] };
}

/** A reset is more urgent than all else, so it has a strip of its own. */
const countdown = computed<Strip | null>(() => {
  const { cluster, hosts } = fleet;
  const why = cluster === null ? '' : countdownWords(cluster, hosts, now.value);
  if (cluster === null || cluster.asOfMs !== null || why === '') return null;
  const headline = cluster.health.reset ?? 'A watchdog is armed on a node without quorum.';
  return { id: 'countdown', isBad: true, headline, why, actions: [] };
});

/** These guests stay down until somebody acts, so each such node has a strip of its own, also during a trial. */
const frozen = computed<Strip[]>(() => {
  const { cluster } = fleet;
  if (cluster === null || cluster.asOfMs !== null) return [];
  return cluster.findings.flatMap(({ message, remedy }): Strip[] => {
    if (remedy?.action?.kind !== 'recover-guests') return [];
    const ask = { ...remedy.action, kind: 'recover', alarm: message } as const;
    const run = (): void => dialogs.open({ kind: 'ha', clusterId: cluster.id, ask });
    const actions = fleet.whyReadOnly === null ? [{ text: 'Recover guests…', run }] : [];
    return [{ id: 'frozen-guests', isBad: true, headline: message, why: remedy.text, actions }];
  });
});

/** Only nodes that are joining are absent. The ring shows their progress. */
function awaitsNewNodes({ health, members }: ClusterView): boolean {
  const absent = members.filter(({ down }) => down !== null);
  const areJoining = absent.every(({ hostId }) => fleet.operationOn(hostId ?? '')?.kind === 'join');
  return absent.length > 0 && areJoining && health.risks.length === 0;
}

const isStoppedTimer = ({ id }: { readonly id: string }): boolean => id === 'timer-stopped';

const trouble = computed<Strip | null>(() => {
  const { cluster, hosts } = fleet;
  // On the overview the card of the cluster says it.
  if (cluster === null || (route.value.screen === 'overview' && cluster.asOfMs === null)) return null;
  const { asOfMs, checkup, health } = cluster;
  // The drawer shows the progress of a change that the app makes.
  const hasFailedNode = cluster.facts.nodes.some((one) => one.state === 'absent' && !one.isChanging && !one.inStandby);
  const isChanging =
    health.level === 'notice' && !hasFailedNode && cluster.findings.some(({ id }) => id === 'changing');
  if ((health.isSound || isChanging || isAsPlanned(cluster) || awaitsNewNodes(cluster)) && asOfMs === null) return null;
  // A stopped rollback timer has a bar of its own.
  const isOnlyTimer = cluster.trial === undefined && health.label === 'At risk' && health.risks.every(isStoppedTimer);
  if (isOnlyTimer && health.risks.length > 0 && asOfMs === null) return null;
  const node = culprit(cluster);
  const { screen, rest } = route.value;
  const examined = checkup.last?.news.some(({ severity }) => severity === 'error') === true ? checkup.last : null;
  const isRingWhole = health.level === 'at-risk' && cluster.members.every(({ down }) => down === null);
  const told = [health.reset ?? '', ...frozen.value.map(({ headline }) => headline)];
  const age = examined !== null && checkup.isOld ? `Last health check: ${clockTime(examined.atMs)}.` : '';
  return {
    id: 'cluster-trouble',
    isBad: verdictTone({ ...health, reset: null }) === 'bad',
    headline: health.isSound
      ? 'The nodes are responding slowly.'
      : told.reduce((rest, sentence) => rest.replace(sentence, ''), health.headline).trim(),
    why: asOfMs === null ? `${culpritWords(cluster)} ${age}`.trim() : `Showing the state as of ${clockTime(asOfMs)}.`,
    more: healthProblemWords(cluster, hosts),
    actions: [
      ...(needsRepair(cluster) ? [{ text: 'Repair…', isPrimary: true, run: () => openRepair(cluster.id) }] : []),
      ...(node === null || (screen === 'topology' && rest === node.name)
        ? []
        : [
            {
              text: `Show ${node.name.length > MAX_NAME_ON_BUTTON ? 'the node' : node.name}`,
              run: () => goTo({ screen: 'topology', rest: node.name }),
            },
          ]),
      ...(examined === null ? [] : [{ text: 'Health check…', run: () => (showsCheckup.value = true) }]),
      ...(isRingWhole || (screen === 'timeline' && rest === '')
        ? []
        : [{ text: 'What happened?', run: () => goTo({ screen: 'timeline', rest: '' }) }]),
    ],
  };
});

/** The Configuration screen says it itself, with the ways to fix it. */
const rejected = computed<Strip | null>(() => {
  const conf = fleet.cluster?.rejectedConf ?? null;
  if (conf === null || route.value.screen === 'configuration') return null;
  return {
    id: 'conf-in-the-way',
    isBad: true,
    ...rejectedConfWords(conf),
    actions: [{ text: 'Edit corosync.conf', run: () => goTo({ screen: 'configuration', rest: '' }) }],
  };
});
</script>

<template>
  <div
    v-for="{ id, isBad, headline, why, more = '', actions } in strips"
    :key="id === 'frozen-guests' ? headline : id"
    class="strip"
    :class="{ bad: isBad }"
    :role="isBad ? 'alert' : 'status'"
    :data-testid="id"
    :data-level="id === 'cluster-trouble' ? fleet.cluster?.health.level : undefined"
  >
    <p class="words fills breaks">
      <strong>{{ headline }}</strong> <span class="why" aria-live="off">{{ why }}</span>
      <template v-if="isExplained">
        <span v-if="more !== ''" class="more" data-testid="trouble-reasons">{{ more }}</span>
        <span v-if="actions.length > 1" class="further row-3">
          <button v-for="{ text, run } in actions.slice(1)" :key="text" type="button" @click="run()">{{ text }}</button>
        </span>
      </template>
    </p>
    <Button
      v-if="more !== '' || actions.length > 1"
      size="s"
      variant="ghost"
      :aria-expanded="isExplained"
      @click="isExplained = !isExplained"
    >
      Why?
    </Button>
    <Button
      v-if="actions[0]"
      size="s"
      :variant="actions[0].isPrimary ? 'primary' : 'secondary'"
      @click="actions[0].run()"
    >
      {{ actions[0].text }}
    </Button>
  </div>
  <CheckupDialog v-if="showsCheckup && fleet.cluster !== null" :cluster="fleet.cluster" @close="showsCheckup = false" />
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
  animation: appear var(--calm) var(--ease);
}

.why {
  font-variant-numeric: tabular-nums;
  color: var(--warn);
}

.more {
  display: block;
}

.bad {
  border-color: var(--bad-line);
  background: var(--bad-soft);
}

.bad .why {
  color: var(--bad);
}

.further button {
  min-height: 24px;
  padding: 0;
  border: 0;
  background: none;
  color: var(--text);
  text-decoration: underline;
  cursor: pointer;
}
</style>
