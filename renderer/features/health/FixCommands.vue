<script setup lang="ts">
import { NOT_LASTING, toFixTarget, type Finding } from '../../../agent/core/health/finding.ts';
import type { ManualCommand } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { captureOf } from '../../shared/routing/address.ts';
import CheckAgain from './CheckAgain.vue';
import CommandList from './CommandList.vue';

/** The commands of a fix for an administrator who runs them by hand, and the check afterwards. */
const { clusterId, finding } = defineProps<{
  clusterId: string;
  finding: Finding;
  commands: readonly ManualCommand[];
}>();

const check = () => backend.checkAgain(clusterId, toFixTarget(finding));
</script>

<template>
  <div class="stack-2">
    <p v-if="commands.length > 0 && finding.remedy?.confirmation" class="small-text">
      <b>Confirm this first:</b> {{ finding.remedy.confirmation }}
    </p>
    <CommandList v-if="commands.length > 0" :commands="commands" />
    <p v-if="finding.remedy?.isTemporary" class="small-text">{{ NOT_LASTING }}</p>
    <CheckAgain v-if="captureOf(clusterId) === null" :check="check" :subject="finding.lead" />
  </div>
</template>

<style scoped>
b {
  font-weight: 500;
}
</style>
