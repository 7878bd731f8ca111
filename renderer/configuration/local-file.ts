/** A corosync.conf of this computer, which belongs to no cluster. It is kept among the drafts, so it survives a reload. */
import { defineStore } from 'pinia';
import { computed } from 'vue';
import { confTextOf, diagnose, MAX_CONF_BYTES } from '../../agent/conf/index.ts';
import { draftKey } from '../drafts/drafts.ts';
import { useDrafts } from '../drafts/store.ts';
import { goTo } from '../routing/route.ts';
import { useToasts } from '../stores/toasts.ts';

/** The rest of its address, `#/configuration/file`. */
export const LOCAL_FILE = 'file';
/** Stands in a draft's key for the cluster. No cluster has this id. */
const NO_CLUSTER = '';
export const DEFAULT_NAME = 'corosync.conf';

/** The text of a file. Rejects with a sentence when it is too large or not text. */
export async function readConf(file: File): Promise<string> {
  // One byte more than the limit shows that the file is too large.
  const text = confTextOf(new Uint8Array(await file.slice(0, MAX_CONF_BYTES + 1).arrayBuffer()));
  if (!text.ok) throw new Error(`${file.name} ${text.error}`);
  return text.value;
}

/** The editor can show neither a byte order mark nor a second kind of line end, and Corosync wants neither. */
export const asUnixText = (saved: string): string => saved.replace(/^\uFEFF/, '').replace(/\r\n?/g, '\n');

/** Tells a corosync.conf from a log, and from other text. A log that quotes the file has a time before each line. */
export const looksLikeConf = (text: string): boolean => /^[^\S\n]*(totem|nodelist)[^\S\n]*\{/m.test(text);

export const useLocalConf = defineStore('local-conf', () => {
  const drafts = useDrafts();
  const toasts = useToasts();
  const file = computed(() => {
    const draft = drafts.all.find(({ cluster }) => cluster === NO_CLUSTER);
    return draft && { key: draft.key, name: draft.path, text: draft.text, origin: draft.baseText ?? draft.text };
  });

  function close(): void {
    if (file.value !== undefined) drafts.remove(file.value.key);
  }

  return {
    file,
    close,
    /** Takes the place of the open file. Undo in the editor brings that text back. */
    open: (saved: string, name = DEFAULT_NAME): void => {
      const text = asUnixText(saved);
      const left = new Set(text === saved ? [] : diagnose(text).map(({ rule }) => rule));
      const mended =
        text === saved
          ? undefined
          : diagnose(saved).find(({ rule, severity }) => severity === 'error' && !left.has(rule));
      if (mended !== undefined)
        toasts.show('warn', `Corosync would refuse ${name} as it is saved`, `${mended.message} Save as mends that.`);
      close();
      drafts.save(draftKey(NO_CLUSTER, name), { text, baseText: text, baseDigest: '' });
      goTo({ screen: 'configuration', rest: LOCAL_FILE });
    },
    edit: (text: string): void => {
      if (file.value !== undefined) drafts.save(file.value.key, { text, baseText: file.value.origin, baseDigest: '' });
    },
  };
});
