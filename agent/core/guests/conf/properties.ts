/**
 * Reads and writes values that have parts, as in Proxmox VE's files: "local:100/vm-100-disk-0.qcow2,size=32G,ssd=1". The first
 * part may stand without its key.
 */

export type Properties = ReadonlyMap<string, string>;

/** `first`: the key of a part without one. */
export const readProperties = (text: string, first: string): Properties => new Map(partsOf(text, first));

/** The parts in their order, also those whose key is repeated. */
export function partsOf(text: string, first: string): (readonly [key: string, value: string])[] {
  return text.split(',').flatMap((part) => {
    const [, key = first, value = ''] = /^(?:([A-Za-z0-9_-]+)=)?(.*)$/s.exec(part.trim()) ?? [];
    return value !== '' || part.includes('=') ? [[key, value.trim()] as const] : [];
  });
}

export function writeProperties(properties: Properties, first: string): string {
  const own = properties.get(first);
  const others = [...properties].filter(([key]) => key !== first).map(([key, value]) => `${key}=${value}`);
  return [...(own === undefined ? [] : [own]), ...others].join(',');
}

/** 1, on, yes and true, as Proxmox VE reads them. */
export const isOn = (value: string | undefined): boolean => /^(?:1|on|yes|true)$/i.test(value ?? '');
export const isOff = (value: string | undefined): boolean => /^(?:0|off|no|false)$/i.test(value ?? '');
