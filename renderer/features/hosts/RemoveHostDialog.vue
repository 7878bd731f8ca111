<script setup lang="ts">
import { computed } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';

const { hostId } = defineProps<{ hostId: string }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const name = computed(() => fleet.host(hostId)?.host.name ?? 'This host');

const remove = (): Promise<void> => backend.removeHost(hostId);
</script>

<template>
  <ActionDialog
    :title="`Remove ${name} from the list?`"
    :width="440"
    action="Remove"
    variant="danger"
    :act="remove"
    @close="emit('close')"
  >
    <p class="muted">
      Ringmaster will no longer connect to this host. The host itself is not changed and stays in its cluster.
    </p>
  </ActionDialog>
</template>
