<script setup lang="ts">
import { computed } from 'vue';
import type { RepairStep } from '../../../electron/host/api.ts';

/** Lists the steps in their order. Consecutive steps with the same title share a line, which opens to show their commands. */
const { steps } = defineProps<{ steps: readonly RepairStep[] }>();

const lines = computed(() => {
  const groups: { title: string; steps: RepairStep[] }[] = [];
  for (const step of steps) {
    const last = groups.at(-1);
    if (last?.title === step.title) last.steps.push(step);
    else groups.push({ title: step.title, steps: [step] });
  }
  return groups.map((group) => ({
    title: group.title,
    nodes: listHosts(group.steps),
    commands: [...Map.groupBy(group.steps, ({ command }) => command)].map(([command, same]) => ({
      command,
      nodes: listHosts(same),
    })),
  }));
});

function listHosts(some: readonly RepairStep[]): string {
  return some.map(({ where }) => where).join(', ');
}
</script>

<template>
  <ol class="steps" aria-label="Steps" data-testid="repair-steps">
    <li v-for="({ commands, nodes, title }, index) in lines" :key="index">
      <details>
        <summary title="Show the commands">
          <span class="fills breaks">{{ title }}</span>
          <span class="nodes muted">{{ nodes }}</span>
        </summary>
        <pre v-for="{ command, nodes: where } in commands" :key="command" class="mono muted breaks">{{
          commands.length > 1 ? `# ${where}\n${command}` : command
        }}</pre>
      </details>
    </li>
  </ol>
</template>

<style scoped>
.steps {
  margin: 0;
  padding: 0;
  list-style: none;
  counter-reset: step;
}

li {
  counter-increment: step;
}

summary {
  display: flex;
  gap: var(--gap-2);
  padding: 2px var(--gap-1);
  border-radius: var(--radius-1);
  cursor: pointer;
}

summary:hover {
  background: var(--surface-hover);
}

summary::before {
  content: counter(step) '.';
  flex: none;
  width: 22px;
  color: var(--text-muted);
  text-align: right;
}

.nodes {
  max-width: 35%;
  text-align: right;
}

pre {
  margin: var(--gap-1) 0 var(--gap-2) 34px;
  white-space: pre-wrap;
}
</style>
