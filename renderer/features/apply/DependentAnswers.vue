<script setup lang="ts">
import { computed } from 'vue';
import type { DependentAnswer } from '../../../electron/host/api.ts';
import Banner from '../../shared/ui/Banner.vue';

/** What a change means to guests, HA and all else that depends on the cluster. Adopted clusters give no answers. */
const { answers = [] } = defineProps<{ answers?: readonly DependentAnswer[] | undefined }>();
const those = (wanted: DependentAnswer['verdict']) =>
  computed(() => answers.filter(({ verdict }) => verdict === wanted));
const warning = those('warns');
const following = those('follows');
</script>

<template>
  <div v-if="warning.length + following.length > 0" class="stack-2" data-testid="dependent-answers">
    <Banner v-for="{ id, title, detail } in warning" :key="id" tone="warn">
      <strong>{{ title }}.</strong> {{ detail }}
    </Banner>
    <dl v-if="following.length > 0">
      <template v-for="{ id, title, detail } in following" :key="id">
        <dt>{{ title }}</dt>
        <dd>{{ detail }}</dd>
      </template>
    </dl>
  </div>
</template>

<style scoped>
dl {
  display: grid;
  grid-template-columns: fit-content(9em) 1fr;
  gap: var(--gap-2) var(--gap-4);
  margin: 0;
  font: var(--type-s);
}

dl:not(:first-child) {
  margin-top: var(--gap-2);
}

dt {
  font-weight: 600;
}

dd {
  margin: 0;
}
</style>
