/** The settings of the cluster's corosync.conf with their present values, those that are not set too. */
import { SlidersHorizontal } from '@lucide/vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { knownFactsOf } from '../apply/known-facts.ts';
import { nameOfSetting, originOf, situationOf, unitOf } from '../configuration/form/setting-words.ts';
import { settingsOf } from '../configuration/form/settings.ts';
import { backend } from '../../shared/connection/backend.ts';
import { goTo } from '../../shared/routing/route.ts';
import type { Entry } from './entries.ts';

/** The last read file, which is the same as long as its version is. */
let last: { readonly of: string; readonly entries: readonly Entry[] } = { of: '', entries: [] };

/** None while the file cannot be read. */
export async function settingEntries(cluster: ClusterView): Promise<readonly Entry[]> {
  const { id: clusterId, configVersion } = cluster;
  const of = `${clusterId} ${configVersion}`;
  if (last.of === of) return last.entries;
  try {
    const { text } = (await backend.openConf(clusterId)).file;
    const { builds, dialect } = knownFactsOf(cluster);
    const situation = situationOf(text, dialect, builds);
    const settings = settingsOf(text, dialect).filter(({ path }) => path !== 'nodelist.node');
    const entries = settings.map((setting): Entry => {
      const { id, path, name, value, fact } = setting;
      const standard = originOf(setting, situation).value;
      const withUnit = (shown: string): string =>
        /^\d+$/.test(shown) ? `${shown} ${unitOf(setting)}`.trimEnd() : shown;
      return {
        id: `setting:${clusterId}/${id}`,
        group: 'Settings',
        icon: SlidersHorizontal,
        text: nameOfSetting(setting),
        also: `${path}.${name} ${name.replaceAll('_', ' ')} ${fact?.about ?? ''}`,
        detail: value === null ? (standard === '' ? 'not set' : `${withUnit(standard)} (default)`) : withUnit(value),
        run: () => goTo({ screen: 'configuration', rest: id, cluster: clusterId }),
      };
    });
    last = { of, entries };
    return entries;
  } catch {
    return [];
  }
}
