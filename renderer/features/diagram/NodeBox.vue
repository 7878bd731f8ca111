<script setup lang="ts">
import { CircleAlert, CircleX, Power, TriangleAlert } from '@lucide/vue';
import { computed } from 'vue';
import { count } from '../../shared/words/time.ts';
import ChangeTag from './ChangeTag.vue';
import { namePartition, type NodeState } from './parts.ts';
import LinkNumber from './LinkNumber.vue';
import NodeAlarm from './NodeAlarm.vue';

/** A node of the diagram: a card with addresses, or without any a chip with only the name. */
const {
  node,
  rows = null,
  more = 0,
  lines = 0,
} = defineProps<{
  node: NodeState;
  /** The name as it fits. */
  name: string;
  rows?: readonly { readonly link: number; readonly address: string; readonly isActive: boolean }[] | null;
  /** The number of addresses for which the card has no room. */
  more?: number;
  /** The number of lines for the default slot. */
  lines?: number;
  selected: boolean;
  isTabStop: boolean;
}>();
const emit = defineEmits<{ pick: [key: string, event: MouseEvent] }>();
defineSlots<{ default?(): unknown; corner?(): unknown }>();

const isChip = computed(() => rows === null);
const isDown = computed(() => node.status === 'offline' || node.status === 'failed');
/** It runs, but in a partition without quorum or in a split brain. */
const isApart = computed(() => node.partition?.isSound === false);
const hasLinkFault = computed(() => node.linksDown.length + (node.linksSuspect?.length ?? 0) > 0);
const isDegraded = computed(() => hasLinkFault.value || node.problem !== null);
/** A file and a log have no states of ports. */
const works = (link: number): boolean =>
  node.linksUp?.includes(link) ?? (!isDown.value && node.status !== 'off' && !node.linksDown.includes(link));
/** Most nodes have one vote, so a chip shows only the exceptions. */
const badge = computed(() => {
  const { mark, status, votes, votesBefore } = node;
  if (mark === 'removed') return null;
  if (status === 'failed') return isChip.value ? '×' : status;
  if (node.partition !== undefined) return `${isChip.value ? '' : 'Partition '}${namePartition(node.partition.index)}`;
  if (isChip.value) return isDown.value ? '×' : isDegraded.value ? '!' : votes === 1 ? null : String(votes);
  if (node.badge !== undefined) return node.badge;
  if (isDown.value) return status;
  return `${votesBefore === null ? '' : `${votesBefore} → `}${count(votes, 'vote')}`;
});
</script>

<template>
  <li
    class="node-box"
    :class="{ chip: isChip, alarmed: node.alarm !== undefined, marked: node.isMarked, apart: isApart }"
    :data-part="node.key"
    :data-status="node.status"
    v-bind="node.attributes"
    @click="emit('pick', node.key, $event)"
  >
    <button
      type="button"
      class="face"
      :class="[node.status, node.problem, { removed: node.mark === 'removed', degraded: hasLinkFault }]"
      :aria-pressed="selected || node.status === 'failed'"
      :aria-description="node.details"
      :tabindex="isTabStop ? 0 : -1"
      :title="node.details"
    >
      <span v-if="rows === null" class="name truncate">{{ name }}</span>
      <template v-else>
        <span class="heading">
          <span v-if="node.status === 'online'" class="dot" role="img" aria-label="online"></span>
          <CircleX v-else-if="node.status === 'offline'" class="icon-14 cross" aria-hidden="true" />
          <Power v-else-if="node.status === 'off'" class="icon-14" aria-label="off" />
          <span class="name truncate">{{ name }}</span>
          <span v-if="node.role" class="role truncate" :title="node.role">{{ node.role }}</span>
          <CircleAlert v-if="node.problem === 'error'" class="icon-12 sign" aria-label="has an error" />
          <TriangleAlert v-else-if="node.problem === 'warning'" class="icon-12 sign" aria-label="has a warning" />
        </span>
        <span v-for="{ link, address, isActive } in rows" :key="link" class="address" :data-field="`link ${link}`">
          <LinkNumber :link="link" :is-active="isActive && works(link)" :is-down="node.linksDown.includes(link)" />
          <span class="truncate" :class="{ lost: node.linksDown.includes(link) }">{{ address || 'no address' }}</span>
          <span v-if="more > 0" class="more">+{{ more }}</span>
        </span>
        <span v-if="lines > 0" class="state stack-0" :style="{ '--lines': lines }"><slot /></span>
      </template>
    </button>
    <slot v-if="!isChip" name="corner" />
    <NodeAlarm v-if="node.alarm !== undefined" :alarm="node.alarm" />
    <!-- On a card the old and the new votes take the room of the tag, and say more. -->
    <ChangeTag
      v-if="node.mark !== null && (isChip || node.votesBefore === null)"
      class="tag"
      :mark="node.mark"
      :brief="isChip"
    />
    <span
      v-if="badge !== null"
      class="badge"
      data-field="votes"
      :class="{ changed: node.votesBefore !== null, down: isDown }"
      aria-hidden="true"
      >{{ badge }}</span
    >
  </li>
</template>

<style scoped>
.node-box {
  position: relative;
}

.face {
  display: grid;
  grid-template-columns: repeat(var(--columns, 1), minmax(0, 1fr));
  align-content: center;
  column-gap: var(--gap-2);
  width: 100%;
  height: 100%;
  padding: 0 10px;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-3);
  background: var(--surface-raised);
  box-shadow: var(--shadow-1);
  text-align: left;
  cursor: pointer;
}

.chip .face {
  padding: 0 2px;
  border-radius: var(--radius-2);
  box-shadow: none;
  font: var(--type-xs);
  text-align: center;
}

.face:hover {
  border-color: var(--line-control);
}

.heading,
.address {
  display: flex;
  align-items: center;
  gap: 6px;
}

.heading {
  grid-column: 1 / -1;
  margin-bottom: 2px;
  font-weight: 600;
}

.dot {
  flex: none;
  width: 8px;
  height: 8px;
  margin: 0 3px;
  border-radius: 50%;
  background: var(--good);
}

.apart .dot {
  background: var(--bad);
}

.address {
  color: var(--text-muted);
  font: 11px/16px var(--font-mono);
}

.state {
  grid-column: 1 / -1;
  justify-content: end;
  height: calc(var(--lines) * 21px);
  color: var(--text-muted);
  font: var(--type-xs);
}

/* On a narrow card, truncate the role before the node name. */
.role {
  flex: 0 1000 auto;
  padding: 0 5px;
  border-radius: var(--radius-1);
  background: var(--accent-soft);
  color: var(--accent);
  font: var(--type-xs);
  font-weight: 600;
}

.cross {
  color: var(--bad);
}

.more {
  margin-left: auto;
  color: var(--text-faint);
}

.lost {
  color: var(--bad);
  text-decoration: line-through;
}

.chip:where(:not(.apart)) .online {
  border-color: var(--good-line);
  background: var(--good-soft);
}

.chip.apart .online {
  border-color: var(--bad);
  background: var(--bad-soft);
}

.node-box .warning,
.node-box .degraded {
  border-color: var(--warn);
}

.chip .degraded {
  border-style: dashed;
  background: var(--warn-soft);
}

.warning .sign {
  color: var(--warn);
}

.error .sign {
  color: var(--bad);
}

.node-box .error {
  border-color: var(--bad);
}

.node-box .face[aria-pressed='true']:not(.failed) {
  border-color: var(--accent);
  box-shadow: 0 0 0 1px var(--accent);
}

.node-box .face:is(.offline, .failed) {
  border: 1px dashed var(--bad);
  background: var(--bad-soft);
  box-shadow: none;
}

.face.off {
  border-style: dashed;
  background: var(--ground);
  box-shadow: none;
  color: var(--text-muted);
}

.node-box .face.removed {
  border: 1px dashed var(--changed);
  background: var(--ground);
  box-shadow: none;
}

.node-box.alarmed .face {
  border: 1px solid var(--bad-fill);
  box-shadow: 0 0 0 1px var(--bad-fill);
}

/* The area of its partition is a halo already. */
.node-box.marked.apart .face:not([aria-pressed='true']) {
  border-color: var(--bad);
  box-shadow: 0 0 0 1px var(--bad);
}

.node-box.marked:not(.apart) .face:not([aria-pressed='true']) {
  box-shadow: 0 0 0 5px color-mix(in oklab, var(--halo, var(--bad)) 28%, transparent);
}

.face.warning {
  --halo: var(--warn);
}

:is(.failed, .removed) .name {
  text-decoration: line-through;
}

.tag {
  position: absolute;
  top: -9px;
  left: 5px;
}

.badge {
  position: absolute;
  top: -10px;
  right: 5px;
  padding: 0 6px;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-full);
  background: var(--surface);
  color: var(--text-muted);
  font: var(--type-xs);
  white-space: nowrap;
  cursor: pointer;
}

.chip .tag {
  z-index: 1;
  top: -7px;
  left: -5px;
}

.chip .badge {
  z-index: 1;
  top: -8px;
  right: -5px;
  padding: 0 3px;
  line-height: 12px;
}

.badge.changed {
  border-color: var(--changed);
  color: var(--changed);
  font-weight: 600;
}

.badge.down {
  border-color: var(--bad);
  color: var(--bad);
  font-weight: 600;
}
</style>
