/** Checks that a renamed Proxmox VE node filters the same guests as before. Its firewall knows them by the name of their node. */
import { describeGuests } from '../../../../agent/core/changes/join/guest-import.ts';
import { connectTo } from '../adopted/membership/node-job.ts';
import type { HostStep } from '../adopted/membership/procedure.ts';
import type { SurveyedNode } from '../adopted/survey.ts';
import { until } from '../adopted/wait.ts';

const ASK_MS = 45_000;
/** pve-firewall loads its rules every 10 s, and proxmox-firewall every 5 s. */
const LOAD_MS = 60_000;

const LIST_CHAINS = `{ limited 20 iptables-save; limited 20 nft list chains bridge; } 2>/dev/null | grep -e '^:' -e 'chain '; exit 0`;

/** pve-firewall has a chain for each interface of a guest, and proxmox-firewall has one for each guest. */
export const readFilteredGuests = (chains: string): number[] => [
  ...new Set(chains.match(/(?<=^:(?:tap|veth))\d+(?=i\d+-IN )|(?<=chain guest-)\d+(?=-in )/gm)?.map(Number)),
];

export const findFilteredGuests = async ({ link }: SurveyedNode): Promise<number[]> =>
  readFilteredGuests(await connectTo(link).shell(LIST_CHAINS, ASK_MS));

export function firewallStep(node: SurveyedNode, to: string, before: readonly number[]): HostStep {
  const findUnfiltered = async (): Promise<string | null> => {
    const now = await findFilteredGuests(node);
    const lost = before.filter((vmid) => !now.includes(vmid));
    return lost.length === 0
      ? null
      : `The node was renamed, but the firewall rules of ${describeGuests(lost)} are not loaded. Run on ${to}: systemctl try-reload-or-restart pve-firewall proxmox-firewall`;
  };
  return {
    id: 'firewall',
    title: "Check that the guests' firewall rules are loaded",
    where: to,
    command: 'iptables-save; nft list chains bridge',
    run: () => until(LOAD_MS, findUnfiltered),
  };
}
