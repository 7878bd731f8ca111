<script setup lang="ts">
import { Wrench } from '@lucide/vue';
import { computed } from 'vue';
import type { Diagnostic } from '../../../agent/core/conf/index.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';

/** The warnings of the files that are about to be applied. */
const { warnings } = defineProps<{ warnings: readonly { readonly path: string; readonly problem: Diagnostic }[] }>();
const emit = defineEmits<{ fix: [path: string, problem: Diagnostic] }>();

/** More would push the difference out of the dialog. */
const MAX_SHOWN = 3;
const rankOf = ({ rule }: Diagnostic): number =>
  ['shadows-given', 'ssh-open', 'interrupts-link', 'cuts-nodes'].indexOf(rule);
const shown = computed(() => warnings.toSorted((a, b) => rankOf(b.problem) - rankOf(a.problem)).slice(0, MAX_SHOWN));
</script>

<template>
  <Banner v-for="({ path, problem }, index) in shown" :key="index" tone="warn" data-testid="firewall-warning">
    <strong>{{ problem.message }}</strong> {{ problem.why }} ({{ path }}, line {{ problem.line }})
    <template v-if="problem.fix !== null" #action>
      <Button size="s" :icon="Wrench" @click="emit('fix', path, problem)">{{ problem.fix.title }}</Button>
    </template>
  </Banner>
  <p v-if="warnings.length > shown.length" class="muted">
    The Firewall page lists {{ warnings.length - shown.length }} more.
  </p>
</template>
