<script setup lang="ts">
import { GripVertical, HousePlug, LoaderCircle, LogIn, Plus, Wrench } from '@lucide/vue';
import { computed, ref } from 'vue';
import { findRemoteNode } from '../../../agent/core/health/topology/remote-nodes.ts';
import type { ClusterView, HostView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { hostGuestsEntries } from '../guests/host-guests.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useJoining } from '../../shared/stores/joining.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Badge from '../../shared/ui/Badge.vue';
import { buildEntry } from '../../shared/ui/build-entry.ts';
import Button from '../../shared/ui/Button.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Menu, { type MenuEntry } from '../../shared/ui/Menu.vue';
import Name from '../../shared/ui/Name.vue';
import { disabledBecause } from '../../shared/ui/guarded-entry.ts';
import RowMenuButton from '../../shared/ui/RowMenuButton.vue';
import { isOutdated, removedWords } from '../../shared/words/cluster-words.ts';
import { hostAddress, hostWords } from '../../shared/words/host-words.ts';
import { qdeviceCluster } from '../../shared/words/qdevice-words.ts';
import { whyNotJoin, whyNotNow } from '../../shared/stores/guard.ts';
import { isHostReadOnly, modeEntries } from '../color-and-read-only/mark-menu.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';

const { cluster, placedIds } = defineProps<{
  /** The cluster that hosts can join; null while there is none. */
  cluster: ClusterView | null;
  /** The hosts that stand on the ring as ghosts. */
  placedIds: readonly string[];
}>();
const emit = defineEmits<{ press: [event: PointerEvent, hosts: readonly HostView[]] }>();

const fleet = useFleet();
const dialogs = useDialogs();
const drawer = useDrawer();
const toasts = useToasts();

const joinable = (host: HostView): boolean => cluster !== null && whyNotJoin(cluster.id, host.id) === null;
/** The reason why the cluster takes no host now. */
const whyClosed = computed(() => cluster && whyNotJoin(cluster.id));
const isRemoteNode = ({ host }: HostView): boolean =>
  fleet.clusters.some(({ topology }) => findRemoteNode(topology, [host.name, host.address]) !== undefined);
/** A host that is joining stands on the ring, and a remote node beside it. */
const shown = computed(() =>
  fleet.freeHosts.filter((host) => fleet.operationOn(host.id)?.kind !== 'join' && !isRemoteNode(host)),
);
const ready = computed(() => fleet.freeHosts.filter(joinable));
const several = computed(() => cluster?.capabilities.joinSeveral === true && ready.value.length > 1);
const ticked = ref<readonly string[]>([]);
const chosen = computed(() => (several.value ? ready.value.filter(({ id }) => ticked.value.includes(id)) : []));
const hint = computed(() => {
  if (cluster === null) return 'Build a cluster from these hosts.';
  return whyClosed.value === null ? 'Drag onto the diagram to join.' : '';
});

/** The panels above can push the list off the screen. In trouble, and during a join, they matter more. */
const isPinned = computed(
  () => ready.value.length > 0 && cluster?.health.isSound === true && useJoining().proposed === null,
);

function chooseAll(): void {
  ticked.value = chosen.value.length === ready.value.length ? [] : ready.value.map(({ id }) => id);
}

/** The label of the button that leads to Hosts; null when the host does not need the user. */
function actionLabel({ connection }: HostView): string | null {
  if (connection.kind === 'unknown-key') return 'Verify…';
  if (['changed-key', 'login-refused', 'sudo-refused'].includes(connection.kind)) return 'Details…';
  return connection.kind === 'needs-credentials' ? 'Log in…' : null;
}

function press(event: PointerEvent, host: HostView): void {
  const onControl = event.target instanceof Element && event.target.closest('button, a, label') !== null;
  if (!onControl && joinable(host)) emit('press', event, chosen.value.includes(host) ? chosen.value : [host]);
}

function join(hosts: readonly HostView[]): void {
  if (cluster !== null)
    void useJoining().add(
      cluster.id,
      hosts.map(({ id }) => id),
    );
}

/** A host that has not yet learned of its removal needs what `removedWords` says instead. */
const canConvert = (host: HostView): boolean => removedWords(host) !== null && !isOutdated(host);

function entries(host: HostView): MenuEntry[] {
  const build = buildEntry(host.id);
  const show: MenuEntry = {
    kind: 'item',
    text: 'Show in Hosts',
    icon: Wrench,
    run: () => goTo({ screen: 'hosts', rest: '' }),
  };
  const own: MenuEntry[] = !canConvert(host)
    ? []
    : [
        {
          kind: 'item',
          text: 'Convert to standalone',
          icon: HousePlug,
          ...disabledBecause(whyNotNow('stand-alone', host.id)),
          run: () => void standAlone(host),
        },
      ];
  if (cluster === null) return [build, ...own, ...hostGuestsEntries(host), ...modeEntries(host), show];
  const joinIt: MenuEntry = {
    kind: 'item',
    text: `Join ${cluster.name}…`,
    icon: LogIn,
    ...disabledBecause(whyNotJoin(cluster.id, host.id)),
    run: () => join([host]),
  };
  return [joinIt, build, ...own, ...hostGuestsEntries(host), ...modeEntries(host), show];
}

async function standAlone(host: HostView): Promise<void> {
  await toasts.attempt(`Could not convert ${host.host.name} to a standalone host`, async () =>
    drawer.follow(await backend.standAlone(host.id)),
  );
}
</script>

<template>
  <section
    v-if="shown.length > 0 || fleet.lab?.starting === true"
    class="free"
    :class="{ pinned: isPinned }"
    aria-labelledby="free-title"
  >
    <header class="head">
      <div class="words">
        <h2 id="free-title">Not in a cluster</h2>
        <p v-if="shown.length > 0 && hint !== ''" class="muted small-text">{{ hint }}</p>
      </div>
      <IconButton label="Add a host" :icon="Plus" @click="dialogs.open({ kind: 'add-host' })" />
    </header>
    <div v-if="several" class="choice">
      <label class="all">
        <input
          type="checkbox"
          :checked="chosen.length === ready.length"
          :indeterminate="chosen.length > 0 && chosen.length < ready.length"
          data-testid="choose-all"
          @change="chooseAll()"
        />All {{ ready.length }} hosts
      </label>
      <Button v-if="chosen.length > 1" size="s" variant="primary" data-testid="join-chosen" @click="join(chosen)">
        Join {{ chosen.length }} hosts…
      </Button>
    </div>
    <ul v-if="shown.length > 0" class="list stack-2">
      <Menu v-for="host in shown" :key="host.id" opens="right-click" :entries="() => entries(host)">
        <li
          class="host"
          :class="{ joinable: joinable(host), bare: cluster === null, placed: placedIds.includes(host.id) }"
          :data-testid="`host-${host.host.name}`"
          @pointerdown="press($event, host)"
        >
          <label v-if="several && joinable(host)" class="tick">
            <input
              v-model="ticked"
              type="checkbox"
              :value="host.id"
              :aria-label="`Select ${host.host.name}`"
              :data-testid="`choose-${host.host.name}`"
            />
          </label>
          <GripVertical v-else-if="cluster !== null" class="grip" aria-hidden="true" />
          <span v-else class="indent"></span>
          <div class="about fills">
            <p class="name"><Name :text="host.host.name" /></p>
            <p class="address mono"><Name :text="hostAddress(host)" /></p>
          </div>
          <Button
            v-if="fleet.operationOn(host.id) !== null"
            size="s"
            :icon="LoaderCircle"
            class="working"
            @click="drawer.show(fleet.operationOn(host.id)?.id ?? '')"
          >
            In progress
          </Button>
          <Button
            v-else-if="joinable(host)"
            size="s"
            :aria-label="`Join ${host.host.name} to ${cluster?.name ?? ''}…`"
            @click="join([host])"
          >
            Join…
          </Button>
          <Button v-else-if="actionLabel(host) !== null" size="s" @click="goTo({ screen: 'hosts', rest: '' })">
            {{ actionLabel(host) }}
          </Button>
          <GuardedButton v-else-if="whyClosed !== null" size="s" :why="whyClosed">Join…</GuardedButton>
          <Menu :entries="() => entries(host)">
            <RowMenuButton :label="`Actions for ${host.host.name}`" />
          </Menu>
          <template v-if="qdeviceCluster(host, fleet.clusters) !== null">
            <span class="line-end"></span>
            <Badge class="state" tone="accent">QDevice of {{ qdeviceCluster(host, fleet.clusters) ?? '' }}</Badge>
          </template>
          <div v-if="removedWords(host) !== null" class="removed" data-testid="removed-host">
            <p>{{ removedWords(host) }}</p>
            <GuardedButton
              v-if="canConvert(host)"
              size="s"
              :icon="HousePlug"
              :why="whyNotNow('stand-alone', host.id)"
              @click="standAlone(host)"
            >
              Convert to standalone
            </GuardedButton>
          </div>
          <template v-if="isHostReadOnly(host)">
            <span class="line-end"></span>
            <Badge class="state" data-testid="host-read-only">Read-only mode</Badge>
          </template>
          <template v-else-if="(!joinable(host) && whyClosed === null) || hostWords(host).tone !== 'good'">
            <span class="line-end"></span>
            <Badge class="state" :tone="hostWords(host).tone">{{ hostWords(host).label }}</Badge>
          </template>
        </li>
      </Menu>
    </ul>
    <p v-else class="muted small-text">The lab hosts appear once the lab has started.</p>
  </section>
</template>

<style scoped>
.free {
  display: flex;
  flex-direction: column;
  gap: var(--gap-3);
  padding: var(--gap-4);
}

@media (min-width: 761px) and (min-height: 600px) {
  .pinned {
    position: sticky;
    bottom: 0;
    max-height: 44%;
    margin-top: -1px;
    overflow-y: auto;
    border-top: 1px solid var(--line);
    background: var(--surface);
  }
}

.head {
  display: flex;
  align-items: flex-start;
  gap: var(--gap-2);
}

.words {
  flex: 1;
}

.host {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: 0 var(--gap-1);
  padding: 10px 6px;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-3);
  background: var(--surface-raised);
  user-select: none;
}

.joinable {
  cursor: grab;
  touch-action: none;
}

.joinable:hover {
  border-color: var(--line-control);
}

.placed {
  border-color: var(--accent-line);
  background: none;
}

.choice {
  display: flex;
  align-items: center;
  justify-content: space-between;
  min-height: 28px;
  padding-left: 3px;
}

.all {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  cursor: pointer;
}

/* The whole height of the row, so that it is easy to hit. */
.tick {
  display: grid;
  place-items: center;
  align-self: stretch;
  width: 24px;
  margin: -10px 0 -10px -6px;
  cursor: pointer;
}

.grip {
  width: 14px;
  height: 14px;
  flex: none;
  color: var(--text-faint);
  visibility: hidden;
}

.indent {
  width: 6px;
  flex: none;
}

.bare .state {
  margin-left: 10px;
}

.joinable .grip {
  visibility: visible;
}

.working :deep(.icon) {
  animation: turn 0.9s linear infinite;
}

.name {
  font-weight: 600;
}

.address {
  color: var(--text-muted);
}

.removed {
  flex-basis: 100%;
  margin: 6px 0 0 18px;
  color: var(--warn);
  font: var(--type-s);
}

.removed > p + * {
  margin-top: 6px;
}

.line-end {
  flex-basis: 100%;
  height: 0;
}

.state {
  margin: 6px 0 0 18px;
}
</style>
