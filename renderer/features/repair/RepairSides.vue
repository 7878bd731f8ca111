<script setup lang="ts">
import type { DataChoice, SideSummary } from '../../../agent/core/repair/plan-types.ts';

/** The sides of a split brain as cards, of which the administrator keeps one. */
const { choice } = defineProps<{ choice: DataChoice }>();
const emit = defineEmits<{ choose: [node: string] }>();

const STATES: Readonly<Record<SideSummary['state'], string>> = {
  majority: 'Quorate',
  forced: 'Forced quorum',
  fork: 'Own nodelist',
  'no-quorum': 'No quorum',
  held: 'Held',
  unreachable: 'Unreachable',
};

const describe = (names: readonly string[] | null | undefined): string =>
  !names ? 'Unknown' : names.length === 0 ? 'None' : names.join(', ');
</script>

<template>
  <fieldset>
    <legend>Side to keep</legend>
    <div class="sides">
      <label
        v-for="{ label, node, side } in choice.options"
        :key="node"
        class="side stack-2"
        :class="{ kept: node === choice.selected }"
        data-testid="repair-side"
      >
        <span class="row-2">
          <input
            type="radio"
            name="keep"
            :checked="node === choice.selected"
            :data-testid="`keep-${node}`"
            @change="emit('choose', node)"
          />
          <strong class="fills breaks">{{ label }}</strong>
          <span v-if="side" class="muted">{{ STATES[side.state] }}</span>
        </span>
        <span class="fact">
          <span class="muted">Running here</span>
          <span class="names breaks">{{ describe(side?.workloads) }}</span>
        </span>
        <span class="fact">
          <span class="muted">Changes only here</span>
          <span class="names breaks">{{ describe(side?.changes) }}</span>
        </span>
      </label>
    </div>
  </fieldset>
</template>

<style scoped>
fieldset {
  min-width: 0;
  margin: 0;
  padding: 0;
  border: 0;
}

legend {
  margin-bottom: var(--gap-2);
  padding: 0;
  font-weight: 600;
}

.sides {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(220px, 1fr));
  gap: var(--gap-3);
}

.side {
  padding: var(--gap-3);
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  cursor: pointer;
}

.kept {
  border-color: var(--accent);
  box-shadow: inset 0 0 0 1px var(--accent);
}

input {
  flex: none;
  margin: 0;
}

.fact {
  display: grid;
}

.names {
  max-height: 6lh;
  overflow-y: auto;
}
</style>
