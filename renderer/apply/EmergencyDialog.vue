<script setup lang="ts">
import { computed, ref } from 'vue';
import type { ClusterView } from '../../electron/host/api.ts';
import { useCall } from '../connection/call.ts';
import { backend } from '../connection/backend.ts';
import { useDrawer } from '../operation/drawer.ts';
import { useFleet } from '../stores/fleet.ts';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import Dialog from '../ui/Dialog.vue';
import TextField from '../ui/TextField.vue';
import { count } from '../words/time.ts';
import { everywhere } from '../words/texts/everywhere.ts';
import { nameList } from '../words/health-words.ts';
import { texts } from '../words/texts/apply.ts';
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
      votes: texts.expectFewerVotes,
      nodes: gone.value.length === 0 ? texts.removeNodes : texts.removeWith(goneNames.value),
      file: texts.replaceFileOn(names(reachable.value)),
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
      done.value = texts.nowIfThatGivesQuorum(
        names(reachable.value),
        reachable.value.length === 1 ? 'expects' : 'expect',
        count(Number(votes.value), 'vote'),
      );
    }
    emit('done');
  });
}
</script>

<template>
  <Dialog
    :title="texts.hasNoQuorum(cluster.name)"
    :description="texts.changeNowCanSplitCluster"
    :width="620"
    data-testid="emergency-dialog"
    @close="emit('close')"
  >
    <div class="stack">
      <Banner v-if="done !== null" tone="good" data-testid="emergency-done">{{ done }}</Banner>
      <template v-else>
        <Banner tone="bad">
          {{ texts.ifTwoHalvesOfCluster }}
          <strong>{{ unseen.length === 0 ? texts.noOtherNode : names(unseen) }}</strong>
          {{
            texts.notJustUnreachableFromHere(
              unseen.length === 0 ? texts.isRunning : unseen.length === 1 ? texts.isSwitchedOff : texts.areSwitchedOff,
            )
          }}
        </Banner>
        <fieldset class="ways">
          <legend class="muted">{{ texts.chooseWhatToDo }}</legend>
          <label class="way">
            <input v-model="way" type="radio" value="votes" data-testid="emergency-votes" />
            <span>
              <strong>{{ texts.expectFewerVotes }}</strong>
              <span class="muted">
                {{
                  apart.length > 0 ? texts.runsApart(names(apart)) : texts.runsPvecmExpected(votes, names(reachable))
                }}
              </span>
            </span>
          </label>
          <div v-if="way === 'votes' && apart.length === 0" class="details">
            <TextField v-model="votes" :label="texts.expectedVotes" />
          </div>
          <template v-if="cluster.capabilities.removeWithoutQuorum && absent.length > 0">
            <label class="way">
              <input v-model="way" type="radio" value="nodes" data-testid="emergency-nodes" />
              <span>
                <strong>{{ texts.removeNodesThatNeverComeBack }}</strong>
                <span class="muted">{{ texts.othersGoOnAlone }}</span>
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
              <strong>{{ texts.installEditedFileOnEvery }}</strong>
              <span class="muted">
                {{
                  !changed
                    ? texts.editFileFirst
                    : errors > 0
                      ? texts.fixErrorsInYourEdit
                      : texts.onWritesItToEtc(names(reachable))
                }}
              </span>
            </span>
          </label>
        </fieldset>
        <TextField
          v-model="typed"
          :label="texts.typeToConfirm(cluster.name)"
          :hint="texts.nameOfCluster"
          data-testid="emergency-name"
          autofocus
        />
        <Banner v-if="acting.error.value !== null" tone="bad">{{ acting.error.value }}</Banner>
      </template>
    </div>
    <template #actions>
      <template v-if="done === null">
        <Button @click="emit('close')">{{ everywhere.cancel }}</Button>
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
      <Button v-else @click="emit('close')">{{ everywhere.close }}</Button>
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
