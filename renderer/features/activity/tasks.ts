/** The tasks of the log as the screen shows them: the newest page is read again and again, older ones on demand. */
import { useIntervalFn, useTimeoutFn } from '@vueuse/core';
import { shallowRef, watch, type Ref, type ShallowRef } from 'vue';
import type { Task } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';

const PAGE = 100;
const POLL_MS = 3_000;
/** After the last key. */
const TYPING_MS = 250;

export interface ShownTasks {
  /** The newest first; null until the first answer. */
  readonly tasks: ShallowRef<readonly Task[] | null>;
  /** Why something is missing. */
  readonly missing: ShallowRef<readonly string[]>;
  readonly error: ShallowRef<string | null>;
  /** There may be older ones. */
  readonly hasOlder: ShallowRef<boolean>;
  readonly busy: Ref<boolean>;
  showOlder(): void;
}

/** `clusterId`: null for the tasks of all clusters and hosts. */
export function useTasks(text: () => string, clusterId: () => string | null): ShownTasks {
  const tasks = shallowRef<readonly Task[] | null>(null);
  const missing = shallowRef<readonly string[]>([]);
  const hasOlder = shallowRef(false);
  const { busy, error, runLatest } = useCall();

  const read = (beforeMs?: number): Promise<void> =>
    runLatest(async () => {
      const wanted = text();
      const cluster = clusterId();
      const query = { text: wanted, most: PAGE, ...(beforeMs !== undefined && { beforeMs }) };
      const found = await (cluster === null ? backend.tasks(query) : backend.tasks(query, cluster));
      // Somebody has typed on meanwhile, or chosen another cluster.
      if (wanted !== text() || cluster !== clusterId()) return;
      const fresh = new Map(found.tasks.map((task) => [task.id, task]));
      const kept = (tasks.value ?? []).filter(({ id }) => !fresh.has(id));
      if (tasks.value === null || beforeMs !== undefined) hasOlder.value = found.tasks.length === PAGE;
      tasks.value = [...kept, ...found.tasks].sort((a, b) => b.startedMs - a.startedMs);
      missing.value = found.missing;
    });

  const readAgain = (): void => {
    tasks.value = null;
    void read();
  };
  const typing = useTimeoutFn(readAgain, TYPING_MS, { immediate: false });
  watch(text, () => typing.start());
  watch(clusterId, readAgain);
  useIntervalFn(() => void (busy.value || document.hidden || read()), POLL_MS);
  void read();
  return { tasks, missing, error, hasOlder, busy, showOlder: () => void read(tasks.value?.at(-1)?.startedMs) };
}
