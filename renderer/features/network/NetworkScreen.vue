<script setup lang="ts">
import { Activity, Server } from '@lucide/vue';
import { computed, ref, watch } from 'vue';
import { useCall } from '../../shared/connection/call.ts';
import { backend } from '../../shared/connection/backend.ts';
import FindingList from '../health/FindingList.vue';
import LinksOverTime from '../link-history/LinksOverTime.vue';
import { goTo } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import Loading from '../../shared/ui/Loading.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import { amount, clockTime, count } from '../../shared/words/time.ts';
import CellDetails from './CellDetails.vue';
import { cellKey } from './cell-words.ts';
import CorosyncLinks from './CorosyncLinks.vue';
import NetworkMatrix from './NetworkMatrix.vue';
import TestOptions from './TestOptions.vue';

const fleet = useFleet();
const toasts = useToasts();
const starting = useCall();

const length = ref<'short' | 'long'>('short');
const multicast = ref(false);
const link = ref('0');
const chosenCell = ref<string | null>(null);
/** The operation that this page has started last. */
const started = ref<string | null>(null);

const cluster = computed(() => fleet.cluster);
const hasStatistics = computed(() => cluster.value?.capabilities.corosyncStatistics === true);
const free = computed(() => fleet.freeHosts.filter(({ connection }) => connection.kind === 'connected'));
/** Null until the user has chosen: then all free hosts take part, unless there is a cluster. */
const chosenHosts = ref<readonly string[] | null>(null);
const freeHostIds = computed<readonly string[]>({
  get: () => {
    const all = free.value.map(({ id }) => id);
    return chosenHosts.value === null
      ? cluster.value === null
        ? all
        : []
      : all.filter((id) => chosenHosts.value?.includes(id));
  },
  set: (ids) => (chosenHosts.value = ids),
});
const members = computed(
  () => cluster.value?.members.filter(({ hostId }) => fleet.host(hostId)?.connection.kind === 'connected').length ?? 0,
);
const isPossible = computed(() => members.value + freeHostIds.value.length > 1);

const test = computed(
  () => fleet.snapshot?.networkTests.find(({ clusterId }) => clusterId === (cluster.value?.id ?? null)) ?? null,
);
const operation = computed(() => fleet.operation(started.value ?? test.value?.operation ?? ''));
const isRunning = computed(() => operation.value?.state === 'running');
/** A test that has just begun has no results yet. */
const isBeginning = computed(() => isRunning.value && test.value?.operation !== operation.value?.id);
const failure = computed(() => (operation.value?.state === 'failed' ? operation.value.error : null));

const links = computed(() => (test.value?.links ?? []).map((one) => ({ value: String(one), text: `Link ${one}` })));
const shownLink = computed(() =>
  links.value.some(({ value }) => value === link.value) ? Number(link.value) : (test.value?.links[0] ?? 0),
);
const cell = computed(
  () => test.value?.cells.find((one) => cellKey(one) === chosenCell.value && one.link === shownLink.value) ?? null,
);
const subtitle = computed(() => {
  const { value } = test;
  if (value === null || isBeginning.value) return 'Packet loss, latency, MTU, ports and clocks between all hosts';
  const about = `${count(value.hosts.length, 'host')}, ${amount(value.packets)} packets each way`;
  return value.endedMs === null
    ? `${about}, ${Math.floor(value.progress * 100)} % done`
    : `${about}, tested at ${clockTime(value.endedMs)}`;
});

// Opens the details of the worst cell of a new test. Two sources: one array would differ with every snapshot.
watch(
  [() => test.value?.operation, () => test.value?.endedMs === null],
  () => {
    const worst = test.value?.findings.find(({ cells }) => cells.length > 0)?.cells[0];
    if (worst !== undefined) showCell(worst);
  },
  { immediate: true },
);

function showCell(one: { readonly from: number; readonly to: number; readonly link: number } | undefined): void {
  if (one === undefined) return;
  link.value = String(one.link);
  chosenCell.value = cellKey(one);
}

async function start(): Promise<void> {
  const isLong = length.value === 'long';
  await starting.run(async () => {
    const request = {
      clusterId: cluster.value?.id ?? null,
      freeHostIds: [...freeHostIds.value],
      multicast: multicast.value,
      packets: 10_000,
      intervalMs: 1,
      soakS: isLong ? 590 : 0,
    };
    started.value = (await backend.testNetwork(request)).operation;
  });
}

async function cancel(): Promise<void> {
  const id = operation.value?.id;
  if (id !== undefined) await toasts.attempt('Could not cancel', () => backend.cancel(id));
}
</script>

<template>
  <ScreenFrame title="Network" :subtitle="subtitle">
    <template #actions>
      <SelectInput v-if="links.length > 1" v-model="link" :options="links" aria-label="Link" />
      <Button v-if="isRunning" data-testid="network-cancel" @click="cancel()">Cancel</Button>
      <Button
        v-else-if="test !== null || hasStatistics"
        variant="primary"
        :busy="starting.busy.value"
        :disabled="!isPossible"
        data-testid="network-start"
        @click="start()"
      >
        {{ test === null ? 'Test the network' : 'Test now' }}
      </Button>
    </template>
    <div class="stack-0" :class="{ 'full-height': !hasStatistics }">
      <LinksOverTime v-if="cluster !== null" :cluster="cluster" />
      <TestOptions
        v-model:length="length"
        v-model:multicast="multicast"
        v-model:chosen="freeHostIds"
        :free="free"
        :disabled="isRunning"
      />
      <div
        v-if="isRunning"
        class="progress"
        role="progressbar"
        :aria-valuenow="Math.round((isBeginning ? 0 : (test?.progress ?? 0)) * 100)"
      >
        <div class="bar" :style="{ width: `${(isBeginning ? 0 : (test?.progress ?? 0)) * 100}%` }"></div>
      </div>
      <div v-if="starting.error.value !== null || failure !== null" class="notice">
        <Banner tone="bad" data-testid="network-failed">{{ starting.error.value ?? failure }}</Banner>
      </div>
      <Loading v-if="isBeginning" text="Connecting the hosts" />
      <EmptyState
        v-else-if="test === null && !hasStatistics"
        :icon="Activity"
        title="Is this network suitable for a cluster?"
      >
        The test checks for packet loss, latency and blocked ports between all hosts{{
          cluster === null ? '' : ' while the cluster is running'
        }}.
        <template v-if="!isPossible"> The test requires at least two connected hosts.</template>
        <template #action>
          <Button
            variant="primary"
            :busy="starting.busy.value"
            :disabled="!isPossible"
            data-testid="network-start"
            @click="start()"
          >
            Test the network
          </Button>
          <Button v-if="!isPossible" :icon="Server" @click="goTo({ screen: 'hosts', rest: '' })">Show hosts</Button>
        </template>
      </EmptyState>
      <div v-else-if="test !== null" class="result">
        <div class="main">
          <FindingList
            v-if="test.findings.length > 0"
            :findings="test.findings"
            label="Problems"
            :attributes="() => ({ 'data-testid': 'network-problem' })"
          >
            <template #action="{ finding: { cells } }">
              <Button v-if="cells.length > 0" size="s" variant="ghost" @click="showCell(cells[0])">Show</Button>
            </template>
          </FindingList>
          <Banner v-else-if="test.endedMs !== null" tone="good" data-testid="network-good">
            No problems found. This network is suitable for a cluster.
          </Banner>
          <div class="scroll"><NetworkMatrix v-model="chosenCell" :test="test" :link="shownLink" /></div>
        </div>
        <aside v-if="cell !== null" class="side" aria-label="Details">
          <CellDetails :test="test" :cell="cell" @close="chosenCell = null" />
        </aside>
      </div>
      <div v-else-if="!isPossible" class="notice">
        <Banner>The network test requires at least two connected hosts. Add the other nodes under Hosts.</Banner>
      </div>
      <CorosyncLinks v-if="cluster !== null && hasStatistics" :class="{ below: test !== null }" :cluster="cluster" />
    </div>
  </ScreenFrame>
</template>

<style scoped>
.progress {
  flex: none;
  height: 2px;
  background: var(--line);
}

.bar {
  height: 100%;
  background: var(--accent);
  transition: width var(--calm) linear;
}

.notice {
  padding: var(--gap-4) var(--gap-6) 0;
}

.result {
  display: flex;
  flex: 1;
  /* In a low window the graphs scroll away, and leave the result its room. */
  min-height: 280px;
}

.below {
  border-top: 1px solid var(--line);
}

.main {
  display: flex;
  flex: 1;
  flex-direction: column;
  gap: var(--gap-5);
  min-width: 0;
  padding: var(--gap-5) var(--gap-6);
  overflow-y: auto;
}

.scroll {
  flex: none;
  overflow-x: auto;
}

.side {
  flex: none;
  width: 300px;
  padding: var(--gap-5) var(--gap-4);
  border-left: 1px solid var(--line);
  background: var(--surface);
  overflow-y: auto;
}
</style>
