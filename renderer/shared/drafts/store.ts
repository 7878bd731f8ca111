/** The drafts of this browser or desktop, as a store that the screens and the sidebar follow. */
import { defineStore } from 'pinia';
import { computed, shallowReactive, shallowRef, watch } from 'vue';
import { demoRunOf, isTemporary } from '../routing/address.ts';
import { useFleet } from '../stores/fleet.ts';
import { CONF_DRAFTS, openDrafts, type Stored, type Draft, type DraftText } from './drafts.ts';

/** The name of a draft ends with its key, which begins with the encoded id of its cluster. */
const isForThisWindow = (name: string): boolean =>
  isTemporary(name.replace(/^ringmaster\.draft\./, '').replace('%3A', ':'));

/**
 * Keeps the drafts of the demo and of captures for this window only: they survive a reload, and never lie among the user's real
 * drafts.
 */
function draftStorage(lasting: Stored, ofWindow: Stored): Stored {
  const placeOf = (name: string): Stored => (isForThisWindow(name) ? ofWindow : lasting);
  return {
    get length() {
      return lasting.length + ofWindow.length;
    },
    key: (index) => (index < lasting.length ? lasting.key(index) : ofWindow.key(index - lasting.length)),
    getItem: (name) => placeOf(name).getItem(name),
    setItem: (name, value) => placeOf(name).setItem(name, value),
    removeItem: (name) => placeOf(name).removeItem(name),
  };
}

export const useDrafts = defineStore('drafts', () => {
  const drafts = openDrafts(draftStorage(localStorage, sessionStorage), Date.now);
  /** The newest first. */
  const stored = shallowRef<readonly Draft[]>(drafts.list());
  /** Called after another window has changed a draft. */
  const others = new Set<() => void>();
  window.addEventListener('storage', () => {
    drafts.reload();
    stored.value = drafts.list();
    for (const changed of others) changed();
  });
  // The drafts of a demo end with it.
  const fleet = useFleet();
  watch(
    () => (fleet.snapshot === null ? undefined : (fleet.lab?.demo?.run ?? null)),
    (run) => {
      if (run === undefined) return;
      for (const { cluster, key } of drafts.list()) if (![null, run].includes(demoRunOf(cluster))) drafts.remove(key);
      stored.value = drafts.list();
    },
    { immediate: true, flush: 'post' },
  );
  /** The discarded drafts of each key, oldest first. They are not stored, so they end with the window. */
  const discarded = shallowReactive(new Map<string, readonly Draft[]>());
  // A draft that cannot be stored is lost with the page.
  window.addEventListener('beforeunload', (event) => {
    if (drafts.hasUnstored()) event.preventDefault();
  });

  return {
    /** The edits that are neither saved nor applied. */
    all: computed(() => stored.value.filter(({ path }) => path !== CONF_DRAFTS.applied)),
    /** The shown cluster has an edit of corosync.conf, which may be on trial. */
    hasConfEdit: computed(() =>
      stored.value.some(
        ({ cluster, path }) => cluster === fleet.cluster?.id && Object.values<string>(CONF_DRAFTS).includes(path),
      ),
    ),
    /** Returns a function that ends the calls. */
    onOtherWindow: (changed: () => void): (() => void) => {
      others.add(changed);
      return () => void others.delete(changed);
    },
    /** Reads what other windows have stored, before their event has arrived. */
    reload: (): void => {
      drafts.reload();
      stored.value = drafts.list();
    },
    load: (key: string): Draft | null => drafts.load(key),
    /** `false`: it lasts only as long as the page, because it is secret or too large. */
    save: (key: string, draft: DraftText): boolean => {
      const isStored = drafts.save(key, draft);
      stored.value = drafts.list();
      return isStored;
    },
    /** Removes a draft, and keeps it for `takeDiscarded`. */
    discard: (key: string): void => {
      const draft = drafts.load(key);
      if (draft !== null) discarded.set(key, [...(discarded.get(key) ?? []), draft]);
      drafts.remove(key);
      stored.value = drafts.list();
    },
    hasDiscarded: (key: string): boolean => (discarded.get(key)?.length ?? 0) > 0,
    takeDiscarded: (key: string): Draft | null => {
      const all = discarded.get(key) ?? [];
      discarded.set(key, all.slice(0, -1));
      return all.at(-1) ?? null;
    },
    remove: (key: string): void => {
      drafts.remove(key);
      stored.value = drafts.list();
    },
  };
});
