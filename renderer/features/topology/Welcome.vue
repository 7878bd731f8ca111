<script setup lang="ts">
import { ChevronRight, FlaskConical, FolderOpen, Plug } from '@lucide/vue';
import { computed } from 'vue';
import { startDemo } from '../demo/demo-menu.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';

/** The first screen of an app without hosts. */
const fleet = useFleet();

const choices = computed(() => [
  {
    id: 'connect-cluster',
    icon: Plug,
    title: 'Connect to a cluster',
    text: 'Reach Proxmox VE or Pacemaker over SSH, in read-only mode if you like. Or build a new one from your servers.',
    run: () => useDialogs().open({ kind: 'add-host' }),
  },
  {
    id: 'try-file',
    icon: FolderOpen,
    title: 'Open a file or report',
    text: 'Review a corosync.conf, a pvereport, logs or a capture. This needs no access to the cluster.',
    run: () => useDialogs().open({ kind: 'capture' }),
  },
  ...(fleet.snapshot?.offersDemo === true && fleet.lab === null
    ? [
        {
          id: 'try-demo',
          icon: FlaskConical,
          title: 'Try the demo',
          text: 'Change, break and repair a simulated Proxmox VE cluster with HA.',
          run: startDemo,
        },
      ]
    : []),
]);
</script>

<template>
  <div class="welcome">
    <div class="column stack-3">
      <h2 class="heading">Welcome to Ringmaster</h2>
      <button
        v-for="{ id, icon, title, text, run } in choices"
        :key="id"
        type="button"
        class="choice row-3"
        :data-testid="id"
        @click="run()"
      >
        <span class="disc"><component :is="icon" class="icon-16" aria-hidden="true" /></span>
        <span class="stack-0 fills">
          <strong class="title-l">{{ title }}</strong>
          <span class="muted">{{ text }}</span>
        </span>
        <ChevronRight class="icon-16 faint" aria-hidden="true" />
      </button>
    </div>
  </div>
</template>

<style scoped>
.welcome {
  display: flex;
  padding: var(--gap-6);
  overflow-y: auto;
}

.column {
  width: 100%;
  max-width: 560px;
  margin: auto;
}

.heading {
  margin-bottom: var(--gap-2);
  font: var(--type-xxl);
  font-weight: 600;
}

.choice {
  padding: var(--gap-3) var(--gap-4);
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-3);
  background: var(--surface-raised);
  text-align: left;
  cursor: pointer;
}

.choice:hover {
  border-color: var(--accent);
}

.disc {
  display: grid;
  flex: none;
  place-items: center;
  width: 36px;
  height: 36px;
  border-radius: 50%;
  background: var(--accent-soft);
  color: var(--accent);
}

.choice:first-of-type .disc {
  background: var(--accent-fill);
  color: var(--on-fill);
}
</style>
