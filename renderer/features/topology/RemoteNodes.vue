<script setup lang="ts">
import { describeRemoteKind } from '../../../agent/core/health/topology/remote-nodes.ts';
import type { RemoteNode } from '../../../agent/core/health/topology/services.ts';

/** The remote and guest nodes of Pacemaker. They have no links and no votes, so they stand beside the ring. */
const { nodes } = defineProps<{ nodes: readonly RemoteNode[] }>();

const isDown = ({ state }: RemoteNode): boolean => state === 'offline' || state === 'unclean';
const describeContents = ({ resources, state }: RemoteNode): string =>
  [...(state === 'online' ? [] : [state]), ...resources.map(({ id }) => id)].join(', ') || 'no resources';
</script>

<template>
  <ul class="remote-nodes stack-1 small-text" aria-label="Remote and guest nodes" data-testid="remote-nodes">
    <li v-for="node in nodes" :key="node.name" class="node" :class="{ down: isDown(node) }">
      <p class="truncate"><strong>{{ node.name }}</strong> <span class="muted">{{ describeRemoteKind(node) }}</span></p>
      <p class="contents truncate" :title="describeContents(node)">{{ describeContents(node) }}</p>
    </li>
  </ul>
</template>

<style scoped>
.remote-nodes {
  position: absolute;
  top: var(--gap-3);
  right: var(--gap-4);
  max-width: min(200px, calc(50% - 130px));
  max-height: 30%;
  overflow-y: auto;
}

.node {
  padding: var(--gap-1) var(--gap-2);
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-2);
}

.down {
  background: var(--bad-soft);
}

.down .contents {
  color: var(--bad);
}
</style>
