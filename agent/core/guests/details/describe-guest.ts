/**
 * Describes one guest for its page, from the files of /etc/pve. It judges no option, so that it also reads the files of Proxmox VE
 * with all that cannot run here. Pure.
 */
import { CLUSTER_FILE, guestFile, optionIn, parseFirewall, type FirewallFile } from '../../firewall/conf/index.ts';
import { guestsOfPool, readJobs, type BackupJob } from '../conf/backup-jobs.ts';
import { nextEvent, readCalendarEvent } from '../conf/calendar-event.ts';
import { isCloudInitDrive } from '../conf/cloud-init.ts';
import { changeGuest, readGuest, sectionsOf, type GuestConf } from '../conf/guest-conf.ts';
import type { GuestFile } from '../conf/guest-file.ts';
import { firstPart, isUnusedSlot, namedVolumes } from '../conf/named-volumes.ts';
import { pendingOptions } from '../conf/pending.ts';
import { isOn, readProperties } from '../conf/properties.ts';
import { readSize } from '../conf/sizes.ts';
import { snapshotsIn } from '../conf/snapshots.ts';
import { wordsOf } from '../conf/tables/checks.ts';
import type { GuestDetails, GuestSnapshot } from '../reports/report-schemas.ts';
import { isUsable, type SeenAddress } from './addresses.ts';

export interface GuestFacts extends Pick<GuestFile, 'kind' | 'node' | 'text' | 'vmid'> {
  /** The texts of `filesAbout()`, by path. */
  readonly files: ReadonlyMap<string, string>;
  /** The text with which the running guest was started; null when that is not known. */
  readonly started: string | null;
  /** The addresses that the guest agent or the container reports. */
  readonly reported: readonly SeenAddress[];
  /** The ARP table of its node. */
  readonly neighbours: readonly SeenAddress[];
  /** Null where another program runs the backup jobs, by its own rules and in its own time zone. */
  readonly nowMs: number | null;
}

/** The files beside its own that say something about a guest. */
export const filesAbout = (vmid: number): string[] => ['jobs.cfg', 'user.cfg', CLUSTER_FILE, guestFile(vmid)];

/** Proxmox VE keeps changes that wait in `[PENDING]` for a machine, and in `[pve:pending]` for a container. */
const isPending = ({ name }: { readonly name: string }): boolean => /^(?:pve:)?pending$/i.test(name);

/** The oldest first. */
export const shownSnapshots = (text: string): GuestSnapshot[] =>
  snapshotsIn(text)
    .filter((one) => !isPending(one))
    .sort((a, b) => (a.time ?? 0) - (b.time ?? 0))
    .map(({ conf, name, parent, state, time, vmstate }) => ({
      name,
      parent,
      description: conf.description?.slice(0, 20_000) ?? null,
      takenMs: time === null ? null : time * 1000,
      hasMemory: vmstate !== null,
      isWhole: state === null,
    }));

const HARDWARE = /^(?:rootfs|(?:scsi|virtio|sata|ide|mp|unused|net|ipconfig)[0-9]+)$/;

export function describeGuest(facts: GuestFacts): GuestDetails {
  const { kind, started, text } = facts;
  const conf = readGuest(text);
  const inForce = started === null ? conf : readGuest(started);
  const addresses = addressesOf(facts, inForce);
  const bridged = cardsOf(inForce, kind).flatMap(({ bridge, slot }) => (bridge === null ? [] : [slot]));
  const reachable = addresses.find(({ card }) => card !== null && bridged.includes(card));
  const user = kind === 'vm' ? (inForce.options.get('ciuser') ?? null) : 'root';
  return {
    addresses,
    login: reachable === undefined ? null : { user, address: reachable.address, port: 'untried' },
    disks: disksOf(conf, kind),
    cards: cardsOf(conf, kind),
    hardware: Object.fromEntries([...conf.options].filter(([key]) => HARDWARE.test(key))),
    pending: pendingOptions(started === null ? withPending(text) : conf, inForce)
      .filter(
        (one) =>
          one.delete === 1 || (one.pending !== undefined && withoutSize(one.pending) !== withoutSize(one.value ?? '')),
      )
      .map(({ key, pending = null, value = null }) => ({ key, now: value, next: pending })),
    snapshots: shownSnapshots(text),
    parentSnapshot: conf.options.get('parent') ?? null,
    jobs: jobsOf(facts),
    firewall: firewallOf(facts),
  };
}

/** A disk that is enlarged has its new size at once. */
const withoutSize = (value: string): string => value.replace(/,size=[^,]*/, '');

function withPending(text: string): GuestConf {
  const { options } = readGuest(sectionsOf(text).find(isPending)?.body ?? '');
  // An exclamation mark forces the removal (parse_pending_delete in PVE/AbstractConfig.pm of pve-guest-common).
  const removed = wordsOf(options.get('delete') ?? '').map((key) => [key.replace(/^!/, ''), null] as const);
  const changes = new Map<string, string | null>([...options, ...removed]);
  changes.delete('delete');
  return readGuest(changeGuest(text, changes));
}

const bySlot = (a: { readonly slot: string }, b: { readonly slot: string }): number =>
  a.slot.localeCompare(b.slot, 'en', { numeric: true });

/** The disk from which it boots comes first. */
export function disksOf(conf: GuestConf, kind: GuestFacts['kind']): GuestDetails['disks'] {
  const order = /(?:^|,)order=([^,]*)/.exec(conf.options.get('boot') ?? '')?.[1]?.split(';') ?? [];
  const first = [...order, conf.options.get('bootdisk') ?? 'rootfs'];
  const disks = namedVolumes(conf, kind).map(({ isBackedUp, isCdrom, slot, volume }) => {
    const parts = readProperties(conf.options.get(slot) ?? '', firstPart(kind));
    const size = readSize(parts.get('size') ?? '') || null;
    return { slot, volume, size, isBackedUp, use: useOf(slot, volume, isCdrom), mountedAt: parts.get('mp') ?? null };
  });
  const rank = ({ slot, use }: (typeof disks)[number]): number =>
    use !== 'disk' ? first.length + 1 : first.includes(slot) ? first.indexOf(slot) : first.length;
  return disks.sort((a, b) => rank(a) - rank(b) || bySlot(a, b));
}

function useOf(slot: string, volume: string, isCdrom: boolean): GuestDetails['disks'][number]['use'] {
  if (isUnusedSlot(slot)) return 'unused';
  if (isCdrom) return isCloudInitDrive(volume) ? 'cloud-init' : 'cdrom';
  return /^(?:efidisk|tpmstate|vmstate)/.test(slot) ? 'state' : 'disk';
}

const MAC = /^(?:[0-9a-f]{2}:){5}[0-9a-f]{2}$/i;

function cardsOf({ options }: GuestConf, kind: GuestFacts['kind']): GuestDetails['cards'] {
  const cards = [...options].filter(([slot]) => /^net[0-9]+$/.test(slot));
  return cards
    .map(([slot, value]) => {
      const parts = readProperties(value, 'model');
      // The card of a machine begins with MODEL=MAC.
      const [key = null, mac = null] = [...parts].find(([, part]) => MAC.test(part)) ?? [];
      return {
        slot,
        model: kind === 'vm' ? (parts.get('model') ?? key) : (parts.get('name') ?? null),
        mac: mac?.toUpperCase() ?? null,
        bridge: parts.get('bridge') ?? null,
        vlan: parts.get('tag') ?? null,
        hasFirewall: isOn(parts.get('firewall')),
        isDown: isOn(parts.get('link_down')),
      };
    })
    .sort(bySlot);
}

/** A guest that runs containers of its own may have hundreds. */
const MAX_ADDRESSES = 32;

type AddressFacts = Pick<GuestFacts, 'kind' | 'neighbours' | 'reported'>;

/** The address for the list of guests. A bridge that the guest has made for its own containers does not lead to it. */
export const listedAddress = (facts: AddressFacts, text: string): GuestDetails['addresses'][number] | null =>
  addressesOf(facts, readGuest(text)).find(({ card }) => card !== null) ?? null;

/** Takes the most credible source that has any. Those of the guest's cards come first, and IPv4 before IPv6. */
function addressesOf({ kind, neighbours, reported }: AddressFacts, conf: GuestConf): GuestDetails['addresses'] {
  const cards = cardsOf(conf, kind);
  const placed = ({ address, mac }: SeenAddress): { address: string; card: string | null } => ({
    address,
    card: cards.find((one) => one.mac === mac)?.slot ?? null,
  });
  // Without its drive, cloud-init never gets the options.
  const isSetUp = kind === 'container' || disksOf(conf, kind).some(({ use }) => use === 'cloud-init');
  const configured = (isSetUp ? cards : []).flatMap(({ slot: card }) => {
    const parts = readProperties(conf.options.get(kind === 'vm' ? card.replace('net', 'ipconfig') : card) ?? '', '');
    const written = ['ip', 'ip6'].map((key) => parts.get(key)?.split('/')[0] ?? '');
    return written.filter(isUsable).map((address) => ({ address, card }));
  });
  const sources = [
    [kind === 'vm' ? 'guest-agent' : 'container', reported.map(placed)],
    ['settings', configured],
    ['arp', neighbours.map(placed).filter(({ card }) => card !== null)],
  ] as const;
  const [source, found] = sources.find(([, own]) => own.length > 0) ?? sources[0];
  const rank = ({ address, card }: (typeof found)[number]): number =>
    Number(card === null) * 2 + Number(address.includes(':'));
  return found
    .toSorted((a, b) => rank(a) - rank(b))
    .slice(0, MAX_ADDRESSES)
    .map((one) => ({ ...one, source }));
}

function jobsOf({ files, node, nowMs, vmid }: GuestFacts): GuestDetails['jobs'] {
  const takesIt = ({ options, vmids }: BackupJob): boolean => {
    if (vmids !== null) return vmids.includes(vmid);
    const pool = options.get('pool');
    if (pool !== undefined) return guestsOfPool(files.get('user.cfg') ?? '', pool)?.includes(vmid) === true;
    return !wordsOf(options.get('exclude') ?? '').includes(`${vmid}`);
  };
  const jobs = readJobs(files.get('jobs.cfg') ?? '').filter((job) => (job.node ?? node) === node && takesIt(job));
  return jobs.map(({ fault, id, isEnabled, options, schedule }) => {
    const event = readCalendarEvent(schedule);
    const why = nowMs === null ? null : (fault ?? (event.ok ? null : event.error));
    const nextMs = nowMs !== null && event.ok && isEnabled && why === null ? nextEvent(event.value, nowMs) : null;
    return { id, schedule, isEnabled, nextMs, storage: options.get('storage') ?? null, fault: why };
  });
}

function firewallOf({ files, vmid }: GuestFacts): GuestDetails['firewall'] {
  const own = parseFirewall(files.get(guestFile(vmid)) ?? '');
  const ofCluster = parseFirewall(files.get(CLUSTER_FILE) ?? '');
  const isEnabled = (file: FirewallFile): boolean => Number(optionIn(file, 'enable') ?? 0) > 0;
  return {
    isEnabled: isEnabled(own),
    isClusterEnabled: isEnabled(ofCluster),
    rules: own.rules.filter((rule) => rule.isOn).length,
  };
}
