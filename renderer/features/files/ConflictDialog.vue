<script setup lang="ts">
import { defineAsyncComponent } from 'vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Loading from '../../shared/ui/Loading.vue';

/** The file as someone else left it, beside the edit. Neither is lost without a decision. */
const { name, present, edit, language } = defineProps<{
  name: string;
  /** Null when it was deleted. */
  present: string | null;
  edit: string;
  language: string;
}>();
const emit = defineEmits<{ close: []; keep: []; discard: [] }>();

const DiffPane = defineAsyncComponent({
  loader: () => import('../../shared/editor/DiffPane.vue'),
  loadingComponent: Loading,
});
</script>

<template>
  <Dialog
    :title="present === null ? `${name} was deleted` : `${name} was changed by someone else`"
    description="Review the differences first. Nothing has been overwritten."
    :width="1080"
    data-testid="conflict-dialog"
    @close="emit('close')"
  >
    <div class="sides">
      <span>{{ present === null ? 'Deleted' : 'Current file' }}</span>
      <span>Your changes</span>
    </div>
    <div class="diff-frame"><DiffPane :before="present ?? ''" :after="edit" :language="language" /></div>
    <template #actions>
      <Button variant="ghost" data-testid="conflict-discard" @click="emit('discard')">Discard my changes</Button>
      <Button variant="primary" data-testid="conflict-keep" @click="emit('keep')">Keep my changes</Button>
    </template>
  </Dialog>
</template>

<style scoped>
.sides {
  display: grid;
  grid-template-columns: 1fr 1fr;
  padding-bottom: var(--gap-1);
  color: var(--text-muted);
  font: var(--type-s);
}
</style>
