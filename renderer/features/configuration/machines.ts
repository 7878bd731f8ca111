/** Keeps the facts about the cluster's machines fresh while somebody edits its corosync.conf. */
import { computed, watch, type ShallowRef } from 'vue';
import { mentions } from '../../../agent/core/changes/addresses/cidr.ts';
import { isHostName, namesToResolve, parse, type Machine } from '../../../agent/core/conf/index.ts';
import { backend } from '../../shared/connection/backend.ts';

/** A name is resolved when the typing pauses for this time. */
const PAUSE_MS = 300;
/** An address may be added to a node while its error is shown. */
const AGAIN_MS = 5_000;
const MAX_NAMES = 128;

interface Edit {
  readonly clusterId: string | null;
  readonly text: string;
  /** The cluster's own file. An address change replaces it together with the facts. */
  readonly running: string;
  readonly isChanged: boolean;
  readonly isShown: boolean;
}

/** An address change saves the new addresses last, and the administrator may have to do that by hand. */
const usesUnsavedAddress = (text: string, machines: readonly Machine[]): boolean =>
  machines.some(({ transient = [] }) =>
    transient.some(({ address, isLeased }) => !isLeased && mentions(text, address)),
  );

/** Asks when a file is opened or replaced, when its names change, and regularly while it has an edit or an unsaved address. */
export function followMachines(machines: ShallowRef<readonly Machine[]>, edit: () => Edit): void {
  const names = computed(() => namesToResolve(parse(edit().text)).filter(isHostName).slice(0, MAX_NAMES).join(' '));
  watch(
    [() => edit().clusterId, () => edit().running, names, () => edit().isChanged, () => edit().isShown],
    ([clusterId, running, wanted, isChanged, shown], [formerId, formerRunning], onEnd) => {
      const isNewFile = clusterId !== formerId || running !== formerRunning;
      if (isNewFile) machines.value = [];
      if (clusterId === null || !shown) return;
      let isOver = false;
      const ask = async (): Promise<void> => {
        // Without facts the editor still has the rules of the language, and the plan asks the nodes again.
        const found = document.hidden
          ? machines.value
          : await backend.machines(clusterId, wanted === '' ? [] : wanted.split(' ')).catch(() => []);
        if (isOver) return;
        machines.value = found;
        if (isChanged || usesUnsavedAddress(running, found)) timer = setTimeout(() => void ask(), AGAIN_MS);
      };
      let timer = setTimeout(() => void ask(), isNewFile ? 0 : PAUSE_MS);
      onEnd(() => {
        isOver = true;
        clearTimeout(timer);
      });
    },
    { immediate: true },
  );
}
