<script setup lang="ts">
import { computed, reactive, ref } from 'vue';
import { addLink } from '../../../agent/conf/index.ts';
import Banner from '../../ui/Banner.vue';
import Button from '../../ui/Button.vue';
import Dialog from '../../ui/Dialog.vue';
import AddressField from './AddressField.vue';
import { offersFor, onlyCommonNetwork, type Machine } from './address-offers.ts';
import { everywhere } from '../../words/texts/everywhere.ts';
import { texts } from '../../words/texts/configuration.ts';

/** Asks for the address of every node on the new link. */
const { text, link, machines } = defineProps<{
  text: string;
  link: number;
  machines: readonly Machine[];
}>();
const emit = defineEmits<{ add: [text: string]; close: [] }>();

const chosen = reactive(new Map(onlyCommonNetwork(machines)));
const refusal = ref<string | null>(null);
const rows = computed(() => machines.map((machine) => ({ ...machine, offers: offersFor(machine, null) })));
const without = computed(() => rows.value.filter(({ addresses, offers }) => addresses !== null && offers.length === 0));
const missing = computed(() => machines.filter(({ node }) => (chosen.get(node.nodeId ?? 0) ?? '') === ''));

/** Also selects the address of every other node that has exactly one on the same network and none selected yet. */
function choose(nodeId: number | null, address: string): void {
  if (nodeId === null) return;
  chosen.set(nodeId, address);
  const network = rows.value.flatMap(({ offers }) => offers).find((one) => one.address === address)?.network;
  for (const { node, offers } of rows.value) {
    const [first, second] = offers.filter((one) => one.network === network);
    if (node.nodeId === null || first === undefined || second !== undefined) continue;
    if ((chosen.get(node.nodeId) ?? '') === '') chosen.set(node.nodeId, first.address);
  }
}

function add(): void {
  const made = addLink(text, link, chosen);
  refusal.value = made.ok ? null : made.error;
  if (made.ok) emit('add', made.value);
}
</script>

<template>
  <Dialog
    :title="texts.addLink(link)"
    :description="texts.redundantNetworkBetweenNodesUsed"
    :width="560"
    data-testid="add-link"
    @close="emit('close')"
  >
    <div class="stack-3">
      <Banner v-if="without.length > 0" tone="warn" data-testid="no-second-network">
        {{
          texts.noFreeAddressOtherLinks(
            without.map(({ name }) => name).join(', '),
            without.length === 1 ? 'has' : 'have',
          )
        }}
      </Banner>
      <label v-for="{ node, name, offers, addresses, old } in rows" :key="node.nodeId ?? 0" class="row">
        <span class="name">{{ name }}</span>
        <span v-if="addresses !== null && offers.length === 0" class="none">{{ texts.noFreeAddress }}</span>
        <span v-else class="choice">
          <AddressField
            :value="chosen.get(node.nodeId ?? 0) ?? ''"
            :offers="offers"
            :label="texts.addressOfOnLink(name, link)"
            :placeholder="addresses === null ? texts.addressOnThatNetwork : texts.chooseAddress"
            @set="(address) => choose(node.nodeId, address)"
          />
          <span v-if="addresses === null" class="hint">{{ texts.notConnectedItsInterfaces }}</span>
          <span v-else-if="old" class="hint">{{ texts.unreachableTheseAreItsLast }}</span>
        </span>
      </label>
      <Banner v-if="refusal !== null" tone="bad">{{ texts.linkWasNotAdded(refusal) }}</Banner>
    </div>
    <template #actions>
      <Button @click="emit('close')">{{ everywhere.cancel }}</Button>
      <Button variant="primary" :disabled="missing.length > 0" data-testid="add-link-now" @click="add()">
        {{ texts.addLinkTitle }}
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
