/** Lists what a guest needs of the node that is to run it: packages, storages and bridges. */
import { existsSync } from 'node:fs';
import { lacksOf, neededOn, preventsStart, type VmSupport } from '../../core/tool-output/vm-support.ts';
import type { GuestLack } from '../../core/health/observation/node-needs.ts';
import { err, messageOf, ok, type Result } from '../../core/result.ts';
import { containerSettings } from '../../core/guests/conf/container-settings.ts';
import { isCloudInitDrive } from '../../core/guests/conf/cloud-init.ts';
import type { GuestConf } from '../../core/guests/conf/guest-conf.ts';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import { isUnusedSlot, namedVolumes } from '../../core/guests/conf/named-volumes.ts';
import { locateVolume, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { needsOfFile, vmSettings } from '../../core/guests/conf/vm-settings.ts';
import { whyNoBridge } from '../network.ts';
import { appArmorState, canMountNfs, canRun, canWriteIso, GUEST_PACKAGES } from './programs.ts';
import { activate } from '../storages/storage.ts';
import { listMissing } from '../storages/storage-files.ts';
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

/** A local disk is left out, because it ties the guest to its node or travels with it. An ISO image does neither. */
const listNeededFiles = ({ conf, kind }: GuestNeeds, storages: readonly Storage[]) =>
  namedVolumes(conf, kind).flatMap(({ isCdrom, slot, volume }) => {
    const { path = '', storage = null } = locateVolume(storages, volume) ?? {};
    const isImage = isCdrom && !isCloudInitDrive(volume);
    const isNeeded = storage !== null && (storage.isShared || isImage) && !isUnusedSlot(slot);
    return isNeeded ? { isImage, path, slot, storage } : [];
  });

/** Resolves to the paths that are missing, or to the reason why the storage cannot be used. */
const checkStorage = (storage: Storage, paths: readonly string[]): Promise<Result<ReadonlySet<string>, string>> =>
  activate(storage)
    .then(() => listMissing(`the storage ${storage.id}`, paths))
    .then(
      (missing) => ok(new Set(missing)),
      (error: unknown) => err(messageOf(error)),
    );

/** The guests that this node cannot start from their shared disks, apart from packages. It asks each storage once. */
export async function findLacks<Guest extends GuestNeeds>(
  guests: readonly Guest[],
  storages: readonly Storage[],
  askSupport: () => Promise<VmSupport> = ownSupport,
): Promise<Map<Guest, GuestLack>> {
  const files = new Map(guests.map((guest) => [guest, listNeededFiles(guest, storages)]));
  const byStorage = Map.groupBy([...files.values()].flat(), ({ storage }) => storage.id);
  const checked = new Map(
    await Promise.all(
      storages.flatMap((storage) => {
        const paths = byStorage.get(storage.id)?.map(({ path }) => path);
        return paths ? checkStorage(storage, paths).then((result) => [storage.id, result] as const) : [];
      }),
    ),
  );
  const support = guests.some(({ kind }) => kind === 'vm') ? await askSupport() : null;
  const findLack = (guest: Guest): GuestLack | null => {
    const settings = guest.kind === 'vm' ? vmSettings(guest.conf) : containerSettings(guest.conf);
    if (!settings.ok) return { kind: 'configuration', reason: settings.error };
    for (const { isImage, path, slot, storage } of files.get(guest) ?? []) {
      const missing = checked.get(storage.id);
      if (missing?.ok === false) return { kind: 'storage', reason: missing.error };
      if (missing?.value.has(path))
        return { kind: isImage ? 'image' : 'storage', reason: `${slot}: ${path} does not exist` };
    }
    if (support !== null && 'isUefi' in settings.value) {
      const needs = neededOn(needsOfFile(guest.conf, settings.value), support);
      const lack = lacksOf(needs, support, 'this node').find(preventsStart);
      if (lack !== undefined) return { kind: 'machine', reason: refusalOf(lack) };
    }
    const reason = whyNoBridge(settings.value.networks);
    return reason === null ? null : { kind: 'bridge', reason };
  };
  return new Map(
    guests.flatMap((guest) => {
      const lack = findLack(guest);
      return lack === null ? [] : [[guest, lack] as const];
    }),
  );
}
