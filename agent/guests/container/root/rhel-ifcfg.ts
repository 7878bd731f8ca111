/** Writes the network scripts of RHEL up to 9, which NetworkManager reads too (nm-settings-ifcfg-rh(5)). */
import { cidrOf, routesTo, type Addressing, type Card } from './cards.ts';
import { FIRM_MARK, linesOf, textOf } from './marks.ts';
import type { Dns } from './names.ts';
import { routeFile, withRemovals, type NetworkFile, type NetworkSystem } from './network-system.ts';
import type { RootFiles } from './root-files.ts';
import { isEnabled } from './services.ts';

const FOLDER = '/etc/sysconfig/network-scripts';

export const rhelIfcfg: NetworkSystem = {
  name: 'NetworkManager',
  service: 'NetworkManager',
  hasDns: true,
  startsAtBoot: (files) => isEnabled(files, 'NetworkManager') || files.has('/etc/rc.d/init.d/network'),
  plan: ({ cards, dns, files }) => {
    const routes = (path: string, name: string, one: Addressing | null): NetworkFile[] =>
      routeFile(files, path, one?.method === 'static' ? routesTo(one, name) : []);
    const all = cards.flatMap((card) => [
      { path: `${FOLDER}/ifcfg-${card.name}`, text: ifcfg(card, dns) },
      ...routes(`${FOLDER}/route-${card.name}`, card.name, card.v4),
      ...routes(`${FOLDER}/route6-${card.name}`, card.name, card.v6),
    ]);
    return {
      wanted: [...withRemovals(files, FOLDER, all), ...(cards.length === 0 ? [] : switchedOn(files))],
      notes: [],
    };
  },
};

/** The script /etc/rc.d/init.d/network does nothing without this file, or when it says NETWORKING=no. */
function switchedOn(files: RootFiles): NetworkFile[] {
  const path = '/etc/sysconfig/network';
  const lines = linesOf(files.read(path));
  if (lines.includes('NETWORKING=yes')) return [];
  return [{ path, text: textOf([...lines.filter((line) => !line.startsWith('NETWORKING=')), 'NETWORKING=yes']) }];
}

const ifcfg = ({ name, v4, v6 }: Card, { domains, servers }: Dns): string =>
  textOf([
    FIRM_MARK,
    `DEVICE=${name}`,
    'ONBOOT=yes',
    `BOOTPROTO=${v4?.method === 'dhcp' ? 'dhcp' : 'none'}`,
    ...(v4?.method === 'static' ? [`IPADDR=${v4.address}`, `PREFIX=${v4.prefix}`, ...gatewayLine('GATEWAY', v4)] : []),
    ...(v6 === null || v6.method === 'manual'
      ? []
      : ['IPV6INIT=yes', `IPV6_AUTOCONF=${v6.method === 'static' ? 'no' : 'yes'}`]),
    ...(v6?.method === 'dhcp' ? ['DHCPV6C=yes'] : []),
    ...(v6?.method === 'static' ? [`IPV6ADDR=${cidrOf(v6)}`, ...gatewayLine('IPV6_DEFAULTGW', v6)] : []),
    ...servers.map((server, index) => `DNS${index + 1}=${quoted(server)}`),
    ...(domains.length === 0 ? [] : [`DOMAIN=${quoted(domains.join(' '))}`]),
  ]);

/** A gateway outside the subnet stands in the file of routes instead. */
const gatewayLine = (key: string, one: Addressing): string[] =>
  one.method === 'static' && one.gateway !== null && !one.isGatewayOutside ? [`${key}=${one.gateway}`] : [];

/** A shell reads these files. */
const quoted = (text: string): string => `"${text.replace(/["$`\\]/g, '\\$&')}"`;
