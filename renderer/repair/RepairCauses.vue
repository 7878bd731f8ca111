<script setup lang="ts">
import { finding, findingKey } from '../../agent/core/health/finding.ts';
import type { FixOutcome } from '../../agent/core/health/fix-outcome.ts';
import type { RepairCause, RepairRequest } from '../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import CheckAgain from '../health/CheckAgain.vue';
import CommandList from '../health/CommandList.vue';
import FixCommands from '../health/FixCommands.vue';
import { captureOf } from '../routing/address.ts';

/** The causes of a failure, with the commands for those that the repair does not fix itself. */
const { causes, clusterId } = defineProps<{ causes: readonly RepairCause[]; clusterId: string; isCurrent: boolean }>();
const emit = defineEmits<{ choose: [choices: RepairRequest] }>();

/** Only the planner finds this cause, so a new plan tells whether it is gone. */
async function planAgain({ kind, title }: RepairCause): Promise<FixOutcome> {
  const { causes: now } = await backend.planRepair(clusterId, {});
  const same = now.find((cause) => cause.kind === kind && cause.title === title);
  if (same !== undefined) return { state: 'remains', finding: finding('other', 'error', same.details.join(' ')) };
  const other = now.find((cause) => !causes.some((old) => old.title === cause.title));
  return other === undefined
    ? { state: 'fixed' }
    : { state: 'fails', finding: finding('other', 'error', `${other.title}.`) };
}

function select({ finding: found, isSelected }: RepairCause): void {
  if (found !== undefined) emit('choose', { fixes: { [findingKey(found)]: !isSelected } });
}
</script>

<template>
  <section v-for="cause in causes" :key="cause.title" class="stack-1" :data-testid="`cause-${cause.kind}`">
    <h3 class="heading">{{ cause.title }}</h3>
    <p v-for="(detail, line) in cause.details" :key="line" class="muted breaks">{{ detail }}</p>
    <p v-if="cause.advice ?? cause.isSelected" class="breaks">{{ cause.advice ?? cause.finding?.remedy?.text }}</p>
    <label v-if="cause.isSelected !== undefined" class="choice">
      <input
        type="checkbox"
        :checked="cause.isSelected"
        :disabled="!isCurrent"
        data-testid="repair-fix"
        @change="select(cause)"
      />
      <span>Include in the repair</span>
    </label>
    <FixCommands
      v-else-if="cause.finding?.remedy?.steps?.length"
      :cluster-id="clusterId"
      :finding="cause.finding"
      @gone="emit('choose', {})"
    />
    <div v-else-if="cause.commands?.length" class="stack-2">
      <CommandList :commands="cause.commands" />
      <CheckAgain
        v-if="captureOf(clusterId) === null && cause.kind !== 'split-brain'"
        :check="() => planAgain(cause)"
        :subject="`${cause.title}.`"
        @gone="emit('choose', {})"
      />
    </div>
  </section>
</template>

<style scoped>
.heading {
  font: inherit;
  font-weight: 600;
}

.choice {
  display: flex;
  align-items: center;
  align-self: start;
  gap: var(--gap-2);
  cursor: pointer;
}

.choice input {
  margin: 0;
}
</style>
