<script setup lang="ts">
import { X } from '@lucide/vue';
import { computed, reactive } from 'vue';
import { deviceOf, model, parse } from '../../../../agent/core/conf/index.ts';
import type { ClusterView } from '../../../../electron/host/api.ts';
import { useDialogs } from '../../../shared/stores/dialogs.ts';
import { useDrawer } from '../../../shared/stores/drawer.ts';
import { useFleet } from '../../../shared/stores/fleet.ts';
import { whyNotNow } from '../../../shared/stores/guard.ts';
import Banner from '../../../shared/ui/Banner.vue';
import Button from '../../../shared/ui/Button.vue';
import GuardedButton from '../../../shared/ui/GuardedButton.vue';
import IconButton from '../../../shared/ui/IconButton.vue';
import Loading from '../../../shared/ui/Loading.vue';
import { stepLine } from '../../operation/steps.ts';
import { useLocalConf } from '../local-file.ts';
import { useBuilding } from './building.ts';
import { proposeDrill } from './first-drill.ts';
import { isOutdated } from './outdated-build.ts';

/** The last screen of a build: its progress, and then the way to continue it, or the drill that proves the cluster. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const dialogs = useDialogs();
const drawer = useDrawer();
const fleet = useFleet();
const building = useBuilding();
const local = useLocalConf();

const build = computed(() => {
  const last = building.findBuildOf(cluster);
  return last === undefined || closed.has(last.id) || isOutdated(last, cluster, fleet.operations) ? null : last;
});
const design = computed(() =>
  local.documents.findLast(({ text }) => model(parse(text)).totem.clusterName === cluster.name),
);
/** The drawn QDevice, while the cluster lacks it. */
const pending = computed(() => {
  const drawn = design.value?.text ?? '';
  const device = cluster.quorum.witness === undefined ? deviceOf(drawn) : null;
  return device && { host: device.host, note: '', drawn };
});
const drill = computed(() => proposeDrill(cluster));
const offersFencing = computed(() => cluster.adopted === null && cluster.engine === 'corosync');
</script>

<script lang="ts">
/** The builds whose panel the user has closed. */
const closed = reactive(new Set<string>());
</script>

<template>
  <section v-if="build !== null" class="side-section stack-3" aria-labelledby="build-title" data-testid="build-panel">
    <header class="row-1">
      <h2 id="build-title" class="fills">
        {{ build.state === 'running' ? 'Building' : build.state === 'done' ? 'Cluster built' : 'Unfinished build' }}
      </h2>
      <IconButton v-if="build.state !== 'running'" label="Close" :icon="X" @click="closed.add(build.id)" />
    </header>
    <Loading v-if="build.state === 'running'" :text="stepLine(build)" />
    <template v-else-if="build.state === 'done' && pending !== null">
      <p>{{ cluster.name }} is running, but still needs its QDevice on {{ pending.host }}.</p>
      <div>
        <GuardedButton
          variant="primary"
          :why="whyNotNow('add-qdevice', cluster.id)"
          data-testid="build-qdevice"
          @click="pending && dialogs.open({ kind: 'add-qdevice', clusterId: cluster.id, typed: pending })"
        >
          Add the QDevice…
        </GuardedButton>
      </div>
    </template>
    <template v-else-if="build.state === 'done'">
      <p>{{ cluster.name }} is running. {{ drill?.purpose }}</p>
      <div class="row-2 wraps">
        <GuardedButton
          v-if="drill !== null"
          variant="primary"
          :why="whyNotNow('drill', cluster.id)"
          data-testid="build-drill"
          @click="dialogs.open({ kind: 'drill', clusterId: cluster.id, fault: drill?.fault ?? null })"
        >
          Run a failure drill…
        </GuardedButton>
        <GuardedButton
          v-if="offersFencing"
          :why="whyNotNow('set-up-ha', cluster.id)"
          @click="dialogs.open({ kind: 'ha', clusterId: cluster.id, ask: { kind: 'fencing', guest: null } })"
        >
          Set up fencing…
        </GuardedButton>
      </div>
    </template>
    <template v-else>
      <Banner tone="bad">{{ build.error }}</Banner>
      <div class="row-2">
        <Button
          v-if="design !== undefined"
          variant="primary"
          data-testid="build-continue"
          @click="design && dialogs.open({ kind: 'build', documentId: design.id })"
        >
          Continue…
        </Button>
        <Button @click="drawer.show(build.id)">Details</Button>
      </div>
    </template>
  </section>
</template>
