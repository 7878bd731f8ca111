<script setup lang="ts">
import { FlaskConical, TriangleAlert, Unplug, ZapOff } from '@lucide/vue';
import { computed, useTemplateRef, watch } from 'vue';
import Button from '../../../shared/ui/Button.vue';
import Views from '../../../shared/ui/Views.vue';
import { count } from '../../../shared/words/time.ts';
import { useBuilding } from '../build/building.ts';
import HostTray from '../build/HostTray.vue';
import ClusterCanvas from './ClusterCanvas.vue';
import HostDropZone from './HostDropZone.vue';
import NetworkSplit from './NetworkSplit.vue';
import { useDiagram, type CanvasDraft } from './use-diagram.ts';
import VoteTotal from './VoteTotal.vue';

/** The canvas beside the text of a cluster or a file. Its votes and its What if are those of the draft. */
defineOptions({ inheritAttrs: false });
const { draft, fileKey } = defineProps<{
  draft: CanvasDraft;
  /** Another key ends What if. */
  fileKey: string;
  /** The keys of the parts at the cursor of the text editor. */
  lit: readonly string[];
}>();
const emit = defineEmits<{ reveal: [line: number] }>();
defineSlots<{ status(): unknown }>();

const SCENARIOS = [
  { value: 'failures', text: 'Failures', icon: ZapOff },
  { value: 'split', text: 'Network split', icon: Unplug },
] as const;
const LOOK = { summaryHeight: 36, linkTestId: 'draft-link', isEditor: true };

const { scenario, down, toggleFailure, nodes, links, ports, device, votes } = useDiagram(draft);
watch(
  () => fileKey,
  () => (scenario.value = null),
);
const hint = computed(() => {
  if (scenario.value !== 'failures') return null;
  const { cutOff } = votes.value;
  return cutOff.length > 0
    ? `The largest partition cannot reach ${count(cutOff.length, 'other node')}.`
    : 'Click nodes or links to simulate their failure.';
});

const building = useBuilding();
/** The open file, if hosts can be dropped on it. */
const design = computed(() => (draft.cluster === null ? building.findOffered(fileKey) : null));
const nodesWithHosts = computed(() => {
  const hosts = design.value === null ? [] : building.listPlaced(design.value);
  return nodes.value.map((node) => {
    const host = hosts[draft.ring.nodes.find(({ key }) => key === node.key)?.index ?? -1];
    return host ? { ...node, role: host.host.name === node.label ? 'host' : host.host.name } : node;
  });
});

const failure = computed(() => (scenario.value === 'failures' ? { down: down.value, votes: votes.value } : null));
const canvas = useTemplateRef('canvas');
defineExpose({ canvas, failure });

// test/bench/editor.ts measures the time from a key to this mark. The browser would keep every mark forever.
watch(
  () => draft.ring,
  () => performance.clearMarks(performance.mark('corosync.conf: ring').name),
  { flush: 'post' },
);
</script>

<template>
  <section class="picture stack-0" aria-label="Cluster diagram" data-testid="draft-ring" @keydown.esc="scenario = null">
    <header class="head row-2">
      <button
        v-if="draft.syntaxError !== null"
        type="button"
        class="stale row-2 fills"
        data-testid="ring-stale"
        @click="emit('reveal', draft.syntaxError.line)"
      >
        <TriangleAlert class="icon-14" aria-hidden="true" />
        <span class="truncate"
          >Line {{ draft.syntaxError.line }} has a syntax error.{{
            nodes.length > 0 ? ' The diagram shows the last valid version of the file.' : ''
          }}</span
        >
      </button>
      <div v-else-if="scenario !== null" class="fills row-2">
        <Views v-if="nodes.length > 1" v-model="scenario" :views="SCENARIOS" label="Scenario" class="small-text" />
      </div>
      <div v-else class="fills"><slot name="status" /></div>
      <Button
        v-if="draft.syntaxError === null && nodes.length > 0"
        size="s"
        :variant="scenario === null ? 'ghost' : 'secondary'"
        :icon="FlaskConical"
        :aria-pressed="scenario !== null"
        data-testid="draft-what-if"
        @click="scenario = scenario === null ? 'failures' : null"
      >
        {{ scenario === null ? 'What if…' : 'Done' }}
      </Button>
    </header>
    <template v-if="scenario === 'split'">
      <div class="split fills-down">
        <NetworkSplit
          :ring="draft.ring"
          :reader="draft.facts"
          :nodes="nodes"
          :is-device-down="device?.isDown === true"
        />
      </div>
      <p class="note faint small-text" role="status">Click a node to move it to the other side.</p>
    </template>
    <ClusterCanvas
      v-else
      ref="canvas"
      v-bind="$attrs"
      :class="{ old: draft.syntaxError !== null }"
      :draft="draft"
      :nodes="nodesWithHosts"
      :links="links"
      :ports="ports"
      :device="device"
      :look="LOOK"
      :lit="lit"
      :what-if-hint="hint"
      @fail="toggleFailure"
      @end-what-if="scenario = null"
      @reveal="(line) => emit('reveal', line)"
    >
      <template #center="{ isSelected, pick }">
        <VoteTotal
          v-if="nodes.length > 0 || draft.syntaxError === null"
          :ring="draft.ring"
          :votes="votes"
          :has-failures="down.length > 0"
          :is-what-if="scenario !== null"
          :aria-pressed="isSelected"
          @click="pick"
        />
      </template>
      <template #tools>
        <HostDropZone v-if="draft.cluster !== null && scenario === null" :cluster="draft.cluster" />
        <HostTray v-else-if="design !== null && scenario === null" :document="design" :ring="draft.ring" />
      </template>
    </ClusterCanvas>
  </section>
</template>

<style scoped>
.picture {
  position: relative;
  min-width: 0;
  min-height: 0;
}

.head {
  flex: none;
  height: 38px;
  padding: 2px var(--gap-3) 0 var(--gap-5);
}

.stale {
  padding: 0;
  border: 0;
  background: none;
  color: var(--warn);
  font: var(--type-s);
  cursor: pointer;
}

.split {
  contain: strict;
}

.note {
  padding: var(--gap-2) var(--gap-5);
}

.old {
  filter: grayscale(1);
}
</style>
