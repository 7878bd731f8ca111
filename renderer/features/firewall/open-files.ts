/** The files of the firewall of one cluster, opened when they are first needed. An edit of each is kept until it is applied or discarded. */
import { computed, effectScope, onScopeDispose, shallowReactive, watch, type ComputedRef } from 'vue';
import type { FirewallText } from '../../../electron/host/api.ts';
import { useDrafts } from '../../shared/drafts/store.ts';
import { useOpenFile, type OpenFile } from '../files/open-file.ts';
import { onTreeChanged } from '../../shared/stores/fleet.ts';
import { isFirewallFile } from '../../shared/words/firewall-words.ts';

export interface FirewallFiles {
  open(path: string): OpenFile;
  /** The edited files, as the back end takes them. */
  readonly edits: ComputedRef<readonly (FirewallText & { readonly text: string })[]>;
  /** Somebody else changed an edited file. */
  readonly overtaken: ComputedRef<string | null>;
  load(): Promise<void>;
}

export function useFirewallFiles(clusterId: string, hostId: () => string): FirewallFiles {
  const drafts = useDrafts();
  const scope = effectScope();
  const files = shallowReactive(new Map<string, OpenFile>());

  function open(path: string): OpenFile {
    const known = files.get(path);
    if (known !== undefined) return known;
    const file = scope.run(() =>
      useOpenFile(
        () => ({ hostId: hostId(), owner: clusterId, path }),
        () => true,
      ),
    );
    if (file === undefined) throw new Error('the Firewall page is closed');
    files.set(path, file);
    void file.load();
    return file;
  }
  const all = (): readonly (readonly [string, OpenFile])[] => [...files];
  const load = async (): Promise<void> => void (await Promise.all(all().map(([, file]) => file.load())));

  onScopeDispose(() => scope.stop());
  onScopeDispose(
    onTreeChanged((changed, path) => {
      if (changed !== clusterId) return;
      for (const [own, file] of all()) if (path === '' || path === own) void file.load();
    }),
  );
  watch(hostId, load);

  for (const { cluster, path } of drafts.all) if (cluster === clusterId && isFirewallFile(path)) open(path);

  return {
    open,
    load,
    edits: computed(() =>
      all().flatMap(([path, { changed, present, text }]) =>
        changed.value && present.value !== null ? [{ path, text: text.value, seen: present.value.digest }] : [],
      ),
    ),
    overtaken: computed(() => all().find(([, { overtaken }]) => overtaken.value)?.[0] ?? null),
  };
}
