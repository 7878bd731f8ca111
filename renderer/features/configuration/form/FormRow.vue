<script setup lang="ts">
import Badge from '../../../shared/ui/Badge.vue';

/** One line of the form: a name, its effect in words, and the control that changes it. */
const {
  name,
  effect,
  controlId = '',
  badge = '',
  accent = false,
} = defineProps<{
  name: string;
  effect: string;
  /** The id of the control; its description has the same id with `-effect`. */
  controlId?: string;
  badge?: string;
  accent?: boolean;
}>();
</script>

<template>
  <div class="row">
    <div class="words">
      <div class="title">
        <label v-if="controlId !== ''" :for="controlId" class="name">{{ name }}</label>
        <span v-else class="name">{{ name }}</span>
        <Badge v-if="badge !== ''" :tone="accent ? 'accent' : 'quiet'">{{ badge }}</Badge>
      </div>
      <p :id="controlId === '' ? undefined : `${controlId}-effect`" class="effect">{{ effect }}</p>
      <slot name="origin" />
    </div>
    <div class="control"><slot /></div>
    <div class="reset"><slot name="reset" /></div>
    <div v-if="$slots['problems'] !== undefined" class="problems"><slot name="problems" /></div>
  </div>
</template>

<style scoped>
.row {
  display: grid;
  grid-template-columns: minmax(0, 1fr) 200px 28px;
  gap: var(--gap-2) var(--gap-1);
  align-items: center;
  padding: var(--gap-3) var(--gap-3) var(--gap-3) var(--gap-4);
}

.row + .row {
  border-top: 1px solid var(--line);
}

.words {
  min-width: 0;
  margin-right: var(--gap-5);
}

.title {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: var(--gap-1) var(--gap-2);
}

.name {
  font-weight: 600;
}

.effect {
  color: var(--text-muted);
}

.control {
  display: flex;
  align-items: center;
  justify-content: flex-end;
  min-width: 0;
}

.problems {
  grid-column: 1 / -1;
}

@container form (max-width: 480px) {
  .row {
    grid-template-columns: minmax(0, 1fr) 28px;
  }

  .words {
    grid-column: 1 / -1;
  }

  .control {
    justify-content: flex-start;
    max-width: 240px;
  }
}
</style>
