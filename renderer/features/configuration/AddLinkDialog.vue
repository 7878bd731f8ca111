<script setup lang="ts">
import { computed, reactive, ref } from 'vue';
import { withLink } from '../../../agent/core/conf/link-edits.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import AddressField from '../addresses/AddressField.vue';
import { likeAddress, offersFor, onlyCommonNetwork, type Machine } from '../addresses/address-offers.ts';

/** Asks for the address of every node on the new link. */
const { text, link, machines, canAssign } = defineProps<{
  text: string;
  link: number;
  machines: readonly Machine[];
  /** The app can give free interfaces their addresses. */
  canAssign: boolean;
}>();
const emit = defineEmits<{ add: [text: string]; assign: []; close: [] }>();

const chosen = reactive(new Map(onlyCommonNetwork(machines)));
const refusal = ref<string | null>(null);
const rows = computed(() => machines.map((machine) => ({ ...machine, offers: offersFor(machine, null) })));
const without = computed(() => rows.value.filter(({ addresses, offers }) => addresses !== null && offers.length === 0));
const isUnknown = computed(() => machines.every(({ addresses }) => addresses === null));
const missing = computed(() => machines.filter(({ node }) => (chosen.get(node.nodeId ?? 0) ?? '') === ''));

/**
 * Also fills the empty fields of the other nodes: with their only address on the same network, or with a guess where their interfaces
 * are unknown.
 */
function choose(nodeId: number | null, address: string): void {
  if (nodeId === null) return;
  chosen.set(nodeId, address);
  const network = rows.value.flatMap(({ offers }) => offers).find((one) => one.address === address)?.network;
  const model = machines.find(({ node }) => node.nodeId === nodeId)?.node;
  for (const { node, offers, addresses } of rows.value) {
    if (node.nodeId === null || model === undefined || (chosen.get(node.nodeId) ?? '') !== '') continue;
    const [first, second] = offers.filter((one) => one.network === network);
    const found = addresses === null ? likeAddress(node, model, address) : second === undefined ? first?.address : null;
    if (typeof found === 'string') chosen.set(node.nodeId, found);
  }
}

function add(): void {
  const made = withLink(text, link, chosen);
  refusal.value = made.ok ? null : made.error;
  if (made.ok) emit('add', made.value);
}
</script>

<template>
  <Dialog
    :title="`Add link ${link}`"
    description="A redundant network between the nodes, used when another link fails. Choose each node’s address on this network."
    :width="560"
    data-testid="add-link"
    @close="emit('close')"
  >
    <div class="stack-3">
      <Banner v-if="without.length > 0" tone="warn" data-testid="no-second-network">
        {{ without.map(({ name }) => name).join(', ') }} {{ without.length === 1 ? 'has' : 'have' }} no free address:
        all addresses are used by other links. A new link needs another network that connects every node.
      </Banner>
      <p v-if="isUnknown" class="muted">
        Enter the address of one node. If it ends in the same number as that node’s existing address, the addresses of
        the other nodes are filled in automatically.
      </p>
      <label v-for="{ node, name, offers, addresses, old } in rows" :key="node.nodeId ?? 0" class="row">
        <span class="name">{{ name }}</span>
        <span v-if="addresses !== null && offers.length === 0" class="none">no free address</span>
        <span v-else class="choice">
          <AddressField
            :value="chosen.get(node.nodeId ?? 0) ?? ''"
            :offers="offers"
            :label="`Address of ${name} on link ${link}`"
            :placeholder="addresses === null ? 'address on that network' : 'choose an address'"
            @set="(address) => choose(node.nodeId, address)"
          />
          <span v-if="addresses === null && !isUnknown" class="hint">Not connected: its interfaces are unknown.</span>
          <span v-else-if="old" class="hint">Unreachable: these are its last known addresses.</span>
        </span>
      </label>
      <Banner v-if="refusal !== null" tone="bad">The link was not added: {{ refusal }}.</Banner>
    </div>
    <template #actions>
      <Button v-if="canAssign" variant="ghost" class="left" data-testid="assign-nics" @click="emit('assign')">
        Use free interfaces…
      </Button>
      <Button @click="emit('close')">Cancel</Button>
      <Button variant="primary" :disabled="missing.length > 0" data-testid="add-link-now" @click="add()">
        Add link
      </Button>
    </template>
  </Dialog>
</template>

<style scoped>
.row {
  display: grid;
  grid-template-columns: 120px 1fr;
  align-items: baseline;
  gap: var(--gap-3);
}

.left {
  margin-right: auto;
}

.name {
  overflow: hidden;
  font-weight: 600;
  text-overflow: ellipsis;
}

.none,
.hint {
  color: var(--text-muted);
}

.choice {
  display: flex;
  flex-direction: column;
  gap: 2px;
  min-width: 0;
}

.hint {
  font: var(--type-s);
}
</style>
