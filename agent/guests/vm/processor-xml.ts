/** The processor in the definition of a virtual machine. Pure. */
import { LEVELS, USUAL_LEVELS } from '../../core/tool-output/vm-support.ts';
import type { VmSettings } from '../../core/guests/conf/vm-settings.ts';
import { escaped } from './xml-text.ts';

const MODES = new Map([
  ['host', 'host-passthrough'],
  ['max', 'maximum'],
]);

/** An emulated machine gets qemu64 in the place of all other models. */
export const canEmulate = (model: string | null): boolean => USUAL_LEVELS.includes(model ?? '');

export function processorXml({ cores, cpu: { flags, model }, sockets }: VmSettings, hasKvm: boolean): string {
  const topology = `<topology sockets='${sockets}' cores='${cores}' threads='1'/>`;
  const custom = (name: string): string =>
    `<cpu mode='custom' match='exact'><model fallback='allow'>${escaped(name)}</model>`;
  if (!hasKvm && !canEmulate(model)) return `${custom('qemu64')}${topology}</cpu>`;
  const level = LEVELS.get(model ?? '');
  const isQemu64 = level !== undefined || model === 'qemu64';
  // libvirt's qemu64 has svm, which processors of Intel lack.
  const wanted = {
    ...(isQemu64 && { svm: false }),
    ...Object.fromEntries((level ?? []).map((name) => [name, true])),
    // Windows needs it from 8.1 on, so Proxmox VE adds it too (get_pve_cpu_flags in PVE/QemuServer/CPUConfig.pm).
    ...((model ?? 'kvm64') === 'kvm64' && { lahf_lm: true }),
    ...(hasKvm && flags),
  };
  const features = Object.entries(wanted).map(
    ([name, isOn]) => `<feature policy='${isOn ? 'require' : 'disable'}' name='${name}'/>`,
  );
  const mode = MODES.get(model ?? '');
  const begin = mode === undefined ? custom(isQemu64 ? 'qemu64' : (model ?? 'kvm64')) : `<cpu mode='${mode}'>`;
  return `${begin}${topology}${features.join('')}</cpu>`;
}
