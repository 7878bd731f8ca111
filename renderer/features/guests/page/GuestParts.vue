<script setup lang="ts">
import { RotateCw, Trash2 } from '@lucide/vue';
import { computed } from 'vue';
import type { GuestView } from '../../../../electron/host/api.ts';
import type { GuestQuestion } from '../../../shared/stores/dialog-kinds.ts';
import { useDialogs } from '../../../shared/stores/dialogs.ts';
import { useFleet } from '../../../shared/stores/fleet.ts';
import Badge from '../../../shared/ui/Badge.vue';
import Banner from '../../../shared/ui/Banner.vue';
import IconButton from '../../../shared/ui/IconButton.vue';
import Loading from '../../../shared/ui/Loading.vue';
import { bytes, count } from '../../../shared/words/time.ts';
import { doingNow, runs, type GuestState } from '../../../shared/words/guest-facts.ts';
import GuardedButton from '../../../shared/ui/GuardedButton.vue';
import type { GuestPlace } from '../place.ts';
import { findObstacle, type Action } from '../guest-obstacles.ts';
import { whyNot } from '../why-not.ts';
import BackupsPart from './BackupsPart.vue';
import FirewallPart from './FirewallPart.vue';
import HaPart from './HaPart.vue';
import HardwareParts from './HardwareParts.vue';
import Item from './Item.vue';
import Part from './Part.vue';
import SshLine from './SshLine.vue';
import { pendingWords, snapshotWords } from './detail-words.ts';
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

const canEdit = computed(() => place.capabilities.editGuests);
const why = (action: Action): string | null => whyNot(place, guest, action);
/** The guest's own obstacle stands once, above all parts. The state tells this app's operations, and the bars above the page the cluster's obstacles. */
const whyNothing = computed(() => (canEdit.value && state.tone !== 'accent' ? findObstacle(guest, 'set') : null));
/** QEMU still writes to a disk that has left the guest's file, and the node refuses a snapshot without it (take-snapshot.ts). */
const lostDisk = computed(() =>
  details.value?.pending.find(({ key, now }) => {
    const isKept = details.value?.disks.some(({ use, volume }) => use === 'disk' && now?.includes(volume));
    return /^(?:scsi|virtio|sata|ide)[0-9]/.test(key) && now !== null && !now.includes('media=cdrom') && !isKept;
  }),
);
const whyNoSnapshot = computed(
  () =>
    why('snapshot') ??
    (lostDisk.value === undefined
      ? null
      : `The guest is still using the disk previously attached as ${lostDisk.value.key}. Reboot the guest first.`),
);
const ask = (question: GuestQuestion): void => dialogs.open({ kind: 'guests', clusterId: place.id, ask: question });

const formerly = (key: string) => details.value?.pending.find((one) => one.key === key);
const load = computed(() => (guest.cpu === null ? '' : `${Math.round(guest.cpu * 100)} % used`));
/** The list has the processors and the memory of the guest's file, which a running guest gets only at its next start. */
const processors = computed(() => {
  const cores = formerly('cores');
  const sockets = formerly('sockets');
  if (guest.sockets === undefined) return Number(cores?.now) || guest.cores;
  const perSocket = cores === undefined ? guest.cores / guest.sockets : Number(cores.now ?? 1);
  return perSocket * (sockets === undefined ? guest.sockets : Number(sockets.now ?? 1));
});
const memory = computed(() => {
  const inForce = Number(formerly('memory')?.now) * 1024 * 1024 || guest.memory;
  const used = guest.memoryUsed === null ? null : Math.min(guest.memoryUsed, inForce);
  return used === null ? bytes(inForce) : `${bytes(used)} of ${bytes(inForce)}`;
});

const WHY_NO_ADDRESS = {
  vm: 'The guest agent is not responding. Install qemu-guest-agent in the guest and set the option agent: 1.',
  container: 'The container reports no address.',
};

const noAddress = computed(() => (runs(guest) ? WHY_NO_ADDRESS[guest.kind] : 'No address is known.'));

const ADDRESS_SOURCES = {
  'guest-agent': 'From the QEMU guest agent.',
  container: 'From the container.',
  arp: 'From the node’s ARP table. The guest agent is not responding.',
};

const ADDRESS_SETTINGS = {
  vm: 'From the cloud-init settings. The guest agent is not responding.',
  container: 'From the container configuration. The container has not reported this address.',
};

const source = computed(() => {
  const from = details.value?.addresses[0]?.source;
  return from === undefined ? '' : from === 'settings' ? ADDRESS_SETTINGS[guest.kind] : ADDRESS_SOURCES[from];
});
</script>

<template>
  <div class="parts" data-testid="guest-details">
    <Banner v-if="error !== null" class="wide" tone="warn">
      {{ details === null ? error : `These details are outdated. ${error}` }}
    </Banner>
    <Banner v-if="whyNothing !== null" class="wide" tone="warn"
      >This guest cannot be changed right now. {{ whyNothing }}</Banner
    >
    <Part title="State">
      <template v-if="canEdit" #action>
        <GuardedButton size="s" variant="ghost" :why="why('set')" @click="ask({ kind: 'options', guest })"
          >Edit options…</GuardedButton
        >
      </template>
      <p class="row-2">
        <Badge :tone="state.tone" dot>{{ state.label }}</Badge>
        <span class="fills muted breaks">{{ state.words }}</span>
      </p>
      <p v-if="guest.linkedTo?.length" class="muted">Linked clone of template {{ guest.linkedTo.join(', ') }}.</p>
    </Part>
    <Part v-if="details !== null && details.pending.length > 0" title="Pending changes">
      <template v-if="runs(guest)" #action>
        <GuardedButton size="s" :icon="RotateCw" :why="why('reboot')" @click="ask({ kind: 'reboot', guests: [guest] })"
          >Reboot…</GuardedButton
        >
      </template>
      <Item v-for="{ name, note, text } in details.pending.map(pendingWords)" :key="name" :name="name" :note="note">{{
        text
      }}</Item>
      <p v-if="canEdit" class="faint small-text">Rebooting from inside the guest does not apply these changes.</p>
    </Part>
    <Part title="CPU and memory">
      <template v-if="canEdit" #action>
        <GuardedButton size="s" variant="ghost" :why="why('set')" @click="ask({ kind: 'resources', guest })"
          >Edit…</GuardedButton
        >
      </template>
      <Item :name="count(processors, 'processor')">{{ load }}</Item>
      <Item name="Memory">{{ memory }}</Item>
    </Part>
    <Loading v-if="details === null && error === null" />
    <template v-if="details !== null">
      <Part v-if="!guest.isTemplate" title="Addresses">
        <Item v-for="{ address, card } in details.addresses" :key="`${address} ${card}`" :name="address">{{
          card
        }}</Item>
        <p v-if="details.addresses.length === 0" class="muted">{{ noAddress }}</p>
        <p v-else class="faint small-text">{{ source }}</p>
        <SshLine
          v-if="details.login !== null && runs(guest) && place.capabilities.realMachines"
          :login="details.login"
        />
      </Part>
      <HardwareParts :place="place" :guest="guest" :details="details" />
      <Part v-if="details.snapshots.length > 0 || (guest.kind === 'vm' && !guest.isTemplate)" title="Snapshots">
        <template v-if="canEdit" #action>
          <GuardedButton size="s" :why="whyNoSnapshot" @click="ask({ kind: 'snapshot', guest })"
            >Take a snapshot…</GuardedButton
          >
        </template>
        <Item v-for="one in details.snapshots.toReversed()" :key="one.name" :name="one.name" :note="one.description">
          {{ snapshotWords(one, details.parentSnapshot) }}
          <template v-if="canEdit && guest.kind === 'vm'" #action>
            <GuardedButton
              v-if="one.isWhole"
              :why="why('rollback')"
              size="s"
              variant="ghost"
              @click="ask({ kind: 'rollback', guest, snapshot: one })"
            >
              Roll back…
            </GuardedButton>
            <IconButton
              :label="`Delete ${one.name}…`"
              :icon="Trash2"
              :disabled="why('delsnapshot') !== null"
              @click="ask({ kind: 'delete-snapshot', guest, snapshot: one })"
            />
          </template>
        </Item>
        <p v-if="canEdit && whyNoSnapshot !== null && why('set') === null" class="muted breaks">{{ whyNoSnapshot }}</p>
        <p v-else-if="details.snapshots.length === 0" class="muted">No snapshots.</p>
      </Part>
    </template>
    <template v-if="details !== null || error !== null">
      <BackupsPart :place="place" :guest="guest" :jobs="details?.jobs ?? null" :news="news" />
      <HaPart
        v-if="!place.isHost && !guest.isTemplate && place.capabilities.realMachines"
        :cluster-id="place.id"
        :capabilities="place.capabilities"
        :guest="guest"
      />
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
