/** The details of a guest in words. Pure. */
import { quote } from '../../../../agent/core/shell-word.ts';
import type { GuestDetails } from '../../../../electron/host/api.ts';
import { bytes, count, shortDate } from '../../../shared/words/time.ts';
import { scheduleWords } from '../jobs/job-form.ts';

const listed = (...parts: readonly (string | null | false)[]): string => parts.filter(Boolean).join(' · ');

/** The user comes from the guest's file, and the line is pasted into a shell. */
export const sshLine = ({ address, user }: NonNullable<GuestDetails['login']>): string =>
  user === null || user.startsWith('-')
    ? `ssh ${address}`
    : `ssh ${/^[\w.-]+$/.test(user) ? user : quote(user)}@${address}`;

const DISK_USES = {
  cdrom: 'CD-ROM',
  'cloud-init': 'cloud-init drive',
  state: 'VM state',
  unused: 'unused',
};

export const diskWords = ({ isBackedUp, mountedAt, size, use }: GuestDetails['disks'][number]): string =>
  listed(
    use !== 'disk' && DISK_USES[use],
    use !== 'cloud-init' && size !== null && bytes(size),
    mountedAt,
    use === 'disk' && !isBackedUp && 'excluded from backups',
  );

export const cardWords = ({ bridge, isDown, model, vlan }: GuestDetails['cards'][number]): string =>
  listed(bridge ?? 'NAT', vlan !== null && `VLAN ${vlan}`, model, isDown && 'disconnected');

const PENDING_NAMES = new Map([
  ['cores', 'Cores'],
  ['sockets', 'Sockets'],
  ['memory', 'Memory'],
  ['name', 'Name'],
  ['hostname', 'Name'],
]);

export function pendingWords({
  key,
  next,
  now,
}: GuestDetails['pending'][number]): Readonly<Record<'name' | 'note' | 'text', string>> {
  const shown = (value: string): string => (key === 'memory' && /^[0-9]+$/.test(value) ? `${value} MiB` : value);
  return {
    name: PENDING_NAMES.get(key) ?? key,
    text: next === null ? 'will be removed' : `${shown(next)}${now === null ? ' (new)' : ''}`,
    note: now === null ? '' : `Current: ${shown(now)}`,
  };
}

export const snapshotWords = (snapshot: GuestDetails['snapshots'][number], parent: string | null): string =>
  listed(
    snapshot.takenMs !== null && shortDate(snapshot.takenMs),
    snapshot.hasMemory && 'with RAM',
    !snapshot.isWhole && 'incomplete',
    snapshot.name === parent && 'parent of the current state',
  );

export const jobWords = ({ fault, isEnabled, nextMs, schedule, storage }: GuestDetails['jobs'][number]): string =>
  listed(
    storage === null ? scheduleWords(schedule) : `${scheduleWords(schedule)} to ${storage}`,
    !isEnabled && 'disabled',
    fault !== null && `cannot run: ${fault}`,
    nextMs !== null && `next run ${shortDate(nextMs)}`,
  );

/** Says what the files ask for. A guest's rules need three switches: the cluster's, its own, and that of a card. */
export function firewallWords({ cards, firewall }: Pick<GuestDetails, 'cards' | 'firewall'>): {
  readonly isOn: boolean;
  readonly words: string;
} {
  const slots = cards.filter(({ hasFirewall }) => hasFirewall).map(({ slot }) => slot);
  if (!firewall.isEnabled) return { isOn: false, words: 'The guest firewall is off.' };
  if (!firewall.isClusterEnabled)
    return { isOn: false, words: 'The guest’s rules have no effect, because the firewall is disabled in cluster.fw.' };
  if (slots.length === 0)
    return { isOn: false, words: 'The guest’s rules have no effect, because no network interface has firewall=1.' };
  return {
    isOn: true,
    words: `The guest firewall is enabled for ${slots.join(', ')}, with ${count(firewall.rules, 'rule')}.`,
  };
}
