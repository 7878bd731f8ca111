/**
 * Checks the rules that Proxmox VE applies before its cluster gets a node: `assert_joinable` in PVE/Cluster/Setup.pm, `addnode`
 * in PVE/API2/ClusterConfig.pm, `verify_conf` in PVE/Corosync.pm, `qdevice` in PVE/CLI/pvecm.pm, and pvecm(1).
 */
import { twoQuorumsOf } from '../../../../../agent/conf/two-quorums.ts';
import { model, parse } from '../../../../../agent/conf/index.ts';
import { proxmoxName } from '../../../../../agent/conf/named-node.ts';
import { quote } from '../../../../../agent/shell-word.ts';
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

const mustNotHaveGuests = (name: string, guests: number): string =>
  `${name} has ${guests === 1 ? 'a guest' : `${guests} guests`}. Joining replaces its /etc/pve, and their configuration would be lost. Back them up, remove them, and restore them under free ids after the join.`;

/** `word`: the same host, quoted for a shell. */
const removeQdeviceFirst = (host: string, word: string, nodes: number): string =>
  `The cluster has a QDevice on ${host}. Proxmox VE wants it removed before a node joins: run "pvecm qdevice remove" on any node while all are on. ${
    nodes % 2 === 0
      ? `Afterwards "pvecm qdevice setup ${word}" sets it up again.`
      : `With ${nodes} nodes pvecm sets up none again: it takes an even number of nodes.`
  }`;

export function checkNewcomer(conf: string, { name, version, runsCorosync, guests, hasKey }: Newcomer): Check[] {
  const made = (id: string, title: string, fault: string | null, good: string): Check =>
    fault === null ? { id, title, state: 'pass', detail: good } : { id, title, state: 'fail', detail: fault };
  const failed = (id: string, title: string, fault: string | null): Check[] =>
    fault === null ? [] : [{ id, title, state: 'fail', detail: fault }];
  if (version === null)
    return failed('proxmox', 'It is a node of Proxmox VE', `${name} has no Proxmox VE: install it there first.`);
  const { nodelist, quorum } = model(parse(conf));
  const { device } = quorum;
  return [
    made('proxmox', 'It is a node of Proxmox VE', null, `Proxmox VE ${version}.`),
    made(
      'guests',
      'It has no guests',
      guests === 0 ? null : mustNotHaveGuests(name, guests),
      'It has neither virtual machines nor containers.',
    ),
    // Over SSH, pvecm runs with --force: the new host would then take the place of a node with the same name.
    ...failed(
      'name',
      'The cluster has no node of its name',
      nodelist.map(proxmoxName).includes(name)
        ? `The cluster has a node ${name} already, whose place this host would take. Remove that node first, or install this host under another name.`
        : null,
    ),
    ...failed(
      'key',
      'It has no key of another cluster',
      hasKey
        ? `${name} has /etc/corosync/authkey, and pvecm refuses such a host. If it has left its old cluster for good, remove that file.`
        : null,
    ),
    ...failed(
      'running',
      'Corosync does not run there yet',
      runsCorosync
        ? `Corosync runs on ${name}, and pvecm refuses such a host. Stop it there: systemctl stop corosync.`
        : null,
    ),
    ...failed('links', 'Every member has an address on every link', whyLinksRefused(conf)),
    ...failed(
      'qdevice',
      'The cluster has no QDevice',
      device === null ? null : removeQdeviceFirst(device.host, quote(device.host), nodelist.length + 1),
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
    if (lacking !== undefined)
      return `${lacking.name ?? `node ${lacking.nodeId ?? 0}`} has no address on link ${link} in corosync.conf, and pvecm adds no node to such a file. Correct it under Configuration.`;
    if (sections.length > 0 && !sections.includes(link))
      return `corosync.conf has interface sections, and none for link ${link}: pvecm adds no node to such a file. Correct it under Configuration.`;
  }
  return null;
}

/** `after`: the file with the new node. pvecm changes nothing in its section quorum (addnode in PVE/API2/ClusterConfig.pm). */
export function checkVotes(after: string): Check[] {
  const fault = twoQuorumsOf(model(parse(after)), 'corosync3');
  if (fault === null) return [];
  const detail = `pvecm would leave ${fault.key} as it is, and ${fault.clause}. Remove ${fault.key} from corosync.conf first.`;
  return [{ id: 'two-quorums', title: 'Only one part of the cluster can have quorum', state: 'fail', detail }];
}
