<script setup lang="ts">
import { computed, reactive, ref, watch } from 'vue';
import { useCall } from '../../shared/connection/call.ts';
import { backend } from '../../shared/connection/backend.ts';
import { goTo } from '../../shared/routing/route.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import TextField from '../../shared/ui/TextField.vue';
import type { HostForm } from '../../shared/stores/dialog-kinds.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { emptyForm, formOf, hostOf, hostProblems, splitAddress } from './host-form.ts';

const { known = {}, changedId = null } = defineProps<{
  /** Values that are known already, when a node of a known cluster is added. */
  known?: Partial<HostForm>;
  /** The host of the list to change; null to add one. */
  changedId?: string | null;
}>();
const emit = defineEmits<{ close: [] }>();
const dialogs = useDialogs();
const changed = useFleet().host(changedId);
const form = reactive({ ...(changed === null ? emptyForm() : formOf(changed.host, changed.typedName)), ...known });
const isReadOnly = ref(false);
const tried = ref(false);
const saving = useCall();
const problems = computed(() => (tried.value ? hostProblems(form) : {}));

const split = (): void => void Object.assign(form, splitAddress(form.address));
// A pasted address is split at once. A typed one may still be incomplete, so it waits until the field is left.
watch(
  () => form.address,
  (now, before) => now.length > before.length + 1 && split(),
);

async function save(): Promise<void> {
  split();
  tried.value = true;
  if (Object.keys(hostProblems(form)).length > 0) return;
  const saved = await saving.run(async () => {
    if (changedId === null) await backend.addHost(hostOf(form), isReadOnly.value);
    else await backend.changeHost(changedId, hostOf(form));
  });
  if (!saved) return;
  emit('close');
  goTo({ screen: 'hosts', rest: '' });
}
</script>

<template>
  <Dialog
    :title="changed === null ? 'Add a host' : `Edit ${changed.host.name}`"
    description="A Linux server that you can reach over SSH. Ringmaster uses your ~/.ssh/config and SSH agent."
    :width="520"
    data-testid="add-host-dialog"
    @close="emit('close')"
  >
    <form id="add-host" class="stack" novalidate @submit.prevent="save()">
      <div class="two">
        <TextField
          v-model="form.address"
          label="Address"
          hint="Host name, IP address, or a name from ~/.ssh/config"
          :error="problems.address ?? null"
          placeholder="10.0.0.11"
          autofocus
          @focusout="split()"
        />
        <TextField v-model="form.port" label="Port" :error="problems.port ?? null" inputmode="numeric" />
      </div>
      <TextField
        v-model="form.user"
        label="User"
        hint="root, or a user with sudo privileges"
        :error="problems.user ?? null"
      />
      <label v-if="changed === null && known.address === undefined" class="row-2">
        <input v-model="isReadOnly" type="checkbox" data-testid="add-read-only" />
        <span class="stack-0">
          Read-only mode
          <span class="muted small-text"
            >Ringmaster changes nothing on this host or its cluster until you allow it.</span
          >
        </span>
      </label>
      <TextField
        v-model="form.identityFile"
        label="Private key (optional)"
        hint="A path on this computer. Leave empty to use the SSH agent and the default keys."
        mono
        placeholder="~/.ssh/id_ed25519"
      />
      <TextField
        v-model="form.jump"
        label="Jump hosts (optional)"
        hint="Comma-separated, in connection order. Leave empty to use the jump hosts in ~/.ssh/config."
        :error="problems.jump ?? null"
        mono
        placeholder="admin@gate.example.org"
      />
      <TextField v-model="form.name" label="Display name (optional)" placeholder="Defaults to the node name" />
      <Banner v-if="saving.error.value !== null" tone="bad">{{ saving.error.value }}</Banner>
    </form>
    <template #actions>
      <Button
        v-if="changed === null"
        class="import"
        variant="ghost"
        @click="dialogs.open({ kind: 'import-hosts', isReadOnly })"
      >
        Import from ~/.ssh/config…
      </Button>
      <Button @click="emit('close')">Cancel</Button>
      <Button variant="primary" type="submit" form="add-host" :busy="saving.busy.value">
        {{ changed === null ? 'Add and connect' : 'Save' }}
      </Button>
    </template>
  </Dialog>
</template>

<style scoped>
.import {
  margin-right: auto;
  margin-left: -12px;
}

.two {
  display: grid;
  grid-template-columns: 1fr 112px;
  gap: var(--gap-3);
  align-items: start;
}
</style>
