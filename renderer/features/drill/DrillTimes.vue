<script setup lang="ts">
import { computed } from 'vue';
import type { Drill } from '../../../agent/core/drill/drill.ts';
import { isLate } from '../../../agent/core/drill/evaluate.ts';
import { listRows } from '../../../agent/core/drill/rows.ts';
import TimeBars from '../apply/TimeBars.vue';

/** The failure timeline of a drill: the measured times are drawn over the forecast. */
const { drill } = defineProps<{ drill: Pick<Drill, 'measured' | 'plan' | 'request'> }>();

const rows = computed(() =>
  listRows(drill).flatMap((row) =>
    row.forecast === '' && drill.measured.failure === null
      ? []
      : {
          ...row,
          isLate: row.span !== null && isLate(row.span, row.atS ?? 0),
          isPlain: row.span === null && row.atS === null,
        },
  ),
);
</script>

<template>
  <TimeBars v-if="rows.length > 0" v-slot="{ row }" :rows="rows" data-testid="drill-times">
    <span v-if="row.span !== null || row.measured === ''" class="muted">{{ row.forecast }}</span>
    <strong v-if="row.measured !== ''" :class="{ late: row.isLate }">{{ row.measured }}</strong>
  </TimeBars>
</template>

<style scoped>
strong {
  margin-left: var(--gap-1);
}

.late {
  color: var(--bad);
}
</style>
