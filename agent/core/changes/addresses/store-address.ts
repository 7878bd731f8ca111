/** Plans how a node keeps its new address across a reboot: by an edit of its interfaces file, or by commands for the administrator. Pure. */
import { err, ok, type Result } from '../../result.ts';
import { quote } from '../../shell-word.ts';
import { formatCidr, type Cidr } from './cidr.ts';
import {
  addInterfacesAddress,
  moveInterfacesAddress,
  type AddressMove,
  type InterfacesEdit,
} from './edit-interfaces.ts';
import { configures } from './interfaces-syntax.ts';
import type { NodeNetwork } from './node-network.ts';

interface ManualEdit {
  readonly program: string;
  readonly commands: readonly string[];
  /** The new address must appear below one of these paths, and the old one must leave all of `oldPaths`. */
  readonly paths: readonly string[];
  readonly oldPaths: readonly string[];
}

export type Storing = ({ readonly kind: 'edit' } & InterfacesEdit) | ({ readonly kind: 'manual' } & ManualEdit);

type Target = Omit<AddressMove, 'from'> & { readonly from: Cidr | null };

/** The folders of each program, and the files that it reads there. */
const PROGRAMS = {
  NetworkManager: {
    paths: ['/etc/NetworkManager/system-connections', '/etc/sysconfig/network-scripts', '/etc/netplan'],
    files:
      /^\/etc\/(NetworkManager\/system-connections\/[^/.]+(\.nmconnection)?|sysconfig\/network-scripts\/ifcfg-[^/.~]+|netplan\/[^/]+\.yaml)$|\.nmconnection$/,
  },
  netplan: { paths: ['/etc/netplan'], files: /^\/etc\/netplan\/[^/]+\.yaml$/ },
  'systemd-networkd': { paths: ['/etc/systemd/network'], files: /^\/etc\/systemd\/network\/.+\.(network|conf)$/ },
  'the network scripts': {
    paths: ['/etc/sysconfig/network', '/etc/sysconfig/network-scripts'],
    files: /^\/etc\/sysconfig\/network(-scripts)?\/ifcfg-[^/~]+(?<!\.bak|\.orig|\.old)$/,
  },
} as const;

type Program = keyof typeof PROGRAMS;

function findProgram(network: NodeNetwork, { device, from }: Target): Program | 'ifupdown' {
  const networkFile = network.networkdFiles.get(device);
  if (network.managedProfiles.has(device)) return 'NetworkManager';
  if (networkFile !== undefined) return networkFile.includes('/10-netplan-') ? 'netplan' : 'systemd-networkd';
  if (configures(network.interfaces, device)) return 'ifupdown';
  if (from !== null) return 'the network scripts';
  // A free NIC follows the other interfaces.
  if (network.addresses.some((address) => configures(network.interfaces, address.device))) return 'ifupdown';
  const others = [...network.networkdFiles.values()];
  if (others.length === 0) return 'the network scripts';
  return others.some((path) => path.includes('/10-netplan-')) ? 'netplan' : 'systemd-networkd';
}

const replaceWord = (from: string, to: string): string => `s#\\b${from.replaceAll('.', '\\.')}\\b#${to}#`;

function listMoveCommands(
  program: Program,
  network: NodeNetwork,
  move: AddressMove,
  files: readonly string[],
): Result<string[], string> {
  const { device, from, gateway, to } = move;
  if (program === 'NetworkManager') {
    const addresses = `-ipv4.addresses ${quote(formatCidr(from))} +ipv4.addresses ${quote(formatCidr(to))}`;
    const profile = quote(network.managedProfiles.get(device) ?? '');
    return ok([
      `nmcli connection modify ${profile} ${addresses}${gateway === null ? '' : ` ipv4.gateway ${quote(gateway.to)}`}`,
      `nmcli device reapply ${quote(device)}`,
    ]);
  }
  const isScripts = program === 'the network scripts';
  if (isScripts && (gateway !== null || from.prefix !== to.prefix))
    return err(`the app does not know where ${files[0]} keeps the netmask and the gateway`);
  const edits = [
    isScripts ? replaceWord(from.address, to.address) : replaceWord(formatCidr(from), formatCidr(to)),
    ...(gateway === null ? [] : [`/[Gg]ateway\\|via/${replaceWord(gateway.from, gateway.to)}`]),
  ];
  const edit = `sed -i ${quote(edits.join('; '))} ${files.map(quote).join(' ')}`;
  return ok(isScripts ? [edit] : [edit, program === 'netplan' ? 'netplan apply' : 'networkctl reload']);
}

function listNmcliCommands(network: NodeNetwork, { device, to }: Target, kind: string): Result<string[], string> {
  const addressing = `ipv4.method manual ipv4.addresses ${quote(formatCidr(to))}`;
  if (kind === 'ethernet') {
    const name = quote(`cluster-${device}`);
    return ok([
      `nmcli connection add type ethernet ifname ${quote(device)} con-name ${name} connection.autoconnect-priority 10 ${addressing}`,
      `nmcli connection up ${name}`,
    ]);
  }
  // The profile of a VLAN, bond or bridge also creates it, so a second one cannot take its place.
  const profile = network.managedProfiles.get(device) ?? '';
  return profile === ''
    ? err(`NetworkManager has no active profile for ${device}`)
    : ok([`nmcli connection modify ${quote(profile)} ${addressing}`, `nmcli device reapply ${quote(device)}`]);
}

const NETPLAN_SECTIONS: Readonly<Record<string, string>> = {
  ethernet: 'ethernets',
  vlan: 'vlans',
  bond: 'bonds',
  bridge: 'bridges',
};

/** netplan names its file for systemd-networkd after the ID of the definition, which need not be the interface's name. */
function listNetplanCommands(network: NodeNetwork, { device, to }: Target, kind: string): Result<string[], string> {
  const section = NETPLAN_SECTIONS[kind];
  const defined = /\/10-netplan-(.+)\.network$/.exec(network.networkdFiles.get(device) ?? '')?.[1];
  const id = defined ?? device;
  if (section === undefined || !/^[\w.-]+$/.test(id)) return err(`the app does not know how netplan defines ${device}`);
  if (defined === undefined && kind !== 'ethernet') return err(`netplan does not define the ${kind} ${device}`);
  // A dot separates the keys (netplan-set(8)).
  const setting = `${section}.${id.replaceAll('.', '\\.')}.addresses=[${formatCidr(to)}]`;
  return ok([`netplan set ${quote(setting)}`, 'netplan apply']);
}

function listAddCommands(program: Program, network: NodeNetwork, target: Target): Result<string[], string> {
  const { device, to } = target;
  const cidr = formatCidr(to);
  const kind = network.nics.find(({ name }) => name === device)?.kind ?? 'ethernet';
  if (program === 'NetworkManager') return listNmcliCommands(network, target, kind);
  const own = network.networkdFiles.get(device);
  const [twin] = [...network.networkdFiles].flatMap(([name, file]) => (name !== device && file === own ? name : []));
  if (twin !== undefined) return err(`${own} also configures ${twin}, which would get the same address`);
  if (program === 'netplan') return listNetplanCommands(network, target, kind);
  if (program === 'the network scripts') return err(`no supported program configures ${device}`);
  const existing = own?.replace(/.*\//, '');
  const folder = `/etc/systemd/network${existing === undefined ? '' : `/${existing}.d`}`;
  const text = `${existing === undefined ? `[Match]\\nName=${device}\\n\\n` : ''}[Network]\\nAddress=${cidr}\\n`;
  const path = `${folder}/${existing === undefined ? `50-${device}.network` : 'cluster-address.conf'}`;
  return ok([`mkdir -p ${quote(folder)}`, `printf ${quote(text)} > ${quote(path)}`, 'networkctl reload']);
}

/** The error is a clause. */
export function planStoring(network: NodeNetwork, target: Target): Result<Storing, string> {
  const { device, from, to } = target;
  const program = findProgram(network, target);
  if (program === 'ifupdown') {
    const edit =
      from === null
        ? addInterfacesAddress(network.interfaces, device, to)
        : moveInterfacesAddress(network.interfaces, { ...target, from });
    return edit.ok ? ok({ kind: 'edit', ...edit.value }) : edit;
  }
  const { files, paths } = PROGRAMS[program];
  const found = network.mentions.filter(({ path, text }) => text === from?.address && files.test(path));
  const oldPaths = [...new Set(found.map(({ path }) => path))];
  if (from !== null && oldPaths.length === 0) return err(`no file of ${program} has ${from.address}`);
  const generated = oldPaths.find((path) => path.includes('cloud-init'));
  if (generated !== undefined) return err(`cloud-init writes ${generated} and would overwrite any changes`);
  const commands =
    from === null
      ? listAddCommands(program, network, target)
      : listMoveCommands(program, network, { ...target, from }, oldPaths);
  return commands.ok ? ok({ kind: 'manual', program, commands: commands.value, paths, oldPaths }) : commands;
}
