<script setup lang="ts">
import { computed } from 'vue';
import { listed } from '../../agent/conf/named-node.ts';
import type { ClusterMember, ClusterView } from '../../electron/host/api.ts';

/** Says in one line which config_version the nodes run, and names those that differ. */
const { cluster, version } = defineProps<{
  cluster: ClusterView;
  /** The version in /etc/pve. */
  version: number | null;
}>();

const MAX_NAMES = 3;

function stateOf({ diskVersion, hostId, runningVersion, state }: ClusterMember): string {
  if (diskVersion === null && runningVersion === null)
    return state === 'absent' ? 'not in the ring' : hostId === null ? 'not asked' : 'unreachable';
  return `version ${runningVersion ?? '?'}${diskVersion === runningVersion ? '' : `, on disk ${diskVersion ?? '?'}`}`;
}

const summary = computed(() => {
  const current = `version ${version ?? '?'}`;
  const others = cluster.members.filter((member) => stateOf(member) !== current);
  if (others.length === 0) return { isOdd: false, words: `All nodes run ${current}.` };
  const sentences = [...new Set(others.map(stateOf))].map((state) => {
    const names = others.filter((member) => stateOf(member) === state).map(({ name }) => name);
    return `${names.length > MAX_NAMES ? `${names.length} nodes` : listed(names)}: ${state}.`;
  });
  const rest = others.length < cluster.members.length ? [`Others: ${current}.`] : [];
  return {
    isOdd: others.some((member) => stateOf(member).startsWith('version')),
    words: [...sentences, ...rest].join(' '),
  };
});
</script>

<template>
  <p
    class="truncate small-text"
    :class="summary.isOdd ? 'odd' : 'muted'"
    :title="summary.words"
    data-testid="node-versions"
  >
    {{ summary.words }}
  </p>
</template>

<style scoped>
.odd {
  color: var(--warn);
}
</style>
