<script setup lang="ts">
/** Offers a config_version for a file that has none, and says what it costs. */
const { version } = defineProps<{ version: number }>();
const isChosen = defineModel<boolean>({ required: true });
</script>

<template>
  <section class="stack-1" data-testid="version-offer">
    <label class="row-2">
      <input v-model="isChosen" type="checkbox" data-testid="add-version" />
      Add config_version: {{ version }}
    </label>
    <p class="muted small-text">
      The file has no config_version, as is usual with pcs and crmsh. Adding one keeps a node with an outdated file from
      joining, but makes later changes harder: Corosync exits on a node that has missed a change until you copy the file
      there, and the app refuses changes while a node is off on purpose. pcs and crmsh do not raise the number.
    </p>
  </section>
</template>
