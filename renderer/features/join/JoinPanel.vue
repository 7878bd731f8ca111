<script setup lang="ts">
import { CircleMinus, LogIn, RefreshCw, X } from '@lucide/vue';
import { computed, onBeforeUnmount, ref, useTemplateRef, watch } from 'vue';
import WakeOffer from '../apply/WakeOffer.vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import HostGuests from '../guests/HostGuests.vue';
import CheckList from '../health/CheckList.vue';
import { usePlanAnswers } from '../operation/plan-answers.ts';
import AgentJoinCommands from '../operation/AgentJoinCommands.vue';
import ProcedureView from '../operation/ProcedureView.vue';
import { stepLine } from '../operation/steps.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useJoining, type ProposedJoin } from '../../shared/stores/joining.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Loading from '../../shared/ui/Loading.vue';
import Name from '../../shared/ui/Name.vue';
import { count } from '../../shared/words/time.ts';
import type { Gain } from './gain.ts';
import { nodeNameOf } from './ghosts.ts';

/** The checks of a join and its decision. It stands beside the ring, which shows the hosts in their places. */
const { cluster, gain, proposed } = defineProps<{ cluster: ClusterView; proposed: ProposedJoin; gain: Gain | null }>();

const fleet = useFleet();
const drawer = useDrawer();
const joining = useJoining();
const toasts = useToasts();

const newcomers = computed(() =>
  proposed.hostIds.map((id, index) => {
    const host = fleet.host(id);
    return { id, name: host === null ? 'the host' : nodeNameOf(host), place: proposed.preflight?.places[index] };
  }),
);
const isOne = computed(() => proposed.hostIds.length === 1);
const who = computed(() => (isOne.value ? (newcomers.value[0]?.name ?? '') : count(proposed.hostIds.length, 'host')));
const rule = computed(() => {
  if (isOne.value || proposed.preflight === null) return null;
  const { apart } = proposed.preflight;
  return apart === null
    ? 'The hosts join together. If one of them fails to join, all of them are rolled back.'
    : `The hosts join one at a time, because ${apart}. If one fails, those that have already joined stay in the cluster.`;
});
const having = (wanted: 'fail' | 'warn'): number =>
  proposed.preflight?.checks.filter(({ state }) => state === wanted).length ?? 0;
const hasBegun = computed(() => proposed.operationId !== null);
const isChecking = computed(() => proposed.preflight === null && proposed.error === null);
const procedure = computed(() => proposed.preflight?.procedure);
const { answers, form, isComplete } = usePlanAnswers(() => procedure.value);
const isReady = computed(
  () => proposed.preflight !== null && having('fail') === 0 && isComplete.value && !hasBegun.value,
);
const verdict = computed(() => {
  if (having('fail') > 0) return `Fix ${count(having('fail'), 'problem')} first.`;
  if (!isComplete.value) return 'Review the plan and complete the fields below.';
  return having('warn') > 0 ? `Ready to join, with ${count(having('warn'), 'warning')}.` : 'Ready to join.';
});
const hasFailed = computed(() => joining.operation?.state === 'failed');

/** It stays true while the checks run again, so that the list of guests does not flicker. */
const guestsStop = ref(false);
watch(
  () => proposed.preflight,
  (found) => {
    if (found !== null)
      guestsStop.value = found.checks.some(({ id, state }) => id.includes('guests') && state === 'fail');
  },
  { immediate: true },
);
const withAgent = computed(() => proposed.hostIds.filter((id) => fleet.host(id)?.agent.kind === 'running'));

const panel = useTemplateRef<HTMLElement>('panel');
const opener = document.activeElement;
function show(): void {
  panel.value?.focus({ preventScroll: true });
  panel.value?.scrollIntoView({ block: 'nearest' });
}
defineExpose({ show });
// A menu or the palette that has just closed gives the focus back first.
watch(panel, () => setTimeout(show), { once: true });
onBeforeUnmount(() => {
  if (opener instanceof HTMLElement && panel.value?.contains(document.activeElement) === true) opener.focus();
});

const isStarting = ref(false);
async function join(): Promise<void> {
  if (!isReady.value || isStarting.value) return;
  isStarting.value = true;
  show();
  await joining.confirm(answers());
  isStarting.value = false;
}
function check(): void {
  show();
  // Of several hosts, those that came before a failure stay.
  const left = proposed.hostIds.filter(
    (id) => !cluster.members.some((one) => one.hostId === id && one.state === 'member'),
  );
  if (left.length === 0) joining.close();
  else void joining.propose(proposed.clusterId, left);
}
function leaveOut(hostId: string): void {
  show();
  void joining.propose(
    proposed.clusterId,
    proposed.hostIds.filter((id) => id !== hostId),
  );
}
const cancel = (): Promise<boolean> =>
  toasts.attempt('Could not cancel', () => backend.cancel(proposed.operationId ?? ''));
</script>

<template>
  <!-- Enter repeats while it is held, and must not confirm checks that nobody has read. -->
  <section
    ref="panel"
    class="join stack-3 side-section"
    role="dialog"
    aria-labelledby="join-title"
    tabindex="-1"
    data-testid="join-dialog"
    @keydown.esc="joining.close()"
    @keydown.enter.self="$event.repeat || join()"
  >
    <header class="row-1">
      <h2 id="join-title" class="fills breaks">Join {{ who }} to {{ cluster.name }}</h2>
      <IconButton label="Close" :icon="X" @click="joining.close()" />
    </header>

    <template v-if="!hasBegun">
      <WakeOffer :cluster-id="cluster.id" @returned="check()" />
      <div v-if="gain !== null && !procedure?.tolerance" data-testid="join-gain">
        <p><strong>{{ gain.votes }}:</strong> {{ gain.survives }}.</p>
        <p v-if="gain.qdevice !== null" class="muted small-text">{{ gain.qdevice }}</p>
      </div>
      <ul
        v-if="!isOne || proposed.preflight?.places.length"
        class="places stack-1"
        aria-label="Joining hosts"
        tabindex="0"
      >
        <li v-for="{ id, name, place } in newcomers" :key="id" class="small-text">
          <span class="row-2">
            <Name class="name fills" :text="name" />
            <span v-if="place !== undefined" class="id muted">Node ID {{ place.nodeId }}</span>
            <IconButton v-if="!isOne" :label="`Exclude ${name}`" :icon="CircleMinus" @click="leaveOut(id)" />
          </span>
          <span v-for="{ link, address } in place?.addresses" :key="link" class="row-2 spread muted">
            <span class="id">Link {{ link }}</span><span class="mono breaks">{{ address }}</span>
          </span>
        </li>
      </ul>
      <p v-if="rule !== null" class="muted small-text" data-testid="join-rule">{{ rule }}</p>
      <Loading v-if="isChecking" text="Running preflight checks. No changes are made yet" />
      <template v-if="proposed.preflight !== null">
        <p class="verdict" :class="{ bad: having('fail') > 0 }" role="status">{{ verdict }}</p>
        <ProcedureView
          v-if="procedure !== undefined"
          v-model:confirmed="form.confirmed"
          v-model:passwords="form.passwords"
          :plan="procedure"
        />
        <template v-else>
          <CheckList :checks="proposed.preflight.checks" />
          <AgentJoinCommands v-if="having('fail') === 0" :host-ids="proposed.hostIds" />
        </template>
      </template>
      <template v-if="guestsStop">
        <HostGuests v-for="id in withAgent" :key="id" :host-id="id" @changed="check()" />
      </template>
      <Banner v-if="proposed.error !== null" tone="bad">
        {{ proposed.preflight === null ? 'The checks could not be run.' : '' }} {{ proposed.error }}
      </Banner>
    </template>
    <Banner v-else-if="hasFailed" tone="bad" data-testid="join-failed">{{ joining.operation?.error }}</Banner>
    <Loading v-else :text="joining.operation === null ? 'Starting' : stepLine(joining.operation)" />

    <footer class="actions row-2 spread">
      <Button v-if="hasBegun" variant="ghost" @click="drawer.show(proposed.operationId)">Show all steps</Button>
      <Button v-if="!hasBegun || hasFailed" :icon="RefreshCw" :disabled="isChecking || isStarting" @click="check()"
        >Check again</Button
      >
      <Button v-else-if="joining.operation?.cancellable" @click="cancel()">Cancel join</Button>
      <Button
        v-if="!hasBegun"
        variant="primary"
        :icon="LogIn"
        :busy="isStarting"
        :disabled="!isReady"
        data-testid="join-confirm"
        @click="join()"
      >
        {{ isOne ? 'Join' : `Join ${proposed.hostIds.length}` }}
      </Button>
    </footer>
  </section>
</template>

<style scoped>
.join {
  padding-block: var(--gap-3) 0;
}

.join:focus-visible {
  outline: none;
}

.places {
  max-height: 160px;
  overflow-y: auto;
}

.name,
.verdict {
  font-weight: 600;
}

.id {
  flex: none;
}

.verdict.bad {
  color: var(--bad);
}

/* Long checks leave the buttons in sight. */
.actions {
  position: sticky;
  bottom: 0;
  margin-top: calc(-1 * var(--gap-2));
  padding-block: var(--gap-2) var(--gap-3);
  background: var(--surface);
}
</style>
