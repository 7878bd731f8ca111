<script setup lang="ts">
import { Trash2 } from '@lucide/vue';
import { computed } from 'vue';
import type { GuestView } from '../../../electron/host/api.ts';
import { useDialogs, type GuestQuestion } from '../../stores/dialogs.ts';
import { useFleet } from '../../stores/fleet.ts';
import Badge from '../../ui/Badge.vue';
import Banner from '../../ui/Banner.vue';
import Button from '../../ui/Button.vue';
import IconButton from '../../ui/IconButton.vue';
import Loading from '../../ui/Loading.vue';
import { bytes, count } from '../../words/time.ts';
import { doingNow, runs, type GuestState } from '../../words/guest-facts.ts';
import type { GuestPlace } from '../place.ts';
import BackupsPart from './BackupsPart.vue';
import FirewallPart from './FirewallPart.vue';
import HaPart from './HaPart.vue';
import Item from './Item.vue';
import Part from './Part.vue';
import SshLine from './SshLine.vue';
import { cardWords, diskWords, snapshotWords } from './detail-words.ts';
import { useDetails } from './details.ts';

/** All that is known about one guest, a part for each subject. */
const { guest, place, state } = defineProps<{ place: GuestPlace; guest: GuestView; state: GuestState }>();
const dialogs = useDialogs();
const fleet = useFleet();
const EVERY_MS = 4_000;
/** Each answer of Proxmox VE takes its tool a second of a processor. */
const PROXMOX_EVERY_MS = 15_000;
/** An operation that has ended has changed something, and a scheduled backup locks the guest while it runs. */
const news = computed(() => `${guest.state} ${guest.lock} ${doingNow(fleet.operations, place.id).has(guest.vmid)}`);
const { details, error } = useDetails({
  placeId: place.id,
  everyMs: place.capabilities.listGuestsByNode ? EVERY_MS : PROXMOX_EVERY_MS,
  guest: () => guest,
  news: () => news.value,
});

const canChange = computed(
  () => place.capabilities.editGuests && place.writability !== 'read-only' && guest.state !== 'unknown',
);
const canSnapshot = computed(() => canChange.value && guest.kind === 'vm' && !guest.isTemplate);
const canResize = computed(() => canChange.value && !guest.isTemplate && (guest.kind === 'vm' || !runs(guest)));
const ask = (question: GuestQuestion): void => dialogs.open({ kind: 'guests', clusterId: place.id, ask: question });

const load = computed(() => (guest.cpu === null ? '' : `${Math.round(guest.cpu * 100)} % busy`));
const memory = computed(() => {
  // The list has the memory of the guest's file, which a running guest gets only at its next start.
  const inForce = Number(details.value?.pending.find(({ key }) => key === 'memory')?.now) * 1024 * 1024 || guest.memory;
  const used = guest.memoryUsed === null ? null : Math.min(guest.memoryUsed, inForce);
  return used === null ? bytes(inForce) : `${bytes(used)} of ${bytes(inForce)}`;
});

const WHY_NO_ADDRESS = {
  vm: 'No guest agent answers. It needs qemu-guest-agent in the guest, and the option agent: 1.',
  container: 'The container reports no address.',
};

const noAddress = computed(() => (runs(guest) ? WHY_NO_ADDRESS[guest.kind] : 'No address is known.'));

const ADDRESS_SOURCES = {
  'guest-agent': 'From the QEMU guest agent.',
  container: 'From the container.',
  arp: 'From the ARP table of its node. No guest agent answers.',
};

const ADDRESS_SETTINGS = {
  vm: 'From the settings of cloud-init. No guest agent answers.',
  container: 'From its settings. The container has not confirmed this.',
};

const source = computed(() => {
  const from = details.value?.addresses[0]?.source;
  return from === undefined ? '' : from === 'settings' ? ADDRESS_SETTINGS[guest.kind] : ADDRESS_SOURCES[from];
});
</script>

<template>
  <div class="parts" data-testid="guest-details">
    <Banner v-if="error !== null" class="wide" tone="warn">
      {{ details === null ? error : `These details are old. ${error}` }}
    </Banner>
    <Part title="State">
      <template v-if="canChange" #action>
        <Button size="s" variant="ghost" @click="ask({ kind: 'options', guest })">Change options…</Button>
      </template>
      <p class="row-2">
        <Badge :tone="state.tone" dot>{{ state.label }}</Badge>
        <span class="fills muted breaks">{{ state.words }}</span>
      </p>
      <Item :name="count(guest.cores, 'processor')">{{ load }}</Item>
      <Item name="Memory">{{ memory }}</Item>
      <p v-if="guest.linkedTo?.length" class="muted">
        It is a linked clone of template {{ guest.linkedTo.join(', ') }}.
      </p>
    </Part>
    <Loading v-if="details === null && error === null" />
    <template v-if="details !== null">
      <Part v-if="details.pending.length > 0" title="Changes that wait for a restart">
        <Item
          v-for="{ key, next, now } in details.pending"
          :key="key"
          :name="key"
          :note="now === null ? 'New' : `Until then: ${now}`"
          >{{ next ?? 'is removed' }}</Item
        >
      </Part>
      <Part v-if="!guest.isTemplate" title="Addresses">
        <Item v-for="{ address, card } in details.addresses" :key="`${address} ${card}`" :name="address">{{
          card
        }}</Item>
        <p v-if="details.addresses.length === 0" class="muted">{{ noAddress }}</p>
        <p v-else class="faint small-text">{{ source }}</p>
        <SshLine v-if="details.login !== null && runs(guest)" :login="details.login" />
      </Part>
      <Part title="Disks">
        <Item v-for="disk in details.disks" :key="disk.slot" :name="disk.slot" :note="disk.volume">
          {{ diskWords(disk) }}
          <template v-if="canResize && disk.use === 'disk' && disk.size !== null" #action>
            <Button size="s" variant="ghost" @click="ask({ kind: 'resize', guest, slot: disk.slot })">Enlarge…</Button>
          </template>
        </Item>
        <p v-if="details.disks.length === 0" class="muted">It has no disk.</p>
      </Part>
      <Part title="Network cards">
        <Item v-for="card in details.cards" :key="card.slot" :name="card.slot" :note="card.mac">{{
          cardWords(card)
        }}</Item>
        <p v-if="details.cards.length === 0" class="muted">It has no network card.</p>
      </Part>
      <Part v-if="details.snapshots.length > 0 || (guest.kind === 'vm' && !guest.isTemplate)" title="Snapshots">
        <template v-if="canSnapshot" #action>
          <Button size="s" @click="ask({ kind: 'snapshot', guest })">Take a snapshot…</Button>
        </template>
        <Item v-for="one in details.snapshots.toReversed()" :key="one.name" :name="one.name" :note="one.description">
          {{ snapshotWords(one, details.parentSnapshot) }}
          <template v-if="canSnapshot" #action>
            <Button
              v-if="one.isWhole"
              size="s"
              variant="ghost"
              @click="ask({ kind: 'rollback', guest, snapshot: one })"
            >
              Roll back…
            </Button>
            <IconButton
              :label="`Delete ${one.name}…`"
              :icon="Trash2"
              @click="ask({ kind: 'delete-snapshot', guest, snapshot: one })"
            />
          </template>
        </Item>
        <p v-if="details.snapshots.length === 0" class="muted">It has no snapshot.</p>
      </Part>
    </template>
    <template v-if="details !== null || error !== null">
      <BackupsPart :place="place" :guest="guest" :jobs="details?.jobs ?? null" :news="news" :can-change="canChange" />
      <HaPart v-if="!place.isHost && !guest.isTemplate" :cluster-id="place.id" :guest="guest" :can-change="canChange" />
    </template>
    <FirewallPart v-if="details !== null" :place="place" :vmid="guest.vmid" :details="details" />
  </div>
</template>

<style scoped>
.parts {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(min(340px, 100%), 1fr));
  align-content: start;
  gap: 0 var(--gap-6);
  padding: 0 var(--gap-6) var(--gap-6);
}

.wide {
  grid-column: 1 / -1;
  margin-top: var(--gap-4);
}
</style>
