/** Finds out which program configures a card of this node, and plans the files of a bridge on it. Changes nothing. */
import { existsSync, globSync, lstatSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { configures } from '../../core/changes/addresses/interfaces-syntax.ts';
import { readFileOrNull } from '../../os/durable-file.ts';
import { ProgramError, runProgram, tryProgram, type Ran } from '../../os/run-program.ts';
import { err } from '../../core/result.ts';
import { isFree, readCards, type Card } from './card.ts';
import type { CardSource, NetworkProgram } from './files/by-hand.ts';
import { bridgeByIfupdown, INTERFACES, sourcesOf } from './files/ifupdown.ts';
import type { NetworkFile, Rewritten } from '../../core/changes/addresses/network-file.ts';
import { bridgeByNetworkd, iaidIn } from './files/networkd.ts';

const read = (path: string): string => readFileOrNull(path)?.toString() ?? '';

/** Null where the program is not installed. Rejects when it does not answer: that is no "no". */
const answerOf = (program: string, ...args: string[]): Promise<Ran | null> =>
  tryProgram(program, args).catch((error: unknown) => {
    if (error instanceof ProgramError && error.kind === 'missing') return null;
    throw error;
  });
const succeeds = async (program: string, ...args: string[]): Promise<boolean> =>
  (await answerOf(program, ...args))?.code === 0;

export async function ownCards(): Promise<Card[]> {
  const routes = (family: string): Promise<string> => runProgram('ip', ['-j', family, 'route', 'show', 'table', 'all']);
  // A kernel may lack IPv6.
  const [links, four, six] = await Promise.all([
    runProgram('ip', ['-j', '-d', 'address']),
    routes('-4'),
    routes('-6').catch(() => ''),
  ]);
  return readCards(links, { 4: four, 6: six });
}

/** A wireless card cannot be the port of a bridge. */
export const isChoice = (card: Card): boolean => isFree(card) && !existsSync(`/sys/class/net/${card.name}/wireless`);

function interfacesFiles(path = INTERFACES, seen = new Set<string>()): NetworkFile[] {
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true || seen.has(realpathSync(path))) return [];
  seen.add(realpathSync(path));
  const text = read(path);
  const included = sourcesOf({ path, text }).flatMap(({ isDirectory, pattern }) =>
    globSync(isDirectory ? `${pattern}/*` : pattern)
      .filter((one) => !isDirectory || /^[\w-]+$/.test(basename(one)))
      .sort(),
  );
  return [{ path: realpathSync(path), text }, ...included.flatMap((one) => interfacesFiles(one, seen))];
}

/** They count in the order of their names, and one in /etc hides its namesakes (systemd.network(5)). */
function dropInsOf(path: string): string[] {
  const all = ['usr/lib', 'run', 'etc'].flatMap((top) =>
    globSync(`/${top}/systemd/network/${basename(path)}.d/*.conf`),
  );
  const byName = new Map(all.map((one) => [basename(one), one]));
  return [...byName.keys()].sort().flatMap((name) => byName.get(name) ?? []);
}

const filesAt = (paths: readonly string[]): NetworkFile[] =>
  paths
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile())
    .map((path) => ({ path, text: read(path) }));

/** With systemd-resolved, /etc/resolv.conf names only its stub on loopback. */
function resolverOf(networkdState: string): Pick<CardSource, 'servers' | 'domains'> {
  const wordsIn = (text: string, pattern: RegExp): string[] =>
    [...text.matchAll(pattern)].flatMap(([, words = '']) => words.match(/[^\s,]+/g) ?? []);
  const found = [
    { servers: wordsIn(networkdState, /^DNS=(.*)/gm), domains: wordsIn(networkdState, /^DOMAINS=(.*)/gm) },
    ...['/etc/resolv.conf', '/run/systemd/resolve/resolv.conf', '/run/NetworkManager/no-stub-resolv.conf'].map(
      (path) => ({
        servers: wordsIn(read(path), /^nameserver[ \t]+(?!127\.|::1\s*$)(\S+)/gm),
        domains: wordsIn(read(path), /^(?:search|domain)[ \t]+([^#;\n]*)/gm).filter((domain) => domain !== '.'),
      }),
    ),
  ];
  return found.find(({ servers }) => servers.length > 0) ?? { servers: [], domains: [] };
}

/** Reads the configuration from which the files for a person are made. */
export function sourceOf(program: NetworkProgram, { index }: Card): CardSource {
  const state = read(`/run/systemd/netif/links/${index}`);
  const networkFile = /^NETWORK_FILE=(.+)$/m.exec(state)?.[1];
  const iaid = iaidIn(read(`/run/systemd/netif/leases/${index}`));
  const source = { program, id: null, iaid, isIfupdown2: existsSync('/usr/share/ifupdown2'), ...resolverOf(state) };
  if (program === 'ifupdown') return { ...source, files: interfacesFiles() };
  if (program === 'systemd-networkd')
    return { ...source, files: networkFile === undefined ? [] : filesAt([networkFile, ...dropInsOf(networkFile)]) };
  if (program === 'netplan') {
    const id = /\/10-netplan-(.+)\.network$/.exec(networkFile ?? '')?.[1] ?? null;
    return { ...source, id, files: filesAt(globSync('/etc/netplan/*.yaml').sort()) };
  }
  const id = /^connection-uuid=(\S+)$/m.exec(read(`/run/NetworkManager/devices/${index}`))?.[1] ?? null;
  const profiles = filesAt(['run', 'etc'].flatMap((top) => globSync(`/${top}/NetworkManager/system-connections/*`)));
  return { ...source, id, files: profiles.filter(({ text }) => id !== null && text.includes(`\nuuid=${id}`)) };
}

function byNetworkd(path: string, card: Card, bridge: string): Rewritten {
  const [dropIn] = dropInsOf(path);
  if (dropIn !== undefined) return err(`${dropIn} extends ${path}`);
  // The trial saves and restores only the contents of a file, so a rollback would replace the link with a plain file.
  if (lstatSync(path).isSymbolicLink()) return err(`${path} is a symbolic link`);
  const iaid = iaidIn(read(`/run/systemd/netif/leases/${card.index}`));
  return bridgeByNetworkd({ path, text: read(path) }, card, bridge, iaid);
}

export interface CardPlan {
  readonly program: NetworkProgram;
  readonly rewritten: Rewritten;
}

async function byProgram(card: Card, bridge: string): Promise<CardPlan> {
  const { index, name } = card;
  const no = (program: NetworkProgram, why: string): CardPlan => ({ program, rewritten: err(why) });
  const hasNetworkd = await succeeds('systemctl', 'is-active', '--quiet', 'systemd-networkd.service');
  const state = hasNetworkd ? read(`/run/systemd/netif/links/${index}`) : '';
  const networkFile = /^NETWORK_FILE=(.+)$/m.exec(state)?.[1];
  // shellcheck skip: This is a message.
  if (networkFile?.includes('/10-netplan-') === true) return no('netplan', `netplan configures ${name}`);
  if (/^managed=true$/m.test(read(`/run/NetworkManager/devices/${index}`)))
    return no('NetworkManager', `NetworkManager configures ${name}`);

  const files = existsSync('/sbin/ifup') ? interfacesFiles() : [];
  const isInIfupdown = configures(files, name);
  if (networkFile !== undefined && !/^ADMIN_STATE=unmanaged$/m.test(state))
    return isInIfupdown
      ? no('systemd-networkd', `both ifupdown and systemd-networkd configure ${name}`)
      : { program: 'systemd-networkd', rewritten: byNetworkd(networkFile, card, bridge) };
  if (!isInIfupdown && card.addresses.length > 0)
    return no(hasNetworkd ? 'systemd-networkd' : 'ifupdown', `no ifupdown or systemd-networkd file configures ${name}`);
  if (!isInIfupdown && hasNetworkd)
    return { program: 'systemd-networkd', rewritten: bridgeByNetworkd(null, card, bridge, null) };
  if (files.length === 0) return no('ifupdown', 'neither ifupdown nor systemd-networkd configures this node');
  if (existsSync('/usr/share/ifupdown2')) return no('ifupdown', `ifupdown2 configures ${name}`);
  if (!(await succeeds('systemctl', 'is-enabled', '--quiet', 'networking.service')))
    return no('ifupdown', 'networking.service would not start the bridge at boot');
  return { program: 'ifupdown', rewritten: bridgeByIfupdown(files, card, bridge) };
}

/** Why something else on this node would break when the card becomes a port, or null. */
async function whyInUse({ name }: Card, bridge: string): Promise<string | null> {
  const upper = readdirSync(`/sys/class/net/${name}`).find((entry) => entry.startsWith('upper_'));
  if (upper !== undefined) return `the interface ${upper.slice('upper_'.length)} is stacked on ${name}`;
  for (const [where, rules] of await firewallTexts()) {
    const rule = ruleOnlyForCard(rules, name, bridge);
    if (rule !== null)
      return `a firewall rule refers to ${name} and has no equivalent for ${bridge}, so it would no longer apply: "${rule}" in ${where}`;
  }
  const setting = new RegExp(`^\\s*-?net[./]ipv[46][./](?:conf|neigh)[./]${name.replaceAll(/\W/g, '.')}[./]`, 'm');
  const texts = globSync(['/etc/sysctl.conf', '/etc/sysctl.d/*.conf']).map((path) => ({ path, text: read(path) }));
  const tuned = texts.find(({ text }) => setting.test(text));
  return tuned === undefined || texts.some(({ text }) => text.includes(bridge))
    ? null
    : `${tuned.path} has a sysctl setting for ${name} but none for ${bridge}, so the setting would no longer apply`;
}

/** The rules in the kernel, and the files that a boot loads. A trial meets only the former. */
async function firewallTexts(): Promise<(readonly [where: string, rules: string])[]> {
  const listings = [
    ['nft', 'list', 'ruleset'],
    ...(existsSync('/proc/net/ip_tables_names') ? [['iptables-legacy-save']] : []),
  ];
  const loaded = await Promise.all(
    listings.map(
      async ([program = '', ...args]) => ['the kernel', (await answerOf(program, ...args))?.stdout ?? ''] as const,
    ),
  );
  const loadsNft = await succeeds('systemctl', 'is-enabled', '--quiet', 'nftables.service');
  const paths = globSync([
    ...(loadsNft ? ['/etc/nftables.conf', '/etc/nftables.d/*'] : []),
    '/etc/iptables/rules.v[46]',
    '/etc/ufw/user{,6}.rules',
  ]);
  return [...loaded, ...paths.filter((path) => statSync(path).isFile()).map((path) => [path, read(path)] as const)];
}

/** Where it is not enabled, netplan's generator links it into /run at each boot. */
const startsNetworkd = async (): Promise<boolean> =>
  (await answerOf('systemctl', 'is-enabled', 'systemd-networkd.service'))?.stdout.trim() === 'enabled' ||
  existsSync('/run/systemd/generator/multi-user.target.wants/systemd-networkd.service');

export async function planCard(card: Card, bridge: string): Promise<CardPlan> {
  const plan = await byProgram(card, bridge);
  if (!plan.rewritten.ok) return plan;
  if (plan.program === 'systemd-networkd' && !(await startsNetworkd()))
    return { ...plan, rewritten: err('systemd-networkd.service would not start the bridge at boot') };
  const taken = plan.rewritten.value.files.find(
    ({ path }) => plan.program === 'systemd-networkd' && basename(path).includes(bridge) && existsSync(path),
  );
  const why = taken === undefined ? await whyInUse(card, bridge) : `${taken.path} already exists`;
  return why === null ? plan : { ...plan, rewritten: err(why) };
}

/** Counters and comments differ between two rules that do the same. */
const meaningOf = (line: string): string =>
  line
    .replace(/(?:-m comment --)?comment "[^"]*"|counter packets \d+ bytes \d+|^\[\d+:\d+\]|#.*/g, '')
    .replace(/\s+/g, ' ')
    .trim();

const WORD = /[\w.+*-]+/g;

/** nft(8) ends a prefix with `*`, and iptables(8) with `+`. */
const means = (word: string, name: string): boolean =>
  word === name || (/.[+*]$/.test(word) && name.startsWith(word.slice(0, -1)));

/**
 * Finds a firewall rule that would no longer apply when a card becomes a port: packets then come and go by the bridge. Pure.
 * `rules`: a text of nft, of iptables-save or of a firewall file. Null when each rule for the card has its like for the bridge.
 */
export function ruleOnlyForCard(rules: string, card: string, bridge: string): string | null {
  const lines = rules.split('\n').map(meaningOf);
  const has = (line: string, name: string): boolean => line.match(WORD)?.some((word) => means(word, name)) === true;
  const unnamed = (line: string, name: string): string => line.replace(WORD, (word) => (means(word, name) ? '' : word));
  const forBridge = new Set(lines.filter((line) => has(line, bridge)).map((line) => unnamed(line, bridge)));
  return lines.find((line) => has(line, card) && !has(line, bridge) && !forBridge.has(unnamed(line, card))) ?? null;
}
