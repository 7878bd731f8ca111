<script setup lang="ts">
import {
  Cable,
  ChevronDown,
  FlaskConical,
  HeartPulse,
  KeyRound,
  LoaderCircle,
  Play,
  Power,
  Scissors,
} from '@lucide/vue';
import { computed, ref } from 'vue';
import type { LabView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Button from '../../shared/ui/Button.vue';
import Menu, { type MenuEntry } from '../../shared/ui/Menu.vue';
import { count } from '../../shared/words/time.ts';

const { lab } = defineProps<{ lab: LabView }>();
const toasts = useToasts();
const fleet = useFleet();
const busy = ref(0);

async function attempt(title: string, work: () => Promise<void>): Promise<void> {
  busy.value += 1;
  await toasts.attempt(title, work);
  busy.value -= 1;
}

type LabNode = LabView['nodes'][number];

const shownName = ({ name, hostId }: LabNode): string => fleet.host(hostId)?.host.name ?? name;

/** `npm run lab` goes on to use the first name of a node that was renamed. */
const withFirstName = (words: string, node: LabNode): string =>
  shownName(node) === node.name ? words : `${words}, ${node.name} in the lab`;

function powerEntry(node: LabNode): MenuEntry {
  const { name, state } = node;
  return state === 'running'
    ? {
        kind: 'item',
        text: `Kill ${shownName(node)}`,
        note: withFirstName('running', node),
        icon: Power,
        testId: `lab-kill-${name}`,
        run: () => void attempt(`Could not kill ${shownName(node)}`, () => backend.labKill(name)),
      }
    : {
        kind: 'item',
        text: `Start ${shownName(node)}`,
        note: withFirstName('stopped', node),
        icon: Play,
        testId: `lab-start-${name}`,
        run: () => void attempt(`Could not start ${shownName(node)}`, () => backend.labStart(name)),
      };
}

/** Only the demo can cut a single link. */
function linkEntries(): MenuEntry[] {
  const entries = lab.nodes.flatMap((node) =>
    (lab.demo?.links ?? [])
      .filter((link) => node.state === 'running' && !node.cut && node.cutLinks?.includes(link) !== true)
      .map((link): MenuEntry => ({
        kind: 'item',
        text: `Disconnect link ${link} of ${shownName(node)}`,
        icon: Cable,
        testId: `lab-cut-${node.name}-link-${link}`,
        run: () => void attempt('Could not disconnect the link', () => backend.labCutLink(node.name, link)),
      })),
  );
  return entries.length === 0
    ? []
    : [{ kind: 'line' }, { kind: 'label', text: 'Disconnect a single link' }, ...entries];
}

/** One failure that does not heal by itself, on the last node that is online. */
function repairEntries(): MenuEntry[] {
  const online = fleet.cluster?.members.filter(({ state }) => state === 'member') ?? [];
  const node = lab.nodes.findLast(({ hostId }) => online.some((member) => member.hostId === hostId));
  if (!lab.demo || node === undefined || online.length < 2) return [];
  return [
    { kind: 'line' },
    { kind: 'label', text: 'Configuration fault' },
    {
      kind: 'item',
      text: `Give ${shownName(node)} a wrong authkey`,
      icon: KeyRound,
      testId: 'lab-wrong-key',
      run: () => void attempt('Could not replace the authkey', () => backend.labReplaceKey(node.name)),
    },
  ];
}

function networkEntries(): MenuEntry[] {
  const whole = lab.nodes.filter(({ state, cut }) => state === 'running' && !cut);
  const cut = lab.nodes.filter((node) => node.cut);
  const links = lab.nodes.flatMap(({ cutLinks = [] }) => cutLinks);
  const heal: MenuEntry = {
    kind: 'item',
    text: 'Restore the network',
    note: `${[...cut.map(shownName), ...(links.length > 0 ? [count(links.length, 'link')] : [])].join(', ')} disconnected`,
    icon: HeartPulse,
    testId: 'lab-heal',
    run: () => void attempt('Could not restore the network', () => backend.labHeal()),
  };
  return [
    { kind: 'line' },
    { kind: 'label', text: 'Network' },
    ...(cut.length + links.length > 0 ? [heal] : []),
    ...whole.map((node): MenuEntry => ({
      kind: 'item',
      text: `Isolate ${shownName(node)}`,
      icon: Scissors,
      testId: `lab-cut-${node.name}`,
      run: () =>
        void attempt(`Could not isolate ${shownName(node)}`, () =>
          backend.labCut([...cut, node].map(({ name }) => name)),
        ),
    })),
  ];
}

const entries = computed<MenuEntry[]>(() => [
  { kind: 'label', text: lab.demo ? 'Simulated demo nodes' : 'Lab on this computer' },
  ...lab.nodes.map(powerEntry),
  ...repairEntries(),
  ...(lab.canCut ? networkEntries() : []),
  ...linkEntries(),
]);
</script>

<template>
  <Menu v-if="!lab.demo || fleet.cluster === null || fleet.cluster.simulated" :entries="entries">
    <Button :icon="FlaskConical" data-testid="lab-menu">
      Lab
      <LoaderCircle v-if="busy > 0" class="busy icon-14" aria-label="working" />
      <ChevronDown v-else class="icon-14" aria-hidden="true" />
    </Button>
  </Menu>
</template>

<style scoped>
.busy {
  animation: turn 0.9s linear infinite;
}
</style>
