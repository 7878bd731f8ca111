<script setup lang="ts">
import { Plus } from '@lucide/vue';
import { computed } from 'vue';
import type { ClusterView } from '../../electron/host/api.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { describeLinkFault } from '../words/member-links.ts';
import Button from '../ui/Button.vue';
import Name from '../ui/Name.vue';
import { linksOf, newLink } from './choices.ts';

/** The name of the cluster and the addresses of its links, and the way to change them. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const dialogs = useDialogs();

const isBusy = computed(() => cluster.writability !== 'writable' || cluster.apply !== null);
const created = computed(() => newLink(cluster));
const links = computed(() =>
  linksOf(cluster).map((link) => {
    const all = cluster.members.flatMap(({ addresses }) => addresses.filter((one) => one.link === link));
    const [first, ...more] = all.map(({ address }) => address);
    const fault = describeLinkFault(cluster.members, link);
    return { link, fault, words: more.length === 0 ? first : `${first} … ${more.at(-1)}` };
  }),
);
</script>

<template>
  <section class="side-section" aria-label="Name and links">
    <h3 class="title-m">Name and links</h3>
    <p class="line">
      <span class="about">
        <Name :text="cluster.name" />
        <span class="muted words">Cluster name</span>
      </span>
      <Button
        size="s"
        variant="ghost"
        :disabled="isBusy"
        data-testid="rename-cluster"
        @click="dialogs.open({ kind: 'rename', clusterId: cluster.id, nodeId: null })"
      >
        Rename
      </Button>
    </p>
    <p v-for="{ link, words, fault } in links" :key="link" class="line">
      <span class="about">
        <span>Link {{ link }}<span v-if="fault !== null" class="down"> · {{ fault }}</span></span>
        <span class="muted words truncate">{{ words }}</span>
      </span>
      <Button
        size="s"
        variant="ghost"
        :disabled="isBusy"
        :data-testid="`change-link-${link}`"
        @click="dialogs.open({ kind: 'addresses', clusterId: cluster.id, link })"
      >
        Change
      </Button>
    </p>
    <Button
      v-if="created !== null"
      size="s"
      variant="ghost"
      :icon="Plus"
      :disabled="isBusy"
      class="add"
      data-testid="add-link-to-ring"
      @click="dialogs.open({ kind: 'addresses', clusterId: cluster.id, link: null })"
    >
      Add link
    </Button>
  </section>
</template>

<style scoped>
.line {
  display: flex;
  align-items: center;
  justify-content: space-between;
  gap: var(--gap-2);
  margin-top: var(--gap-2);
}

.add {
  margin: var(--gap-1) 0 0 -10px;
}

.about {
  min-width: 0;
}

.about > span {
  display: block;
}

.words {
  font: var(--type-s);
}

.down {
  color: var(--warn);
}
</style>
