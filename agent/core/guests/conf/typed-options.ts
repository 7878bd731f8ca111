/** Turns options as people type them into the values of a guest's file. Pure. */
import { err, ok, type Result } from '../../result.ts';
import { encodedKeys, whyNoKeys } from './cloud-init.ts';
import type { GuestKind } from './guest-file.ts';
import { typedEntries } from './guest-options.ts';
import { quoted, withoutComment } from './lines.ts';
import { isOn, readProperties, writeProperties } from './properties.ts';
import { onOff } from './tables/checks.ts';
import { CARD_MODELS } from './tables/vm-table.ts';

/** Returns that many random bytes. */
export type Dice = (bytes: number) => Uint8Array;

/** host.example.org, as Proxmox VE wants the names of guests. */
const NAME = /^[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?(?:\.[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?)*$/;

/**
 * Gives network cards an address where they have none, and turns `cdrom` into `ide2`. `present`: the options before the change,
 * so that a card keeps its address when it gets another bridge.
 */
export function typedOptions(
  kind: GuestKind,
  typed: Readonly<Record<string, string>>,
  present: ReadonlyMap<string, string>,
  dice: Dice,
): Result<ReadonlyMap<string, string>, string> {
  const options = new Map<string, string>();
  const known = typedEntries(kind);
  for (const [name, text] of Object.entries(typed)) {
    const option = known.get(name);
    if (option === undefined) return err(`Unknown option: ${name}`);
    const noKeys = name === 'sshkeys' ? whyNoKeys(text) : null;
    if (noKeys !== null) return err(`sshkeys: ${noKeys}`);
    const value = name === 'sshkeys' ? encodedKeys(text) : text.trim();
    // eslint-disable-next-line no-control-regex -- they are what is looked for
    if (name !== 'description' && /[\u0000-\u001f\u007f]/.test(value))
      return err(`${name}: the value must be one line`);
    if (value === '' && name !== 'description')
      return err(`${name}: a value is required; use --delete ${name} to remove the option`);
    if (name !== 'description' && withoutComment(` ${value}`) !== ` ${value}`)
      return err(`${name}: ${quoted(value)} contains a #, which would start a comment in the configuration file`);
    const isSwitch = option.check === onOff && !/[0-9]$/.test(name);
    if (isSwitch && onOff(value) !== null) return err(`${name}: ${quoted(value)} ${onOff(value)}`);
    if ((name === 'name' || name === 'hostname') && (!NAME.test(value) || value.length > 253))
      return err(
        `${name}: "${value}" is not a valid host name: use letters, digits and hyphens, with dots between the labels`,
      );
    if (isSwitch) options.set(name, isOn(value) ? '1' : '0');
    else if (name === 'cdrom') options.set('ide2', value.includes('media=') ? value : `${value},media=cdrom`);
    else if (kind === 'vm' && value === 'none' && /^(?:ide|sata|scsi)[0-9]+$/.test(name))
      options.set(name, 'none,media=cdrom');
    else if (/^net[0-9]+$/.test(name)) options.set(name, withAddress(kind, value, present.get(name) ?? '', dice));
    else options.set(name, name === 'description' ? text : value);
  }
  return ok(options);
}

function withAddress(kind: GuestKind, value: string, former: string, dice: Dice): string {
  const key = kind === 'vm' ? 'model' : 'name';
  const parts = new Map(readProperties(value, key));
  const before = readProperties(former, key);
  const isAddress = (text: string | undefined): text is string => /^[0-9a-f]{2}(?::[0-9a-f]{2}){5}$/i.test(text ?? '');
  const kept = [...before.values()].find(isAddress);
  if ([...parts.values()].some(isAddress)) return value;
  if (kind === 'container') return writeProperties(parts.set('hwaddr', kept ?? newMac(dice)).set('type', 'veth'), '');
  const model = parts.get('model') ?? (CARD_MODELS.some((one) => parts.has(one)) ? undefined : 'virtio');
  if (model === undefined) return value;
  parts.delete('model');
  return writeProperties(new Map([[model, kept ?? newMac(dice)], ...parts]), '');
}

/**
 * A random address. Its first byte marks it as made by software (locally administered), and as that of a single card.
 */
export const newMac = (dice: Dice): string =>
  ['02', ...[...dice(5)].map((byte) => byte.toString(16).padStart(2, '0'))].join(':').toUpperCase();

/** A random id (RFC 9562, version 4). */
export function newUuid(dice: Dice): string {
  const bytes = Uint8Array.from(dice(16));
  bytes[6] = ((bytes[6] ?? 0) & 0x0f) | 0x40;
  bytes[8] = ((bytes[8] ?? 0) & 0x3f) | 0x80;
  const hex = bytes.toHex();
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-');
}
