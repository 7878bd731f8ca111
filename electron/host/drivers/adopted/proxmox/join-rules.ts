/**
 * Checks the rules that Proxmox VE applies before its cluster gets a node: `assert_joinable` in PVE/Cluster/Setup.pm, `addnode`
 * in PVE/API2/ClusterConfig.pm, `verify_conf` in PVE/Corosync.pm, `qdevice` in PVE/CLI/pvecm.pm, and pvecm(1).
 */
import { model, parse } from '../../../../../agent/conf/index.ts';
import { proxmoxName } from '../../../../../agent/conf/named-node.ts';
import { quote } from '../../../../../agent/shell-word.ts';
import { words } from '../../../../words/index.ts';
import type { Check } from '../../../api.ts';
import type { TrialHost } from '../trial/trial-host.ts';

/** Facts about a host that is to join. */
export interface Newcomer {
  readonly name: string;
  /** Null where it has no Proxmox VE. */
  readonly version: string | null;
  readonly runsCorosync: boolean;
  /** The number of guests on the host. A join replaces its /etc/pve, and with it their configuration. */
  readonly guests: number;
  /** /etc/corosync/authkey is there. */
  readonly hasKey: boolean;
}

/** Counts the guests in the folders of all nodes, because a host that was renamed has two folders. */
export async function lookAtNewcomer(host: TrialHost): Promise<Pick<Newcomer, 'guests' | 'hasKey'>> {
  const script = `for one in /etc/pve/nodes/*/qemu-server/*.conf /etc/pve/nodes/*/lxc/*.conf; do [ ! -e "$one" ] || echo guest; done
[ ! -e /etc/corosync/authkey ] || echo key`;
  const lines = (await host.shell(script, 10_000)).split('\n');
  return { guests: lines.filter((line) => line === 'guest').length, hasKey: lines.includes('key') };
}

export function checkNewcomer(conf: string, { name, version, runsCorosync, guests, hasKey }: Newcomer): Check[] {
  const made = (id: string, title: string, fault: string | null, good: string): Check =>
    fault === null ? { id, title, state: 'pass', detail: good } : { id, title, state: 'fail', detail: fault };
  const failed = (id: string, title: string, fault: string | null): Check[] =>
    fault === null ? [] : [{ id, title, state: 'fail', detail: fault }];
  if (version === null) return failed('proxmox', words.isProxmox, words.needsProxmox(name));
  const { nodelist, quorum } = model(parse(conf));
  const { device } = quorum;
  return [
    made('proxmox', words.isProxmox, null, `Proxmox VE ${version}.`),
    made('guests', words.holdsNoGuests, guests === 0 ? null : words.hasGuests(name, guests), words.noGuestThere),
    // Over SSH, pvecm runs with --force: the new host would then take the place of a node with the same name.
    ...failed('name', words.nameIsFree, nodelist.map(proxmoxName).includes(name) ? words.nameTaken(name) : null),
    ...failed('key', words.hasNoOldKey, hasKey ? words.hasOldKey(name) : null),
    ...failed('running', words.runsNoCorosync, runsCorosync ? words.stopCorosyncFirst(name) : null),
    ...failed('links', words.linksAreWhole, whyLinksRefused(conf)),
    ...failed(
      'qdevice',
      words.hasNoQdevice,
      device === null ? null : words.qdeviceFirst(device.host, quote(device.host), nodelist.length + 1),
    ),
  ];
}

/** If the file has interface sections, each link needs one, and each node an address on it. */
export function whyLinksRefused(conf: string): string | null {
  const { nodelist, totem } = model(parse(conf));
  const sections = totem.interfaces.map(({ givenLinkNumber, ringNumber }) => givenLinkNumber ?? ringNumber);
  const links = new Set([
    ...sections.filter((link) => link !== null),
    ...nodelist.flatMap(({ addresses }) => addresses.map(({ link }) => link)),
  ]);
  for (const link of [...links].sort((a, b) => a - b)) {
    const lacking = nodelist.find(({ addresses }) => !addresses.some((one) => one.link === link));
    if (lacking !== undefined) return words.lacksAddressOn(lacking.name ?? words.node(lacking.nodeId ?? 0), link);
    if (sections.length > 0 && !sections.includes(link)) return words.linkWithoutSection(link);
  }
  return null;
}
