/** The incidents of the last day, as marks for the graphs. */
import { shallowRef, watch, type ShallowRef } from 'vue';
import { HISTORY_MS } from '../../../agent/core/health/link-history/row.ts';
import { backend } from '../../shared/connection/backend.ts';
import type { Mark } from './graphs.ts';

/** Each question reads the new lines in the logs of all nodes. */
const ASK_EVERY_MS = 120_000;

/** `clusterId` returns null while no marks are needed. The marks are null when the logs could not be read. */
export function useIncidentMarks(clusterId: () => string | null): ShallowRef<readonly Mark[] | null> {
  const marks = shallowRef<readonly Mark[] | null>([]);
  watch(clusterId, (id, _before, onCleanup) => {
    marks.value = [];
    if (id === null) return;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isOver = false;
    const ask = async (): Promise<void> => {
      const found = await backend.incidents(id, Date.now() - HISTORY_MS).catch(() => null);
      if (isOver) return;
      marks.value =
        found?.incidents.map(({ begin, end, headline, ongoing }) => ({
          beginMs: Date.parse(begin),
          endMs: ongoing ? Date.now() : Date.parse(end),
          text: headline,
        })) ?? null;
      timer = setTimeout(ask, ASK_EVERY_MS);
    };
    void ask();
    onCleanup(() => {
      isOver = true;
      clearTimeout(timer);
    });
  });
  return marks;
}
