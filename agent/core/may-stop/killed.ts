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
      return { why: 'pve-ha-lrm is not running', fix: `Start pve-ha-lrm on ${node}` };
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
  const isOne = sids.length === 1;
  const fromInside = `shut ${isOne ? 'the' : 'each'} guest down from its own operating system`;
  const first = `${fix}, and wait until this answer changes.`;
  const release = {
    text: `${first} Or set ${isOne ? 'the guest' : 'the guests'} to "ignored", so that the node shuts ${isOne ? 'it' : 'them'} down, and back to "started" afterwards.`,
    commands: sids.map((sid) => `ha-manager set ${quote(sid)} --state ignored`),
  };
  const start = { text: first, commands: ['systemctl start pve-ha-lrm'] };
  const remedy =
    cause === 'no-pmxcfs'
      ? `${first} Or ${fromInside}.`
      : isWritable
        ? cause === 'lrm-stopped'
          ? start
          : release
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
    {
      text: 'End the maintenance mode first.',
      commands: [`crm_attribute --node ${quote(node)} --name maintenance --lifetime reboot --delete`],
    },
  );

export function reportKilledResources(ids: readonly string[], node: string): StopFinding {
  const isOne = ids.length === 1;
  const them = isOne ? 'it' : 'them';
  return prevents(
    'killed',
    `Pacemaker would not stop ${isOne ? listed(ids) : counted(ids.length, 'resource')} first`,
    `Pacemaker does not manage ${listed(ids)} now, so it would neither stop nor move ${them}. A shutdown or reboot of ${node} would kill whatever is still running.`,
    {
      text: `End maintenance mode or manage ${them} again. Or stop ${them} on ${node} by hand.`,
      // The commands are in reverse order, as Pacemaker stops a resource group: a service must stop before the file system that it uses.
      commands: ids.toReversed().map((id) => `crm_resource --force-stop --resource ${quote(id)}`),
    },
  );
}
