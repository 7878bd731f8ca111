<script setup lang="ts">
import { computed } from 'vue';
import { listed } from '../../../agent/core/conf/named-node.ts';
import type { ClusterMember, ClusterView } from '../../../electron/host/api.ts';

/** Shows in one line which config_version the nodes run, and names those that differ. */
const { cluster, version } = defineProps<{
  cluster: ClusterView;
  /** The version in /etc/pve. */
  version: number | null;
}>();

const MAX_NAMES = 3;

const hasVersion = (member: ClusterMember): boolean => member.diskVersion !== null || member.runningVersion !== null;

function describeVersion(member: ClusterMember): string {
  const { diskVersion, hostId, runningVersion, state } = member;
  if (!hasVersion(member)) return state === 'absent' ? 'offline' : hostId === null ? 'not checked' : 'unreachable';
  // Corosync runs a file without a config_version as version 0.
  const isSame = (diskVersion ?? 0) === runningVersion;
  return `version ${runningVersion ?? '?'}${isSame ? '' : `, on disk ${diskVersion ?? '?'}`}`;
}

const summary = computed(() => {
  const current = `version ${version ?? 0}`;
  const others = cluster.members.filter((member) => describeVersion(member) !== current);
  if (others.length === 0)
    return { differs: false, text: version === null ? 'The file has no config_version.' : `All nodes run ${current}.` };
  const sentences = [...new Set(others.map(describeVersion))].map((state) => {
    const names = others.filter((member) => describeVersion(member) === state).map(({ name }) => name);
    return `${names.length > MAX_NAMES ? `${names.length} nodes` : listed(names)}: ${state}.`;
  });
  const rest = others.length < cluster.members.length ? [`Others: ${current}.`] : [];
  return {
    differs: others.some(hasVersion),
    text: [...sentences, ...rest].join(' '),
  };
});
</script>

<template>
  <p
    class="truncate small-text"
    :class="summary.differs ? 'differs' : 'muted'"
    :title="summary.text"
    data-testid="node-versions"
  >
    {{ summary.text }}
  </p>
</template>

<style scoped>
.differs {
  color: var(--warn);
}
</style>
