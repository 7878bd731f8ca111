<script setup lang="ts">
import { computed, reactive, ref } from 'vue';
import { linksOf, model, parse, plainAddress, type ConfNode } from '../../../../agent/core/conf/index.ts';
import { validateHostAddress } from '../../../../agent/core/conf/node-fields.ts';
import { familyOf } from '../../../../agent/core/conf/address.ts';
import { nodeSetting, withTyped } from '../../../../agent/core/conf/setting-edits.ts';
import type { ClusterView } from '../../../../electron/host/api.ts';
import { nodeNameOf } from '../../join/ghosts.ts';
import { useDialogs } from '../../../shared/stores/dialogs.ts';
import { useFleet } from '../../../shared/stores/fleet.ts';
import Banner from '../../../shared/ui/Banner.vue';
import Button from '../../../shared/ui/Button.vue';
import Dialog from '../../../shared/ui/Dialog.vue';
import Field from '../../../shared/ui/Field.vue';
import SelectInput from '../../../shared/ui/SelectInput.vue';
import TextField from '../../../shared/ui/TextField.vue';
import { useProcedures } from './procedures.ts';

/** Chooses the host and the addresses for a join. `typed` is the node of the draft that the host is to become. */
const { cluster, running, typed } = defineProps<{ cluster: ClusterView; running: string; typed: ConfNode | null }>();
const draft = defineModel<string>('draft', { required: true });
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const dialogs = useDialogs();
const procedures = useProcedures();

const hostId = ref((typed === null ? procedures.joinableHosts[0] : procedures.findTypedHost(typed))?.id ?? '');
const host = computed(() => fleet.host(hostId.value));
const options = computed(() => [
  ...(hostId.value === '' ? [{ value: '', text: 'Select a host' }] : []),
  ...procedures.joinableHosts.map(({ id, host: { address, name } }) => ({ value: id, text: `${name} (${address})` })),
]);

const links = linksOf(running);
const fields = reactive(
  links.map((link) => ({ link, address: typed?.addresses.find((entry) => entry.link === link)?.address ?? '' })),
);
const extraLinks = typed?.addresses.filter(({ link }) => !links.includes(link)) ?? [];

/** The checks of the join decide about host names, and about hosts whose addresses are not known yet. */
function validate(address: string): string | null {
  if (address === '' || host.value === null) return null;
  const own = host.value.report?.addresses.map((entry) => entry.address) ?? [];
  const isForeign =
    familyOf(address) !== null && own.length > 0 && !own.map(plainAddress).includes(plainAddress(address));
  if (isForeign)
    return `${host.value.host.name} does not have this address. It has ${own.filter((ip) => validateHostAddress(ip) === null).join(', ')}.`;
  return own.includes(address) ? null : validateHostAddress(address);
}
const errors = computed(() => fields.map(({ address }) => validate(address.trim())));
const isReady = computed(() => host.value !== null && errors.value.every((error) => error === null));
const name = computed(() => (host.value === null ? null : nodeNameOf(host.value)));

function addHost(): void {
  emit('close');
  const known = { name: typed?.name ?? '', address: typed?.addresses[0]?.address ?? typed?.name ?? '' };
  dialogs.open({ kind: 'add-host', known });
}

/** The draft gets the values of this dialog, so that its node is recognized after the join. */
function updateDraft(keys: readonly (readonly [string, string])[]): void {
  const index = model(parse(draft.value)).nodelist.findLastIndex(
    (node) => JSON.stringify(node) === JSON.stringify(typed),
  );
  if (index < 0) return;
  draft.value = keys.reduce((text, [key, value]) => {
    const edited = withTyped(text, nodeSetting(index, key), value);
    return edited.ok ? edited.value : text;
  }, draft.value);
}

function proceed(): void {
  if (name.value === null) return;
  const addresses = fields.flatMap(({ address, link }) =>
    address.trim() === '' ? [] : { link, address: address.trim() },
  );
  updateDraft([['name', name.value], ...fields.map(({ address, link }) => [`ring${link}_addr`, address] as const)]);
  emit('close');
  procedures.join(cluster, hostId.value, addresses);
}
</script>

<template>
  <Dialog
    :title="`Join ${typed?.name || 'a node'} to ${cluster.name}`"
    description="The host and the cluster are checked next. Nothing changes until you confirm the join."
    :width="520"
    data-testid="join-node-dialog"
    @close="emit('close')"
  >
    <div class="stack">
      <Banner v-if="hostId === ''" tone="quiet">
        {{ typed === null ? 'No connected host can join.' : 'No connected standalone host has this name or address.' }}
        <template #action><Button size="s" @click="addHost()">Add a host…</Button></template>
      </Banner>
      <Field v-if="procedures.joinableHosts.length > 0" v-slot="{ id }" label="Host">
        <SelectInput :id="id" v-model="hostId" :options="options" autofocus />
      </Field>
      <TextField
        v-for="(field, index) in fields"
        :key="field.link"
        v-model="field.address"
        :label="`Address on link ${field.link}`"
        :error="errors[index] ?? null"
        placeholder="automatic"
        mono
      />
      <Banner v-if="typed?.name && name !== null && name !== typed.name" tone="warn">
        Nodes are named after their hosts, so this host will join as {{ name }}. To use {{ typed.name }}, rename the
        host first.
      </Banner>
      <p v-if="typed !== null" class="muted small-text">
        The cluster assigns the node ID.
        <template v-if="extraLinks.length > 0">The node joins using only the existing cluster links.</template>
        Your other changes remain in the draft and can be applied afterward.
      </p>
    </div>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button variant="primary" :disabled="!isReady" data-testid="join-node-continue" @click="proceed()"
        >Continue</Button
      >
    </template>
  </Dialog>
</template>
