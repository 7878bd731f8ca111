/** Finds what keeps a guest of Proxmox VE from leaving its node. Pure. */
import type { GuestLimits, GuestView } from '../../../api.ts';
import { whyRefused } from './guest-progress.ts';
import { whyBarred } from './ha-rules.ts';
import type { ProxmoxState } from './state.ts';
import { serviceOfGuest } from './ha-status.ts';

interface Device {
  readonly key: string;
  /** A mapping names the same kind of device on other nodes. */
  readonly isMapped: boolean;
}

/** check_local_resources in src/PVE/QemuMigrate/Helpers.pm of qemu-server. The sections of snapshots do not count. */
const localDevices = (conf: string): Device[] =>
  [...(conf.split(/^\[/m)[0] ?? '').matchAll(/^((?:usb|hostpci|serial|parallel|virtiofs)\d+|ivshmem):[ \t]*(.*)$/gm)]
    .filter(([, , value = '']) => !/^socket\s*$|(?:^|,)(?:host=)?spice\s*(?:,|$)/i.test(value))
    .map(([, key = '', value = '']) => ({
      key,
      isMapped: key.startsWith('virtiofs') || /(?:^|,)mapping=/.test(value),
    }));

/** `conf`: the text of the guest's file. `others`: the names of the other nodes. */
export function limitsOf(state: ProxmoxState, guest: GuestView, conf: string, others: readonly string[]): GuestLimits {
  const devices = guest.kind === 'vm' ? localDevices(conf) : [];
  const blocking = devices.filter(({ isMapped }) => !isMapped || guest.state !== 'off').map(({ key }) => key);
  const refusals = others.map((target) => whyRefused(state, guest.vmid, { kind: 'move', target }));
  const service = serviceOfGuest(state.ha, guest.vmid);
  const hasNode = service === undefined || others.some((node) => whyBarred(state.ha, service, node) === null);
  const ofHa = refusals.includes(null) ? null : [...new Set(refusals)].join(' ') || null;
  const ofGuest = guest.lock === null ? null : `It is locked: ${guest.lock}.`;
  return {
    unmovable: blocking.length > 0 ? `It uses ${blocking.join(', ')} of its node.` : (ofGuest ?? ofHa),
    barred: others.filter((_, index) => refusals[index] !== null),
    canRestart: hasNode && !state.ha.isDisarmed && devices.every(({ isMapped }) => isMapped),
  };
}
