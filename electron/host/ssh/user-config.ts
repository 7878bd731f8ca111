/**
 * Reads from ~/.ssh/config what `ssh -G` does not tell: the list of hosts, and whether a value is configured or a default. It runs no
 * `Match exec`. A login takes its settings from ssh (ssh-program.ts).
 */
import { homedir } from 'node:os';
import { join } from 'node:path';
import { lookupTable } from '../../../agent/core/lookup-table.ts';
import type { HostAddress } from '../api.ts';
import { type Condition, type ConfigFile, readConfig, stateOf } from './config-file.ts';
import { matchesList } from './patterns.ts';
import {
  ownAccount,
  resolvedTarget,
  type ResolvedTarget,
  type Settings,
  type SshTarget,
  withTokens,
} from './target.ts';

export const userConfigFile = (): string => join(homedir(), '.ssh', 'config');

const read = new Map<string, { readonly state: string; readonly config: ConfigFile }>();

/** Reads the file again when it or an included file has changed. */
export function readUserConfig(file = userConfigFile()): ConfigFile {
  const known = read.get(file);
  if (known?.state === stateOf(known?.config.files ?? [])) return known.config;
  const config = readConfig(file);
  read.set(file, { state: stateOf(config.files), config });
  return config;
}

/** The hosts that the file names, each with its name there as its address, so that the file goes on to apply to it. */
export function configuredHosts(config: ConfigFile): (HostAddress & { readonly leadsTo: string })[] {
  const names = config.sections.flatMap(({ conditions }) => {
    const last = conditions.at(-1);
    return last?.keyword === 'host' ? last.values : [];
  });
  const user = ownAccount().username;
  return [...new Set(names.filter((name) => /^[\w.:-]+$/.test(name) && !name.startsWith('-')))].map((name) => {
    const entered = { name, address: name, port: 22, user: '', identityFile: null };
    const found = resolveTarget(entered, config, user);
    if (typeof found === 'string') return { ...entered, leadsTo: found };
    const { address, port, jumps } = found;
    const through = jumps.length === 0 ? '' : ` through ${jumps.map((jump) => jump.address).join(', ')}`;
    const leadsTo = `${found.user}@${address}${port === 22 ? '' : `:${port}`}${through}`;
    return { ...entered, user: found.user, leadsTo };
  });
}

export const resolveTarget = (target: SshTarget, config: ConfigFile, defaultUser = 'root'): ResolvedTarget | string =>
  resolvedTarget(target, settingsFor(target, config), defaultUser);

/** The settings that the file has for a host. */
export function settingsFor({ address, user }: Pick<SshTarget, 'address' | 'user'>, config: ConfigFile): Settings {
  const settings = new Map<string, readonly string[]>();
  // Judge each condition once, because the settings within a section may change the value that its condition tests.
  const judged = new Map<Condition, boolean>();
  const holds = (condition: Condition): boolean => {
    if (condition.keyword === 'host') return matchesList(condition.values, address);
    return judged.getOrInsertComputed(condition, () =>
      matchHolds(condition.values, (criterion, value) => {
        const configuredUser = user !== '' ? user : (settings.get('user')?.[0] ?? ownAccount().username);
        switch (criterion) {
          case 'all':
            return true;
          case 'host':
            return matchesList(
              value.toLowerCase().split(','),
              (settings.get('hostname')?.[0] ?? address).toLowerCase(),
            );
          case 'originalhost':
            return matchesList(value.toLowerCase().split(','), address.toLowerCase());
          case 'user':
            return matchesList(value.split(','), configuredUser);
          case 'localuser':
            return matchesList(value.split(','), ownAccount().username);
          default:
            return null;
        }
      }),
    );
  };
  for (const section of config.sections) {
    if (!section.conditions.every(holds)) continue;
    for (const [keyword, values] of section.settings) {
      const value = keyword === 'hostname' ? values.map((one) => withTokens(one, { h: address })) : values;
      if (SEVERAL.has(keyword)) settings.set(keyword, [...(settings.get(keyword) ?? []), ...value]);
      // The first entry for a host counts, as in ssh(1).
      else if (!settings.has(keyword) && !settings.has(OTHER_WAY[keyword] ?? '')) settings.set(keyword, value);
    }
  }
  return settings;
}

/** Settings that may occur several times. Of all others, the first occurrence counts. */
const SEVERAL = new Set(['identityfile', 'certificatefile']);
const OTHER_WAY: Readonly<Record<string, string>> = lookupTable({
  proxyjump: 'proxycommand',
  proxycommand: 'proxyjump',
});

/** `test` returns null for a criterion that is unknown here. The section then does not apply, not even with `!`. */
function matchHolds(values: readonly string[], test: (criterion: string, value: string) => boolean | null): boolean {
  const left = values.flatMap((one) => {
    const [, name = one, value] = /^(!?\w+)=(.*)$/.exec(one) ?? [];
    return value === undefined ? [name] : [name, value];
  });
  while (left.length > 0) {
    const given = (left.shift() ?? '').toLowerCase();
    const criterion = given.replace(/^!/, '');
    const value = /^(?:all|canonical|final)$/.test(criterion) ? '' : (left.shift() ?? '');
    const result = test(criterion, value);
    if (result === null || result === given.startsWith('!')) return false;
  }
  return true;
}
