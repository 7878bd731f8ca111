<script setup lang="ts">
import { EthernetPort } from '@lucide/vue';
import { useResizeObserver } from '@vueuse/core';
import { computed, ref, useTemplateRef } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { linkColor } from '../diagram/link-color.ts';
import Name from '../../shared/ui/Name.vue';
import { steady } from '../../shared/ui/steady.ts';
import { layOutCabling } from './cabling-layout.ts';
import { togglePart, whatIf } from './what-if.ts';

/** The physical path under each link, down to the port of its switch. A click on a NIC or a switch simulates its failure. */
const { cluster, selectedLink } = defineProps<{ cluster: ClusterView; selectedLink: number | null }>();

const layout = steady(() => layOutCabling(cluster));
/** A drawing that is slightly too wide shrinks. A wider one scrolls, so that its text stays readable. */
const MIN_ZOOM = 0.84;
const room = ref(Infinity);
const zoom = computed(() => Math.min(1, Math.max(MIN_ZOOM, room.value / layout.value.width)));
const scroller = useTemplateRef('scroller');
useResizeObserver(scroller, ([entry]) => (room.value = entry?.contentRect.width ?? Infinity));

const isFailed = (...keys: readonly string[]): boolean => keys.some((key) => whatIf.value?.parts.includes(key));
const isDim = (links: readonly number[]): boolean => selectedLink !== null && !links.includes(selectedLink);
/** A part that several links share has the color of none. */
const colorOf = ([only, another]: readonly number[]) =>
  only === undefined || another !== undefined ? {} : linkColor(only);
const lacksLldp = computed(() => cluster.topology.nodes.some(({ cabling }) => cabling?.hasLldp === false));
</script>

<template>
  <section class="cabling stack-0" aria-label="Cabling" data-testid="cabling">
    <div ref="scroller" class="scroller fills-down" tabindex="0">
      <div class="sheet" :style="{ width: `${layout.width}px`, zoom }">
        <header class="head">
          <button
            v-for="{ key, name, x } in layout.switches"
            :key="key"
            type="button"
            class="switch row-1"
            :style="{ left: `${x}px` }"
            :title="`Simulate the failure of ${name}`"
            :aria-pressed="isFailed(key)"
            @click="togglePart(key)"
          >
            <EthernetPort class="icon-14" aria-hidden="true" /><Name :text="name" />
          </button>
        </header>
        <div class="drawing" :style="{ height: `${layout.height}px` }">
          <svg :width="layout.width" :height="layout.height" aria-hidden="true">
            <path
              v-for="{ key, x } in layout.switches"
              :key="key"
              class="bus"
              :class="{ down: isFailed(key) }"
              :d="`M ${x} 0 V ${layout.height - 12}`"
            />
            <path
              v-for="({ links, parts, path, state }, index) in layout.wires"
              :key="index"
              class="wire"
              :class="[isFailed(...parts) ? 'down' : state, { dim: isDim(links) }]"
              :style="colorOf(links)"
              :d="path"
            />
            <template v-for="({ links, x, y }, index) in layout.ports" :key="index">
              <circle v-if="x !== null" :cx="x" :cy="y" r="5" :class="{ dim: isDim(links) }" :style="colorOf(links)" />
            </template>
          </svg>
          <div
            v-for="{ nodeId, name, top, height } in layout.nodes"
            :key="nodeId"
            class="node"
            :style="{ top: `${top}px`, height: `${height}px` }"
          >
            <h3><Name :text="name" /></h3>
          </div>
          <component
            :is="kind === 'nic' ? 'button' : 'div'"
            v-for="{ key, kind, name, detail, links, hasCarrier, x, y, width } in layout.boxes"
            :key="key"
            class="box"
            :class="[kind, { dead: !hasCarrier, lit: selectedLink !== null && !isDim(links) }]"
            :style="{ left: `${x}px`, top: `${y}px`, width: `${width}px`, ...colorOf(links) }"
            :title="kind === 'nic' ? `${name}, ${detail}. Click to simulate its failure.` : `${name}, ${detail}`"
            :aria-pressed="kind === 'nic' ? isFailed(key) : undefined"
            :data-part="key"
            @click="kind === 'nic' && togglePart(key)"
          >
            <span class="name truncate">{{ name }}</span>
            <span class="detail truncate">{{ detail }}</span>
          </component>
          <span
            v-for="({ label, labelX, x, y }, index) in layout.ports"
            :key="index"
            class="port truncate"
            :class="{ unknown: x === null }"
            :style="{ left: `${labelX}px`, top: `${y}px` }"
            :title="label"
            >{{ label }}</span
          >
        </div>
      </div>
    </div>
    <p class="hint faint small-text">
      Click a NIC or a switch to simulate its failure.
      {{
        lacksLldp ? 'Switches are known only on nodes that run lldpd.' : 'The connections between switches are unknown.'
      }}
    </p>
  </section>
</template>

<style scoped>
.cabling {
  height: 100%;
  min-height: 420px;
}

.scroller {
  display: flex;
  padding: 0 var(--gap-4);
  overflow: auto;
  outline-offset: -2px;
}

.sheet {
  flex: none;
  margin: auto;
}

.head {
  position: sticky;
  z-index: 1;
  top: 0;
  height: 44px;
  background: var(--ground);
}

.drawing {
  position: relative;
}

.drawing > *,
.switch {
  position: absolute;
}

svg path {
  fill: none;
  stroke: var(--link, var(--text-muted));
  stroke-width: 2;
}

svg .bus {
  stroke: var(--line-strong);
  stroke-width: 6;
  stroke-linecap: round;
}

circle {
  fill: var(--link, var(--text-muted));
  stroke: var(--ground);
  stroke-width: 2;
}

svg .wire.down {
  stroke-dasharray: 1 6;
  stroke-linecap: round;
}

svg .bus.down {
  stroke: var(--bad-line);
  stroke-dasharray: 2 12;
}

svg .unknown {
  stroke: var(--line-control);
  stroke-width: 1;
  stroke-dasharray: 3 4;
}

.dim {
  opacity: 0.25;
}

.node {
  display: flex;
  align-items: center;
  width: 100%;
  pointer-events: none;
}

.node + .node {
  border-top: 1px solid var(--line);
}

h3 {
  display: flex;
  width: 70px;
  color: var(--text);
  font: var(--type-m);
  font-weight: 600;
  pointer-events: auto;
}

.box,
.switch {
  padding: 0 var(--gap-2);
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-2);
  background: var(--surface-raised);
  font: var(--type-xs);
  text-align: left;
}

.switch {
  bottom: 0;
  max-width: 92px;
  height: 30px;
  font-weight: 600;
  translate: -50%;
}

.box {
  display: grid;
  align-content: center;
  height: 38px;
  translate: 0 -50%;
}

button {
  cursor: pointer;
}

button:hover {
  border-color: var(--accent);
}

.name {
  font-weight: 600;
}

.detail {
  color: var(--text-muted);
}

.address {
  border-left: 3px solid var(--link, var(--text-muted));
}

.lit {
  border-color: var(--link, var(--text-muted));
}

.box.unknown {
  border-style: dashed;
  background: var(--ground);
  color: var(--text-muted);
}

.dead {
  border: 1px dashed var(--bad);
}

.dead .detail {
  color: var(--bad);
}

[aria-pressed='true'] {
  border: 1px dashed var(--bad);
  background: var(--bad-soft);
  text-decoration: line-through;
}

.port {
  max-width: 80px;
  color: var(--text-muted);
  font: var(--type-xs);
  translate: 0 -100%;
}

.port.unknown {
  max-width: none;
  color: var(--text-faint);
  translate: 0 -50%;
}

.hint {
  flex: none;
  padding: var(--gap-2) var(--gap-5);
}
</style>
