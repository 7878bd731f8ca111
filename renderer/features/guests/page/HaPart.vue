<script setup lang="ts">
import { computed } from 'vue';
import type { Capabilities, GuestView } from '../../../../electron/host/api.ts';
import { useHaState } from '../../ha/ha-state.ts';
import { hasError, resourceWords } from '../../ha/ha-words.ts';
import { goTo } from '../../../shared/routing/route.ts';
import Badge from '../../../shared/ui/Badge.vue';
import Button from '../../../shared/ui/Button.vue';
import Loading from '../../../shared/ui/Loading.vue';
import GuardedButton from '../../../shared/ui/GuardedButton.vue';
import { askOfHa } from '../guest-menu.ts';
import { whyNotNow } from '../../../shared/stores/guard.ts';
import DialogButton from '../../../shared/ui/DialogButton.vue';
import Part from './Part.vue';

const { capabilities, clusterId, guest } = defineProps<{
  clusterId: string;
  capabilities: Pick<Capabilities, 'keepsHaFailures'>;
  guest: GuestView;
}>();
const { error, state } = useHaState(clusterId);
const shown = computed(() => {
  const resource = state.value?.resources.find(({ vmid }) => vmid === guest.vmid);
  return resource === undefined ? null : { ...resourceWords(resource), canClear: hasError(resource, capabilities) };
});
</script>

<template>
  <Part title="High availability">
    <template #action>
      <GuardedButton
        v-if="shown?.canClear"
        size="s"
        :why="whyNotNow('clear-ha-error', clusterId)"
        @click="askOfHa(clusterId, 'clear', guest)"
      >
        Clear error…
      </GuardedButton>
      <Button
        v-if="shown !== null"
        size="s"
        variant="ghost"
        @click="goTo({ screen: 'guests', rest: 'ha', cluster: clusterId })"
      >
        Show HA
      </Button>
      <DialogButton
        v-else-if="state?.canChange"
        size="s"
        :dialog="{ kind: 'ha', clusterId, ask: { kind: 'add', guest } }"
      >
        Add to HA…
      </DialogButton>
    </template>
    <p v-if="error !== null" class="muted breaks">{{ error }}</p>
    <Loading v-else-if="state === null" />
    <p v-else-if="shown === null" class="muted">
      Not managed by HA: this guest is not restarted on another node if its node fails.
    </p>
    <p v-else class="row-2">
      <Badge :tone="shown.tone" dot>{{ shown.label }}</Badge>
      <span class="fills muted breaks">{{ shown.words }}</span>
    </p>
  </Part>
</template>
