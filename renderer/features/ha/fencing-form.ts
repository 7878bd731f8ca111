/** Turns the typed fields of fencing into a request. Pure. */
import type { FencingRequest } from '../../../electron/host/api.ts';
import type { FenceField } from './fence-fields.ts';

export interface FencingForm {
  /** `choose`, `keep` for the fencing that the cluster has, `watchdog`, `softdog`, or the name of a fence agent. */
  readonly way: string;
  /** The address and the login differ from node to node. */
  readonly isSeparate: boolean;
  /** The typed values, by `keyOf`. */
  readonly values: Readonly<Record<string, string>>;
}

export const isAgent = (way: string): boolean => way.startsWith('fence_');
export const isWatchdog = (way: string): boolean => way === 'watchdog' || way === 'softdog';
export const keyOf = (name: string, node: string | null): string => (node === null ? name : `${node}:${name}`);
export const WATCHDOG_TIMEOUT = 'timeout';

/** Every board of the last fifteen years speaks IPMI 2.0, and many speak nothing else. */
export const formFor = (way: string): FencingForm => ({
  way,
  isSeparate: false,
  values: way === 'fence_ipmilan' ? { lanplus: '1' } : {},
});

interface Entry {
  readonly field: FenceField;
  readonly node: string | null;
  readonly value: string;
}

const entriesOf = ({ values }: FencingForm, fields: readonly FenceField[], nodes: readonly string[]): Entry[] =>
  fields.flatMap((field) =>
    (field.place === 'node' ? nodes : [null]).map((node) => {
      const typed = values[keyOf(field.name, node)] ?? '';
      return { field, node, value: field.kind === 'secret' ? typed : typed.trim() };
    }),
  );

const timeoutOf = ({ values }: FencingForm): string => (values[WATCHDOG_TIMEOUT] ?? '').trim();

/** A sentence for each field that is wrong, by `keyOf`. */
export function faultsOf(
  form: FencingForm,
  fields: readonly FenceField[],
  nodes: readonly string[],
): Readonly<Record<string, string>> {
  if (isWatchdog(form.way))
    return /^([1-9]\d{0,2})?$/.test(timeoutOf(form)) ? {} : { [WATCHDOG_TIMEOUT]: 'Enter a number from 1 to 999.' };
  return Object.fromEntries(
    entriesOf(form, fields, nodes).flatMap((entry) => {
      const fault = faultOf(entry);
      return fault === null ? [] : [[keyOf(entry.field.name, entry.node), fault]];
    }),
  );
}

function faultOf({ field, value }: Entry): string | null {
  if (value === '') return field.isRequired ? 'This field is required.' : null;
  if (/\p{Cc}/u.test(value)) return 'Remove the tab or control character.';
  return field.kind === 'number' && !/^\d+(\.\d+)?$/.test(value) ? 'Enter a number.' : null;
}

/** Null keeps the fencing that the cluster has. The form must have no faults. */
export function fencingOf(
  form: FencingForm,
  fields: readonly FenceField[],
  nodes: readonly string[],
): FencingRequest | null {
  if (isWatchdog(form.way))
    return {
      kind: 'watchdog',
      ...(timeoutOf(form) !== '' && { timeoutS: Number(timeoutOf(form)) }),
      ...(form.way === 'softdog' && { softdog: true }),
    };
  if (!isAgent(form.way)) return null;
  const given = entriesOf(form, fields, nodes).filter(({ value }) => value !== '');
  const optionsOf = (owner: string | null): Record<string, string> =>
    Object.fromEntries(given.filter(({ node }) => node === owner).map(({ field, value }) => [field.name, value]));
  return {
    kind: 'agent',
    agent: form.way,
    options: optionsOf(null),
    nodeOptions: Object.fromEntries(nodes.map((node) => [node, optionsOf(node)])),
  };
}

/** The form as it may be kept after its dialog has closed. */
export function withoutSecrets(form: FencingForm, fields: readonly FenceField[]): FencingForm {
  const open = fields.filter(({ kind }) => kind !== 'secret').map(({ name }) => name);
  const values = Object.entries(form.values).filter(([key]) => open.includes(key.split(':').at(-1) ?? ''));
  return { ...form, values: Object.fromEntries(values) };
}
