/** Moves the settings of a card to a bridge in the files of ifupdown: interfaces(5), bridge-utils-interfaces(5). Pure. */
import { posix } from 'node:path';
import { err, ok } from '../../../core/result.ts';
import type { Card } from '../card.ts';
import {
  linesOf,
  textOf,
  whyUntouchable,
  type NetworkFile,
  type Rewritten,
} from '../../../core/changes/addresses/network-file.ts';
import {
  configures,
  isOf,
  namePattern,
  parseInterfaces,
  STANZA,
  STARTS,
  type Line,
} from '../../../core/changes/addresses/interfaces-syntax.ts';

export const INTERFACES = '/etc/network/interfaces';

/** The patterns of the files that this one includes. */
export const sourcesOf = (file: NetworkFile): { readonly pattern: string; readonly isDirectory: boolean }[] =>
  parseInterfaces(file).flatMap(({ words: [keyword, ...patterns] }) =>
    keyword === 'source' || keyword === 'source-directory'
      ? patterns.map((pattern) => ({
          pattern: posix.resolve(posix.dirname(file.path), pattern),
          isDirectory: keyword !== 'source',
        }))
      : [],
  );
const METHOD = /^(inet (static|dhcp|manual)|inet6 (static|dhcp|auto|manual))$/;
/** These options mean the same for a bridge. */
const MOVES =
  /^(address|netmask|gateway|broadcast|network|metric|pointopoint|scope|mtu|hwaddress|hostname|leasetime|vendor|client|description|dns[-_].+|accept[-_]ra|autoconf|privext|dhcp|request[-_]prefix|preferred-lifetime|(dad|ll)-(attempts|interval))$/;
const HOOK = /^((pre|post)-)?(up|down)$/;
/** One command for addresses or routes, which may ignore its failure. */
const ROUTING =
  /^(\/usr)?(\/s?bin\/)?(ip( -[46]| -f inet6?| -family inet6?)? (r|ro|route|a|addr|address|rule)|route|sleep) [^;&|`<>()]*(\|\| (true|:))?$/;
const ETHTOOL = /^(\/usr)?(\/sbin\/)?ethtool [^;&|`<>()]*(\|\| (true|:))?$/;

/** Returns an option of the card as the bridge needs it, or null when its meaning there is not certain. */
function movedOption({ raw, words: [key = '', ...rest] }: Line, card: string, bridge: string): string | null {
  if (MOVES.test(key)) return raw;
  if (!HOOK.test(key)) return null;
  if (ETHTOOL.test(rest.join(' '))) return raw.replaceAll(/\$IFACE\b|\$\{IFACE\}/g, card);
  return ROUTING.test(rest.join(' ')) ? raw.replaceAll(namePattern(card), bridge) : null;
}

export const bridgeOptions = ({ mac, mtu, name }: Card, indent = '    '): string[] =>
  [
    `bridge_ports ${name}`,
    `bridge_hw ${mac}`,
    'bridge_stp off',
    'bridge_fd 0',
    // The bridge starts at boot and waits up to 30 s for its card, because the kernel may find a card late.
    `bridge_waitport 30 ${name}`,
    // A bridge has the smallest MTU of its ports, and nothing else sets that of the port.
    ...(mtu === 1500 ? [] : [`pre-up ip link set dev ${name} mtu ${mtu}`]),
  ].map((option) => indent + option);

/** `files`: the main file first, then those that it includes. */
export function bridgeByIfupdown(files: readonly NetworkFile[], card: Card, bridge: string): Rewritten {
  if (card.kind === 'vlan' && configures(files, card.name))
    return err(`${card.name} is a VLAN, and ifdown would delete it`);
  const started = files
    .flatMap(parseInterfaces)
    .flatMap(({ words: [key = '', ...names] }) => (STARTS.test(key) ? names : []));
  const changed: NetworkFile[] = [];
  const aliases = new Set<string>();
  let hasPort = false;
  for (const file of files) {
    const lines = parseInterfaces(file);
    const written: string[] = [];
    let isInCard = false;
    for (const [index, line] of lines.entries()) {
      const [keyword = '', name = '', ...rest] = line.words;
      const place = `line ${line.number} of ${file.path}`;
      const unknown = err(`${place} cannot be parsed: ${line.words.join(' ')}`);
      const renamed = (word: string): string => bridge + word.slice(card.name.length);
      if (STANZA.test(keyword)) isInCard = keyword === 'iface' && isOf(card.name, name);
      if (line.words.some((word) => isOf(bridge, word))) return err(`${place} already refers to ${bridge}`);
      // These choose interfaces by a script or a pattern, which may mean the card.
      if (/^(mapping|rename)$/.test(keyword) || (STARTS.test(keyword) && /[/=]/.test(line.raw))) return unknown;

      if (keyword === '') written.push(line.raw);
      else if (STARTS.test(keyword) && line.words.some((word) => isOf(card.name, word))) {
        const others = line.words.slice(1).filter((word) => !isOf(card.name, word));
        if (others.length > 0) written.push([keyword, ...others].join(' '));
      } else if (isInCard && keyword === 'iface') {
        if (!METHOD.test(rest.join(' '))) return unknown;
        // Such an address may be in use on another machine, as a failover address is.
        if (rest[1] !== 'manual' && !started.includes(name))
          return err(`${place} assigns an address to ${name}, but ${name} is not set to start at boot`);
        const alias = name.slice(card.name.length);
        const isFirst = alias === '' && !hasPort;
        if (alias !== '' && !hasPort) return err(`${place} defines an alias before its interface`);
        if (isFirst) written.push(`iface ${card.name} inet manual`, '');
        // A bridge has no hotplug event, so allow-hotplug becomes auto.
        if (isFirst || (alias !== '' && !aliases.has(alias))) written.push(`auto ${renamed(name)}`);
        written.push(['iface', renamed(name), ...rest].join(' '));
        if (isFirst) written.push(...bridgeOptions(card, /^[ \t]+(?=\S)/.exec(lines[index + 1]?.raw ?? '')?.[0]));
        if (alias !== '') aliases.add(alias);
        hasPort = true;
      } else if (isInCard) {
        const moved = movedOption(line, card.name, bridge);
        if (moved === null) return unknown;
        written.push(moved);
      } else if (!keyword.startsWith('source') && namePattern(card.name).test(line.raw))
        return err(`${place} uses ${card.name} for something else: ${line.words.join(' ')}`);
      else written.push(line.raw);
    }
    if (file === files[0] && !configures(files, card.name))
      written.push('', `auto ${bridge}`, `iface ${bridge} inet manual`, ...bridgeOptions(card));
    const text = textOf(written);
    if (text === textOf(linesOf(file))) continue;
    const untouchable = whyUntouchable(file);
    if (untouchable !== null) return err(untouchable);
    changed.push({ path: file.path, text });
  }
  return ok({ files: changed, aliases: [...aliases] });
}

/** These options are for the port as much as for the bridge. */
const FOR_BOTH = /^(mtu|hwaddress)$/;
/** These hooks run while the interface has its addresses. The others make and delete the link. */
const WITH_ADDRESSES = /^(up|post-up|down|pre-down)$/;

/**
 * The changed files for a person, whatever they hold: no line is lost. Addresses, routes and name servers move to the bridge. Options that
 * are not known to move, such as those of a bond or a VLAN, stay with the card. `isSecond`: the files are read by ifupdown2.
 */
export function ifupdownByHand(
  files: readonly NetworkFile[],
  card: Card,
  bridge: string,
  isSecond: boolean,
): NetworkFile[] {
  const renamed = (name: string): string => (isOf(card.name, name) ? bridge + name.slice(card.name.length) : name);
  const all = files.map((file) => {
    let isInCard = false;
    const lines = parseInterfaces(file).map((line) => {
      const [keyword = '', name] = line.words;
      if (STANZA.test(keyword)) isInCard = keyword === 'iface' && isOf(card.name, name);
      return { ...line, isInCard, isOption: isInCard && keyword !== '' && keyword !== 'iface' };
    });
    return { file, lines };
  });
  const forBridge = (line: Line): string | null => {
    const [key = '', ...rest] = line.words;
    if (ETHTOOL.test(rest.join(' '))) return null;
    const isLate = WITH_ADDRESSES.test(key);
    return (
      movedOption(line, card.name, bridge) ?? (isLate ? line.raw.replaceAll(namePattern(card.name), bridge) : null)
    );
  };
  const everyLine = all.flatMap(({ lines }) => lines);
  const staying = everyLine.filter(
    (line) => line.isOption && (forBridge(line) === null || FOR_BOTH.test(line.words[0] ?? '')),
  );
  const hasAutostart = everyLine.some(
    ({ words: [key = '', ...names] }) => STARTS.test(key) && names.includes(card.name),
  );
  const first = everyLine.find(({ isInCard, words }) => isInCard && words[0] === 'iface');
  const own = isSecond
    ? [`bridge-ports ${card.name}`, `hwaddress ${card.mac}`, 'bridge-stp off', 'bridge-fd 0'].map((one) => `    ${one}`)
    : bridgeOptions(card);
  const port = [
    // The bridge does not run the stanza of its port. It would wait 30 s at every boot for a VLAN that nothing has made.
    ...(staying.length > 0 || card.kind === 'vlan' ? [`auto ${card.name}`] : []),
    `iface ${card.name} inet manual`,
    ...staying.map(({ raw }) => raw),
    '',
    ...(isSecond ? [] : ['# The bridge needs the package bridge-utils.']),
    ...(hasAutostart || card.addresses.length === 0
      ? [`auto ${bridge}`]
      : [`# ${card.name} was not set to start at boot. Guests need the bridge at boot: "auto ${bridge}".`]),
  ];
  return all.flatMap(({ file, lines }) => {
    const written = lines.flatMap((line) => {
      const [keyword = '', name = '', ...rest] = line.words;
      if (line.isOption) return forBridge(line) ?? [];
      if (line.isInCard && keyword === 'iface') {
        const head = ['iface', renamed(name), ...rest].join(' ');
        if (line !== first) return head;
        return name === card.name
          ? [...port, head, ...own]
          : [...port, `iface ${bridge} inet manual`, ...own, '', head];
      }
      const names = line.words.slice(1);
      if (!STARTS.test(keyword) || !names.some((one) => isOf(card.name, one))) return line.raw;
      const others = names.filter((one) => !isOf(card.name, one));
      return others.length > 0 ? [keyword, ...others].join(' ') : [];
    });
    // An alias starts after its bridge.
    if (first !== undefined && lines.includes(first))
      for (const {
        words: [key = '', ...names],
      } of everyLine)
        for (const alias of STARTS.test(key) ? names.filter((one) => one.startsWith(`${card.name}:`)) : [])
          written.push(`auto ${renamed(alias)}`);
    // A file in /run is gone at the next boot.
    const path = file.path.startsWith('/run/') ? `${INTERFACES}.d/${posix.basename(file.path)}` : file.path;
    return textOf(written) === textOf(linesOf(file)) ? [] : { path, text: textOf(written) };
  });
}
