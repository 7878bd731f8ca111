<script setup lang="ts">
import { computed, shallowRef } from 'vue';
import type { ClusterMember, WakePlan } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';

const { clusterId, member } = defineProps<{ clusterId: string; member: ClusterMember }>();

const fleet = useFleet();
const call = useCall();
const plan = shallowRef<WakePlan | null>(null);
const operationId = shallowRef<string | null>(null);
const operation = computed(() => fleet.operations.find(({ id }) => id === operationId.value));
const isWaiting = computed(() => member.changing !== undefined || operation.value?.state === 'running');
const error = computed(() => call.error.value ?? operation.value?.error ?? null);

if (member.changing === undefined)
  void call.run(async () => {
    plan.value = await backend.planWake(clusterId, member.nodeId);
  });

const wake = (): Promise<boolean> =>
  call.run(async () => {
    operationId.value = (await backend.wakeNode(clusterId, member.nodeId)).operation;
  });
</script>

<template>
  <Banner :tone="error === null ? 'quiet' : 'warn'" data-testid="wake-offer">
    <template v-if="isWaiting">Waiting for {{ member.name }} to boot and rejoin.</template>
    <template v-else>
      {{ member.name }} is off on purpose.
      {{
        error ??
        (plan?.kind === 'missing' ? `${plan.reason} You can also power it on by hand.` : 'You can wake it first.')
      }}
    </template>
    <template #action>
      <GuardedButton
        size="s"
        :busy="isWaiting || call.busy.value"
        data-testid="wake-node"
        :why="whyNotNow('wake-node', clusterId)"
        @click="wake()"
      >
        {{ plan?.kind === 'missing' ? 'Wait for it' : `Wake ${member.name}` }}
      </GuardedButton>
    </template>
  </Banner>
</template>
