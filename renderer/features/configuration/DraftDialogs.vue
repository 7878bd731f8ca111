<script setup lang="ts">
import type { ClusterView } from '../../../electron/host/api.ts';
import ApplyDialog from '../apply/ApplyDialog.vue';
import { describeRollbacks } from '../apply/last-rollback.ts';
import { useClusterDraft } from './cluster-draft.ts';
import JoinNodeDialog from './membership/JoinNodeDialog.vue';
import { useProcedures } from './membership/procedures.ts';
import { useConfEditor } from './store.ts';

/** The dialogs of a cluster's draft, for Topology and Configuration. */
defineProps<{ cluster: ClusterView }>();
const draft = useClusterDraft();
const store = useConfEditor();
const procedures = useProcedures();

function started(planned: string): void {
  store.send({ kind: 'apply-started', text: planned });
  draft.isReviewing = false;
}
</script>

<template>
  <ApplyDialog
    v-if="draft.isReviewing && draft.opened !== null"
    :cluster="cluster"
    :text="draft.raised.text"
    :current="draft.opened.file.text"
    :digest="draft.opened.file.digest"
    :machines="draft.machines"
    :profile="draft.facts.profile"
    :problems="draft.review.problems"
    :rollbacks="describeRollbacks(draft.history, draft.opened.file.text, draft.text)"
    @started="started"
    @close="draft.isReviewing = false"
  />
  <JoinNodeDialog
    v-if="procedures.joinRequest !== null && draft.opened !== null"
    v-model:draft="draft.text"
    :cluster="cluster"
    :running="draft.opened.file.text"
    :typed="procedures.joinRequest.typed"
    @close="procedures.joinRequest = null"
  />
</template>
