/** Keeps the history of applies fresh while there is an edit, so that the editor can explain a rollback. */
import { shallowRef, watch, type ShallowRef } from 'vue';
import type { ClusterView, EndedApply, OpenedConf } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';

interface Edit {
  readonly cluster: ClusterView | null;
  readonly opened: OpenedConf | null;
  readonly isChanged: boolean;
}

/** The newest first. Empty while it is not known: the editor then explains nothing. */
export function followHistory(edit: () => Edit): Readonly<ShallowRef<readonly EndedApply[]>> {
  const history = shallowRef<readonly EndedApply[]>([]);
  watch(
    [
      () => edit().cluster?.id,
      () => edit().isChanged,
      () => {
        const { cluster, opened } = edit();
        return [
          opened?.nextVersion,
          opened?.file.digest,
          opened?.isApplying,
          cluster?.trial?.id,
          cluster?.writability,
        ].join();
      },
    ],
    async ([clusterId, isChanged], [formerId], onEnd) => {
      if (clusterId !== formerId) history.value = [];
      if (!isChanged || clusterId === undefined) return;
      let isOver = false;
      onEnd(() => (isOver = true));
      const found = await backend.confHistory(clusterId).catch(() => []);
      if (!isOver) history.value = found;
    },
    { immediate: true },
  );
  return history;
}
