/** The corosync.conf that is being edited: the opened file, the edited text, its problems and its differences. */
import { computed, ref, shallowRef, watch, type ComputedRef, type Ref, type ShallowRef } from 'vue';
import { dialectOfEngine } from '../../agent/conf/engines.ts';
import {
  editProblems,
  mergeConf,
  raiseConfigVersion,
  setConfigVersion,
  model,
  parse,
  plannedChanges,
  type Diagnostic,
  type Dialect,
  type Machine,
  type PlannedChange,
} from '../../agent/conf/index.ts';
import type { ClusterView, OpenedConf } from '../../electron/host/api.ts';
import { draftKey, type Drafts, type Draft as StoredDraft } from '../drafts/drafts.ts';

export interface Draft {
  /** The file as it was opened; null until then. */
  readonly opened: ShallowRef<OpenedConf | null>;
  readonly text: Ref<string>;
  /** Increases with every opened file. */
  readonly edition: Ref<number>;
  readonly changed: ComputedRef<boolean>;
  /** The program that reads the file. */
  readonly dialect: ComputedRef<Dialect>;
  /** The machines that the text is held against; none until they were asked. */
  readonly machines: ShallowRef<readonly Machine[]>;
  readonly problems: ComputedRef<readonly Diagnostic[]>;
  readonly errors: ComputedRef<number>;
  /** The text with config_version raised above that of the opened file. */
  readonly raised: ComputedRef<{ readonly text: string; readonly version: number }>;
  readonly differences: ComputedRef<readonly PlannedChange[]>;
  /** An edit of an older file, left behind before the page was closed; null when there is none. */
  readonly earlier: ShallowRef<StoredDraft | null>;
  /** Continues the earlier edit as if the page had stayed open. Returns the cluster's file, to be merged. */
  resume(): OpenedConf | null;
  forgetEarlier(): void;
  open(fresh: OpenedConf): void;
  discard(): void;
  /** The edit that was applied last, until it is clear that the cluster keeps it. It survives a reload of the page. */
  readonly applied: ShallowRef<StoredDraft | null>;
  /** The edit is being applied now. */
  beginApply(): void;
  /** No apply runs. Unless the cluster's file has the edit, it is there again. */
  endApply(): void;
  /** Another window has changed the edit, or discarded it. */
  follow(): void;
  /** Takes the new config_version of an otherwise unchanged file, and keeps the edit. */
  renumber(fresh: OpenedConf): void;
  /** Merges the edit into the file that somebody else changed. Returns the number of conflicts. */
  merge(theirs: OpenedConf): number;
}

/** The program that reads the cluster's file. For a cluster without our agent its Corosync version decides. */
export const dialectOf = ({ engine, adopted }: Pick<ClusterView, 'engine' | 'adopted'>): Dialect =>
  adopted?.dialect ?? dialectOfEngine(engine);

export function useDraft(
  drafts: Pick<Drafts, 'load' | 'save' | 'remove'>,
  reader: () => Dialect,
  /** On Proxmox VE its own tools must be able to read the file too. */
  proxmox: () => boolean = () => false,
  /** A cluster without our agent has no /etc/pve of ours. */
  hasTree: () => boolean = () => !proxmox(),
): Draft {
  const opened = shallowRef<OpenedConf | null>(null);
  const text = ref('');
  const edition = ref(0);
  const earlier = shallowRef<StoredDraft | null>(null);
  const applied = shallowRef<StoredDraft | null>(null);
  const original = computed(() => opened.value?.file.text ?? '');
  const version = computed(() => opened.value?.file.configVersion ?? 0);
  const dialect = computed(reader);
  const machines = shallowRef<readonly Machine[]>([]);
  const problems = computed(() =>
    editProblems(text.value, {
      running: original.value,
      dialect: dialect.value,
      proxmox: proxmox(),
      hasTree: hasTree(),
      machines: machines.value,
    }),
  );
  watch([text, opened], ([edited, file]) => {
    if (file === null) return;
    const key = draftKey(file.clusterId, CONF);
    if (edited === file.file.text) drafts.remove(key);
    else drafts.save(key, { text: edited, baseDigest: file.file.digest, baseText: file.file.text });
  });
  const raised = computed(() => raiseConfigVersion(text.value, version.value));
  function forgetEarlier(): void {
    if (earlier.value !== null) drafts.remove(earlier.value.key);
    earlier.value = null;
  }
  return {
    opened,
    text,
    edition,
    changed: computed(() => text.value !== original.value),
    dialect,
    machines,
    problems,
    errors: computed(() => problems.value.filter(({ severity }) => severity === 'error').length),
    raised,
    differences: computed(() =>
      // The version is shown separately.
      plannedChanges(
        setConfigVersion(original.value, version.value),
        setConfigVersion(text.value, version.value),
        dialect.value,
      ),
    ),
    open: (fresh) => {
      const own = drafts.load(draftKey(fresh.clusterId, CONF));
      const isSame = own?.baseDigest === fresh.file.digest;
      const isCurrent = own !== null && (isSame || settings(own.baseText ?? '') === settings(fresh.file.text));
      // Kept apart, because the next edit takes its place.
      if (own !== null && !isCurrent && settings(own.text) !== settings(fresh.file.text)) {
        drafts.save(draftKey(fresh.clusterId, EARLIER), own);
      }
      earlier.value = drafts.load(draftKey(fresh.clusterId, EARLIER));
      applied.value = drafts.load(draftKey(fresh.clusterId, APPLIED));
      opened.value = fresh;
      if (!isCurrent) text.value = fresh.file.text;
      // The file only got another version.
      else text.value = isSame ? own.text : setConfigVersion(own.text, fresh.file.configVersion ?? 0);
      edition.value += 1;
    },
    earlier,
    resume: () => {
      const [left, present] = [earlier.value, opened.value];
      if (left === null || present === null) return null;
      const { baseDigest: digest, baseText: base = present.file.text } = left;
      const configVersion = model(parse(base)).totem.configVersion;
      opened.value = { ...present, file: { ...present.file, text: base, digest, configVersion } };
      text.value = left.text;
      edition.value += 1;
      forgetEarlier();
      return present;
    },
    forgetEarlier,
    discard: () => {
      text.value = original.value;
    },
    applied,
    beginApply: () => {
      const file = opened.value;
      if (file === null) return;
      const key = draftKey(file.clusterId, APPLIED);
      drafts.save(key, { text: text.value, baseDigest: file.file.digest, baseText: file.file.text });
      applied.value = drafts.load(key);
    },
    endApply: () => {
      const [edited, file] = [applied.value, opened.value];
      if (edited === null || file === null) return;
      // A trial may still end in a rollback, and nothing in the file says so.
      const mayGoBack = Date.now() - edited.savedMs < MAX_TRIAL_MS;
      if (hasEdit(file.file.text, edited) && mayGoBack) return;
      drafts.remove(edited.key);
      applied.value = null;
      if (hasEdit(file.file.text, edited) || settings(text.value) === settings(edited.text)) return;
      if (text.value === original.value) text.value = setConfigVersion(edited.text, version.value);
      else {
        // Somebody has begun another edit meanwhile.
        drafts.save(draftKey(file.clusterId, EARLIER), edited);
        earlier.value = drafts.load(draftKey(file.clusterId, EARLIER));
      }
    },
    follow: () => {
      const file = opened.value;
      if (file === null) return;
      const own = drafts.load(draftKey(file.clusterId, CONF));
      if (own === null) text.value = original.value;
      else if (own.baseDigest === file.file.digest) text.value = own.text;
      earlier.value = drafts.load(draftKey(file.clusterId, EARLIER));
      applied.value = drafts.load(draftKey(file.clusterId, APPLIED));
    },
    renumber: (fresh) => {
      opened.value = fresh;
      text.value = setConfigVersion(text.value, fresh.file.configVersion ?? 0);
    },
    merge: (theirs) => {
      const merged = mergeConf(original.value, text.value, theirs.file.text);
      if (!merged.ok) return merged.error.length;
      opened.value = theirs;
      text.value = merged.value;
      return 0;
    },
  };
}

/** The names under which edits are kept. */
const CONF = 'corosync.conf';
const EARLIER = 'corosync.conf (earlier)';
const APPLIED = 'corosync.conf (applied)';

/** The longest time that can be given for a confirmation, and some more. */
const MAX_TRIAL_MS = 65 * 60_000;

/** Whether the cluster's file has all that was edited. Somebody else may have changed more. */
function hasEdit(present: string, { baseText = present, text }: StoredDraft): boolean {
  if (settings(present) === settings(text)) return true;
  const changes = (from: string): string[] =>
    plannedChanges(setConfigVersion(from, 1), setConfigVersion(text, 1)).map(({ sentence }) => sentence);
  const [edited, missing] = [changes(baseText), changes(present)];
  return edited.length > 0 && !edited.some((sentence) => missing.includes(sentence));
}

const settings = (conf: string): string => conf.replace(/^([ \t]*config_version[ \t]*:).*$/gm, '$1');

/**
 * Compares the cluster's present file with those that the edit contains already: the file that was opened, and an edit
 * that was applied since. `edited`: somebody changed its settings. `renumbered`: it is one of them, perhaps with a higher
 * config_version, as after a rollback on Proxmox VE. `ours`: it equals the edit made here.
 */
export function externalChange(
  known: readonly (string | undefined)[],
  edited: string,
  present: string,
): 'edited' | 'renumbered' | 'ours' {
  if (settings(present) === settings(edited)) return 'ours';
  return known.some((one) => one !== undefined && settings(present) === settings(one)) ? 'renumbered' : 'edited';
}

/** In bytes; far more than any corosync.conf. */
const MAX_FILE_SIZE = 1_000_000;

/** The text of a local file. Rejects with a sentence when it is too large or not text. */
export async function readConf(file: File): Promise<string> {
  if (file.size > MAX_FILE_SIZE) throw new Error(`${file.name} is too large for a corosync.conf.`);
  const bytes = new Uint8Array(await file.arrayBuffer());
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: false }).decode(bytes);
  } catch {
    throw new Error(`${file.name} is not a text file.`);
  }
}
