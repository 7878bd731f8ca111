/** Writes a connection of NetworkManager for each card (nm-settings-keyfile(5)). */
import { isIP } from 'node:net';
import { cidrOf, widthOf, type Addressing, type Card, type Family } from './cards.ts';
import { FIRM_MARK, textOf } from './marks.ts';
import type { Dns } from './names.ts';
import { withRemovals, type NetworkSystem } from './network-system.ts';
import { isEnabled } from './services.ts';

const FOLDER = '/etc/NetworkManager/system-connections';
const SERVICE = 'NetworkManager';

export const keyfiles: NetworkSystem = {
  name: SERVICE,
  service: SERVICE,
  hasDns: true,
  startsAtBoot: (files) => isEnabled(files, SERVICE),
  plan: ({ cards, dns, files }) => {
    // NetworkManager ignores a file that others than root can read.
    const all = cards.map((card) => ({
      path: `${FOLDER}/${card.name}.nmconnection`,
      text: keyfile(card, dns),
      mode: 0o600,
    }));
    return { wanted: withRemovals(files, FOLDER, all), notes: [] };
  },
};

/** Without a uuid, NetworkManager derives one from the path, so it is the same at each start. */
const keyfile = ({ name, v4, v6 }: Card, dns: Dns): string =>
  textOf([
    FIRM_MARK,
    '[connection]',
    `id=${name}`,
    'type=ethernet',
    `interface-name=${name}`,
    '',
    '[ipv4]',
    ...familyLines(4, v4, dns),
    '',
    '[ipv6]',
    ...familyLines(6, v6, dns),
  ]);

function familyLines(family: Family, addressing: Addressing | null, { domains, servers }: Dns): string[] {
  if (addressing === null || addressing.method === 'manual') return [`method=${family === 4 ? 'disabled' : 'ignore'}`];
  const own = servers.filter((server) => isIP(server) === family);
  const names = [
    ...(own.length === 0 ? [] : [`dns=${own.join(';')};`]),
    ...(domains.length === 0 ? [] : [`dns-search=${domains.join(';')};`]),
  ];
  if (addressing.method !== 'static') return ['method=auto', ...names];
  const { gateway, isGatewayOutside } = addressing;
  return [
    'method=manual',
    `address1=${cidrOf(addressing)}`,
    ...(gateway === null ? [] : [`gateway=${gateway}`]),
    ...(gateway !== null && isGatewayOutside ? [`route1=${gateway}/${widthOf(family)}`] : []),
    ...names,
  ];
}
