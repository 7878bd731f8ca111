/** The files of UEFI in Debian's package ovmf. Pure. */
import type { VmSettings } from '../../core/guests/conf/vm-settings.ts';

const FOLDER = '/usr/share/OVMF';

export function firmwareFile({
  hasSecureBoot,
  hasSmallFirmware,
}: Pick<VmSettings, 'hasSecureBoot' | 'hasSmallFirmware'>): string {
  return `${FOLDER}/OVMF_CODE${hasSmallFirmware ? '' : '_4M'}${hasSecureBoot ? '.secboot' : ''}.fd`;
}

/** The first contents of a disk for its variables. `hasKeys`: with those of Microsoft and Debian, for Secure Boot. */
export const variablesFile = (isSmall: boolean, hasKeys: boolean): string =>
  `${FOLDER}/OVMF_VARS${isSmall ? '' : '_4M'}${hasKeys ? '.ms' : ''}.fd`;

/** The size of the variables of the small firmware. */
export const SMALL_VARIABLES = 128 * 1024;
