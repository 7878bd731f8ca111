<script setup lang="ts">
import { computed } from 'vue';
import type { DependentAnswer } from '../../electron/host/api.ts';
import Banner from '../ui/Banner.vue';

/** What a change means to guests, HA and all else that depends on the cluster. Older agents and adopted clusters give no answers. */
const { answers = [] } = defineProps<{ answers?: readonly DependentAnswer[] | undefined }>();
const those = (wanted: DependentAnswer['verdict']) =>
  computed(() => answers.filter(({ verdict }) => verdict === wanted));
const [warning, following, unconcerned] = [those('warns'), those('follows'), those('unconcerned')];
</script>

<template>
  <div v-if="answers.length > 0" class="stack-2" data-testid="dependent-answers">
    <Banner v-for="{ id, title, detail } in warning" :key="id" tone="warn">
      <strong>{{ title }}.</strong> {{ detail }}
    </Banner>
    <dl>
      <template v-for="{ id, title, detail } in following" :key="id">
        <dt>{{ title }}</dt>
        <dd>{{ detail }}</dd>
      </template>
      <dt class="muted">Not concerned</dt>
      <dd class="muted">{{ unconcerned.map(({ title }) => title).join(', ') }}</dd>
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

dt {
  font-weight: 600;
}

dd {
  margin: 0;
}
</style>
