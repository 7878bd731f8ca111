/** Lets ifupdown or ifupdown2 configure a running host in place of systemd-networkd. net20 is left without an address. */
import { writeFile } from 'node:fs/promises';
import { must } from '../../../electron/lab/run.ts';
import { HostLab } from './host-lab.ts';
import type { Host } from './host.ts';
import { packageLayer } from './package-layer.ts';
import { PRIVATE_NETWORKS } from './rack.ts';

/** Proxmox's build of ifupdown2 has this order, and Debian's lacks it. */
const SWITCH = String.raw`set -e
mkdir -p /etc/systemd/system/networking.service.d
printf '[Unit]\nBefore=network.target network-online.target\n' > /etc/systemd/system/networking.service.d/order.conf
systemctl --quiet mask --now systemd-networkd.socket systemd-networkd.service systemd-networkd-wait-online.service
rm /etc/systemd/network/*.network
for nic in host0 net10 net20; do ip address flush dev $nic; ip link set $nic down; done
SYSTEMCTL_SKIP_SYSV=1 systemctl --quiet enable networking
systemctl restart networking`;

const gatewayOf = ({ address }: Host): string => address.replace(/\d+$/, '254');

/** The layout of the Proxmox VE installer. The host must have Python. */
export async function useIfupdown2(host: Host): Promise<void> {
  const layer = await packageLayer(await HostLab.prepare(console.log, host.debian), ['ifupdown2'], console.log);
  // Debian 12 lists files below /lib and /sbin, which are links into /usr that the layer does not have.
  const copy = `cd "$1" && sed -E 's#^/(s?bin|lib)/#/usr&#; s#^/##' var/lib/dpkg/info/ifupdown2.list | while read -r path; do [ -d "$path" ] || ls -d "$path" 2>/dev/null; done |
tar -cf - -T - | tar -xf - --keep-directory-symlink -C "$2"`;
  await must('sh', ['-c', copy, 'sh', layer, host.path('/')]);
  await host.runOnConsole(
    'mkdir -p /etc/iproute2/rt_tables.d /etc/network/interfaces.d /etc/network/ifupdown2/policy.d /var/lib/ifupdown2/{hooks,policy.d}',
  );
  await writeFile(
    host.path('/etc/network/interfaces'),
    `auto lo\niface lo inet loopback\n\niface host0 inet manual\n\niface net20 inet manual\n
auto net10\niface net10 inet static\n\taddress ${PRIVATE_NETWORKS.net10}.${host.number}/24\n#second network\n
auto vmbr0\niface vmbr0 inet static\n\taddress ${host.address}/24\n\tgateway ${gatewayOf(host)}
\tbridge-ports host0\n\tbridge-stp off\n\tbridge-fd 0\n\nsource /etc/network/interfaces.d/*\n`,
  );
  await host.runOnConsole(SWITCH);
}

/** The layout of older Debian installers. The host must have the package ifupdown. */
export async function useIfupdown(host: Host): Promise<void> {
  await writeFile(
    host.path('/etc/network/interfaces'),
    `source /etc/network/interfaces.d/*\n\nauto lo\niface lo inet loopback\n
auto host0\niface host0 inet static\n    address ${host.address}\n    netmask 255.255.255.0\n    gateway ${gatewayOf(host)}\n
auto net10\niface net10 inet static\n    address ${PRIVATE_NETWORKS.net10}.${host.number}/24\n`,
  );
  await host.runOnConsole(SWITCH);
}
