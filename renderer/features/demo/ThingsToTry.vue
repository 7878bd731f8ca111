<script setup lang="ts">
import { Check, ListChecks } from '@lucide/vue';
import { PopoverContent, PopoverPortal, PopoverRoot, PopoverTrigger } from 'reka-ui';
import { computed, ref } from 'vue';
import type { DemoKind, DemoStep } from '../../../electron/host/api.ts';
import { goTo, type Screen } from '../../shared/routing/route.ts';
import Button from '../../shared/ui/Button.vue';
import { DEMO_NAMES, switchDemo } from './demo-menu.ts';
import { PROXMOX_TOUR, type TourStep } from './proxmox-tour.ts';

/** Names the next thing to try, and lists all of them on request. The back end ticks a step off when it has happened. */
const { clusterId, kind, tried } = defineProps<{ clusterId: string; kind: DemoKind; tried: readonly DemoStep[] }>();

const AGENT_TOUR: readonly TourStep[] = [
  {
    step: 'change',
    title: 'Change a setting',
    how: 'Under Configuration, increase the token timeout, then apply and keep the change.',
    screen: 'configuration',
  },
  { step: 'grow', title: 'Add a node', how: 'Under Topology, drag spare1 onto the diagram.', screen: 'topology' },
  {
    step: 'break',
    title: 'Lose quorum',
    how: 'In the Lab menu under Topology, kill two nodes. The cluster becomes read-only.',
    screen: 'topology',
  },
  { step: 'heal', title: 'Restore quorum', how: 'Start the nodes again. Their guests start too.', screen: 'topology' },
  { step: 'migrate', title: 'Migrate a guest', how: 'Under Guests, migrate web to another node.', screen: 'guests' },
  {
    step: 'firewall',
    title: 'Set up the firewall',
    how: 'Under Firewall, create the initial rules, apply them, and confirm the change.',
    screen: 'firewall',
  },
  {
    step: 'rolling',
    title: 'Reboot all nodes',
    how: 'Under Topology, click Update and start the rolling update. The guests keep running.',
    screen: 'topology',
  },
  { step: 'network', title: 'Test the network', how: 'Under Network, start a test.', screen: 'network' },
  {
    step: 'repair',
    title: 'Repair the cluster',
    how: 'In the Lab menu, give a node a wrong authkey. Then click Copy the key in the alarm.',
    screen: 'topology',
  },
];

const open = ref(false);
const steps = computed(() => (kind === 'proxmox' ? PROXMOX_TOUR : AGENT_TOUR));
const other = computed((): DemoKind => (kind === 'proxmox' ? 'agent' : 'proxmox'));
const doneCount = computed(() => steps.value.filter(({ step }) => tried.includes(step)).length);
const next = computed(() => steps.value.find(({ step }) => !tried.includes(step)) ?? null);

function show(screen: Screen): void {
  open.value = false;
  goTo({ screen, rest: '', cluster: clusterId });
}
</script>

<template>
  <p class="next fills truncate" data-testid="next-to-try">
    <template v-if="next !== null">
      <button type="button" class="title" @click="show(next.screen)">Next: {{ next.title }}.</button>
      <span class="muted" :title="next.how">{{ next.how }}</span>
    </template>
    <span v-else class="muted">You have completed the tour. Your own servers work the same way.</span>
  </p>
  <PopoverRoot v-model:open="open">
    <PopoverTrigger as-child>
      <Button size="s" :icon="ListChecks" data-testid="things-to-try">
        Things to try <span class="muted">{{ doneCount }} of {{ steps.length }}</span>
      </Button>
    </PopoverTrigger>
    <PopoverPortal>
      <PopoverContent as-child align="end" :side-offset="6" :collision-padding="8" aria-label="Things to try">
        <div class="things">
          <ol>
            <li v-for="({ how, screen, step, title }, index) in steps" :key="step">
              <button
                type="button"
                class="step"
                :data-testid="`try-${step}`"
                :data-done="tried.includes(step)"
                @click="show(screen)"
              >
                <span class="number">
                  <Check v-if="tried.includes(step)" class="icon-14" role="img" aria-label="Done" />
                  <template v-else>{{ index + 1 }}</template>
                </span>
                <strong>{{ title }}</strong>
                <span class="how muted small-text">{{ how }}</span>
              </button>
            </li>
          </ol>
          <p v-if="kind === 'agent'" class="past muted small-text">
            A node dropped out a few hours ago.
            <button type="button" class="title" @click="show('timeline')">The timeline shows the cause.</button>
          </p>
          <p class="past muted small-text">
            {{
              other === 'agent' ? 'The other demo also has a QDevice, logs and a firewall.' : 'The other demo has HA.'
            }}
            <button type="button" class="title" data-testid="switch-demo" @click="switchDemo(other)">
              Switch to the {{ DEMO_NAMES[other] }} demo.
            </button>
          </p>
        </div>
      </PopoverContent>
    </PopoverPortal>
  </PopoverRoot>
</template>

<style scoped>
button.title,
.step {
  border: 0;
  background: none;
  color: inherit;
  font: inherit;
  text-align: left;
  cursor: pointer;
}

button.title {
  margin-right: var(--gap-1);
  padding: 0;
  color: var(--text);
  text-decoration: underline;
  text-decoration-color: var(--accent);
  text-underline-offset: 3px;
}

.things {
  z-index: 50;
  width: min(380px, 92vw);
  padding: var(--gap-1);
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-3);
  background: var(--surface-raised);
  box-shadow: var(--shadow-3);
}

ol {
  margin: 0;
  padding: 0;
  list-style: none;
}

.step {
  display: grid;
  grid-template-columns: auto 1fr;
  gap: 0 var(--gap-3);
  width: 100%;
  padding: var(--gap-2) var(--gap-3);
  border-radius: var(--radius-2);
}

.step:hover {
  background: var(--surface-hover);
}

.number {
  display: grid;
  grid-row: span 2;
  place-items: center;
  width: 22px;
  height: 22px;
  border: 1px solid var(--line-control);
  border-radius: var(--radius-full);
  color: var(--text-muted);
  font-size: var(--type-xs);
}

[data-done='true'] .number {
  border-color: var(--accent-line);
  background: var(--accent-soft);
  color: var(--accent);
}

.past {
  margin-top: var(--gap-1);
  padding: var(--gap-2) var(--gap-3);
  border-top: 1px solid var(--line);
}
</style>
