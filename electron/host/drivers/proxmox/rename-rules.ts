/** The checks before a Proxmox VE node is renamed, and the edits that its host needs. Pure. */
import { whyNoCertificate } from '../../../../agent/core/conf/renamed-host.ts';
import { describeCeph, type LineEdit, type NameUses } from '../../../../agent/core/changes/rename/name-uses.ts';
import type { Rename } from '../../../../agent/core/changes/rename/plan-rename.ts';
import { hasAddress, hasName, HOSTS_FILE, parseHostsLine } from '../../../../agent/core/conf/hosts-file.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { counted } from '../../../../agent/core/counted.ts';
import type { ProxmoxHa } from '../../../../agent/core/tool-output/proxmox-ha.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { Check } from '../../api.ts';
import { failOn } from '../adopted/membership/procedure.ts';
import { describeOtherUses } from '../adopted/rename.ts';
import { withoutDomain } from './former-nodes.ts';
import { listLocked } from './join-import-plan.ts';
import type { GuestFile } from './pve-contents.ts';

export interface ProxmoxRenameFacts {
  readonly rename: Rename;
  readonly hostname: string;
  /** The address that the node announces to the others. */
  readonly address: string | null;
  /** The addresses to which the new name resolves on the node now. */
  readonly resolved: readonly string[];
  /** The first one in /etc/resolv.conf. */
  readonly searchDomain: string | null;
  readonly hasCephServices: boolean;
  /** The paths in /etc/pve. */
  readonly paths: readonly string[];
  /** Of all nodes. */
  readonly guests: readonly Pick<GuestFile, 'node' | 'text' | 'vmid'>[];
  readonly ha: Pick<ProxmoxHa, 'manager' | 'requested'> | null;
  readonly uses: NameUses;
}

type HaFacts = Pick<ProxmoxRenameFacts, 'guests' | 'ha' | 'rename'>;

/** The HA resources on the node, each with its requested state. */
export const listResources = ({ guests, ha, rename }: HaFacts): [id: string, state: string][] =>
  Object.entries(ha?.requested ?? {}).filter(
    ([id, state]) =>
      state !== 'ignored' && guests.some(({ node, vmid }) => node === rename.from && id.endsWith(`:${vmid}`)),
  );

function whyHaIsNotReady(facts: HaFacts): string | null {
  const { ha, rename } = facts;
  if (ha === null || ha.requested === null || ha.manager === null)
    return `${rename.from} has not reported the state of HA.`;
  const { disarm, maintained, services } = ha.manager;
  if (disarm !== null) return 'HA is disarmed, so its manager would not learn the new name. Arm HA first.';
  if (maintained?.includes(rename.from) === true) return `${rename.from} is in maintenance mode. End that first.`;
  const busy = services.find(({ node, state }) =>
    node === rename.from
      ? !['started', 'stopped'].includes(state)
      : /^(?:migrate|relocate|fence|recovery)$/.test(state),
  );
  return busy === undefined
    ? null
    : `The HA resource ${busy.sid} is in the state "${busy.state}". Wait, or resolve that first.`;
}

function listNameObstacles({
  address,
  hostname,
  rename: { from, to },
  resolved,
  searchDomain,
}: ProxmoxRenameFacts): (string | null)[] {
  const foreign = resolved.filter((found) => found !== address);
  return [
    withoutDomain(hostname) === from
      ? null
      : `The host name of ${from} is ${hostname}. Set it back first, as the health check describes.`,
    from.toLowerCase() === to.toLowerCase()
      ? 'Host names ignore case, so choose a name that differs in more than that.'
      : null,
    whyNoCertificate(to, searchDomain),
    address === null ? `${from} has not announced its address in /etc/pve/.members.` : null,
    address === null || foreign.length === 0
      ? null
      : `On ${from}, the name ${to} resolves to ${listed(foreign)} instead of ${address}. Correct DNS or /etc/hosts, or choose another name.`,
  ];
}

export function checkRename(facts: ProxmoxRenameFacts): Check[] {
  const { guests, hasCephServices, paths, rename, uses } = facts;
  const { from, to } = rename;
  const own = guests.filter(({ node }) => node === from);
  const locks = listLocked(guests).filter(
    ({ lock, vmid }) => lock === 'migrate' || own.some((guest) => guest.vmid === vmid),
  );
  const resources = listResources(facts).map(([id]) => id);
  const files = [...new Set(uses.edits.map(({ path }) => path))];
  const warn = (isNeeded: boolean, id: string, title: string, detail: string): Check[] =>
    isNeeded ? [{ id, title, state: 'warn', detail }] : [];
  const refusals = [
    ...failOn('host-name', 'Host name', listNameObstacles(facts)),
    ...failOn('dependents', 'Nothing depends on the old name', [
      ...new Set([...uses.blockers, ...(hasCephServices ? [describeCeph(from)] : [])]),
    ]),
    ...failOn(
      'locks',
      'No guest is locked',
      locks.map(({ lock, vmid }) => `Guest ${vmid} is locked (${lock}). Wait until that task has ended.`),
    ),
    ...failOn('ha', 'HA', [whyHaIsNotReady(facts)]),
  ];
  if (refusals.length > 0) return refusals;
  return [
    {
      id: 'follows',
      title: `These get the name ${to}`,
      state: 'pass',
      detail: `The host name, corosync.conf, the directory in /etc/pve/nodes with ${counted(own.length, 'guest')}, the certificate, the SSH host key entry and the statistics${files.length === 0 ? '' : `, and the entries in ${listed(files)}`}. Guests keep running.`,
    },
    ...warn(
      resources.length > 0,
      'ha',
      'HA',
      `HA ignores ${listed(resources)} during the rename, and does not recover ${resources.length === 1 ? 'it' : 'them'} if ${from} fails in that time. The node completes the rename at its next boot.`,
    ),
    ...warn(
      paths.includes(`nodes/${from}/pveproxy-ssl.pem`),
      'certificate',
      'Custom certificate',
      `The web interface keeps its custom or ACME certificate, which may not be valid for ${to}. Replace it afterwards.`,
    ),
    ...warn(
      files.includes('/etc/pve/sdn/zones.cfg'),
      'sdn',
      'SDN',
      'An SDN zone names this node. Apply the SDN configuration afterwards: pvesh set /cluster/sdn',
    ),
    describeOtherUses(rename, uses.others),
  ];
}

/** The job adds this line first, so that the new name resolves. It stays only where /etc/hosts had no line for the node. */
export function planHostsLine(
  address: string,
  to: string,
  edits: readonly LineEdit[],
): { line: string; edits: LineEdit[] } {
  const line = `${address} ${to} # added by Ringmaster`;
  const isRenamed = edits.some(({ next, path }) => {
    const entry = path === HOSTS_FILE ? parseHostsLine(next) : null;
    return entry !== null && hasAddress(entry, address) && hasName(entry, to);
  });
  return { line, edits: isRenamed ? [{ path: HOSTS_FILE, line, next: '' }] : [] };
}

/** As in PVE/SSHInfo.pm. Before Proxmox VE 8.2 a node has no file of its own, and SSH uses the cluster's known hosts. */
export const formatSshOptions = (node: string, hasKeyFile: boolean): string =>
  `-o BatchMode=yes -o HostKeyAlias=${quote(node)}${hasKeyFile ? ` -o UserKnownHostsFile=/etc/pve/nodes/${quote(node)}/ssh_known_hosts -o GlobalKnownHostsFile=none` : ''}`;
