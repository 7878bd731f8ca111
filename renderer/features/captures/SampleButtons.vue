<script setup lang="ts">
import Button from '../../shared/ui/Button.vue';
import { isOpening, openSample, SAMPLES } from './captures.ts';

/** Opens the recorded clusters that come with the app. */
</script>

<template>
  <Button
    v-for="({ text }, name) in SAMPLES"
    :key="name"
    size="s"
    :disabled="isOpening"
    :data-testid="`sample-${name}`"
    @click="openSample(name)"
  >
    {{ text }} sample
  </Button>
</template>
