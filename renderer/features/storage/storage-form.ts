/** The fields of a storage, and the options of storage.cfg that they stand for. Pure. */
import { CONTENTS, type ShownStorage } from './storage-facts.ts';

export interface StorageForm {
  id: string;
  type: string;
  path: string;
  server: string;
  export: string;
  options: string;
  retention: string;
  content: string[];
  nodes: string[];
  isShared: boolean;
  isMountPoint: boolean;
  isEnabled: boolean;
}

/** `storage`: null for a new one. `nodes`: those of the cluster. */
export function formOf(storage: ShownStorage | null, nodes: readonly string[]): StorageForm {
  const option = (key: string): string => storage?.options[key] ?? '';
  const named = option('nodes').split(/[\s,;]+/);
  return {
    id: storage?.id ?? '',
    type: storage?.type ?? 'dir',
    path: option('path'),
    server: option('server'),
    export: option('export'),
    options: option('options'),
    retention: option('prune-backups'),
    content: [...(storage?.content ?? CONTENTS)],
    nodes: nodes.filter((node) => option('nodes') === '' || named.includes(node)),
    isShared: storage?.isShared ?? false,
    isMountPoint: !/^(?:|0|no|off|false)$/i.test(option('is_mountpoint')),
    isEnabled: storage?.kind !== 'disabled',
  };
}

/** An empty value stands for a missing option. */
function optionsOf(form: StorageForm, nodes: readonly string[]): Record<string, string> {
  const flag = (isOn: boolean): string => (isOn ? '1' : '');
  const own =
    form.type === 'nfs'
      ? { server: form.server, export: form.export, options: form.options }
      : { path: form.path, shared: flag(form.isShared), is_mountpoint: flag(form.isMountPoint) };
  return {
    ...own,
    content: CONTENTS.filter((one) => form.content.includes(one)).join(','),
    nodes: form.nodes.length === nodes.length ? '' : nodes.filter((node) => form.nodes.includes(node)).join(','),
    'prune-backups': form.retention,
    disable: flag(!form.isEnabled),
  };
}

/** Only what the person has changed, so that the rest stays as it is written. `before`: null for a new storage. */
export function changedOptions(
  before: StorageForm | null,
  form: StorageForm,
  nodes: readonly string[],
): Record<string, string> {
  const former = before === null ? {} : optionsOf(before, nodes);
  return Object.fromEntries(
    Object.entries(optionsOf(form, nodes)).filter(([key, value]) => value !== (former[key] ?? '')),
  );
}
