/** The network devices of a simulated machine, as "ip -d -j address" and lldpcli print them. Each network has a switch of its own. */
import type { Station } from '../cabling.ts';
import type { Program } from './call.ts';

const FLAGS = ['BROADCAST', 'MULTICAST', 'UP', 'LOWER_UP'];
const isBridge = (card: string): boolean => card.startsWith('vmbr');
const findNic = (card: string, network: number): string => (isBridge(card) ? `eth${network}` : card);

export const listDevices = ({ addresses, cards }: Station): object[] =>
  cards.flatMap((card, network): object[] => {
    const device = { ifname: card, flags: FLAGS, addr_info: [{ local: addresses[network], scope: 'global' }] };
    const uplink = { ifname: findNic(card, network), flags: FLAGS, master: card };
    return isBridge(card) ? [{ ...device, linkinfo: { info_kind: 'bridge' } }, uplink] : [device];
  });

export const lldpcli: Program = ({ computer: { cards, id }, stdout }) => {
  const heard = cards.map((card, network) => ({
    name: findNic(card, network),
    chassis: [{ id: [{ value: `02:00:00:00:00:0${network}` }], name: [{ value: `switch${network + 1}` }] }],
    port: [{ id: [{ type: 'ifname', value: `swp${id}` }] }],
  }));
  stdout(`${JSON.stringify({ lldp: [{ interface: heard }] })}\n`);
};
