/** The processor in the definition of a virtual machine. Pure. */
import type { VmSettings } from '../conf/vm-settings.ts';
import { escaped } from './xml-text.ts';

const V2 = ['cx16', 'lahf_lm', 'popcnt', 'pni', 'sse4.1', 'sse4.2', 'ssse3'];
const V3 = [...V2, 'aes', 'avx', 'avx2', 'bmi1', 'bmi2', 'f16c', 'fma', 'abm', 'movbe', 'xsave'];

/**
 * The levels of the x86-64 psABI are qemu64 with these features, as in Proxmox VE. A model of Intel in their place would ask for
 * features that processors of AMD lack, such as pcid and erms.
 */
const LEVELS = new Map([
  ['x86-64-v2', V2],
  ['x86-64-v2-AES', [...V2, 'aes']],
  ['x86-64-v3', V3],
  ['x86-64-v4', [...V3, 'avx512f', 'avx512bw', 'avx512cd', 'avx512dq', 'avx512vl']],
]);

const MODES = new Map([
  ['host', 'host-passthrough'],
  ['max', 'maximum'],
]);

export function processorXml({ cores, cpu: { flags, model }, sockets }: VmSettings, hasKvm: boolean): string {
  const topology = `<topology sockets='${sockets}' cores='${cores}' threads='1'/>`;
  const custom = (name: string): string =>
    `<cpu mode='custom' match='exact'><model fallback='allow'>${escaped(name)}</model>`;
  if (!hasKvm) return `${custom('qemu64')}${topology}</cpu>`;
  const level = LEVELS.get(model ?? '');
  const isQemu64 = level !== undefined || model === 'qemu64';
  // libvirt's qemu64 has svm, which processors of Intel lack.
  const wanted = {
    ...(isQemu64 && { svm: false }),
    ...Object.fromEntries((level ?? []).map((name) => [name, true])),
    ...flags,
  };
  const features = Object.entries(wanted).map(
    ([name, isOn]) => `<feature policy='${isOn ? 'require' : 'disable'}' name='${name}'/>`,
  );
  const mode = MODES.get(model ?? '');
  const begin = mode === undefined ? custom(isQemu64 ? 'qemu64' : (model ?? 'kvm64')) : `<cpu mode='${mode}'>`;
  return `${begin}${topology}${features.join('')}</cpu>`;
}
