<script setup lang="ts">
import { ArrowRightLeft, Disc3, EllipsisVertical, Link, Plus, Settings2, Trash2, Unlink } from '@lucide/vue';
import { computed } from 'vue';
import type { GuestDetails, GuestView } from '../../../../electron/host/api.ts';
import { onAsked } from '../../../shared/routing/route.ts';
import type { GuestQuestion } from '../../../shared/stores/dialog-kinds.ts';
import { useDialogs } from '../../../shared/stores/dialogs.ts';
import { useToasts } from '../../../shared/stores/toasts.ts';
import IconButton from '../../../shared/ui/IconButton.vue';
import Menu, { type MenuEntry } from '../../../shared/ui/Menu.vue';
import GuardedButton from '../../../shared/ui/GuardedButton.vue';
import { ejection, freeSlot } from '../hardware/devices.ts';
import type { GuestPlace } from '../place.ts';
import { sendRequest } from '../request.ts';
import type { Action } from '../guest-obstacles.ts';
import { whyNot } from '../why-not.ts';
import Item from './Item.vue';
import Part from './Part.vue';
import { cardWords, diskWords } from './detail-words.ts';

/** The disks and the network cards of a guest, and all that changes them. */
const { details, guest, place } = defineProps<{ place: GuestPlace; guest: GuestView; details: GuestDetails }>();
const dialogs = useDialogs();
const toasts = useToasts();
const canEdit = computed(() => place.capabilities.editGuests);
const hardware = computed(() => details.hardware ?? {});
const why = (action: Action, slot = ''): string | null => whyNot(place, guest, action, slot);
const whyNoCard = computed(
  () =>
    why('hardware') ??
    (freeSlot(hardware.value, 'net') === null
      ? 'This guest has the maximum number of network interfaces. Remove one first.'
      : null),
);
const waits = (slot: string): boolean =>
  details.pending.some(({ key }) => key === slot || key === slot.replace('net', 'ipconfig'));

const open = (ask: GuestQuestion): void => dialogs.open({ kind: 'guests', clusterId: place.id, ask });
const ask = (kind: 'disk' | 'card' | 'remove-device' | 'convert-disk', slot: string | null): void =>
  open({ kind, guest, hardware: hardware.value, slot });
onAsked('add-disk', () => ask('disk', null));
onAsked(
  'add-card',
  () => ask('card', null),
  () => whyNoCard.value === null,
);

type Entry = Extract<MenuEntry, { readonly kind: 'item' }>;
function entry(action: Action, slot: string, look: Pick<Entry, 'danger' | 'icon' | 'run' | 'text'>): Entry {
  const reason = why(action, slot);
  return { kind: 'item', ...look, ...(reason !== null && { disabled: true, why: reason }) };
}

function diskEntries({ slot, use, volume }: GuestDetails['disks'][number]): Entry[] {
  const remove = (): void => ask('remove-device', slot);
  const eject = (): void =>
    void toasts.attempt('Could not eject the disc', () =>
      sendRequest(place.id, ejection({ guest, slot, hardware: hardware.value })),
    );
  if (use === 'cdrom') return [entry('hardware', slot, { text: 'Eject the disc', icon: Disc3, run: eject })];
  if (use === 'unused')
    return [
      entry('hardware', slot, { text: 'Attach…', icon: Link, run: () => ask('disk', slot) }),
      entry('remove', slot, { text: 'Delete…', icon: Trash2, danger: true, run: remove }),
    ];
  if (use !== 'disk' || slot === 'rootfs') return [];
  const converts = guest.kind === 'vm' && !guest.isTemplate && /^[^/].*\.(?:raw|vmdk)$/.test(volume);
  const convert = { text: 'Convert to qcow2…', icon: ArrowRightLeft, run: () => ask('convert-disk', slot) };
  return [
    entry('hardware', slot, { text: 'Edit…', icon: Settings2, run: () => ask('disk', slot) }),
    ...(converts ? [entry('convert', slot, convert)] : []),
    entry('remove', slot, { text: 'Detach…', icon: Unlink, danger: true, run: remove }),
  ];
}

const cardEntries = (slot: string): Entry[] => [
  entry('hardware', slot, { text: 'Remove…', icon: Trash2, danger: true, run: () => ask('remove-device', slot) }),
];
</script>

<template>
  <Part title="Disks">
    <template v-if="canEdit" #action>
      <GuardedButton size="s" :icon="Plus" :why="why('hardware')" @click="ask('disk', null)">Add a disk…</GuardedButton>
    </template>
    <Item
      v-for="disk in details.disks"
      :key="disk.slot"
      :name="disk.slot"
      :note="disk.volume"
      :waits="waits(disk.slot)"
    >
      {{ diskWords(disk) }}
      <template v-if="canEdit" #action>
        <GuardedButton
          v-if="disk.use === 'disk' && disk.size !== null"
          size="s"
          variant="ghost"
          :why="why('resize', disk.slot)"
          @click="open({ kind: 'resize', guest, slot: disk.slot })"
        >
          Resize…
        </GuardedButton>
        <Menu v-if="diskEntries(disk).length > 0" :entries="() => diskEntries(disk)">
          <IconButton :label="`Actions for ${disk.slot}`" :icon="EllipsisVertical" />
        </Menu>
      </template>
    </Item>
    <p v-if="details.disks.length === 0" class="muted">No disks.</p>
  </Part>
  <Part title="Network interfaces">
    <template v-if="canEdit" #action>
      <GuardedButton size="s" :icon="Plus" :why="whyNoCard" @click="ask('card', null)">Add an interface…</GuardedButton>
    </template>
    <Item v-for="card in details.cards" :key="card.slot" :name="card.slot" :note="card.mac" :waits="waits(card.slot)">
      {{ cardWords(card) }}
      <template v-if="canEdit" #action>
        <GuardedButton size="s" variant="ghost" :why="why('hardware')" @click="ask('card', card.slot)"
          >Edit…</GuardedButton
        >
        <Menu :entries="() => cardEntries(card.slot)">
          <IconButton :label="`Actions for ${card.slot}`" :icon="EllipsisVertical" />
        </Menu>
      </template>
    </Item>
    <p v-if="details.cards.length === 0" class="muted">No network interfaces.</p>
  </Part>
</template>
