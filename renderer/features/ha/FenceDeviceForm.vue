<script setup lang="ts">
import Banner from '../../shared/ui/Banner.vue';
import Loading from '../../shared/ui/Loading.vue';
import { isAgent } from './fencing-form.ts';
import FencingStep from './FencingStep.vue';
import type { useFenceDeviceForm } from './use-fencing-form.ts';

/** Asks for the power fence devices of hosts without our agent. Its owner keeps the state, so the entries outlast a step of a dialog. */
const { state } = defineProps<{ state: ReturnType<typeof useFenceDeviceForm> }>();
const { error, faults, fields, form, installed, nodes, ways } = state;
</script>

<template>
  <FencingStep
    v-if="isAgent(form.way)"
    v-model="form"
    :ways="ways"
    :fields="fields"
    :nodes="nodes"
    :faults="faults"
    :hint="installed.includes(form.way) ? '' : `${form.way} is not installed yet. The plan offers to install it.`"
  />
  <Loading v-else-if="error === null" text="Looking for fence agents" />
  <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
</template>
