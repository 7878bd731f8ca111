/** Chooses the program that brings up the network of a container, and writes its files. */
import type { ContainerSettings } from '../../../core/guests/conf/container-settings.ts';
import { readCards } from './cards.ts';
import { distributionOf, type Distribution } from './distribution.ts';
import { ifupdown } from './ifupdown.ts';
import { keyfiles } from './keyfiles.ts';
import { dnsOf } from './names.ts';
import type { NetworkSystem } from './network-system.ts';
import { networkd } from './networkd.ts';
import { rhelIfcfg } from './rhel-ifcfg.ts';
import { failuresOf, writeUnlessIgnored, type RootFiles } from './root-files.ts';
import { enableService, hasService } from './services.ts';
import { suseIfcfg } from './suse-ifcfg.ts';

/** The first is the one that Proxmox VE sets up, and that its templates therefore have. */
function usualSystems({ kind, version }: Distribution): readonly NetworkSystem[] {
  switch (kind) {
    case 'debian':
    case null:
      return [ifupdown, networkd, keyfiles];
    case 'ubuntu':
      return [networkd, ifupdown, keyfiles];
    case 'alpine':
      return [ifupdown];
    case 'rhel':
      // RHEL 10 no longer reads network scripts.
      return [version !== null && version >= 10 ? keyfiles : rhelIfcfg, networkd];
    case 'fedora':
    case 'arch':
      return [networkd, keyfiles];
    case 'suse':
      return [suseIfcfg, networkd, keyfiles];
  }
}

const INTERFACES = '/etc/network/interfaces';

/** Prefers the program that starts at boot, then one that is installed: images of one distribution differ in this. */
function systemOf(files: RootFiles, { osType }: ContainerSettings): NetworkSystem | undefined {
  const distribution = distributionOf(files, osType);
  const systems = usualSystems(distribution);
  return (
    systems.find((one) => one.startsAtBoot(files)) ??
    systems.find(({ service }) => service !== null && hasService(files, service)) ??
    (distribution.kind === null && files.read(INTERFACES) === null ? undefined : systems[0])
  );
}

/** Returns sentences for the person. */
export function setUpNetwork(files: RootFiles, settings: ContainerSettings, isNew: boolean): string[] {
  const { cards, notes } = readCards(settings.networks);
  const isAsked = cards.some(({ v4, v6 }) => [v4, v6].some((one) => one !== null && one.method !== 'manual'));
  const system = systemOf(files, settings);
  if (system === undefined) return isAsked ? [...notes, UNKNOWN] : notes;
  const plan = system.plan({ files, cards, dns: dnsOf(settings), isNew });
  notes.push(...plan.notes);
  for (const { mode, path, text } of plan.wanted) {
    if (text !== null) notes.push(...writeUnlessIgnored(files, path, text, mode));
    else if (files.obstacle(path) === null) notes.push(...failuresOf(files.remove(path)));
  }
  if (!isAsked || system.startsAtBoot(files)) return notes;
  // Later, a service that is off is the choice of the container's owner.
  if (isNew && system.service !== null) notes.push(...enableService(files, system.service));
  if (!system.startsAtBoot(files))
    notes.push(
      `${system.name} is not enabled at boot in the container, so the generated network configuration is not used`,
    );
  return notes;
}

const UNKNOWN =
  "the container's network was not configured: ifupdown, systemd-networkd or NetworkManager is required, but none is installed";

/** The program that will bring up all cards from our files; null when there is none. Changes nothing. */
export function systemInCharge(files: RootFiles, settings: ContainerSettings): NetworkSystem | null {
  const { cards } = readCards(settings.networks);
  const system = systemOf(files, settings);
  if (cards.length === 0 || system?.startsAtBoot(files) !== true) return null;
  const { isTakenOver, wanted } = system.plan({ files, cards, dns: dnsOf(settings), isNew: false });
  return isTakenOver !== true && wanted.every(({ path }) => files.obstacle(path) === null) ? system : null;
}
