<script setup lang="ts">
import { onMounted, shallowRef } from 'vue';
import type { Check } from '../../../electron/host/api.ts';
import { useCall } from '../../shared/connection/call.ts';
import { backend } from '../../shared/connection/backend.ts';
import CheckList from '../health/CheckList.vue';
import Loading from '../../shared/ui/Loading.vue';

/** A second of packets between this host and the other free ones, before it founds a cluster. */
const { hostId } = defineProps<{ hostId: string }>();
const checks = shallowRef<readonly Check[]>([]);
const checking = useCall();

onMounted(() => checking.run(async () => void (checks.value = await backend.checkNetwork(hostId))));
</script>

<template>
  <Loading v-if="checking.busy.value" text="Testing the network to the other standalone hosts" />
  <CheckList v-else-if="checks.length > 0" :checks="checks" />
</template>
