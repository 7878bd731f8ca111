<script setup lang="ts">
import { computed, ref } from 'vue';
import { guestName } from '../../../agent/core/rolling/facts.ts';
import { lostIn } from '../../../agent/core/rolling/ledger.ts';
import { updateId } from '../../../agent/core/rolling/next-step.ts';
import { ALL } from '../../../agent/core/rolling/placement.ts';
import { choicesOf, type Choice } from '../../../agent/core/rolling/run.ts';
import { stateWords } from '../../../agent/core/rolling/words.ts';
import { listed } from '../../../agent/core/conf/named-node.ts';
import type { ClusterView, RollingView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Banner from '../../shared/ui/Banner.vue';
import { momentWords } from '../../shared/words/time.ts';
import { standbyWords } from '../../shared/words/standby-words.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import MendGuest from './MendGuest.vue';
import MendLost from './MendLost.vue';
import UpdateOutput from './UpdateOutput.vue';
import RunNodes from './RunNodes.vue';

/** Shows a rolling update or reboot while it runs, and offers the choices of a pause. Its result is in the bar below the page. */
const { cluster, view } = defineProps<{ cluster: ClusterView; view: RollingView }>();

const store = useGuests();
store.follow();

const run = computed(() => view.run);
const updated = computed(() => {
  const { turn } = run.value;
  const hostId = cluster.members.find(({ name }) => name === turn?.node)?.hostId ?? null;
  return turn?.phase === 'update' && hostId !== null ? { hostId, id: updateId(run.value, turn) } : null;
});

/** The guests and services that the choices of the pause are about. */
const about = computed(() =>
  (run.value.pause?.ids ?? []).map((id) => {
    const guest = store.guests?.find(({ vmid }) => `${vmid}` === id);
    return guest === undefined ? id : guestName(guest);
  }),
);
const aboutWords = computed(() => (about.value.length > 2 ? `${about.value.length} guests` : listed(about.value)));
/** These ran, and are off now. */
const lost = computed(() => lostIn(run.value).flatMap(({ id, kind }) => (kind === 'guest' ? Number(id) : [])));

const choices = computed(() => {
  const { pause, turn } = run.value;
  const texts: Readonly<Record<Exclude<Choice, 'abort'>, string>> = {
    resume: pause?.kind === 'planned' ? 'Resume' : 'Try again',
    'copy-disks': 'Migrate with local disks',
    migrate: 'Migrate anyway',
    'shut-down':
      lost.value.length > 0 ? `Start ${aboutWords.value} after the reboot` : `Shut down ${aboutWords.value}…`,
    leave: `Continue without ${aboutWords.value}`,
    accept: 'Accept and continue',
    'skip-node': `Skip ${turn?.node}`,
  };
  return (pause === null ? [] : choicesOf(pause)).flatMap((choice) =>
    choice === 'abort' ? [] : [{ choice, text: texts[choice] }],
  );
});

function resume(choice: Choice): Promise<void> {
  const all = (one: Choice): string[] => (choice === one ? [ALL] : []);
  return backend.resumeRolling(cluster.id, {
    copyDisks: all('copy-disks'),
    migrate: all('migrate'),
    shutDown: all('shut-down'),
    leave: all('leave'),
    accepts: choice === 'accept',
    skipsNode: choice === 'skip-node',
  });
}

const resuming = useCall();
const asksToAbort = ref(false);
const asksToShutDown = ref(false);

function choose(choice: Choice): void {
  if (choice === 'shut-down' && lost.value.length === 0) asksToShutDown.value = true;
  else void resuming.run(() => resume(choice));
}
</script>

<template>
  <section class="side-section stack-3" aria-labelledby="run-title" data-testid="rolling-run">
    <header>
      <h2 id="run-title" class="title-m">Rolling {{ run.kind }}</h2>
      <p class="muted small-text breaks">Started by {{ run.author }} {{ momentWords(run.startedMs) }}.</p>
    </header>
    <RunNodes :cluster="cluster" :run="run" />

    <Banner v-if="run.pause !== null" :tone="run.pause.kind === 'planned' ? 'accent' : 'warn'" data-testid="run-pause">
      <p><template v-if="run.abort !== null">The abort operation is paused. </template>{{ run.pause.reason }}</p>
      <MendGuest v-for="vmid in lost" :key="vmid" :cluster="cluster" :vmid="vmid" />
      <MendLost :cluster="cluster" :run="run" />
    </Banner>
    <Banner v-else-if="view.trouble !== null" tone="warn"
      >The rolling update or reboot is waiting. {{ view.trouble }}</Banner
    >
    <p v-else class="state breaks" role="status">{{ stateWords(run) }}</p>
    <p v-for="note in run.notes" :key="note" class="muted small-text breaks">{{ note }}</p>
    <UpdateOutput v-if="updated !== null" :key="updated.id" :host-id="updated.hostId" :update="updated.id" />

    <Banner v-if="resuming.error.value !== null" tone="bad">{{ resuming.error.value }}</Banner>
    <div class="row-2 wraps">
      <GuardedButton
        v-for="{ choice, text } in choices"
        :key="choice"
        size="s"
        class="choice"
        :variant="choice === 'resume' ? 'primary' : 'secondary'"
        :data-testid="`run-${choice}`"
        :why="whyNotNow('continue-rolling', cluster.id)"
        @click="choose(choice)"
      >
        {{ text }}
      </GuardedButton>
      <GuardedButton
        size="s"
        data-testid="run-abort"
        :why="whyNotNow('end-change', cluster.id)"
        @click="asksToAbort = true"
      >
        {{ run.abort === null ? 'Abort…' : 'End without waiting…' }}
      </GuardedButton>
    </div>
    <ActionDialog
      v-if="asksToShutDown"
      :title="`Shut down ${aboutWords}?`"
      :action="`Shut down ${aboutWords}`"
      variant="danger"
      action-test-id="shut-down-confirm"
      :act="() => resume('shut-down')"
      @close="asksToShutDown = false"
    >
      <p>
        {{ listed(about) }} will be shut down instead of being migrated, and the rolling update or reboot will continue.
        The downtime lasts until {{ run.turn?.node }} has rebooted.
      </p>
    </ActionDialog>
    <ActionDialog
      v-if="asksToAbort"
      :title="`Abort the rolling ${run.kind} of ${cluster.name}?`"
      :action="`Abort the ${run.kind}`"
      action-test-id="abort-confirm"
      :act="() => backend.abortRolling(cluster.id)"
      @close="asksToAbort = false"
    >
      <p v-if="run.abort === null">
        A migration or update in progress is completed first. Then the guests are migrated back, and the
        {{ standbyWords(cluster).name }}
        {{ (run.turn?.noout ?? 'none') === 'none' ? 'is' : 'and the Ceph noout flag are' }} cleared. The remaining nodes
        are skipped.
      </p>
      <p v-else>
        An abort is already in progress. If you abort again, the operation ends immediately, and the changes that could
        not be reverted are listed.
      </p>
    </ActionDialog>
  </section>
</template>

<style scoped>
.choice {
  height: auto;
  min-height: 28px;
  max-width: 100%;
  white-space: normal;
}

/* The button below it must not move under the pointer with each step. */
.state {
  min-height: 3lh;
}
</style>
