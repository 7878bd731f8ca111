<script setup lang="ts">
import { CircleCheck } from '@lucide/vue';
import { computed } from 'vue';
import { findingOfCheck } from '../../../agent/core/health/precheck.ts';
import type { Check } from '../../../electron/host/api.ts';
import FindingList from './FindingList.vue';
import Fold from '../../shared/ui/Fold.vue';
import { count } from '../../shared/words/time.ts';

/** Failures first, then warnings; several passed checks are one line. */
const { checks } = defineProps<{ checks: readonly Check[] }>();
const of = (state: Check['state']): Check[] => checks.filter((check) => check.state === state);
const passed = computed(() => (of('pass').length > 1 ? of('pass') : []));
const shown = computed(() =>
  [...of('fail'), ...of('warn'), ...(passed.value.length > 0 ? [] : of('pass'))].map((check) => ({
    ...findingOfCheck(check),
    state: check.state,
  })),
);
</script>

<template>
  <FindingList
    :findings="shown"
    label="Checks"
    :attributes="({ id, state }) => ({ 'data-testid': `check-${id}`, 'data-state': state })"
    of-checks
  >
    <template v-if="passed.length > 0" #after>
      <Fold
        class="passed"
        :text="`${count(passed.length, 'check')} passed`"
        :icon="CircleCheck"
        tone="good"
        data-testid="checks-passed"
      >
        <ul aria-label="Passed checks">
          <li
            v-for="check in passed"
            :key="check.id"
            class="folded"
            :data-testid="`check-${check.id}`"
            data-state="pass"
          >
            <p class="title">{{ check.title }}</p>
            <p class="muted breaks small-text">{{ check.detail }}</p>
          </li>
        </ul>
      </Fold>
    </template>
  </FindingList>
</template>

<style scoped>
.passed {
  padding: 2px var(--gap-3);
}

.folded {
  padding: 0 0 var(--gap-2) 26px;
}

.title {
  font-weight: 500;
  overflow-wrap: anywhere;
}
</style>
