/**
 * The address of everything that the app can show. In a browser it is the fragment of the page, `#/files/nodes/pve1?cluster=prod`;
 * elsewhere it is the link `ringmaster://files/nodes/pve1?cluster=prod`. Pure.
 */

/** The screens of the sidebar. */
export const SCREENS = [
  'overview',
  'topology',
  'configuration',
  'guests',
  'storage',
  'firewall',
  'network',
  'files',
  'timeline',
  'hosts',
] as const;
/** The page of a node is opened from that node. */
const ALL_SCREENS = [...SCREENS, 'node'] as const;
export type Screen = (typeof ALL_SCREENS)[number];

export interface Address {
  readonly screen: Screen;
  /**
   * The item that is selected on the screen; '' when nothing is. On `topology` and `node` the name of a node, on `guests` the number of a guest, on `files` a
   * path in /etc/pve, on `configuration` a line, a setting such as `totem.token`, or `file` for a file of this computer, on `firewall` the name of the node whose host.fw is
   * open or the number of a guest, on `hosts` the id of a host, on `timeline` one of its views.
   */
  readonly rest: string;
  /** The id of the cluster; null for the one that was shown last. */
  readonly cluster: string | null;
  /** Filters of the screen, and `operation` for the operation shown beside it. Without empty values. */
  readonly query: Readonly<Record<string, string>>;
}

/** Former screens, and later views of the timeline. Their addresses lead to the activity view, which then shows their kind of entry. */
const FORMER_SCREENS = new Map([
  ['events', 'events'],
  ['log', 'tasks'],
]);

const LINK = 'ringmaster://';

/** Reads a fragment with its `#`, a link, or the URL of the page. Unknown screens lead to the topology. */
export function parseAddress(text: string): Address {
  const [path = '', search = ''] = splitOnce(bare(text), '?');
  const parts = path.replace(/^\/+/, '').split('/');
  const isTimeline = parts[0]?.toLowerCase() === 'timeline';
  const former = FORMER_SCREENS.get(parts[isTimeline ? 1 : 0]?.toLowerCase() ?? '');
  const [name = '', ...rest] = former === undefined ? parts : ['timeline', 'activity'];
  const screen = ALL_SCREENS.find((one) => one === name.toLowerCase());
  const { cluster = '', ...query } = Object.fromEntries([...new URLSearchParams(search)].filter(([, value]) => value));
  const { source = former ?? '', ...filters } = query;
  return {
    screen: screen ?? 'topology',
    rest: screen === undefined ? '' : rest.map(decodePart).join('/').replace(/\/$/, ''),
    cluster: cluster === '' ? null : cluster,
    query: former === undefined ? query : { ...filters, show: source },
  };
}

/** Is it an address of this app, as somebody may have copied it? */
export const isAddress = (text: string): boolean =>
  text.startsWith(LINK) ||
  (/^https?:\/\//.test(text) &&
    [...ALL_SCREENS, ...FORMER_SCREENS.keys()].some((screen) => text.includes(`/#/${screen}`)));

export const fragmentOf = (address: Address): string => `#/${pathOf(address)}`;
export const linkOf = (address: Address): string => `${LINK}${pathOf(address)}`;

function pathOf({ screen, rest, cluster, query }: Address): string {
  const path = rest === '' ? screen : `${screen}/${rest.split('/').map(encodeURIComponent).join('/')}`;
  const search = new URLSearchParams({ ...(cluster !== null && { cluster }), ...query }).toString();
  return search === '' ? path : `${path}?${search}`;
}

/** The part after `#/` or `ringmaster://`. The desktop shell hands a link over as the fragment `#ringmaster://...`. */
function bare(text: string): string {
  const address = text.startsWith(LINK) ? text : text.slice(text.indexOf('#') + 1);
  return address.startsWith(LINK) ? address.slice(LINK.length) : address;
}

function splitOnce(text: string, at: string): [string, string] {
  const index = text.indexOf(at);
  return index < 0 ? [text, ''] : [text.slice(0, index), text.slice(index + 1)];
}

function decodePart(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/**
 * Tells the hosts and clusters of the demo by their ids, also when they are gone (electron/host/fleet/demo-runs.ts).
 * Returns the run of the demo, or null for a real host or cluster.
 */
export const demoRunOf = (id: string): string | null => /^demo-[0-9a-f]{6}(?=:)/.exec(id)?.[0] ?? null;

/** The same for a capture (electron/host/captures/open-captures.ts): returns its id, or null for a live host or cluster. */
export const captureOf = (id: string): string | null => /^capture-[0-9a-f]{6}(?=:)/.exec(id)?.[0] ?? null;

/** The demo and the captures end with the app, so nothing about them is stored. */
export const isTemporary = (id: string): boolean => (demoRunOf(id) ?? captureOf(id)) !== null;
