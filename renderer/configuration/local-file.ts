/** A corosync.conf of this computer, which belongs to no cluster. It is kept among the drafts, so it survives a reload. */
import { defineStore } from 'pinia';
import { computed, ref, shallowRef, watch } from 'vue';
import type { LocalFile } from '../../electron/host/api.ts';
import { isDesktop } from '../connection/local-files.ts';
import { draftKey } from '../drafts/drafts.ts';
import { useDrafts } from '../drafts/store.ts';
import { goTo, route } from '../routing/route.ts';
import { useFleet } from '../stores/fleet.ts';
import { useToasts } from '../stores/toasts.ts';
import { isBrowserHandle, recentInBrowser, requestBrowserAccess } from './document/browser-files.ts';
import { isModified, type LocalDocument } from './document/document-state.ts';
import { chooseToOpen, fileAccess, readUpload } from './document/file-access.ts';
import { createFileActions, type FileAnswer, type FileQuestion } from './document/file-actions.ts';
import { documentOf, draftOf } from './document/stored-document.ts';

/** The rest of its address, `#/configuration/file`. */
export const LOCAL_FILE = 'file';
/** Replaces the cluster in a draft's key. No cluster has this id. */
const NO_CLUSTER = '';
export const DEFAULT_NAME = 'corosync.conf';
const TOAST = 'local file';

/** The desktop window serves local files by itself, so their editor does not wait for the back end. */
export const isFileInWindow = (): boolean =>
  isDesktop && route.value.screen === 'configuration' && route.value.rest === LOCAL_FILE;

/** Tells a corosync.conf from a log, and from other text. A log that quotes the file has a time before each line. */
export const looksLikeConf = (text: string): boolean => /^[^\S\n]*(totem|nodelist)[^\S\n]*\{/m.test(text);

export const useLocalConf = defineStore('local-conf', () => {
  const drafts = useDrafts();
  const fleet = useFleet();
  const toasts = useToasts();

  const findDraft = () => drafts.all.find(({ cluster }) => cluster === NO_CLUSTER);
  function restore(): LocalDocument | null {
    const draft = findDraft();
    return draft === undefined ? null : documentOf(draft);
  }
  const current = shallowRef(restore());
  drafts.onOtherWindow(() => (current.value = restore()));
  const state = computed({
    get: () => current.value,
    set: (next) => {
      const before = current.value;
      if (next === before) return;
      current.value = next;
      // The state of the disk is not stored, and writing it would make two browser tabs reset each other's notice.
      if (
        next !== null &&
        next.name === before?.name &&
        JSON.stringify(draftOf(next)) === JSON.stringify(draftOf(before))
      )
        return;
      const old = findDraft()?.key;
      const key = next === null ? null : draftKey(NO_CLUSTER, next.name);
      if (old !== undefined && old !== key) drafts.remove(old);
      if (next !== null && key !== null) drafts.save(key, draftOf(next));
    },
  });

  const question = shallowRef<(FileQuestion & { answer(given: FileAnswer): void }) | null>(null);
  function ask(asked: FileQuestion): Promise<FileAnswer> {
    question.value?.answer('cancel');
    return new Promise((resolve) => {
      const answer = (given: FileAnswer): void => {
        question.value = null;
        resolve(given);
      };
      question.value = { ...asked, answer };
    });
  }

  /** The editor takes the focus when it sees this. */
  const wantsFocus = ref(false);
  const actions = createFileActions({
    access: fileAccess,
    state,
    ask,
    notify: (tone, title, detail) => toasts.show(tone, title, detail, TOAST),
    show: () => {
      goTo({ screen: 'configuration', rest: LOCAL_FILE });
      wantsFocus.value = true;
    },
    newId: () => Math.random().toString(36).slice(2),
  });
  const isUnsaved = computed(() => current.value !== null && isModified(current.value));
  // A successful save ends the message about a failed one.
  watch(isUnsaved, (unsaved) => unsaved || toasts.withdraw(TOAST));

  /** Opens a file from a dialog, a drop or the list of recent files. */
  const open = (choice: LocalFile | File | Promise<LocalFile | File | null>): Promise<boolean> =>
    toasts.attempt('Could not open the file', async () => {
      const file = await choice;
      if (file instanceof File) await actions.openText({ name: file.name, ...(await readUpload(file)) });
      else if (file !== null) {
        if (isBrowserHandle(file.handle)) await requestBrowserAccess(file.handle);
        await actions.openFile(file);
      }
    });

  const recentInShell = shallowRef<readonly LocalFile[]>([]);
  return {
    ...actions,
    document: computed(() => current.value),
    isModified: isUnsaved,
    /** The editor on the screen. */
    editor: computed(() => {
      if (route.value.screen !== 'configuration') return null;
      if (route.value.rest !== LOCAL_FILE && fleet.cluster !== null) return 'cluster';
      return current.value === null ? null : 'file';
    }),
    question: computed(() => question.value),
    /** The dialog for a new file is open. */
    isCreating: ref(false),
    wantsFocus,
    recent: computed(() => [...recentInBrowser.value, ...recentInShell.value]),
    setRecent: (files: readonly LocalFile[]): void => void (recentInShell.value = files),
    ask,
    open,
    chooseAndOpen: (): Promise<boolean> => open(chooseToOpen(current.value?.file?.handle ?? null)),
  };
});
