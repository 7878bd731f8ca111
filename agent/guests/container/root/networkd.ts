/** Writes a file of systemd.network(5) for each card. */
import { cidrOf, staticsOf, type Card } from './cards.ts';
import { MARK, textOf } from './marks.ts';
import type { Dns } from './names.ts';
import { withRemovals, type NetworkRequest, type NetworkPlan, type NetworkSystem } from './network-system.ts';
import type { RootFiles } from './root-files.ts';
import { isEnabled } from './services.ts';

const FOLDER = '/etc/systemd/network';
const SERVICE = 'systemd-networkd';

export const networkd: NetworkSystem = {
  name: SERVICE,
  service: SERVICE,
  hasDns: true,
  startsAtBoot: (files) => isEnabled(files, SERVICE),
  plan,
};

function plan({ cards, dns, files, isNew }: NetworkRequest): NetworkPlan {
  const all = cards.map((card) => ({ path: `${FOLDER}/${card.name}.network`, text: unitText(card, dns) }));
  const owners = all.filter(({ path }) => !isNew && files.obstacle(path) === null && isOwners(files.read(path)));
  const replaced = replacesTemplate({ cards, files, isNew }) ? [TEMPLATE_NETPLAN] : [];
  const rivalsOf = (card: string): string[] => netplanFilesOf(files, card).filter((path) => !replaced.includes(path));
  return {
    wanted: [
      ...withRemovals(files, FOLDER, all).filter(({ path }) => !owners.some((one) => one.path === path)),
      ...replaced.map((path) => ({ path, text: null })),
    ],
    notes: [
      ...owners.map(
        ({ path }) => `the container has its own ${path}: delete that file to let the node configure the interface`,
      ),
      ...cards.flatMap(({ name }) =>
        rivalsOf(name).map(
          (path) =>
            `${path} in the container overrides the configuration of ${name}: remove that interface from the file`,
        ),
      ),
    ],
    isTakenOver: owners.length > 0 || cards.some(({ name }) => rivalsOf(name).length > 0),
  };
}

/** Ubuntu's templates from linuxcontainers.org have this file, with these lines (lxc-ci, images/ubuntu.yaml). */
const TEMPLATE_NETPLAN = '/etc/netplan/10-lxc.yaml';
const TEMPLATE_LINES = /^network: version: 2 ethernets: eth0: dhcp4: true(?: dhcp-identifier: mac)?$/;

/**
 * Proxmox VE deletes that file in a new container (PVE/LXC/Setup/Ubuntu.pm). In an older container it goes only when nobody has edited
 * it, it keeps eth0 from a fixed address, and systemd-networkd starts without it.
 */
function replacesTemplate({ cards, files, isNew }: Omit<NetworkRequest, 'dns'>): boolean {
  const card = cards.find(({ name }) => name === 'eth0');
  const text = files.read(TEMPLATE_NETPLAN);
  if (card === undefined || text === null || files.obstacle(TEMPLATE_NETPLAN) !== null) return false;
  if (isNew) return [card.v4, card.v6].some((one) => one !== null && one.method !== 'manual');
  const isUnedited = TEMPLATE_LINES.test(text.trim().replace(/\s+/g, ' '));
  return isUnedited && staticsOf(card).length > 0 && isEnabled(files, SERVICE);
}

/** Proxmox VE signs its files in their description. */
const isOwners = (text: string | null): boolean =>
  text !== null && !text.startsWith(MARK) && !text.includes('autoconfigured by PVE');

/** netplan(5) makes files whose names sort before ours, and the first file that matches a card wins. */
const netplanFilesOf = (files: RootFiles, card: string): string[] =>
  files
    .list('/etc/netplan')
    .map((name) => `/etc/netplan/${name}`)
    .filter((path) => path.endsWith('.yaml') && files.read(path)?.includes(` ${card}:`) === true);

function unitText(card: Card, { domains, servers }: Dns): string {
  const { name, v4, v6 } = card;
  const dynamic = [v4, v6].flatMap((one) => (one?.method === 'dhcp' ? `ipv${one.family}` : []));
  const statics = staticsOf(card);
  return textOf([
    MARK,
    '[Match]',
    `Name = ${name}`,
    '',
    '[Network]',
    `DHCP = ${dynamic.length === 2 ? 'yes' : (dynamic[0] ?? 'no')}`,
    `IPv6AcceptRA = ${v6?.method === 'auto' || v6?.method === 'dhcp'}`,
    ...statics.map((one) => `Address = ${cidrOf(one)}`),
    ...servers.map((server) => `DNS = ${server}`),
    ...(domains.length === 0 ? [] : [`Domains = ${domains.join(' ')}`]),
    ...statics.flatMap(({ gateway, isGatewayOutside }) =>
      gateway === null
        ? []
        : ['', '[Route]', `Gateway = ${gateway}`, ...(isGatewayOutside ? ['GatewayOnLink = yes'] : [])],
    ),
  ]);
}
