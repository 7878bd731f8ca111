/**
 * Sets the cards in interfaces(5), for Debian, Devuan and Alpine. As in Proxmox VE, the method, the address and the gateway of
 * each card are replaced, and all other lines stay.
 */
import { cidrOf, routesTo, type Addressing, type Card, type StaticAddress } from './cards.ts';
import { FIRM_MARK, linesOf, MARK, section, textOf, withoutSections } from './marks.ts';
import type { NetworkRequest, NetworkPlan, NetworkSystem } from './network-system.ts';
import type { RootFiles } from './root-files.ts';

const PATH = '/etc/network/interfaces';

export const ifupdown: NetworkSystem = {
  name: 'ifupdown',
  service: null,
  hasDns: false,
  startsAtBoot: (files) => files.has('/sbin/ifup') || files.has('/usr/sbin/ifup'),
  plan,
};

/** A line that begins a stanza, with the lines below it. The comments at the top of the file have no `words`. */
interface Stanza {
  readonly words: readonly string[];
  readonly lines: string[];
}

function plan({ cards, files }: NetworkRequest): NetworkPlan {
  const isAlpine = files.has('/etc/alpine-release');
  const present = files.read(PATH);
  const text = textOf(withCards(stanzasOf(linesOf(present)), cards, isAlpine).flatMap(({ lines }) => lines));
  const notes = cards.flatMap(({ name, v6 }) => [
    ...(isAlpine && v6?.method === 'dhcp'
      ? [`ip6=dhcp has no effect on ${name}: Alpine has no client for DHCPv6`]
      : []),
    ...rivalsOf(files, text, name).map(
      (path) => `${path} in the container also configures ${name}: remove that interface from the file`,
    ),
  ]);
  return { wanted: cards.length === 0 && text === (present ?? '') ? [] : [{ path: PATH, text }], notes };
}

const wordsOf = (line: string): string[] => line.trim().split(/\s+/);

function stanzasOf(lines: readonly string[]): Stanza[] {
  // Our former releases wrote the whole file, with one mark at its top.
  const isAllOurs = lines[0] === MARK;
  const stanzas: Stanza[] = [{ words: [], lines: [] }];
  for (const line of lines.slice(isAllOurs ? 1 : 0)) {
    const words = wordsOf(line);
    if (!/^(?:iface|mapping|auto|allow-.+|no-auto-down|no-scripts|rename|source(?:-directory)?)$/.test(words[0] ?? ''))
      stanzas.at(-1)?.lines.push(line);
    else stanzas.push({ words, lines: isAllOurs && words[0] === 'iface' && words[1] !== 'lo' ? [line, OURS] : [line] });
  }
  return stanzas;
}

const OURS = `\t${FIRM_MARK}`;
const isOurs = ({ lines }: Stanza): boolean => lines.some((line) => line.trim() === FIRM_MARK);
const isFor = ({ words }: Stanza, name: string): boolean => words[0] === 'iface' && words[1] === name;
const startedBy = ({ words }: Stanza): string[] => (/^(?:allow-)?auto$/.test(words[0] ?? '') ? words.slice(1) : []);
const newStanza = (line: string): Stanza => ({ words: wordsOf(line), lines: [line] });

/** The lines of a stanza that we do not set. */
const ownersLines = ({ lines }: Stanza): string[] =>
  withoutSections(lines.slice(1)).filter(
    (line) => line.trim() !== FIRM_MARK && !/^\s*(?:address|netmask|broadcast|network|gateway)\s/.test(line),
  );

function withCards(present: readonly Stanza[], cards: readonly Card[], isAlpine: boolean): Stanza[] {
  const stanzas = [...present];
  const stale = new Set(stanzas.filter(isOurs));
  if (cards.length > 0 && !stanzas.some((one) => isFor(one, 'lo')))
    stanzas.splice(1, 0, newStanza('auto lo'), newStanza('iface lo inet loopback'));
  for (const { name, v4, v6 } of cards) {
    // "allow-hotplug" is not enough: a container has no udev to report the card.
    if (!stanzas.some((one) => startedBy(one).includes(name))) {
      const first = stanzas.findIndex((one) => isFor(one, name));
      stanzas.splice(first === -1 ? stanzas.length : first, 0, newStanza(`auto ${name}`));
    }
    for (const addressing of [v4, v6].filter((one) => one !== null)) {
      // Further stanzas of a card hold further addresses, which are the owner's. ifupdown-ng needs no family.
      const all = stanzas.filter((one) => isFor(one, name) && (one.words[2] ?? 'inet') === familyOf(addressing));
      const former = all.find(isOurs) ?? all[0];
      const lines = [...cardLines(name, addressing, isAlpine), ...(former === undefined ? [] : ownersLines(former))];
      const stanza = { words: wordsOf(lines[0] ?? ''), lines };
      if (former === undefined) stanzas.push(stanza);
      else {
        stanzas[stanzas.indexOf(former)] = stanza;
        stale.delete(former);
      }
    }
  }
  return withoutStale(stanzas, stale);
}

/** Takes out what we once set and the container's file no longer says. ifup fails at boot when it starts a card that is gone. */
function withoutStale(stanzas: readonly Stanza[], stale: ReadonlySet<Stanza>): Stanza[] {
  const gone = new Set([...stale].map(({ words }) => words[1]));
  for (const stanza of stanzas) if (stanza.words[0] === 'iface' && !stale.has(stanza)) gone.delete(stanza.words[1]);
  return stanzas.map((stanza) => {
    const { lines, words } = stanza;
    if (stale.has(stanza)) {
      const kept = ownersLines(stanza);
      const hasOptions = kept.some((line) => /^\s*[^\s#]/.test(line));
      return { words, lines: hasOptions ? [`${words.slice(0, 3).join(' ')} manual`, ...kept] : kept };
    }
    if (!startedBy(stanza).some((name) => gone.has(name))) return stanza;
    const left = words.filter((word) => !gone.has(word));
    return { words, lines: [...(left.length > 1 ? [left.join(' ')] : []), ...lines.slice(1)] };
  });
}

const familyOf = ({ family }: Addressing): string => (family === 4 ? 'inet' : 'inet6');

function cardLines(name: string, addressing: Addressing, isAlpine: boolean): string[] {
  // BusyBox's ifup knows neither "auto" nor "dhcp" for IPv6. The kernel listens to routers without them.
  const isLeftToKernel = isAlpine && addressing.family === 6 && addressing.method !== 'static';
  const head = [`iface ${name} ${familyOf(addressing)} ${isLeftToKernel ? 'manual' : addressing.method}`, OURS];
  if (addressing.method !== 'static') return head;
  const { address, family, gateway, isGatewayOutside } = addressing;
  return [
    ...head,
    // BusyBox's ifup takes no prefix in the address.
    ...(isAlpine
      ? [`\taddress ${address}`, `\tnetmask ${netmaskOf(addressing)}`]
      : [`\taddress ${cidrOf(addressing)}`]),
    ...(gateway === null || isGatewayOutside ? [] : [`\tgateway ${gateway}`]),
    ...section(routesTo(addressing, name).map((route) => `\tpost-up ip -${family} route add ${route}`)),
  ];
}

const netmaskOf = ({ family, prefix }: StaticAddress): string =>
  family === 6
    ? String(prefix)
    : [0, 8, 16, 24].map((before) => 256 - 2 ** (8 - Math.min(8, Math.max(0, prefix - before)))).join('.');

/** Finds included files with a stanza of the card: ifup runs those too. */
function rivalsOf(files: RootFiles, text: string, name: string): string[] {
  if (!/^[ \t]*source.*interfaces\.d/m.test(text)) return [];
  return files
    .list(`${PATH}.d`)
    .map((file) => `${PATH}.d/${file}`)
    .filter((path) => stanzasOf(linesOf(files.read(path))).some((one) => isFor(one, name)));
}
