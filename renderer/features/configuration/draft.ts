/** Runs the state machine of edit-state.ts for one cluster: it stores the edits, and reads the cluster whenever that is due. */
import { shallowRef, type ShallowRef } from 'vue';
import type { BackendApi } from '../../../electron/host/api.ts';
import { asError } from '../../shared/connection/call.ts';
import { CONF_DRAFTS, draftKey, type Drafts } from '../../shared/drafts/drafts.ts';
import { needsRead, startState, step, type Edit, type EditEvent, type Edits, type EditState } from './edit-state.ts';

export interface ConfDraft {
  readonly state: Readonly<ShallowRef<EditState>>;
  send(event: EditEvent): void;
  /** Takes over what other windows have stored. */
  follow(): void;
  /** Ends the reads. */
  close(): void;
}

interface Surroundings {
  readonly drafts: Pick<Drafts, 'load' | 'reload' | 'remove' | 'save'>;
  readonly backend: Pick<BackendApi, 'confHistory' | 'openConf'>;
  /** Milliseconds since 1970. */
  now(): number;
  /** Resolves when a failed read may be tried again. */
  pause(): Promise<void>;
}

const earlierPath = (index: number): string => CONF_DRAFTS.earlier + (index === 0 ? '' : ` ${index + 1}`);

/** The edits by the paths under which they are stored. */
const byPath = ({ applied, earlier, edit }: Edits): Map<string, Edit | null> =>
  new Map<string, Edit | null>([
    ...earlier.map((one, index) => [earlierPath(index), one] as const),
    [CONF_DRAFTS.applied, applied],
    [CONF_DRAFTS.edit, edit],
  ]);

export function openDraft(clusterId: string, { backend, drafts, now, pause }: Surroundings): ConfDraft {
  const load = (path: string): Edit | null => drafts.load(draftKey(clusterId, path));
  function stored(): Edits {
    const earlier: Edit[] = [];
    for (let one = load(earlierPath(0)); one !== null; one = load(earlierPath(earlier.length))) earlier.push(one);
    return { edit: load(CONF_DRAFTS.edit), applied: load(CONF_DRAFTS.applied), earlier };
  }

  function store(before: Edits, after: Edits): void {
    const had = byPath(before);
    const has = byPath(after);
    for (const path of new Set([...has.keys(), ...had.keys()])) {
      const edit = has.get(path) ?? null;
      if (edit === (had.get(path) ?? null)) continue;
      if (edit === null) drafts.remove(draftKey(clusterId, path));
      else drafts.save(draftKey(clusterId, path), edit);
    }
  }

  const state = shallowRef(startState(stored()));
  let isClosed = false;
  let isReading = false;

  function send(event: EditEvent): void {
    if (isClosed) return;
    // A keystroke belongs to the text on the screen. Everything else must not overwrite a newer edit of another window.
    if (event.kind !== 'typed') {
      drafts.reload();
      state.value = step(state.value, { kind: 'stored', edits: stored() }, now());
    }
    const before = state.value;
    state.value = step(before, event, now());
    store(before, state.value);
    void keepFresh();
  }

  async function keepFresh(): Promise<void> {
    if (isReading) return;
    isReading = true;
    while (!isClosed && needsRead(state.value)) {
      send({ kind: 'read-began' });
      try {
        const opened = await backend.openConf(clusterId);
        const needsHistory = state.value.applied !== null && !opened.isApplying;
        send({ kind: 'read', opened, ended: needsHistory ? await backend.confHistory(clusterId) : [] });
      } catch (error) {
        send({ kind: 'read-failed', reason: asError(error).message });
        await pause();
      }
    }
    isReading = false;
  }

  void keepFresh();
  return {
    state,
    send,
    follow: () => {
      state.value = step(state.value, { kind: 'stored', edits: stored() }, now());
      void keepFresh();
    },
    close: () => void (isClosed = true),
  };
}
