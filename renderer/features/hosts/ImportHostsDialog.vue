<script setup lang="ts">
import { computed, onMounted, ref } from 'vue';
import type { ConfiguredHost } from '../../../electron/host/api.ts';
import { useCall } from '../../shared/connection/call.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Loading from '../../shared/ui/Loading.vue';
import Name from '../../shared/ui/Name.vue';
import TextInput from '../../shared/ui/TextInput.vue';
import { count } from '../../shared/words/time.ts';

const { isReadOnly } = defineProps<{ isReadOnly: boolean }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const hosts = ref<readonly ConfiguredHost[] | null>(null);
const chosen = ref<string[]>([]);
const search = ref('');
const loading = useCall();
const adding = useCall();

/** From this many hosts on they can be searched. */
const MANY = 8;

const isListed = ({ address, user }: ConfiguredHost): boolean =>
  fleet.hosts.some(({ host }) => host.address === address && host.user === user);
const shown = computed(() => {
  const wanted = search.value.trim().toLowerCase();
  return (hosts.value ?? []).filter(({ name, leadsTo }) => `${name} ${leadsTo}`.toLowerCase().includes(wanted));
});
const free = computed(() => shown.value.filter((host) => !isListed(host)).map(({ name }) => name));
const allChosen = computed(() => free.value.length > 0 && free.value.every((name) => chosen.value.includes(name)));

function chooseAll(): void {
  const others = chosen.value.filter((name) => !free.value.includes(name));
  chosen.value = allChosen.value ? others : [...others, ...free.value];
}

async function add(): Promise<void> {
  const added = await adding.run(async () => {
    for (const { leadsTo: _, ...host } of hosts.value ?? []) {
      if (!chosen.value.includes(host.name)) continue;
      await backend.addHost(host, isReadOnly);
      chosen.value = chosen.value.filter((name) => name !== host.name);
    }
  });
  if (added) emit('close');
}

onMounted(() =>
  loading.run(async () => {
    hosts.value = await backend.configuredHosts();
  }),
);
</script>

<template>
  <Dialog
    :title="`Import hosts from ~/.ssh/config${isReadOnly ? ' in read-only mode' : ''}`"
    description="Ringmaster connects to these hosts the same way ssh does, and picks up later changes to the file."
    :width="640"
    data-testid="import-dialog"
    @close="emit('close')"
  >
    <Loading v-if="loading.busy.value" />
    <Banner v-else-if="loading.error.value !== null" tone="bad">{{ loading.error.value }}</Banner>
    <p v-else-if="hosts === null || hosts.length === 0" class="muted">
      The file lists no hosts, or does not exist on the computer that runs Ringmaster. Patterns such as
      <code>*.example.org</code> cannot be imported.
    </p>
    <form v-else id="import" class="stack-3" @submit.prevent="add()">
      <TextInput
        v-if="hosts.length > MANY"
        v-model="search"
        type="search"
        placeholder="Search"
        aria-label="Search hosts"
        autofocus
      />
      <label v-if="free.length > 1" class="host all">
        <input type="checkbox" :checked="allChosen" @change="chooseAll()" />
        <span>All</span>
      </label>
      <ul class="hosts">
        <li v-for="host in shown" :key="host.name">
          <label class="host" :class="{ listed: isListed(host) }">
            <input v-model="chosen" type="checkbox" :value="host.name" :disabled="isListed(host)" />
            <Name class="name" :text="host.name" />
            <span class="way truncate" :title="host.leadsTo">{{
              isListed(host) ? 'Already added' : host.leadsTo
            }}</span>
          </label>
        </li>
      </ul>
      <p v-if="shown.length === 0" class="muted">No matching hosts.</p>
      <Banner v-if="adding.error.value !== null" tone="bad">{{ adding.error.value }}</Banner>
    </form>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button
        variant="primary"
        type="submit"
        form="import"
        :disabled="chosen.length === 0"
        :busy="adding.busy.value"
        data-testid="import-chosen"
      >
        {{ chosen.length === 0 ? 'Import' : `Import ${count(chosen.length, 'host')}` }}
      </Button>
    </template>
  </Dialog>
</template>

<style scoped>
.hosts {
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
}

.hosts li + li {
  border-top: 1px solid var(--line);
}

.host {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  min-height: 36px;
  padding: 0 var(--gap-3);
  cursor: pointer;
}

.all {
  min-height: 24px;
}

.name {
  flex: 0 1 180px;
  font-weight: 500;
}

.way {
  flex: 1;
  color: var(--text-muted);
}

.listed {
  color: var(--text-faint);
  cursor: default;
}
</style>
