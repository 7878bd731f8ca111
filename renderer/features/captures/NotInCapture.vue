<script setup lang="ts">
import { route } from '../../shared/routing/route.ts';
import { SCREEN_LABELS } from '../../shared/routing/screens.ts';
import EmptyState from '../../shared/ui/EmptyState.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';

/** Stands in place of a screen that needs a connection. */
</script>

<template>
  <ScreenFrame :title="SCREEN_LABELS[route.screen].text">
    <EmptyState :icon="SCREEN_LABELS[route.screen].icon" title="Not part of a capture" data-testid="not-in-capture">
      This page needs a connection to the cluster. A capture has the topology, the findings, corosync.conf and the
      repair.
    </EmptyState>
  </ScreenFrame>
</template>
