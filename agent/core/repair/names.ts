/** Finds the nodes on which a host name of the nodelist resolves wrongly. They get a line in /etc/hosts, and corosync.conf stays. */
import { readScript } from '../../os/read-script.ts';
import { familyOf, plainAddress, specialOf } from '../conf/address.ts';
import { editHostsFile, hasAddress, hasName, parseHostsFile } from '../conf/hosts-file.ts';
import { isHostName } from '../conf/index.ts';
import { runtimeMembers } from '../tool-output/read-cmap.ts';
import { withValues } from '../shell-word.ts';
import type { ClusterEvidence, RepairHost } from './evidence.ts';
import { isRunning, ownsAddress, loadedKeysOf } from './host.ts';
import { listNodes, rosterOf, correctionOn, type ListedNode, type Member } from './roster.ts';
import type { Findings } from './plan-types.ts';
import { stepOn, type Step } from './step.ts';

export interface NameFix {
  readonly member: Member;
  readonly hostname: string;
  readonly address: string;
  /** The node's Corosync has resolved the name wrongly at its start. */
  readonly needsRestart: boolean;
}

/** The address to which most nodes resolve the name. For a reachable node it must be one of its own. */
function findRightAddress(hostname: string, owner: Member | undefined, members: readonly Member[]): string | undefined {
  const found = members
    .flatMap(({ node }) => node.resolved.get(hostname) ?? [])
    .filter((address) => owner === undefined || ownsAddress(owner.node, address));
  const groups = [...Map.groupBy(found, plainAddress).values()].sort((a, b) => b.length - a.length);
  return owner === undefined && groups.length > 1 ? undefined : groups[0]?.[0];
}

function checkName(listedNode: ListedNode, hostname: string, members: readonly Member[]): NameFix[] {
  const owner = members.find(({ nodeId }) => nodeId === listedNode.nodeId);
  const address = findRightAddress(hostname, owner, members);
  if (address === undefined) return [];
  return members.flatMap((member) => {
    const { hostsFile, resolved } = member.node;
    const found = resolved.get(hostname);
    if (found !== undefined && (owner === undefined || ownsAddress(owner.node, found))) return [];
    const cmap = loadedKeysOf(member.node);
    const inUse = runtimeMembers(cmap).find(({ nodeId }) => nodeId === listedNode.nodeId)?.addresses ?? [];
    const works = inUse.some((used) => plainAddress(used.address) === plainAddress(address));
    const isListed = [...cmap].some(([key, value]) => key.endsWith('_addr') && value === hostname);
    // If a name has several records, Corosync may use a different one than getent prints first.
    const lines = parseHostsFile(hostsFile).filter((line) => hasName(line, hostname));
    const hasOnlyWrongLines = lines.length > 0 && !lines.some((line) => hasAddress(line, address));
    if (works && isListed && found !== undefined && !hasOnlyWrongLines) return [];
    return { member, hostname, address, needsRestart: isListed && !works };
  });
}

/** pmxcfs does not start unless the node's own name resolves to an address other than loopback. */
function checkOwnName(member: Member, members: readonly Member[]): NameFix[] {
  const { entry, name: hostname, node } = member;
  const found = node.resolved.get(hostname);
  const isUsable = (address = ''): boolean => familyOf(address) !== null && specialOf(address) !== 'loopback';
  const isListed = parseHostsFile(node.hostsFile).some((line) => hasName(line, hostname) && isUsable(line.address));
  // Without any line, /etc/hosts was not read.
  if (isRunning(node, 'pmxcfs') || isUsable(found) || isListed || node.hostsFile === '') return [];
  const login = node.sshArguments.at(-1)?.replace(/^.*@/, '') ?? '';
  const address = [findRightAddress(hostname, member, members), login, entry.addresses[0]?.address].find(
    (candidate = '') => isUsable(candidate) && ownsAddress(node, candidate),
  );
  return address === undefined ? [] : [{ member, hostname, address, needsRestart: false }];
}

export function findNameFixes(text: string, { hosts, kind }: ClusterEvidence): NameFix[] {
  const { members } = rosterOf(text, hosts);
  const fixes = listNodes(text).flatMap((node) =>
    node.entry.addresses.flatMap(({ address }) =>
      familyOf(address) === null && isHostName(address) ? checkName(node, address, members) : [],
    ),
  );
  const isFixed = (own: Member): boolean =>
    fixes.some(({ hostname, member }) => member === own && hostname === own.name);
  const rest = kind === 'proxmox' ? members.filter((member) => !isFixed(member)) : [];
  return [...fixes, ...rest.flatMap((member) => checkOwnName(member, members))];
}

/** The host as it will be once its /etc/hosts is corrected. */
export function withNameFixes(node: RepairHost, fixes: readonly NameFix[]): RepairHost {
  const own = fixes.filter(({ member }) => member.node === node);
  if (own.length === 0) return node;
  return {
    ...node,
    resolved: new Map([...node.resolved, ...own.map(({ address, hostname }) => [hostname, address] as const)]),
    hostsFile: editHostsFile(node.hostsFile, (entry) =>
      own.some(({ hostname }) => hasName(entry, hostname)) ? null : entry.line,
    ),
  };
}

const FIX_HOSTS_SCRIPT = readScript('fix-hosts.sh', import.meta.url);

/** Moves the name and its forms with a domain to a new line, and leaves the other names. The file may be a bind mount, so it is not replaced. */
const formatHostsCommand = ({ address, hostname }: NameFix, backupDirectory: string): string =>
  withValues(FIX_HOSTS_SCRIPT, { backup_directory: backupDirectory, name: hostname, address });

export function planNames(fixes: readonly NameFix[], backupDirectory: string): Findings & { readonly steps: Step[] } {
  const lineOf = ({ address, hostname }: NameFix): string => `"${address} ${hostname}"`;
  const members = [...new Set(fixes.map(({ member }) => member))];
  const details = fixes.map(
    ({ address, hostname, member }) => `/etc/hosts on ${member.name} must map ${hostname} to ${address}.`,
  );
  return {
    causes: correctionOn('name-resolution', members, 'Correct /etc/hosts on', details),
    confirmations: fixes.map((fix) => ({
      id: `hosts:${fix.member.name}:${fix.hostname}`,
      text: `Add ${lineOf(fix)} to /etc/hosts on ${fix.member.name}, and remove ${fix.hostname} from its other lines.`,
    })),
    steps: fixes.map((fix) =>
      stepOn(
        fix.member,
        { kind: 'fix-hosts', hostname: fix.hostname },
        `Add ${lineOf(fix)} to /etc/hosts`,
        formatHostsCommand(fix, fix.member.node.root + backupDirectory),
      ),
    ),
  };
}
