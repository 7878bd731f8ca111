<script setup lang="ts">
import { computed } from 'vue';
import { listAddresses, listNames, type CardNode } from './card-styles.ts';
import type { LinkState, NodeState } from './parts.ts';
import LinkNumber from './LinkNumber.vue';
import { useNodeFocus } from './node-focus.ts';
import NodeBox from './NodeBox.vue';

/** Every address of every node, with one column for each link. It also replaces a diagram that has no room. */
const { nodes, contents, links, width } = defineProps<{
  nodes: readonly NodeState[];
  /** The names and addresses of `nodes`. */
  contents: readonly CardNode[];
  links: readonly LinkState[];
  /** The keys of the highlighted parts. */
  lit: readonly string[];
  width: number;
}>();
const emit = defineEmits<{ pick: [key: string, event: MouseEvent] }>();

const NAME_LENGTH = 20;
const CHARACTER_WIDTH = 6.7;

const { tabStop, listeners } = useNodeFocus(() => nodes);
const names = computed(() => listNames(contents, NAME_LENGTH));
/** An IPv4 address is never shortened: the table scrolls instead. */
const maxLength = computed(() => Math.max(15, (width - 200) / links.length / CHARACTER_WIDTH - 2));
const columns = computed(() => links.map(({ link }) => listAddresses(contents, link, maxLength.value)));
const fullAddress = (place: number, link: number): string | undefined =>
  contents[place]?.addresses.find((entry) => entry.link === link)?.address;
</script>

<template>
  <div class="scroller fills-down" data-testid="draft-table" v-on="listeners">
    <table>
      <thead>
        <tr>
          <th scope="col">Node</th>
          <th v-for="{ key, link, role, fault } in links" :key="key" scope="col">
            <span class="row-1">
              Link <LinkNumber :link="link" :is-active="role.endsWith('active')" :is-down="fault !== null" />
            </span>
          </th>
        </tr>
      </thead>
      <tbody>
        <tr v-for="(node, place) in nodes" :key="node.key" :data-row="node.key">
          <th scope="row">
            <ul>
              <NodeBox
                :node="node"
                :name="names[place] ?? node.label"
                :selected="lit.includes(node.key)"
                :is-tab-stop="node.key === tabStop"
                @pick="(key, event) => emit('pick', key, event)"
              />
            </ul>
          </th>
          <td
            v-for="({ key, link }, index) in links"
            :key="key"
            :class="{ lost: node.linksDown.includes(link) }"
            :title="fullAddress(place, link)"
            :data-field="key"
          >
            {{ columns[index]?.[place] || 'no address' }}{{ node.linksDown.includes(link) ? ' down' : '' }}
          </td>
        </tr>
      </tbody>
    </table>
  </div>
</template>

<style scoped>
.scroller {
  margin: 0 var(--gap-5) var(--gap-2);
  overflow: auto;
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  scroll-padding-top: 36px;
}

table {
  min-width: 100%;
  border-spacing: 0;
  white-space: nowrap;
}

th,
td {
  height: 30px;
  padding: 0 var(--gap-2);
  text-align: left;
}

th {
  position: sticky;
  background: var(--ground);
  font: var(--type-s);
}

th:first-child {
  left: 0;
  width: 1px;
}

thead th {
  top: 0;
  z-index: 2;
  border-bottom: 1px solid var(--line);
  background: var(--surface);
  color: var(--text-muted);
}

thead th:first-child {
  z-index: 3;
}

td {
  color: var(--text-muted);
  font: 11px/16px var(--font-mono);
}

.node-box {
  height: 24px;
}

.scroller .node-box :deep(button) {
  padding: 0 var(--gap-2);
}

.lost {
  color: var(--warn);
  font-weight: 600;
}
</style>
