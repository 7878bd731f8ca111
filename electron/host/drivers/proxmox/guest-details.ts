/** Reads the details and the backups of one guest of Proxmox VE. Changes nothing. */
import * as z from 'zod';
import { readScript } from '../../../../agent/os/read-script.ts';
import {
  readAgentInterfaces,
  readArpTable,
  readIpAddress,
  type SeenAddress,
} from '../../../../agent/core/guests/details/addresses.ts';
import { describeGuest, filesAbout } from '../../../../agent/core/guests/details/describe-guest.ts';
import { confOf } from '../../../../agent/core/guests/storages/proxmox-volumes.ts';
import { defineFunctions, quote, withValues } from '../../../../agent/core/shell-word.ts';
import { parseDetails, sanitized } from '../../agent/received.ts';
import type { GuestBackups, GuestDetails, NamedGuest } from '../../api.ts';
import { askMembers, runOn } from '../../read-host/ask-members.ts';
import type { Answers } from '../driver.ts';
import { guestGone, guestName, sshOfNode } from '../guest-operation.ts';
import { membersOf } from '../adopted/members.ts';
import { filesIn } from './guests.ts';

/** Each storage may take its limit of 20 seconds. */
const BACKUPS_WITHIN_MS = 120_000;

const GUEST_DETAILS_SCRIPT = readScript('guest-details.sh', import.meta.url);

/**
 * Prints a form feed and a name before each part. Only the guest's own node gets addresses. Those of a container are read as
 * get_interfaces in PVE/LXC.pm of pve-container reads them.
 */
export function detailsScript(guest: NamedGuest): string {
  const { kind, vmid } = guest;
  const addresses =
    kind === 'vm'
      ? `grep -q '^agent:' ${quote(confOf(guest))} && limited 8 qm guest cmd ${vmid} network-get-interfaces`
      : `pid=$(limited 5 lxc-info -n ${vmid} -pH) && limited 5 nsenter --target "$pid" --net ip --json address`;
  return (
    defineFunctions({ print_addresses: addresses }) +
    withValues(GUEST_DETAILS_SCRIPT, {}, [confOf(guest), ...filesAbout(vmid)])
  );
}

export function readDetails(guest: NamedGuest, printed: string): GuestDetails {
  const files = filesIn(printed);
  const text = files.get(confOf(guest));
  if (text === undefined) throw new Error(guestGone(guest.vmid));
  const reported = reportedIn(guest, files.get('addresses') ?? '');
  const neighbours = readArpTable(files.get('arp') ?? '');
  return parseDetails(describeGuest({ ...guest, text, files, reported, neighbours, started: null, nowMs: null }));
}

function reportedIn({ kind }: NamedGuest, printed: string): SeenAddress[] {
  try {
    return kind === 'vm' ? readAgentInterfaces(printed) : readIpAddress(printed);
  } catch {
    // The guest is off, or has no guest agent.
    return [];
  }
}

export const guestDetails: Answers<'guestDetails'> = async ({ fleet }, clusterId, guest) => {
  const isOwn = ({ name }: { readonly name: string }): number => Number(name === guest.node);
  const members = membersOf(fleet, clusterId).toSorted((a, b) => isOwn(b) - isOwn(a));
  return askMembers(members, detailsScript(guest), (printed) => readDetails(guest, printed));
};

/** The columns of `pvesm status` begin with name, type and status (pvesm(1)). */
const backupsScript = ({ node, vmid }: NamedGuest): string =>
  `storages=$(limited 20 pvesm status --content backup </dev/null) || exit 1
for id in $(echo "$storages" | awk 'NR > 1 && $3 != "disabled" { print $1 }'); do
  printf '\\f%s\\n' "$id"
  limited 20 pvesh get /nodes/${quote(node)}/storage/"$id"/content --content backup --vmid ${vmid} --output-format json </dev/null
done; exit 0`;

/** GET /nodes/{node}/storage/{storage}/content in PVE/API2/Storage/Content.pm of pve-storage. */
const content = z.array(z.object({ volid: z.string(), size: z.coerce.number(), ctime: z.coerce.number().default(0) }));

export function readBackups(node: string, printed: string): GuestBackups {
  const missing: string[] = [];
  const storages = [...filesIn(printed)].filter(([id]) => id !== '');
  const backups = storages.flatMap(([id, text]) => {
    try {
      const found = content.parse(JSON.parse(text));
      return found.map(({ ctime, size, volid }) => ({ volume: volid, size, madeMs: ctime * 1000, node }));
    } catch {
      missing.push(`The storage ${id} cannot be read on ${node}.`);
      return [];
    }
  });
  return sanitized({ backups, missing });
}

export const guestBackups: Answers<'guestBackups'> = async ({ fleet }, clusterId, guest) => {
  const { node, vmid } = guest;
  const ssh = sshOfNode(fleet, clusterId, node, guestName(null, vmid));
  return readBackups(node, await runOn({ name: node, ssh }, backupsScript(guest), BACKUPS_WITHIN_MS));
};
