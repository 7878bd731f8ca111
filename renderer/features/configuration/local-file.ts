/** The open files of this computer, which belong to no cluster. They are kept among the drafts, so they survive a reload. */
import { defineStore } from 'pinia';
import { computed, ref, shallowRef, watch } from 'vue';
import type { LocalFile } from '../../../electron/host/api.ts';
import { isDesktop } from '../../shared/connection/local-files.ts';
import { draftKey } from '../../shared/drafts/drafts.ts';
import { useDrafts } from '../../shared/drafts/store.ts';
import { goTo, route } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { handIn } from '../../shared/stores/intake.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { isBrowserHandle, recentInBrowser, requestBrowserAccess } from './document/browser-files.ts';
import { isModified, type LocalDocument } from './document/document-state.ts';
import { chooseToOpen, fileAccess, readUpload } from './document/file-access.ts';
import { createFileActions, type FileAnswer, type FileQuestion, type OpenDocuments } from './document/file-actions.ts';
import { documentOf, draftOf, draftPathOf } from './document/stored-document.ts';

/** The rest of its address, `#/configuration/file`. */
export const LOCAL_FILE = 'file';
/** Replaces the cluster in a draft's key. No cluster has this id. */
const NO_CLUSTER = '';
export const DEFAULT_NAME = 'corosync.conf';
const TOAST = 'local file';
const ACTIVE_KEY = 'ringmaster.active-document';

/** The desktop window serves local files by itself, so their editor does not wait for the back end. */
export const isFileInWindow = (): boolean =>
  isDesktop && route.value.screen === 'configuration' && route.value.rest === LOCAL_FILE;

export const useLocalConf = defineStore('local-conf', () => {
  const drafts = useDrafts();
  const fleet = useFleet();
  const toasts = useToasts();

  /** The key of each document's draft, by the id of the document. */
  const keys = new Map<string, string>();
  function restore(wantedId: string | null): OpenDocuments {
    keys.clear();
    const all = drafts.all.flatMap((draft) => {
      const document = draft.cluster === NO_CLUSTER ? documentOf(draft) : null;
      if (document === null || keys.has(document.id)) return [];
      keys.set(document.id, draft.key);
      return document;
    });
    const activeId = (all.find(({ id }) => id === wantedId) ?? all[0])?.id ?? null;
    return { all: all.sort((a, b) => a.id.localeCompare(b.id)), activeId };
  }

  function store(document: LocalDocument, before: LocalDocument | undefined): void {
    // The state of the disk is not stored, and writing it would make two browser tabs reset each other's notice.
    if (before !== undefined && JSON.stringify(draftOf(document)) === JSON.stringify(draftOf(before))) return;
    const old = keys.get(document.id);
    const key = draftKey(NO_CLUSTER, draftPathOf(document));
    keys.set(document.id, key);
    drafts.save(key, draftOf(document));
    if (old !== undefined && old !== key) drafts.remove(old);
  }

  const opened = shallowRef(restore(localStorage.getItem(ACTIVE_KEY)));
  drafts.onOtherWindow(() => (opened.value = restore(opened.value.activeId)));
  const documents = computed({
    get: () => opened.value,
    set: (next) => {
      const before = opened.value;
      const findBefore = ({ id }: LocalDocument) => before.all.find((document) => document.id === id);
      opened.value = next;
      for (const document of next.all) if (!before.all.includes(document)) store(document, findBefore(document));
      for (const [id, key] of keys) {
        if (next.all.some((document) => document.id === id)) continue;
        drafts.remove(key);
        keys.delete(id);
      }
      if (next.activeId !== before.activeId) localStorage.setItem(ACTIVE_KEY, next.activeId ?? '');
    },
  });
  const current = computed(() => opened.value.all.find(({ id }) => id === opened.value.activeId) ?? null);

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
    documents,
    ask,
    notify: (tone, title, detail) => toasts.show(tone, title, detail, TOAST),
    show: () => {
      goTo({ screen: 'configuration', rest: LOCAL_FILE });
      wantsFocus.value = true;
    },
    // The tabs are in the order of their ids.
    newId: () => `${Date.now().toString(36)}${Math.random().toString(36).slice(2)}`,
  });
  const isUnsaved = computed(() => current.value !== null && isModified(current.value));
  // A successful save ends the message about a failed one.
  watch(isUnsaved, (unsaved) => unsaved || toasts.withdraw(TOAST));

  /** Opens a dropped or chosen corosync.conf, or one of the recent files. */
  const open = (choice: LocalFile | File | Promise<LocalFile | File | null>): Promise<boolean> =>
    toasts.attempt('Could not open the file', async () => {
      const file = await choice;
      if (file instanceof File) await actions.openText({ name: file.name, ...(await readUpload(file)) });
      else if (file !== null) {
        if (isBrowserHandle(file.handle)) await requestBrowserAccess(file.handle);
        await actions.openFile(file);
      }
    });

  /** Topology has nothing else to show. */
  const isOnTopology = computed(
    () =>
      route.value.screen === 'topology' &&
      current.value !== null &&
      fleet.cluster === null &&
      fleet.hosts.length === 0 &&
      fleet.lab === null &&
      fleet.startingDemo === null,
  );

  const recentInShell = shallowRef<readonly LocalFile[]>([]);
  return {
    ...actions,
    documents: computed(() => opened.value.all),
    document: current,
    /** Most files are named corosync.conf, so their directories or a number tell them apart. */
    labelOf: ({ file, id, name }: LocalDocument): string => {
      const namesakes = opened.value.all.filter((other) => other.name === name);
      if (namesakes.length < 2) return name;
      return `${name} (${file?.path.split(/[\\/]/).at(-2) || namesakes.findIndex((other) => other.id === id) + 1})`;
    },
    isModified: isUnsaved,
    isOnTopology,
    /** The editor on the screen. */
    editor: computed(() => {
      if (isOnTopology.value) return 'file';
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
    chooseAndOpen: (): Promise<boolean> =>
      toasts.attempt('Could not open the file', async () => {
        const file = await chooseToOpen(current.value?.file?.handle ?? null);
        if (file instanceof File) await handIn({ kind: 'files', files: [file] }, { wanted: 'conf' });
        else if (file !== null) await handIn({ kind: 'local', files: [file], ifMissing: 'fail' });
      }),
  };
});
