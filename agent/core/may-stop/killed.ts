/** Says why a shutdown would kill guests or resources, and how to avoid that. Pure. */
import { listed } from '../conf/named-node.ts';
import { counted } from '../counted.ts';
import type { KilledGuests } from '../health/cluster/killed-guests.ts';
import { quote } from '../shell-word.ts';
import { prevents, type StopFinding } from './reasons.ts';

function explain(cause: KilledGuests['cause'], node: string): { readonly why: string; readonly fix: string } {
  switch (cause) {
    case 'disarmed':
      return { why: 'HA is disarmed', fix: 'Arm HA' };
    case 'lrm-stopped':
      return { why: 'pve-ha-lrm is not running', fix: `Run "systemctl start pve-ha-lrm" on ${node}` };
    case 'lrm-silent':
      return { why: 'pve-ha-lrm is not responding', fix: `Fix pve-ha-lrm on ${node}` };
    case 'not-taken-over':
      return { why: `HA has not taken control on ${node}`, fix: 'Check "ha-manager status"' };
    case 'no-pmxcfs':
      return { why: '/etc/pve is not mounted', fix: `Get pve-cluster running on ${node}` };
  }
}

/** `names`: those of the guests. `isWritable`: the node can change the HA configuration. */
export function reportKilledGuests(
  { cause, sids }: KilledGuests,
  node: string,
  names: string,
  isWritable: boolean,
): StopFinding {
  const { fix, why } = explain(cause, node);
  const [sid = ''] = sids;
  const isOne = sids.length === 1;
  const fromInside = `shut ${isOne ? 'the' : 'each'} guest down from its own operating system`;
  const release = `run "ha-manager set ${sid} --state ignored"${isOne ? '' : ', and the same for the other guests'}. The node then shuts ${isOne ? 'it' : 'them'} down. Set the state back to "started" afterwards`;
  const remedy =
    isWritable || cause === 'no-pmxcfs'
      ? `${fix}, and wait until this answer changes. Or ${cause === 'no-pmxcfs' ? fromInside : release}.`
      : `Restore quorum first, or ${fromInside}.`;
  return prevents(
    'killed',
    `${counted(sids.length, 'guest')} would be killed, because ${why}`,
    `A shutdown or reboot of ${node} would kill ${names} without a guest shutdown, because ${why}.`,
    remedy,
  );
}

export const reportBlockedStops = (
  blocked: readonly string[],
  unmanaged: readonly string[],
  node: string,
): StopFinding =>
  prevents(
    'killed',
    'the shutdown would hang',
    `Pacemaker must stop ${listed(blocked)} before it leaves ${node}, and waits for ${listed(unmanaged)}, which it does not manage.`,
    `Manage ${listed(unmanaged)} again first.`,
  );

export const reportFencing = (ids: readonly string[], node: string): StopFinding =>
  prevents(
    'killed',
    `Pacemaker may fence ${node}`,
    `The maintenance mode of ${node} has the lifetime "reboot", so it ends when the node leaves. Pacemaker does not stop ${listed(ids)} first. If its scheduler runs while ${node} is away, it fences the node.`,
    `End the maintenance mode first: "crm_attribute --node ${quote(node)} --name maintenance --lifetime reboot --delete".`,
  );

export function reportKilledResources(ids: readonly string[], node: string): StopFinding {
  const isOne = ids.length === 1;
  const them = isOne ? 'it' : 'them';
  return prevents(
    'killed',
    `Pacemaker would not stop ${isOne ? listed(ids) : counted(ids.length, 'resource')} first`,
    `Pacemaker does not manage ${listed(ids)} now, so it would neither stop nor move ${them}. A shutdown or reboot of ${node} would kill whatever is still running.`,
    `End maintenance mode or manage ${them} again. Or stop ${them} on ${node} by hand, with "crm_resource --force-stop --resource ${isOne ? listed(ids) : 'ID'}".`,
  );
}
