/** Writes the files that wicked reads on openSUSE and SLES: ifcfg(5) and routes(5). */
import { cidrOf, staticsOf, widthOf, type Card } from './cards.ts';
import { FIRM_MARK, textOf } from './marks.ts';
import { routeFile, withRemovals, type NetworkSystem } from './network-system.ts';
import { isEnabled } from './services.ts';

const FOLDER = '/etc/sysconfig/network';

export const suseIfcfg: NetworkSystem = {
  name: 'wicked',
  service: null,
  hasDns: false,
  startsAtBoot: (files) => isEnabled(files, 'wicked') || files.has('/etc/init.d/network'),
  plan: ({ cards, files }) => {
    const all = cards.flatMap((card) => [
      { path: `${FOLDER}/ifcfg-${card.name}`, text: ifcfg(card) },
      ...routeFile(files, `${FOLDER}/ifroute-${card.name}`, routes(card)),
    ]);
    return { wanted: withRemovals(files, FOLDER, all), notes: [] };
  },
};

function ifcfg(card: Card): string {
  const asked = [card.v4, card.v6].filter((one) => one !== null);
  const dynamic = asked.flatMap(({ family, method }) => (method === 'dhcp' ? `dhcp${family}` : []));
  return textOf([
    FIRM_MARK,
    `STARTMODE=${asked.every(({ method }) => method === 'manual') ? 'manual' : 'auto'}`,
    `BOOTPROTO=${dynamic.length === 2 ? 'dhcp' : (dynamic[0] ?? 'static')}`,
    ...staticsOf(card).map((one) => `IPADDR_${one.family}=${cidrOf(one)}`),
  ]);
}

/** The columns are destination, gateway, netmask and card. */
const routes = (card: Card): string[] =>
  staticsOf(card).flatMap(({ family, gateway, isGatewayOutside }) =>
    gateway === null
      ? []
      : [
          ...(isGatewayOutside ? [`${gateway}/${widthOf(family)} - - ${card.name}`] : []),
          `default ${gateway} - ${card.name}`,
        ],
  );
