/** Says at the installation what works on this host and what does not, where it differs from the systems that are tested. */
import { existsSync } from 'node:fs';
import { canRun, OTHER_QEMU } from '../../guests/needs/programs.ts';
import { osRelease, programPath } from '../../node/packages/node-packages.ts';
import { readFileOrNull } from '../../os/durable-file.ts';
import { tryProgram } from '../../os/run-program.ts';

export interface Platform {
  /** The fields of os-release(5). */
  readonly release: Readonly<Record<string, string>>;
  readonly isArm: boolean;
  readonly hasApt: boolean;
  readonly hasVmPrograms: boolean;
  readonly hasOtherQemu: boolean;
  readonly isSelinuxEnforcing: boolean;
  /** It runs, or starts at the next boot. */
  readonly firewall: 'firewalld' | 'ufw' | null;
}

const TESTED_DEBIANS = ['12', '13'];

function textOf(path: string): string {
  try {
    return readFileOrNull(path)?.toString() ?? '';
  } catch {
    return '';
  }
}

/** Asks no systemctl, because that of the Debian package does nothing, and an image has no running systemd. */
async function firewallHere(): Promise<Platform['firewall']> {
  const state = await tryProgram('firewall-cmd', ['--state'], { timeoutMs: 10_000 }).catch(() => null);
  if (state?.code === 0 || existsSync('/etc/systemd/system/multi-user.target.wants/firewalld.service'))
    return 'firewalld';
  return /^ENABLED=["']?yes/m.test(textOf('/etc/ufw/ufw.conf')) && programPath('ufw') !== null ? 'ufw' : null;
}

export const thisPlatform = async (): Promise<Platform> => ({
  release: osRelease(),
  isArm: process.arch === 'arm64',
  hasApt: programPath('apt-get') !== null,
  hasVmPrograms: canRun('vm'),
  hasOtherQemu: existsSync(OTHER_QEMU),
  isSelinuxEnforcing: textOf('/sys/fs/selinux/enforce').trim() === '1',
  firewall: await firewallHere(),
});

function ofDistribution({ hasApt, release }: Platform): string[] {
  const { ID: id = '', PRETTY_NAME: name = 'this distribution', VERSION_ID: version = '' } = release;
  if (id === 'debian' && TESTED_DEBIANS.includes(version)) return [];
  const packages = hasApt
    ? "Corosync, HA and the guest software are installed with apt-get, using Debian's package names."
    : 'Without apt-get, nothing is installed automatically. Install the packages that you need manually: Corosync, Pacemaker, sbd, nftables, lxc and the NFS client.';
  return [
    `Ringmaster is untested on ${name}; it is tested on Debian ${TESTED_DEBIANS.join(' and ')}. The bundled engine and /etc/pve do not need any distribution packages. ${packages}`,
    ...(id === 'debian'
      ? []
      : [
          'If netplan or NetworkManager manages the network, "pvecm bridge" only prints the files to write and changes nothing.',
        ]),
  ];
}

function ofMachines({ hasApt, hasOtherQemu, hasVmPrograms, isArm, release }: Platform): string[] {
  // Fedora is "like" nothing, and has QEMU where Debian has it.
  const isEnterprise = hasOtherQemu || /\b(rhel|centos)\b/.test(`${release['ID']} ${release['ID_LIKE']}`);
  if (!hasVmPrograms && isEnterprise)
    return [
      `Virtual machines cannot run here: Ringmaster needs /usr/bin/qemu-system-x86_64, but this distribution installs QEMU as ${OTHER_QEMU}.`,
    ];
  return [
    ...(hasVmPrograms || hasApt
      ? []
      : [
          "Virtual machines need libvirtd, virsh, qemu-system-x86_64 and qemu-img. UEFI also needs the firmware files at Debian's paths.",
        ]),
    ...(isArm
      ? [
          'This host is arm64, which is untested as a node. Virtual machines are x86, so they run in slow emulation without KVM. Containers need arm64 templates.',
        ]
      : []),
  ];
}

/** The ports are those of the page "Network" of the manual. */
const OPEN_PORTS = {
  firewalld:
    'firewall-cmd --permanent --add-port=5404-5412/udp --add-port=5403/tcp --add-port=5405/tcp && firewall-cmd --reload',
  ufw: 'ufw allow 5404:5412/udp && ufw allow 5403,5405/tcp',
} as const;

/** Empty on a system that is tested. A host that is only a QDevice runs no guests and installs no packages. */
export function platformNotes(platform: Platform, { home, isQDevice }: { home: string; isQDevice: boolean }): string[] {
  const { firewall, isSelinuxEnforcing } = platform;
  return [
    ...(isQDevice ? [] : [...ofDistribution(platform), ...ofMachines(platform)]),
    ...(isSelinuxEnforcing
      ? [
          `SELinux is enforcing, and Ringmaster has no policy for it. The usual policy lets systemd start no program in /var/lib, so without a label expect the services to fail with 203/EXEC. This is the usual remedy, which was never tried with Ringmaster: semanage fcontext -a -t bin_t '${home}/(agents|runtimes|current)(/.*)?' && restorecon -R ${home}. Then install again; "ausearch -m avc" shows what is denied.`,
        ]
      : []),
    ...(firewall === null
      ? []
      : [
          `${firewall} is active, and Ringmaster does not change or override its rules. If traffic from the other nodes is not allowed yet, open the cluster ports: ${OPEN_PORTS[firewall]}`,
        ]),
  ];
}
