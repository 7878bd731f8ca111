<script setup lang="ts">
import { computed, ref } from 'vue';
import type { ClusterView } from '../../electron/host/api.ts';
import { useCall } from '../connection/call.ts';
import { backend } from '../connection/backend.ts';
import { useDrawer } from '../stores/drawer.ts';
import { useFleet } from '../stores/fleet.ts';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import Dialog from '../ui/Dialog.vue';
import TextField from '../ui/TextField.vue';
import { count } from '../words/time.ts';
import { nameList } from '../words/health-words.ts';
import GoneNodes from './GoneNodes.vue';

/** Changes a cluster that has no quorum. States the risks, and asks for the cluster's name. */
const { cluster, text, changed, errors } = defineProps<{
  cluster: ClusterView;
  /** The edited file, its config_version raised. */
  text: string;
  changed: boolean;
  /** Number of errors in the edited file. With errors it cannot be installed. */
  errors: number;
}>();
const emit = defineEmits<{ close: []; done: [] }>();

const fleet = useFleet();
const drawer = useDrawer();
const way = ref<'votes' | 'nodes' | 'file'>(changed && errors === 0 ? 'file' : 'votes');
const typed = ref('');
/** Ids of the nodes that never come back. */
const gone = ref<readonly number[]>([]);
const acting = useCall();
const done = ref<string | null>(null);

const isReachable = (hostId: string | null): boolean =>
  hostId !== null && fleet.host(hostId)?.connection.kind === 'connected';
const reachable = computed(() => cluster.members.filter(({ hostId }) => isReachable(hostId)));
const unseen = computed(() => cluster.members.filter(({ hostId }) => !isReachable(hostId)));
const names = (list: readonly { readonly name: string }[]): string => list.map(({ name }) => name).join(', ');
/** The votes present now: the engine refuses fewer, and more would give no quorum. */
const votes = ref(String(Math.max(1, cluster.quorum.totalVotes)));
const confirmed = computed(() => typed.value === cluster.name);
const absent = computed(() => cluster.members.filter(({ state }) => state === 'absent'));
/** These would get quorum too, in a ring of their own. */
const apart = computed(() => absent.value.filter(({ runningVersion }) => runningVersion !== null));
const goneNames = computed(() => nameList(cluster.members.filter(({ nodeId }) => gone.value.includes(nodeId))));
const isReady = computed(
  () =>
    confirmed.value &&
    { votes: /^[1-9][0-9]*$/.test(votes.value) && apart.value.length === 0, nodes: gone.value.length > 0, file: true }[
      way.value
    ],
);
const action = computed(
  () =>
    ({
      votes: 'Expect fewer votes',
      nodes: gone.value.length === 0 ? 'Remove nodes' : `Remove ${goneNames.value}`,
      file: `Replace the file on ${names(reachable.value)}`,
    })[way.value],
);

async function act(): Promise<void> {
  if (!isReady.value) return;
  await acting.run(async () => {
    if (way.value === 'file') {
      drawer.follow(await backend.emergencyConf(cluster.id, text));
      emit('close');
    } else if (way.value === 'nodes') {
      drawer.follow(await backend.removeNodes(cluster.id, gone.value, true));
      emit('close');
    } else {
      // On every node: nodes of one ring must expect the same number of votes.
      for (const { hostId } of reachable.value)
        if (hostId !== null) await backend.expectVotes(hostId, Number(votes.value));
      done.value = `${names(reachable.value)} now ${reachable.value.length === 1 ? 'expects' : 'expect'} ${count(Number(votes.value), 'vote')}. If that gives quorum, /etc/pve is writable again: edit and apply as usual, then start the absent nodes.`;
    }
    emit('done');
  });
}
</script>

<template>
  <Dialog
    :title="`${cluster.name} has no quorum`"
    description="A change now can split the cluster. Continue only if the absent nodes cannot come back."
    :width="620"
    data-testid="emergency-dialog"
    @close="emit('close')"
  >
    <div class="stack">
      <Banner v-if="done !== null" tone="good" data-testid="emergency-done">{{ done }}</Banner>
      <template v-else>
        <Banner tone="bad">
          If two halves of the cluster both have quorum, they change the same files independently, and two nodes may run
          the same guest. Make sure that
          <strong>{{ unseen.length === 0 ? 'no other node' : names(unseen) }}</strong>
          {{ unseen.length === 0 ? 'is running' : unseen.length === 1 ? 'is switched off' : 'are switched off' }}, not
          just unreachable from here.
        </Banner>
        <fieldset class="ways">
          <legend class="muted">Choose what to do</legend>
          <label class="way">
            <input v-model="way" type="radio" value="votes" data-testid="emergency-votes" />
            <span>
              <strong>Expect fewer votes</strong>
              <span class="muted">
                <template v-if="apart.length > 0">
                  Not possible now: the engine runs on {{ names(apart) }}, outside this ring, and both parts could get
                  quorum. Repair the network, or switch one part off.
                </template>
                <template v-else>
                  Runs "pvecm expected {{ votes }}" on {{ names(reachable) }}. Quorum returns, and /etc/pve becomes
                  writable. Nothing restarts, and absent nodes stay in the cluster.
                </template>
              </span>
            </span>
          </label>
          <div v-if="way === 'votes' && apart.length === 0" class="details">
            <TextField v-model="votes" label="Expected votes" />
          </div>
          <template v-if="cluster.capabilities.removeWithoutQuorum && absent.length > 0">
            <label class="way">
              <input v-model="way" type="radio" value="nodes" data-testid="emergency-nodes" />
              <span>
                <strong>Remove the nodes that never come back</strong>
                <span class="muted"
                  >The others are a cluster of their own, with quorum, and /etc/pve becomes writable. A removed node
                  that is switched on again neither votes nor writes.</span
                >
              </span>
            </label>
            <GoneNodes v-if="way === 'nodes'" v-model="gone" class="below" :cluster="cluster" />
          </template>
          <label class="way" :class="{ off: !changed || errors > 0 }">
            <input
              v-model="way"
              type="radio"
              value="file"
              :disabled="!changed || errors > 0"
              data-testid="emergency-file"
            />
            <span>
              <strong>Install the edited file on every reachable node</strong>
              <span class="muted">
                {{
                  !changed
                    ? 'Edit the file first.'
                    : errors > 0
                      ? 'Fix the errors in your edit first.'
                      : `On ${names(reachable)}: writes it to /etc/corosync, compares the copies byte for byte, and restarts the engine. The old file is kept as a backup. There is no trial and no rollback. Guests and HA cannot refuse the file: the steps name their objections.`
                }}
              </span>
            </span>
          </label>
        </fieldset>
        <TextField
          v-model="typed"
          :label="`Type ${cluster.name} to confirm`"
          hint="The name of the cluster, so that this does not happen by accident."
          data-testid="emergency-name"
          autofocus
        />
        <Banner v-if="acting.error.value !== null" tone="bad">{{ acting.error.value }}</Banner>
      </template>
    </div>
    <template #actions>
      <template v-if="done === null">
        <Button @click="emit('close')">Cancel</Button>
        <Button
          variant="danger"
          :disabled="!isReady"
          :busy="acting.busy.value"
          data-testid="emergency-go"
          @click="act()"
        >
          {{ action }}
        </Button>
      </template>
      <Button v-else @click="emit('close')">Close</Button>
    </template>
  </Dialog>
</template>

<style scoped>
.ways {
  display: flex;
  flex-direction: column;
  gap: var(--gap-3);
  margin: 0;
  padding: 0;
  border: 0;
}

.way {
  display: flex;
  align-items: flex-start;
  gap: var(--gap-3);
  cursor: pointer;
}

.way input {
  margin-top: 3px;
}

.way span {
  display: flex;
  flex-direction: column;
}

.off {
  opacity: 0.6;
  cursor: default;
}

.details {
  display: grid;
  grid-template-columns: 160px;
  gap: var(--gap-3);
}

.details,
.below {
  padding-left: 32px;
}

legend {
  margin-bottom: var(--gap-2);
}
</style>
