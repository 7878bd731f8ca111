<script setup lang="ts">
import { computed, ref, shallowRef } from 'vue';
import type { OfferedNode, OtherNodes } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Badge from '../../shared/ui/Badge.vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Loading from '../../shared/ui/Loading.vue';
import { count } from '../../shared/words/time.ts';
import { offeredForm } from './host-form.ts';

/** Adds the other nodes of a cluster with the login of its first host. */
const { clusterId } = defineProps<{ clusterId: string }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const dialogs = useDialogs();
const offer = shallowRef<OtherNodes | null>(null);
const chosen = ref<number[]>([]);
const looking = useCall();
const adding = useCall();
const name = computed(() => fleet.clusters.find(({ id }) => id === clusterId)?.name ?? '');

const KEYS = {
  confirmed: { tone: 'accent', text: 'Key confirmed by the cluster' },
  unknown: { tone: 'quiet', text: 'Host key unknown to the cluster' },
  differs: { tone: 'bad', text: 'Wrong host key' },
  unreachable: { tone: 'warn', text: 'Unreachable' },
} as const;

const look = (): Promise<boolean> =>
  looking.run(async () => {
    offer.value = await backend.offerOtherNodes(clusterId);
    chosen.value = offer.value.nodes.flatMap(({ key, nodeId }) =>
      key.kind === 'confirmed' || key.kind === 'unknown' ? [nodeId] : [],
    );
  });
void look();

async function add(): Promise<void> {
  if (!(await adding.run(() => backend.addOtherNodes(clusterId, [...chosen.value])))) return;
  const asks = offer.value?.nodes.some(({ key, nodeId }) => key.kind === 'unknown' && chosen.value.includes(nodeId));
  emit('close');
  if (asks === true) goTo({ screen: 'hosts', rest: '' });
}

const byHand = (node: OfferedNode): void =>
  dialogs.open({
    kind: 'add-host',
    known: offeredForm(node, fleet.host(offer.value?.first.hostId ?? null)?.host ?? null),
  });
</script>

<template>
  <Dialog
    :title="`Add the other nodes of ${name}`"
    :description="
      offer === null
        ? 'Nothing is installed or changed on these nodes.'
        : `Ringmaster uses the same login as on ${offer.first.name}. Nothing is installed or changed on these nodes.`
    "
    :width="680"
    data-testid="other-nodes"
    @close="emit('close')"
  >
    <div class="stack-3">
      <Loading v-if="looking.busy.value" text="Discovering the nodes and their host keys…" />
      <Banner v-else-if="looking.error.value !== null" tone="bad">{{ looking.error.value }}</Banner>
      <ul v-else-if="offer !== null" class="stack-3">
        <li v-for="node in offer.nodes" :key="node.nodeId" class="stack-1" :data-testid="`other-node-${node.name}`">
          <label class="row-2">
            <input v-model="chosen" type="checkbox" :value="node.nodeId" :disabled="node.key.kind === 'differs'" />
            <strong class="breaks">{{ node.name }}</strong>
            <span class="muted fills breaks">{{
              node.isThroughFirst ? `${node.login} through ${offer.first.name}` : node.login
            }}</span>
            <Badge :tone="KEYS[node.key.kind].tone">{{ KEYS[node.key.kind].text }}</Badge>
          </label>
          <Banner v-if="node.key.kind === 'differs'" tone="bad" class="below">
            {{ node.name }} cannot be added: its host key differs from {{ node.key.source }} on {{ offer.first.name }}.
            It may have been reinstalled, or someone may be intercepting the connection. Received key:
            <code class="breaks">{{ node.key.fingerprint }}</code>
          </Banner>
          <p v-else-if="node.key.kind === 'unreachable'" class="below row-3">
            <span class="muted fills breaks">{{ node.key.reason }}</span>
            <Button size="s" @click="byHand(node)">Enter address…</Button>
          </p>
          <p v-else class="below muted breaks small">
            <template v-if="node.key.kind === 'confirmed'">
              {{ node.key.fingerprint }}, matches {{ node.key.source }}
            </template>
            <template v-else>
              If you have not verified this key before, you will be asked to verify it under Hosts. No password is sent
              until then.
            </template>
          </p>
        </li>
      </ul>
      <Banner v-if="adding.error.value !== null" tone="bad">{{ adding.error.value }}</Banner>
    </div>
    <template #actions>
      <Button v-if="!looking.busy.value && chosen.length !== offer?.nodes.length" variant="ghost" @click="look()">
        Try again
      </Button>
      <Button @click="emit('close')">Cancel</Button>
      <Button
        variant="primary"
        :disabled="chosen.length === 0 || looking.busy.value"
        :busy="adding.busy.value"
        data-testid="add-other-nodes"
        @click="add()"
      >
        {{ `Add ${chosen.length === 0 ? '' : count(chosen.length, 'node')}`.trim() }}
      </Button>
    </template>
  </Dialog>
</template>

<style scoped>
.below {
  margin-left: var(--gap-6);
}

.small {
  font: var(--type-s);
}
</style>
