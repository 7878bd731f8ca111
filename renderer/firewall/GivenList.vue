<script setup lang="ts">
import { Ban, CircleCheck } from '@lucide/vue';
import type { RuleInForce } from '../../agent/firewall/rules/in-force.ts';
import Badge from '../ui/Badge.vue';
import { givenWords } from '../words/firewall-words.ts';
import { texts } from '../words/texts/firewall.ts';

/** Rules that no file has, each with its reason. */
const { rules } = defineProps<{ rules: readonly RuleInForce[] }>();
</script>

<template>
  <ol>
    <li v-for="(rule, index) in rules" :key="index" class="rule" :class="{ unreached: rule.hiddenBy !== null }">
      <CircleCheck v-if="rule.action === 'ACCEPT'" class="icon allow" aria-hidden="true" />
      <Ban v-else class="icon refuse" aria-hidden="true" />
      <div class="words">
        <p><strong>{{ givenWords(rule).verb }}</strong> {{ givenWords(rule).rest }}</p>
        <p class="why">{{ rule.hiddenBy === null ? rule.why : texts.neverReached(rule.hiddenBy) }}</p>
      </div>
      <Badge>{{ texts.given }}</Badge>
    </li>
  </ol>
</template>

<style scoped>
.rule {
  display: flex;
  align-items: center;
  gap: var(--gap-3);
  min-height: 40px;
  padding: var(--gap-1);
  border-top: 1px solid var(--line);
}

.icon {
  flex: none;
  width: 16px;
  height: 16px;
}

.allow {
  color: var(--good);
}

.refuse {
  color: var(--bad);
}

.words {
  flex: 1;
  min-width: 0;
  overflow-wrap: anywhere;
}

.unreached .words {
  color: var(--text-muted);
}

.unreached .icon {
  color: var(--quiet);
}

.why {
  color: var(--text-muted);
  font: var(--type-s);
}
</style>
