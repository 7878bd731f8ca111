/** Writes the name of a container and its name servers: /etc/hostname, hosts(5) and resolv.conf(5). */
import { readFileOrNull } from '../../../os/durable-file.ts';
import type { ContainerSettings } from '../../../core/guests/conf/container-settings.ts';
import { hasName, parseHostsLine } from '../../../core/conf/hosts-file.ts';
import { readCards, staticsOf } from './cards.ts';
import { hasSection, linesOf, MARK, section, textOf, withoutSections } from './marks.ts';
import { writeUnlessIgnored, type RootFiles } from './root-files.ts';

export interface Dns {
  readonly servers: readonly string[];
  readonly domains: readonly string[];
}

const listIn = (text: string | null): string[] => (text ?? '').split(/[\s,;]+/).filter((one) => one !== '');

export const dnsOf = ({ nameserver, searchDomain }: ContainerSettings): Dns => ({
  servers: nameserver === null ? nodeServers() : listIn(nameserver),
  domains: listIn(searchDomain),
});

/** A node that asks a resolver of its own has the real servers in another file: systemd-resolved(8), NetworkManager.conf(5). */
const NODE_RESOLVERS = [
  '/etc/resolv.conf',
  '/run/systemd/resolve/resolv.conf',
  '/run/NetworkManager/no-stub-resolv.conf',
];

/** Name servers of this node that a guest can reach too. An address with a zone names a card that only the node has. */
export const nodeServers = (files: readonly string[] = NODE_RESOLVERS): string[] =>
  files
    .map((file) =>
      linesOf(readFileOrNull(file)?.toString() ?? null).flatMap(
        (line) => /^nameserver\s+(?!127\.|::1(?!\S))([^\s%]+)(?!\S)/.exec(line)?.[1] ?? [],
      ),
    )
    .find((servers) => servers.length > 0) ?? [];

export function setUpName(files: RootFiles, settings: ContainerSettings, isNew: boolean): string[] {
  const { name, networks, searchDomain } = settings;
  if (name === null) return [];
  const [short = name] = name.split('.');
  const names = [...(short === name ? listIn(searchDomain).map((domain) => `${name}.${domain}`) : [name]), short];
  // Proxmox VE too takes the address of the first card only.
  const address = readCards(networks.slice(0, 1)).cards.flatMap(staticsOf)[0]?.address ?? '127.0.1.1';
  const kept = withoutSections(withoutFormerName(linesOf(files.read('/etc/hosts')), short, isNew));
  const missing = ['127.0.0.1', '::1'].filter((one) => !kept.some((line) => parseHostsLine(line)?.address === one));
  const own = [...missing.map((one) => `${one} localhost`), `${address} ${names.join(' ')}`];
  return [
    ...writeUnlessIgnored(files, '/etc/hostname', `${short}\n`),
    ...writeUnlessIgnored(files, '/etc/hosts', textOf([...kept, ...section(own)])),
  ];
}

/** A template gives 127.0.1.1 to its own name. Our former releases wrote that address into the last line, without a mark. */
function withoutFormerName(lines: readonly string[], name: string, isNew: boolean): readonly string[] {
  const isOfTemplate = (line: string): boolean => {
    const entry = parseHostsLine(line);
    return entry?.address === '127.0.1.1' && !hasName(entry, name);
  };
  if (isNew) return lines.filter((line) => !isOfTemplate(line));
  return /^127\.0\.1\.1 \S+(?: \S+)?$/.test(lines.at(-1) ?? '') ? lines.slice(0, -1) : lines;
}

const RESOLVER = '/etc/resolv.conf';

/** `isInNetworkFiles`: the files of the network cards name the servers too. */
export function setUpResolver(
  files: RootFiles,
  settings: ContainerSettings,
  { isInNetworkFiles, isNew }: { readonly isNew: boolean; readonly isInNetworkFiles: boolean },
): string[] {
  // systemd-resolved(8) and NetworkManager(8) fill the target of such a link from the files of the cards.
  if (isInNetworkFiles && /systemd\/resolve\/|NetworkManager\//.test(files.linkAt(RESOLVER) ?? '')) return [];
  const { domains, servers } = dnsOf(settings);
  const search = domains.length === 0 ? [] : [`search ${domains.join(' ')}`];
  const wanted = [...search, ...servers.map((server) => `nameserver ${server}`)];
  const present = linesOf(files.read(RESOLVER));
  const isOurs = isNew || present.length === 0 || present[0] === MARK || hasSection(present);
  if (isOurs || files.obstacle(RESOLVER) !== null) {
    const owners = !isNew && hasSection(present) ? withoutSections(present) : [];
    return writeUnlessIgnored(
      files,
      RESOLVER,
      textOf(owners.length > 0 ? [...section(wanted), ...owners] : [MARK, ...wanted]),
    );
  }
  const asked = settings.nameserver === null ? search : wanted;
  return asked.every((line) => present.includes(line))
    ? []
    : [
        `nameserver and searchdomain have no effect: the container has its own ${RESOLVER}. Delete that file to apply these options`,
      ];
}
