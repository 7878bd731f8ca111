/** The text that a local file is reviewed against: its own baseline, another open file, or the corosync.conf of a cluster. */
import { computed, ref, shallowRef, watch } from 'vue';
import { messageOf } from '../../../../agent/core/result.ts';
import { knownFactsOf } from '../../apply/known-facts.ts';
import { backend } from '../../../shared/connection/backend.ts';
import { captureOf } from '../../../shared/routing/address.ts';
import { useFleet } from '../../../shared/stores/fleet.ts';
import { useToasts } from '../../../shared/stores/toasts.ts';
import { steady } from '../../../shared/ui/steady.ts';
import { useBuilding } from '../build/building.ts';
import { useLocalConf } from '../local-file.ts';
import { textToSave, type LocalDocument } from './document-state.ts';

export function useComparison(own: () => LocalDocument | null) {
  const fleet = useFleet();
  const local = useLocalConf();
  const building = useBuilding();
  const wanted = ref('');
  const others = computed(() => local.documents.filter(({ id }) => id !== own()?.id));
  const options = steady(() => [
    { value: '', text: 'Baseline' },
    ...others.value.map((document) => ({ value: `file ${document.id}`, text: local.labelOf(document) })),
    ...fleet.clusters.map(({ id, name }) => ({
      value: `cluster ${id}`,
      text: `${captureOf(id) === null ? 'Cluster' : 'Capture of'} ${name}`,
    })),
  ]);
  /** A file that is closed, and a cluster that is removed, give way to the baseline. */
  const chosen = computed({
    get: () => (options.value.some(({ value }) => value === wanted.value) ? wanted.value : ''),
    set: (value) => (wanted.value = value),
  });
  const cluster = computed(() => fleet.clusters.find(({ id }) => chosen.value === `cluster ${id}`));

  const ofCluster = shallowRef<{ readonly id: string; readonly text: string } | null>(null);
  watch(
    [() => cluster.value?.id, () => cluster.value?.configVersion, () => cluster.value?.adopted?.confDigest],
    async ([id], _former, onEnd) => {
      let isOver = false;
      onEnd(() => (isOver = true));
      if (id === undefined) return;
      try {
        const { file } = await backend.openConf(id);
        if (!isOver) ofCluster.value = { id, text: file.text };
      } catch (error) {
        if (isOver) return;
        useToasts().show('bad', 'Could not read the cluster’s corosync.conf', messageOf(error));
        wanted.value = '';
      }
    },
  );
  /** Until the cluster's file has arrived, the baseline stays in place. */
  const readCluster = computed(() => (cluster.value?.id === ofCluster.value?.id ? cluster.value : undefined));

  const against = steady((): { readonly name: string | null; readonly text: string } => {
    if (readCluster.value !== undefined)
      return { name: `Cluster ${readCluster.value.name}`, text: ofCluster.value?.text ?? '' };
    const other = others.value.find(({ id }) => chosen.value === `file ${id}`);
    if (other !== undefined) return { name: local.labelOf(other), text: textToSave(other) };
    const document = own();
    // A file with hosts on its nodes is about to become a new cluster, so its edits change nothing that runs.
    return { name: null, text: document === null || building.hasDrops(document) ? '' : document.baseline };
  });
  const clusterFacts = steady(() => (readCluster.value === undefined ? null : knownFactsOf(readCluster.value)));
  return { against, chosen, clusterFacts, options };
}
