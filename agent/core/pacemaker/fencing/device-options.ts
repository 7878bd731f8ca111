/** Translates between the options of a fence device as a person gives them, and as Pacemaker stores them. Pure. */
import { isTrue } from '../../conf/watchdogs/pacemaker-values.ts';

type Options = Readonly<Record<string, string>>;

/** Why Pacemaker could not use these options as they were tested, or null. Names no value, because it may be a password. */
export function whyNotOptions(options: Options): string | null {
  // Seen with cibadmin 2.1.5: a tab becomes four spaces and a newline becomes \n, also when they are written as &#9; and &#10;.
  const [name] = Object.entries(options).find((pair) => /\p{Cc}/u.test(pair.join())) ?? [];
  if (name !== undefined)
    return `${name} has a tab, a line break or another control character, which Pacemaker would not preserve`;
  const asAddress = options['port_as_ip'] ?? options['port-as-ip'];
  return isTrue(asAddress, false)
    ? 'port_as_ip is not supported: give each node its address, as in pve1:ip=ADDRESS'
    : null;
}

/** `port` is the older name of `plug`. */
export function splitPlug({ plug, port, ...others }: Options): {
  readonly plug: string | null;
  readonly others: Options;
} {
  return { plug: plug ?? port ?? null, others };
}

/** Later layers win. A plug also replaces an earlier one of the other name. */
export const layered = (...layers: readonly Options[]): Options =>
  layers.reduce((all, layer) => ({ ...(splitPlug(layer).plug === null ? all : splitPlug(all).others), ...layer }), {});

/**
 * Pacemaker adds the node's name as `port` (2.1) or as `plug` (3.0.1), which then competes with an option of the other name. With
 * pcmk_host_map it adds the plug instead (make_args in lib/fencing/st_actions.c).
 */
export function storedOptions(node: string, options: Options): Options {
  const targets = { pcmk_host_list: node, pcmk_host_check: 'static-list' };
  const { others, plug } = splitPlug(options);
  if (plug === null || 'pcmk_host_argument' in options) return { ...options, ...targets };
  // The map has separators of its own. Pacemaker adds nothing when both names are set.
  const named = /^[^\s:;=\\]+$/.test(plug) ? { pcmk_host_map: `${node}:${plug}` } : { plug, port: plug };
  return { ...others, ...named, ...targets };
}

/** The reverse of `storedOptions`. */
export function givenOptions(node: string, stored: ReadonlyMap<string, string>): Options {
  const map = stored.get('pcmk_host_map') ?? '';
  const own = Object.fromEntries([...stored].filter(([name]) => !/^pcmk_host_(list|check|map)$/.test(name)));
  return layered(map.startsWith(`${node}:`) ? { plug: map.slice(node.length + 1) } : {}, own);
}
