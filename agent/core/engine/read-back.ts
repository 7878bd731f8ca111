/** Compares what an engine runs with what a corosync.conf asks for. */
import { BUNDLED } from '../conf/engines.ts';
import { cmapOf, configVersionOf, effectiveTimers, parse } from '../conf/index.ts';
import { standardOf } from '../conf/defaults.ts';
import { dscpOf } from '../conf/dscp.ts';
import { keyFact } from '../conf/keys.ts';
import { findDrift } from '../conf/running-conf.ts';
import type { EngineStatus } from './engine.ts';
import { engineSettings, listedNodes } from './settings.ts';

/** The status of the bundled engine has the settings that it runs with. */
export function readBackBundled(text: string, status: EngineStatus): string[] {
  const wanted = engineSettings(text);
  if (!wanted.ok) return [wanted.error];
  const { clusterName, transport, nodes } = wanted.value;
  const found = versionAndState(text, status);
  const differs = (what: string, is: string | number | undefined, should: string | number): void => {
    if (is !== should) found.push(`${what} is ${is ?? 'not set'} instead of ${should}`);
  };
  differs('the cluster name', status.clusterName, clusterName);
  differs('the transport', status.transport, transport);
  differs('the number of nodes', status.members.length, nodes.length);
  for (const node of nodes) {
    const member = status.members.find(({ nodeId }) => nodeId === node.nodeId);
    const name = node.name ?? `node ${node.nodeId}`;
    differs(`${name}: votes`, member?.votes, node.votes);
    differs(`${name}: address`, member?.addresses[0]?.address, node.addresses[0]?.address ?? '');
  }
  return found;
}

/** `cmap` returns a value of Corosync's configuration as text. */
export function readBackCorosync(text: string, status: EngineStatus, cmap: (key: string) => string | null): string[] {
  const keys = cmapOf(text);
  const found = [...versionAndState(text, status), ...differingSettings(keys, cmap)];
  // The timers that run can differ from the file. Corosync counts nodes without a nodeid differently (measured), so the
  // timers are compared only when all nodes have one.
  const numbered = [...keys.keys()].filter((key) => /^nodelist\.node\.\d+\.nodeid$/.test(key)).length;
  if (
    numbered > 0 &&
    numbered === [...keys.keys()].filter((key) => /^nodelist\.node\.\d+\.ring0_addr$/.test(key)).length
  ) {
    const { token, consensus } = effectiveTimers(parse(text));
    found.push(...compare('runtime.config.totem.token', String(token), cmap));
    found.push(...compare('runtime.config.totem.consensus', String(consensus), cmap));
  }
  return found;
}

/** The settings that a change adds, changes or removes (null), as far as cmap shows a reload of them. */
export function listChangedKeys(before: string, after: string): [key: string, value: string | null][] {
  const keys = cmapOf(after);
  return findDrift(before, keys)
    .filter((key) => !OVERWRITTEN.test(key) && !isIdle(key) && !isOfRing(key, keys))
    .map((key) => [key, keys.get(key) ?? null]);
}

/** Like `readBackCorosync`. Without a config_version, only the absence of a removed key shows that such a change was loaded. */
export function findUnloaded(
  { after, before }: { readonly before: string; readonly after: string },
  status: EngineStatus,
  cmap: ReadonlyMap<string, string>,
): string[] {
  const found = readBackCorosync(after, status, (key) => cmap.get(key) ?? null);
  if (configVersionOf(after) !== null) return found;
  const drift = findDrift(after, cmap);
  const left = listChangedKeys(before, after).filter(([key, value]) => value === null && drift.includes(key));
  return [...found, ...left.map(([key]) => `${key} is still set`)];
}

const listCompared = (keys: ReadonlyMap<string, string>): [key: string, value: string][] =>
  [...keys].filter(([key]) => COMPARED.test(key) && !OVERWRITTEN.test(key) && !isIdle(key) && !isOfRing(key, keys));

/** Compares the keys of a file with those of the running Corosync. */
export const differingSettings = (keys: ReadonlyMap<string, string>, cmap: (key: string) => string | null): string[] =>
  listCompared(keys).flatMap(([key, value]) => compare(key, value, cmap));

export const listUnreadKeys = (text: string, cmap: (key: string) => string | null): string[] =>
  listCompared(cmapOf(text)).flatMap(([key, value]) => (compare(key, value, cmap).length > 0 ? key : []));

/**
 * Corosync 2 does not store `ringnumber`, and files the keys of an interface section under that number. `keys` has them as Corosync 3
 * does, which ignores the number, so the keys of several rings cannot be compared.
 */
const isOfRing = (key: string, keys: ReadonlyMap<string, string>): boolean =>
  key === RING_NUMBER || (key.startsWith('totem.interface.') && (keys.get(RING_NUMBER) ?? '0') !== '0');

const RING_NUMBER = 'totem.interface.ringnumber';

function compare(key: string, should: string, cmap: (key: string) => string | null): string[] {
  const is = cmap(key);
  const isRunning = is === null ? isFixedDefault(key, should) : isStoredAs(key, should, is);
  return isRunning ? [] : [`${key} is ${is ?? 'not set'} instead of ${should}`];
}

/** A reload drops a new key that only a start can set. With its default value, such a key asks for what is running already. */
function isFixedDefault(key: string, written: string): boolean {
  const fact = keyFact(key.slice(0, key.lastIndexOf('.')), key.slice(key.lastIndexOf('.') + 1));
  return fact?.effect === 'restart' && standardOf(fact, 'corosync3') === written;
}

/** Corosync stores the keys that it knows as numbers, and all others as written. Which ones it knows depends on its version. */
function isStoredAs(key: string, written: string, stored: string): boolean {
  if (stored === written) return true;
  if (key === 'totem.ip_dscp') return dscpOf(written) !== null && dscpOf(written) === dscpOf(stored);
  return /^[+-]?\d+$/.test(written) && Number(stored) === Number(written);
}

const COMPARED = /^(totem|nodelist|quorum|logging)\./;
/** Corosync overwrites these from the nodelist or with a default, or does not let them be read. */
const OVERWRITTEN = /^totem\.(interface\.\d+\.(bindnetaddr|mcastport|mcastaddr|member\.\d+)|key)$/;

/**
 * Corosync 3 does not use these settings, such as `rrp_mode`, and shows their old values in cmap after a reload (measured).
 * `config_version` is compared by itself.
 */
const isIdle = (key: string): boolean => {
  const [section = '', name = '', ...rest] = key.split('.');
  return section === BUNDLED && rest.length === 0 && keyFact(section, name)?.effect === 'none';
};

function versionAndState(text: string, status: EngineStatus): string[] {
  if (status.state.kind === 'down') return [`the cluster engine is not responding: ${status.state.reason}`];
  if (status.state.kind === 'forming') return ['a new membership is forming'];
  if (status.state.kind === 'outdated') return [`the node is not a cluster member: ${status.state.reason}`];
  const { configVersion } = listedNodes(text);
  return status.configVersion === configVersion
    ? []
    : [`the cluster engine is running version ${status.configVersion} instead of ${configVersion}`];
}
