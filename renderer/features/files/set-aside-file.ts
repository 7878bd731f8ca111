/** The selected file of the set-aside changes: its two versions, and the way to restore it. */
import { computed, ref, shallowRef, watch, type ComputedRef, type ShallowRef } from 'vue';
import { guestOfPath } from '../../../agent/core/conf/guest-numbers.ts';
import { nodeOfGuestPath, whyNotRestorable, type SetAsideFile } from '../../../agent/core/health/set-aside.ts';
import { isSecretPath } from '../../../agent/core/secret-path.ts';
import { backend } from '../../shared/connection/backend.ts';
import { asError, useCall, type Call } from '../../shared/connection/call.ts';
import { digestOf } from '../../shared/connection/decode.ts';
import { offerConf } from '../../shared/routing/set-aside-link.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { errnoWords } from '../../shared/words/file-words.ts';
import { readPresent } from './read-present.ts';

interface Selection {
  readonly clusterId: string;
  hostId(): string;
  id(): string;
  file(): SetAsideFile | null;
  changed(): void;
}

/** Contents in base64. `present` is null when the file does not exist. */
interface Compared {
  readonly lost: string;
  readonly present: string | null;
}

interface SelectedFile {
  readonly compared: ShallowRef<Compared | null>;
  readonly unreadable: ShallowRef<string | null>;
  readonly isHidden: ComputedRef<boolean>;
  /** Why it cannot be restored. */
  readonly obstacle: ComputedRef<string | null>;
  /** What the administrator must know before restoring it. */
  readonly caution: ComputedRef<string | null>;
  readonly action: ComputedRef<{ readonly text: string; readonly isPossible: boolean } | null>;
  readonly restoring: Call;
  reveal(): void;
  restore(): Promise<void>;
}

const CONF = 'corosync.conf';

/** A VMID has one configuration file in the cluster, so the contents go to the node that has the guest now. */
const targetOf = ({ guestPath, path }: SetAsideFile): string => guestPath ?? path;

function findObstacle(file: SetAsideFile): string | null {
  const { guestPath, kind, path } = file;
  if (kind !== 'written' || guestPath === null || guestPath.split('/')[2] === path.split('/')[2])
    return whyNotRestorable(file);
  return `VMID ${guestOfPath(path)} now belongs to another type of guest (${guestPath}). To restore the file under a free VMID, use "pvecm set-aside restore" with --to.`;
}

function findCaution({ guestPath, path }: SetAsideFile, { lost, present }: Compared): string | null {
  if (guestPath !== null)
    return `VMID ${guestOfPath(path)} is now on ${nodeOfGuestPath(guestPath)}, and was on ${nodeOfGuestPath(path)}. Restore it only if this is the same guest. Restoring does not move the guest or its disks.`;
  if (present === null || present === lost || !isSecretPath(path)) return null;
  return 'No history is kept for keys and passwords, so restoring this file cannot be undone.';
}

export function useSetAsideFile({ changed, clusterId, file, hostId, id }: Selection): SelectedFile {
  const compared = shallowRef<Compared | null>(null);
  const unreadable = shallowRef<string | null>(null);
  const restoring = useCall();
  const key = computed(() => JSON.stringify([id(), file()?.path, file()?.guestPath]));
  const revealedKey = ref('');
  const isHidden = computed(() => isSecretPath(file()?.path ?? '') && revealedKey.value !== key.value);
  const obstacle = computed(() => {
    const selected = file();
    return selected && findObstacle(selected);
  });

  watch(
    [key, isHidden, obstacle],
    async (_next, _former, onCleanup) => {
      let isCurrent = true;
      onCleanup(() => (isCurrent = false));
      [compared.value, unreadable.value, restoring.error.value] = [null, null, null];
      const selected = file();
      if (selected?.kind !== 'written' || isHidden.value || obstacle.value !== null) return;
      try {
        const [lost, present] = await Promise.all([
          backend.setAsideFile(clusterId, id(), selected.path),
          readPresent(hostId(), targetOf(selected)),
        ]);
        if (isCurrent) compared.value = { lost, present };
      } catch (error) {
        if (isCurrent) unreadable.value = asError(error).message;
      }
    },
    { immediate: true },
  );

  const action = computed(() => {
    const selected = file();
    if (selected === null || obstacle.value !== null) return null;
    const { guestPath, kind, now, path } = selected;
    const read = compared.value;
    if (kind === 'folder' ? now === 'same' : read !== null && read.lost === read.present)
      return { text: 'Same as current', isPossible: false };
    if (kind === 'folder') return { text: 'Create folder', isPossible: true };
    const text = guestPath === null ? 'Restore this file' : `Restore on ${nodeOfGuestPath(guestPath)}`;
    return { text: path === CONF ? 'Open in the editor' : text, isPossible: read !== null };
  });

  async function write(selected: SetAsideFile, read: Compared | null): Promise<void> {
    const to = targetOf(selected);
    const startedKey = key.value;
    const seen = typeof read?.present === 'string' ? await digestOf(Uint8Array.fromBase64(read.present)) : null;
    const outcome = await (read === null
      ? backend.makeFolder(hostId(), to)
      : backend.writeFile(hostId(), to, read.lost, seen));
    changed();
    if (outcome.kind === 'refused') throw new Error(errnoWords(outcome.errno));
    if (read !== null && key.value === startedKey)
      compared.value = { ...read, present: outcome.kind === 'changed' ? outcome.contents : read.lost };
    if (outcome.kind === 'changed')
      throw new Error('Someone else just changed the file. Review the differences again.');
    useToasts().show('good', `${to} restored`);
  }

  async function restore(): Promise<void> {
    const selected = file();
    const read = compared.value;
    if (selected === null || action.value?.isPossible !== true) return;
    // Only an apply lets every node roll corosync.conf back.
    if (selected.path === CONF && read !== null)
      return offerConf(new TextDecoder().decode(Uint8Array.fromBase64(read.lost)));
    await restoring.run(() => write(selected, read));
  }

  const caution = computed(() => {
    const selected = file();
    return selected && compared.value && findCaution(selected, compared.value);
  });
  const reveal = (): void => void (revealedKey.value = key.value);
  return { action, caution, compared, isHidden, obstacle, restore, restoring, reveal, unreadable };
}
