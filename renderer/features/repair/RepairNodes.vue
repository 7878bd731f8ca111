<script setup lang="ts">
import { Info } from '@lucide/vue';
import { computed } from 'vue';
import type { FileComparison, NodeComparison } from '../../../electron/host/api.ts';
import Badge from '../../shared/ui/Badge.vue';
import Fold from '../../shared/ui/Fold.vue';
import type { Tone } from '../../shared/words/host-words.ts';

/** Compares each node's copies of corosync.conf with the proposed file. */
const { nodes } = defineProps<{ nodes: readonly NodeComparison[] }>();

const NODE_STATES: Readonly<Record<NodeComparison['state'], { text: string; tone: Tone }>> = {
  quorate: { text: 'Quorate', tone: 'good' },
  'no-quorum': { text: 'No quorum', tone: 'bad' },
  stopped: { text: 'Stopped', tone: 'bad' },
  unreachable: { text: 'Unreachable', tone: 'warn' },
  'not-a-member': { text: 'Not a member', tone: 'quiet' },
};
const FILE_STATES: Readonly<Record<FileComparison['state'], string>> = {
  same: 'As proposed',
  different: 'Different',
  invalid: 'Invalid',
  empty: 'Empty',
  missing: 'Missing',
};
const COPIES = [
  { key: 'disk', label: 'On disk' },
  { key: 'shared', label: 'In /etc/pve' },
  { key: 'running', label: 'Running' },
] as const;

const columns = computed(() => COPIES.filter(({ key }) => key !== 'shared' || nodes.some(({ shared }) => shared)));

/** Copies with the same differences share one list. */
const differences = computed(() => {
  const copies = COPIES.flatMap(({ key, label }) =>
    nodes.flatMap(({ name, [key]: copy }) => (copy?.differences.length ? { label, name, copy } : [])),
  );
  return [...Map.groupBy(copies, ({ copy }) => copy.differences.join('\n'))].map(([lines, same]) => ({
    lines,
    title: same[0]?.copy.state === 'invalid' ? 'Errors' : 'Changes made by the proposed file',
    places: [...Map.groupBy(same, ({ label }) => label)]
      .map(([label, some]) => `${label}: ${some.map(({ name }) => name).join(', ')}`)
      .join(' · '),
  }));
});
const inspected = computed(() => nodes.filter(({ facts }) => facts.length > 0));
</script>

<template>
  <div class="stack">
    <table>
      <thead>
        <tr class="muted">
          <th scope="col">Node</th>
          <th scope="col">State</th>
          <th v-for="{ key, label } in columns" :key="key" scope="col">{{ label }}</th>
        </tr>
      </thead>
      <tbody>
        <tr v-for="node in nodes" :key="node.name" :data-testid="`repair-node-${node.name}`">
          <th scope="row" class="heading breaks">{{ node.name }}</th>
          <td><Badge :tone="NODE_STATES[node.state].tone">{{ NODE_STATES[node.state].text }}</Badge></td>
          <td v-for="(copy, index) in columns.map(({ key }) => node[key])" :key="index">
            <span v-if="copy === null" class="muted">–</span>
            <template v-else>
              <span :class="{ differs: copy.state !== 'same' }">{{ FILE_STATES[copy.state] }}</span>
              <span v-if="copy.version !== null" class="muted" title="config_version"> · v{{ copy.version }}</span>
            </template>
          </td>
        </tr>
      </tbody>
    </table>
    <section
      v-for="{ lines, places, title } in differences"
      :key="lines"
      class="stack-1"
      data-testid="repair-differences"
    >
      <h3 class="heading">{{ title }}</h3>
      <p class="muted small-text">{{ places }}</p>
      <p class="lines breaks">{{ lines }}</p>
    </section>
    <div>
      <Fold
        v-for="node in inspected"
        :key="node.name"
        :text="`Services, addresses and log of ${node.name}`"
        :icon="Info"
      >
        <dl class="facts">
          <template v-for="{ label, value } in node.facts" :key="label">
            <dt class="muted">{{ label }}</dt>
            <dd class="breaks">{{ value }}</dd>
          </template>
        </dl>
        <pre v-if="node.log.length > 0" class="lines log mono muted breaks">{{ node.log.join('\n') }}</pre>
      </Fold>
    </div>
  </div>
</template>

<style scoped>
table {
  width: 100%;
  border-collapse: collapse;
}

th,
td {
  padding: var(--gap-2) var(--gap-3) var(--gap-2) 0;
  border-bottom: 1px solid var(--line);
  font-weight: inherit;
  text-align: left;
}

.heading {
  font: inherit;
  font-weight: 600;
}

.differs {
  color: var(--warn);
}

.lines {
  white-space: pre-wrap;
}

.facts {
  display: grid;
  grid-template-columns: 150px 1fr;
  gap: var(--gap-1) var(--gap-3);
}

.facts,
.log {
  margin: 0 0 var(--gap-2) 26px;
}

.facts dd {
  margin: 0;
}
</style>
