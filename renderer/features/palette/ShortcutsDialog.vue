<script setup lang="ts">
import { computed } from 'vue';
import Dialog from '../../shared/ui/Dialog.vue';
import { keyCaps, shortcuts } from '../../shared/ui/shortcuts.ts';

const emit = defineEmits<{ close: [] }>();
const groups = computed(() =>
  [...new Set(shortcuts.value.map(({ group }) => group))].map((group) => ({
    group,
    own: shortcuts.value.filter((one) => one.group === group),
  })),
);
</script>

<template>
  <Dialog title="Keyboard shortcuts" :width="560" data-testid="shortcuts" @close="emit('close')">
    <div class="groups">
      <section v-for="{ group, own } in groups" :key="group">
        <h3>{{ group }}</h3>
        <dl>
          <div v-for="{ keys, text } in own" :key="keys" class="line">
            <dt>{{ text }}</dt>
            <dd>
              <kbd v-for="key in keyCaps(keys)" :key="key">{{ key }}</kbd>
            </dd>
          </div>
        </dl>
      </section>
    </div>
  </Dialog>
</template>

<style scoped>
.groups {
  columns: 2;
  column-gap: var(--gap-8);
}

section {
  margin-bottom: var(--gap-5);
  break-inside: avoid;
}

h3 {
  margin-bottom: var(--gap-1);
  color: var(--text-faint);
}

.line {
  display: flex;
  align-items: center;
  justify-content: space-between;
  gap: var(--gap-3);
  min-height: 30px;
  border-bottom: 1px solid var(--line);
}

dd {
  display: flex;
  gap: 3px;
}
</style>
