/**
 * The names of Pacemaker's fencing properties. Pacemaker 3.0.2 renamed stonith-* to fencing-*. It still reads an old name, but only
 * while the new one is not set (cluster_option_value in lib/common/options.c). Earlier versions ignore the new names. Pure.
 */
import { intervalSecondsOf, isTrue, secondsOf } from './pacemaker-values.ts';

const RENAMED = ['enabled', 'timeout', 'watchdog-timeout'] as const;
export type FencingProperty = (typeof RENAMED)[number];

export interface ClusterProperties {
  readonly properties: Readonly<Record<string, string>> | ReadonlyMap<string, string>;
  /** crm_feature_set of the CIB. It is that of the DC, which runs the oldest version in the cluster. */
  readonly featureSet?: string | undefined;
}

const oldNameOf = (property: FencingProperty): string => `stonith-${property}`;
const newNameOf = (property: FencingProperty): string => `fencing-${property}`;

export const ALL_FENCING_NAMES = RENAMED.flatMap((property) => [oldNameOf(property), newNameOf(property)]);

/** Development builds have had the new names since this feature set. The release 3.0.2 has 3.20.5, and 3.0.1 has 3.20.1. */
const RENAMED_IN = '3.20.4';

const ignoresNewNames = ({ featureSet }: ClusterProperties): boolean =>
  Boolean(featureSet) && RENAMED_IN.localeCompare(featureSet ?? '', 'en', { numeric: true }) > 0;

const lookUp = ({ properties }: ClusterProperties, name: string): string | undefined =>
  properties instanceof Map
    ? (properties as ReadonlyMap<string, string>).get(name)
    : (properties as Readonly<Record<string, string>>)[name];

/** The name that Pacemaker reads. A property that is not set is named like the others in the CIB. */
export function propertyName(cib: ClusterProperties, property: FencingProperty): string {
  const isSet = (name: string): boolean => lookUp(cib, name) !== undefined;
  if (ignoresNewNames(cib)) return oldNameOf(property);
  const present = [newNameOf(property), oldNameOf(property)].find(isSet);
  return present ?? (RENAMED.map(newNameOf).some(isSet) ? newNameOf : oldNameOf)(property);
}

const propertyValue = (cib: ClusterProperties, property: FencingProperty): string | undefined =>
  lookUp(cib, propertyName(cib, property));

/** The names that a new value goes to. A new name that Pacemaker still ignores takes over on each node that is upgraded. */
export function namesToSet(cib: ClusterProperties, property: FencingProperty): string[] {
  const waiting = lookUp(cib, newNameOf(property)) === undefined ? [] : [newNameOf(property)];
  return [...new Set([propertyName(cib, property), ...waiting])];
}

/** The old name comes first, because its value would take effect when the new one is gone. */
export const namesToDelete = (cib: ClusterProperties, property: FencingProperty): string[] =>
  [oldNameOf(property), newNameOf(property)].filter((name) => lookUp(cib, name) !== undefined);

/** For a text about a cluster whose CIB may be unknown. */
export const describeProperty = (cib: ClusterProperties | undefined, property: FencingProperty): string =>
  cib === undefined
    ? `${newNameOf(property)} (or ${oldNameOf(property)}, whichever the CIB uses)`
    : propertyName(cib, property);

export const isFencingEnabled = (cib: ClusterProperties): boolean => isTrue(propertyValue(cib, 'enabled'), true);

export const DEFAULT_FENCING_TIMEOUT_S = 60;

export const readFencingTimeout = (cib: ClusterProperties, name = propertyName(cib, 'timeout')): number =>
  intervalSecondsOf(lookUp(cib, name)) ?? DEFAULT_FENCING_TIMEOUT_S;

/** In seconds: 0 without watchdog fencing, and negative when each node computes it. */
export const readWatchdogWait = (cib: ClusterProperties, name = propertyName(cib, 'watchdog-timeout')): number =>
  secondsOf(lookUp(cib, name)) ?? 0;
