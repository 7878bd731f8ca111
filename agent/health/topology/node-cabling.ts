/** Finds the physical path under each link of a node. Pure. */
import { familyOf, plainAddress } from '../../conf/address.ts';
import type { AssessedNode } from '../cluster/nodes.ts';
import { inspectionOf } from '../observation/inspection.ts';
import { valueOf } from '../observation/observation.ts';
import { runtimeMembers } from '../readers/read-cmap.ts';
import type { NodeCabling } from './cabling.ts';

/** Null unless the node answers now, and has told of its devices. */
export function findCabling({ addresses, host, nodeId }: AssessedNode): NodeCabling | null {
  const cabling = host?.isLive === true && host.observation.cabling ? valueOf(host.observation.cabling) : null;
  if (cabling === null || host === undefined) return null;
  // Corosync knows the address behind a host name.
  const resolve = (link: number): string | undefined =>
    runtimeMembers(inspectionOf(host.observation).cmap)
      .find((member) => member.nodeId === nodeId)
      ?.addresses.find((entry) => entry.link === link)?.address;
  const findDevice = (wanted?: string) => cabling.devices.find(({ name }) => name === wanted);
  const links = addresses.flatMap(({ address, link }) => {
    const ip = plainAddress(familyOf(address) === null ? (resolve(link) ?? address) : address);
    const own = cabling.addresses.find((entry) => entry.address === ip);
    const device = findDevice(own?.device);
    return own === undefined || device === undefined ? [] : { link, isDynamic: own.isDynamic, device };
  });
  const { hasLldp, qdeviceRoute } = cabling;
  const device = findDevice(qdeviceRoute?.device);
  return { links, hasLldp, qdevice: device === undefined ? null : { gateway: qdeviceRoute?.gateway ?? null, device } };
}
