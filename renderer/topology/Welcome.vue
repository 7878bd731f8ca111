<script setup lang="ts">
import { Camera, ChevronRight, FileCode2, FlaskConical, Plug, Server } from '@lucide/vue';
import { computed } from 'vue';
import SampleButtons from '../captures/SampleButtons.vue';
import { startDemo, startProxmoxDemo } from '../demo/demo-menu.ts';
import { goTo } from '../routing/route.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { useFleet } from '../stores/fleet.ts';
import Button from '../ui/Button.vue';

/** The first screen of an app without hosts. Most people have a cluster already, so building one comes last. */
const fleet = useFleet();
const addHost = (): void => useDialogs().open({ kind: 'add-host' });

const choices = computed(() => [
  {
    id: 'connect-cluster',
    icon: Plug,
    title: 'Connect to Proxmox VE or Pacemaker',
    text: 'Enter the SSH address of one node. Ringmaster finds the others, and needs no agent on them.',
    run: addHost,
  },
  ...(fleet.snapshot?.offersDemo === true && fleet.lab === null
    ? [
        {
          id: 'try-proxmox-demo',
          icon: Server,
          title: 'Try the Proxmox VE demo',
          text: 'Change, break and repair a simulated cluster with HA.',
          run: startProxmoxDemo,
        },
        {
          id: 'try-demo',
          icon: FlaskConical,
          title: 'Try the demo',
          text: 'Manage simulated nodes that run the Ringmaster agent.',
          run: startDemo,
        },
      ]
    : []),
  {
    id: 'review-without-access',
    icon: Camera,
    title: 'Review without access',
    text: 'Run a read-only script on each node, and open its output here.',
    run: () => useDialogs().open({ kind: 'capture' }),
  },
  {
    id: 'try-file',
    icon: FileCode2,
    title: 'Open a corosync.conf',
    text: 'Review or design a file on this computer, without access to a cluster.',
    run: () => goTo({ screen: 'configuration', rest: '' }),
  },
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
      <div class="row-2 wraps">
        <p class="fills muted">Or look at a recorded cluster:</p>
        <SampleButtons />
      </div>
      <div class="build row-3">
        <p class="fills muted">
          <strong>Build a new cluster.</strong> Add a Debian server, create a cluster on it, and drag more hosts onto
          the diagram.
        </p>
        <Button @click="addHost()">Add a host</Button>
      </div>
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

.build {
  margin-top: var(--gap-3);
  padding-top: var(--gap-4);
  border-top: 1px solid var(--line);
}

.build strong {
  color: var(--text);
}
</style>
