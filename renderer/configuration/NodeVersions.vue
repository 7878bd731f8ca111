<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../electron/host/api.ts';
import { linksOf } from '../addresses/choices.ts';
import { useDialogs } from '../stores/dialogs.ts';
import Button from '../ui/Button.vue';
import NameWithState from '../ui/NameWithState.vue';

/** The config_version that each node has on disk, and the one its engine runs. Below: the way to change their addresses. */
const { cluster, version, readOnly, changed } = defineProps<{
  cluster: ClusterView;
  /** The version in /etc/pve. */
  version: number | null;
  readOnly: boolean;
  /** The file has edits that are not applied. */
  changed: boolean;
}>();
const dialogs = useDialogs();

const rows = computed(() =>
  cluster.members.map((member) => {
    const { diskVersion, runningVersion } = member;
    const known = diskVersion !== null || runningVersion !== null;
    const current = version !== null && diskVersion === version && runningVersion === version;
    const words = !known
      ? member.state === 'absent'
        ? 'Not in the ring'
        : member.hostId === null
          ? 'Not asked'
          : 'Unreachable'
      : diskVersion === runningVersion
        ? `Version ${runningVersion ?? '?'}`
        : `Version ${runningVersion ?? '?'}, on disk ${diskVersion ?? '?'}`;
    return { member, words, tone: current ? ('good' as const) : known ? ('warn' as const) : ('quiet' as const) };
  }),
);
</script>

<template>
  <ul class="stack-2">
    <li v-for="{ member, words, tone } in rows" :key="member.nodeId" :data-testid="`node-version-${member.name}`">
      <NameWithState :name="member.name" :state="words" :tone="tone" />
    </li>
  </ul>
  <Button
    v-if="cluster.capabilities.changeLive"
    size="s"
    class="addresses"
    :disabled="readOnly || changed"
    :title="changed ? 'Apply or discard your edit first.' : 'While the cluster runs'"
    data-testid="open-addresses"
    @click="dialogs.open({ kind: 'addresses', clusterId: cluster.id, link: linksOf(cluster)[0] ?? 0 })"
  >
    Change addresses…
  </Button>
</template>

<style scoped>
.addresses {
  margin-top: var(--gap-3);
}
</style>
