/** Finds the host that a name or an address in corosync.conf stands for. Pure. */
import { plainAddress } from '../../../agent/core/conf/index.ts';
import type { HostView } from '../../../electron/host/api.ts';

const normalize = (name: string): string => plainAddress(name).toLowerCase();

/** Earlier names win over later ones. */
export function findHostNamed(hosts: readonly HostView[], names: readonly (string | null)[]): HostView | null {
  const listNames = ({ host, report }: HostView): string[] =>
    [host.name, host.address, report?.hostname ?? [], report?.addresses.map(({ address }) => address) ?? []].flat();
  const findHost = (name: string) => hosts.find((host) => listNames(host).map(normalize).includes(normalize(name)));
  return names.flatMap((name) => (name ? (findHost(name) ?? []) : []))[0] ?? null;
}
