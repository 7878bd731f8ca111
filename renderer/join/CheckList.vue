<script setup lang="ts">
import { CircleAlert, CircleCheck, TriangleAlert } from '@lucide/vue';
import { computed } from 'vue';
import type { Check } from '../../electron/host/api.ts';
import Fold from '../ui/Fold.vue';
import { count } from '../words/time.ts';
import { texts } from '../words/texts/join.ts';

/** Failures first, then warnings; several passed checks are one line. */
const { checks } = defineProps<{ checks: readonly Check[] }>();
const icons = { pass: CircleCheck, warn: TriangleAlert, fail: CircleAlert } as const;
const words = { pass: 'passed', warn: 'warning', fail: 'failed' } as const satisfies Record<Check['state'], string>;
const of = (state: Check['state']): Check[] => checks.filter((check) => check.state === state);
const passed = computed(() => (of('pass').length > 1 ? of('pass') : []));
const shown = computed(() => [...of('fail'), ...of('warn'), ...(passed.value.length > 0 ? [] : of('pass'))]);
</script>

<template>
  <div class="checks">
    <ul v-if="shown.length > 0" :aria-label="texts.checks">
      <li
        v-for="check in shown"
        :key="check.id"
        class="check"
        :class="check.state"
        :data-testid="`check-${check.id}`"
        :data-state="check.state"
      >
        <component :is="icons[check.state]" class="icon" aria-hidden="true" />
        <div class="words">
          <p class="title">{{ check.title }}<span class="unseen">: {{ words[check.state] }}</span></p>
          <p class="detail">{{ check.detail }}</p>
        </div>
      </li>
    </ul>
    <Fold
      v-if="passed.length > 0"
      class="passed"
      :text="`${count(passed.length, 'check')} passed`"
      :icon="icons.pass"
      tone="good"
      data-testid="checks-passed"
    >
      <ul :aria-label="texts.passedChecks">
        <li v-for="check in passed" :key="check.id" class="folded" :data-testid="`check-${check.id}`" data-state="pass">
          <p class="title">{{ check.title }}</p>
          <p class="detail">{{ check.detail }}</p>
        </li>
      </ul>
    </Fold>
  </div>
</template>

<style scoped>
.checks {
  overflow: hidden;
  border: 1px solid var(--line);
  border-radius: var(--radius-3);
}

.check {
  display: flex;
  gap: 10px;
  padding: var(--gap-2) var(--gap-3);
}

.check + .check,
ul + .passed {
  border-top: 1px solid var(--line);
}

.passed {
  padding: 2px var(--gap-3);
}

.folded {
  padding: 0 0 var(--gap-2) 26px;
}

.icon {
  width: 16px;
  height: 16px;
  margin-top: 2px;
  flex: none;
}

.words {
  min-width: 0;
}

.title {
  font-weight: 500;
  overflow-wrap: anywhere;
}

.detail {
  color: var(--text-muted);
  font: var(--type-s);
  overflow-wrap: anywhere;
}

.pass .icon {
  color: var(--good);
}

.warn {
  background: var(--warn-soft);
}

.warn .icon {
  color: var(--warn);
}

.fail {
  background: var(--bad-soft);
}

.fail .icon {
  color: var(--bad);
}

.warn .detail,
.fail .detail {
  color: var(--text);
}
</style>
