/** Turns the typed fields of fencing into a request. Pure. */
import type { FencingRequest } from '../../electron/host/api.ts';

export interface FencingForm {
  readonly way: 'choose' | 'watchdog' | 'ipmi';
  readonly user: string;
  readonly password: string;
  /** Addresses of the remote management, by the name of the node. */
  readonly addresses: Readonly<Record<string, string>>;
}

export const EMPTY_FORM: FencingForm = { way: 'choose', user: '', password: '', addresses: {} };

/** Null while something is missing. */
export function fencingOf(
  { addresses, password, user, way }: FencingForm,
  nodes: readonly string[],
): FencingRequest | null {
  if (way === 'choose') return null;
  if (way === 'watchdog') return { kind: 'watchdog' };
  const places = nodes.map((node) => [node, { ip: (addresses[node] ?? '').trim() }] as const);
  if (user.trim() === '' || password === '' || places.some(([, { ip }]) => ip === '')) return null;
  return {
    kind: 'agent',
    agent: 'fence_ipmilan',
    nodeOptions: Object.fromEntries(places),
    // IPMI 2.0, which every board of the last fifteen years speaks.
    options: { username: user.trim(), password, lanplus: '1' },
  };
}
