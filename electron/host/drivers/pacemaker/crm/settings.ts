/** The settings in the CIB that crmsh changes with the number of nodes. Pure. */
import { isDevice, readConfiguration } from '../../../../../agent/core/pacemaker/configuration.ts';
import { ALL_FENCING_NAMES } from '../../../../../agent/core/conf/watchdogs/fencing-properties.ts';
import { secondsOf } from '../../../../../agent/core/conf/watchdogs/pacemaker-values.ts';
import { allIn, readXml, valueOf } from '../../../../../agent/core/pacemaker/xml.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';

export interface Setting {
  readonly name: string;
  /** `id`: of a fence device. */
  readonly scope: 'crm_config' | 'rsc_defaults' | { readonly id: string };
  /** Null when it is not set. */
  readonly value: string | null;
}

interface SettingChange extends Setting {
  readonly from: string | null;
}

/** With Pacemaker 3.0.2 and later, crmsh 5.1 writes the fencing-* names, and deletes the stonith-* ones that they replace. */
const PROPERTIES = ['no-quorum-policy', 'priority-fencing-delay', ...ALL_FENCING_NAMES];
const PAIR_DELAY_S = 30;

/** `cib`: the output of `cibadmin --query`. */
export function readSettings(cib: string): Setting[] {
  const { primitives, properties } = readConfiguration(cib);
  const priority = allIn(readXml(cib, 'The CIB'), 'rsc_defaults')
    .flatMap((defaults) => allIn(defaults, 'nvpair'))
    .find((pair) => valueOf(pair, 'name') === 'priority');
  return [
    ...PROPERTIES.map((name) => ({ name, scope: 'crm_config' as const, value: properties.get(name) ?? null })),
    { name: 'priority', scope: 'rsc_defaults', value: priority === undefined ? null : valueOf(priority, 'value') },
    ...primitives.filter(isDevice).map(({ id, options }) => ({
      name: 'pcmk_delay_max',
      scope: { id },
      value: options.get('pcmk_delay_max') ?? null,
    })),
  ];
}

const toSeconds = (value: string | null): number => secondsOf(value ?? undefined) ?? 0;

/**
 * crmsh delays fencing in a cluster of two nodes without a QDevice, so that they do not fence each other at the same moment.
 * In every other cluster it removes these delays, also those that an administrator has set.
 */
export function predictFenceDelays(settings: readonly Setting[], isPair: boolean): SettingChange[] {
  const delays = settings.flatMap(({ name, value }) =>
    name === 'pcmk_delay_max' ? toSeconds(value) || PAIR_DELAY_S : [],
  );
  const predict = ({ name, value }: Setting): string | null => {
    const isSet = toSeconds(value) > 0;
    if (name === 'pcmk_delay_max') {
      if (isPair) return isSet ? value : `${PAIR_DELAY_S}s`;
      return isSet ? null : value;
    }
    if (name === 'priority') {
      if (isPair) return isSet ? value : '1';
      return value === null ? null : '0';
    }
    if (name !== 'priority-fencing-delay' || delays.length === 0) return value;
    const wanted = 2 * Math.max(...delays);
    if (isPair) return toSeconds(value) >= wanted ? value : String(wanted);
    return value === null ? null : '0';
  };
  return findChanges(
    settings,
    settings.map((setting) => ({ ...setting, value: predict(setting) })),
  );
}

const labelOf = ({ name, scope }: Setting): string => {
  if (scope === 'crm_config') return name;
  return scope === 'rsc_defaults' ? `the resource default ${name}` : `${name} of ${scope.id}`;
};

/** A fence device that only one of the lists has is left out. */
export const findChanges = (current: readonly Setting[], wanted: readonly Setting[]): SettingChange[] =>
  wanted.flatMap((setting) => {
    const from = current.find((other) => labelOf(other) === labelOf(setting))?.value;
    return from === undefined || from === setting.value ? [] : { ...setting, from };
  });

export const describeChanges = (changes: readonly SettingChange[]): string =>
  changes.map((change) => `${labelOf(change)} ${change.from ?? 'not set'} → ${change.value ?? 'not set'}`).join(', ');

export const describeDelayChanges = (changes: readonly SettingChange[]): string[] =>
  changes.length === 0 ? [] : [`These cluster settings change with the number of nodes: ${describeChanges(changes)}.`];

export function toCommand({ name, scope, value }: Setting): string {
  if (typeof scope === 'string')
    return `crm_attribute --type ${scope} --name ${quote(name)} ${value === null ? '--delete' : `--update ${quote(value)}`}`;
  const change =
    value === null
      ? `--delete-parameter ${quote(name)}`
      : `--set-parameter ${quote(name)} --parameter-value ${quote(value)}`;
  return `crm_resource --resource ${quote(scope.id)} ${change}`;
}
