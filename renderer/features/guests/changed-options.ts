/** The options of a guest that a person has changed, as Proxmox VE names them. Pure. */
import type { GuestView } from '../../../electron/host/api.ts';

export interface OptionForm {
  readonly name: string;
  readonly cores: string;
  /** Mebibytes. */
  readonly memory: string;
  readonly onBoot: boolean;
  readonly isProtected: boolean;
  /** '' for none. */
  readonly order: string;
}

const MIB = 1024 * 1024;
const orderIn = (startup: string | null): string => /(?:^|,)(?:order=)?([0-9]+)(?:,|$)/.exec(startup ?? '')?.[1] ?? '';

export const formOf = (guest: GuestView): OptionForm => ({
  name: guest.name ?? '',
  cores: `${guest.cores}`,
  memory: `${Math.round(guest.memory / MIB)}`,
  onBoot: guest.onBoot,
  isProtected: guest.isProtected,
  order: orderIn(guest.startup),
});

/** Only what differs: another person may have changed the rest. */
export function changedOptions(
  guest: GuestView,
  form: OptionForm,
): { readonly set: Readonly<Record<string, string>>; readonly remove: readonly string[] } {
  const before = formOf(guest);
  const others = (guest.startup ?? '').split(',').filter((part) => part !== '' && !/^(?:order=)?[0-9]+$/.test(part));
  const startup = [...(form.order === '' ? [] : [`order=${Number(form.order)}`]), ...others].join(',');
  // The form counts the cores of all sockets.
  const sockets = Number(form.cores) % (guest.sockets ?? 1) === 0 ? (guest.sockets ?? 1) : 1;
  const flag = (isOn: boolean): string => (isOn ? '1' : '0');
  const all: readonly (readonly [keyof OptionForm, string, string])[] = [
    ['name', guest.kind === 'vm' ? 'name' : 'hostname', form.name.trim()],
    ['cores', 'cores', `${Number(form.cores) / sockets}`],
    ...(guest.kind === 'vm' && sockets !== guest.sockets ? [['cores', 'sockets', '1'] as const] : []),
    ['memory', 'memory', `${Number(form.memory)}`],
    ['onBoot', 'onboot', flag(form.onBoot)],
    ['isProtected', 'protection', flag(form.isProtected)],
    ['order', 'startup', startup],
  ];
  const changed = all.filter(([key]) => form[key] !== before[key]);
  return {
    set: Object.fromEntries(changed.flatMap(([, option, value]) => (value === '' ? [] : [[option, value]]))),
    remove: changed.flatMap(([, option, value]) => (value === '' ? [option] : [])),
  };
}
