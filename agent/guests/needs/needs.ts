/** Lists what a guest needs of the node that is to run it: packages, storages and bridges. */
import { existsSync } from 'node:fs';
import { lacksOf, neededOn, preventsStart } from '../../core/tool-output/vm-support.ts';
import { messageOf } from '../../core/result.ts';
import { containerSettings } from '../../core/guests/conf/container-settings.ts';
import { isCloudInitDrive } from '../../core/guests/conf/cloud-init.ts';
import type { GuestConf } from '../../core/guests/conf/guest-conf.ts';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import { namedVolumes } from '../../core/guests/conf/named-volumes.ts';
import { locateVolume, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { needsOfFile, vmSettings } from '../../core/guests/conf/vm-settings.ts';
import { whyNoBridge } from '../network.ts';
import { appArmorState, canMountNfs, canRun, canWriteIso, GUEST_PACKAGES } from './programs.ts';
import { activate } from '../storages/storage.ts';
import { exists } from '../storages/storage-files.ts';
import { firmwareFile } from '../vm/firmware.ts';
import { ownSupport, refusalOf } from '../vm/node-support.ts';

export interface GuestNeeds {
  readonly kind: GuestKind;
  readonly conf: GuestConf;
}

const storagesUsedBy = ({ conf, kind }: GuestNeeds, storages: readonly Storage[]): Storage[] =>
  storages.filter(({ id }) => namedVolumes(conf, kind).some(({ volume }) => volume.startsWith(`${id}:`)));

/** Debian's packages that this node lacks for the guest. */
export function missingPackages(guest: GuestNeeds, storages: readonly Storage[]): string[] {
  const { conf, kind } = guest;
  const isUefi = conf.options.get('bios') === 'ovmf' || conf.options.has('efidisk0');
  const hasCloudInit = namedVolumes(conf, kind).some(({ volume }) => isCloudInitDrive(volume));
  return [
    ...(canRun(kind) ? [] : GUEST_PACKAGES[kind]),
    ...(kind === 'container' && appArmorState() === 'no tools' ? ['apparmor'] : []),
    ...(hasCloudInit && canRun(kind) && !canWriteIso() ? ['genisoimage'] : []),
    ...(isUefi && !existsSync(firmwareFile({ hasSecureBoot: false, hasSmallFirmware: false })) ? ['ovmf'] : []),
    ...(storagesUsedBy(guest, storages).some(({ nfs }) => nfs !== null) && !canMountNfs() ? ['nfs-common'] : []),
  ];
}

/** Why this node cannot start the guest from its shared disks, apart from packages; null when it can. */
export async function whyNotHere(guest: GuestNeeds, storages: readonly Storage[]): Promise<string | null> {
  const settings = guest.kind === 'vm' ? vmSettings(guest.conf) : containerSettings(guest.conf);
  if (!settings.ok) return settings.error;
  for (const { slot, volume } of namedVolumes(guest.conf, guest.kind)) {
    const found = locateVolume(storages, volume);
    if (found?.storage?.isShared !== true) continue;
    const why = await activate(found.storage).then(() => null, messageOf);
    if (why !== null || !(await exists(found.path))) return why ?? `${slot}: ${found.path} does not exist`;
  }
  if ('isUefi' in settings.value) {
    const own = await ownSupport();
    const lack = lacksOf(neededOn(needsOfFile(guest.conf, settings.value), own), own, 'this node').find(preventsStart);
    if (lack !== undefined) return refusalOf(lack);
  }
  return whyNoBridge(settings.value.networks);
}
