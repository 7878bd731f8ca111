/** The actions for guests, one or several: in the menu of a row, above the list, on the page of a guest, and in the palette. */
import {
  Archive,
  CalendarClock,
  Copy,
  FileText,
  HeartPulse,
  LayoutTemplate,
  Monitor,
  MoveRight,
  RotateCcw,
  Settings2,
  SquareTerminal,
  Trash2,
  Unlink,
} from '@lucide/vue';
import type { GuestView } from '../../../electron/host/api.ts';
import { openGuestConsole } from '../console/consoles.ts';
import { copyAddressEntry } from '../../shared/ui/copy-address.ts';
import { goTo } from '../../shared/routing/route.ts';
import type { GuestQuestion } from '../../shared/stores/dialog-kinds.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { count } from '../../shared/words/time.ts';
import { nameOf, runs } from '../../shared/words/guest-facts.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import { disabledBecause } from '../../shared/ui/guarded-entry.ts';
import { addressIn, type GuestPlace } from './place.ts';
import { POWER, switchGuests } from './power.ts';
import { powerOf, type Action, type Power } from './guest-obstacles.ts';
import { whyNot } from './why-not.ts';

type Item = Extract<MenuEntry, { readonly kind: 'item' }>;

/** `able`: those of the guests for which the action can work. `why`: the reason of the first, when it works for none. */
export function ableTo(
  place: GuestPlace,
  guests: readonly GuestView[],
  action: Action,
): { readonly able: readonly GuestView[]; readonly why: string | null } {
  if (action === 'migrate' && place.members.length < 2)
    return { able: [], why: 'The cluster has no other node. Add one first.' };
  const fitting = action in POWER ? guests.filter((one) => powerOf(one).some((power) => power === action)) : guests;
  const able = fitting.filter((one) => whyNot(place, one, action) === null);
  const [first] = fitting;
  if (first === undefined || able.length > 0) return { able, why: null };
  return { able, why: `${guests.length > 1 ? `${nameOf(first)}: ` : ''}${whyNot(place, first, action) ?? ''}` };
}

/** Opens the question that clears HA's error of a guest, or that takes it out of HA. */
export function askOfHa(clusterId: string, kind: 'clear' | 'remove', guest: GuestView): void {
  const about = { name: `${guest.kind === 'vm' ? 'vm' : 'ct'}:${guest.vmid}`, title: nameOf(guest) };
  useDialogs().open({ kind: 'ha', clusterId, ask: { kind, about } });
}

function haEntries({ capabilities, id: clusterId, isHost }: GuestPlace, guest: GuestView): Item[] {
  if (isHost === true || guest.isTemplate || !capabilities.realMachines) return [];
  const item = { kind: 'item', ...disabledBecause(whyNotNow('set-up-ha', clusterId)) } as const;
  const clear: Item = {
    kind: 'item',
    ...disabledBecause(whyNotNow('clear-ha-error', clusterId)),
    text: 'Clear HA error…',
    icon: RotateCcw,
    run: () => askOfHa(clusterId, 'clear', guest),
  };
  const member: Item =
    guest.isInHa === true
      ? { ...item, text: 'Remove from HA…', icon: Unlink, run: () => askOfHa(clusterId, 'remove', guest) }
      : {
          ...item,
          text: 'Add to HA…',
          icon: HeartPulse,
          testId: 'guest-keep',
          run: () => useDialogs().open({ kind: 'ha', clusterId, ask: { kind: 'add', guest } }),
        };
  return [...(guest.haState === 'error' ? [clear] : []), ...(capabilities.editGuests ? [member] : [])];
}

function viewEntries(place: GuestPlace, guest: GuestView): Item[] {
  if (!runs(guest) || !place.capabilities.realMachines) return [];
  const { kind, vmid } = guest;
  const screen: Item = {
    kind: 'item',
    text: 'Open VNC console',
    icon: Monitor,
    run: () => goTo(addressIn(place, vmid)),
  };
  const run = (): void => openGuestConsole({ clusterId: place.id, vmid, name: nameOf(guest) });
  return [...(kind === 'vm' ? [screen] : []), { kind: 'item', text: 'Open guest console', icon: SquareTerminal, run }];
}

function fileEntries(place: GuestPlace, { kind, node, vmid }: GuestView): MenuEntry[] {
  const rest = `nodes/${node}/${kind === 'vm' ? 'qemu-server' : 'lxc'}/${vmid}.conf`;
  const run = (): void => goTo({ screen: 'files', rest, cluster: place.id });
  const file: Item = { kind: 'item', text: 'Show configuration file', icon: FileText, run };
  return [...(place.capabilities.shareFiles ? [file] : []), copyAddressEntry(addressIn(place, vmid))];
}

export function guestEntries(place: GuestPlace, guests: readonly GuestView[]): MenuEntry[] {
  const [first] = guests;
  if (first === undefined) return [];
  const one = guests.length === 1 ? first : null;
  const open = (ask: GuestQuestion): void => useDialogs().open({ kind: 'guests', clusterId: place.id, ask });
  /** No entry when the action fits the state of no guest. */
  const entry = (
    action: Action,
    look: Pick<Item, 'danger' | 'icon' | 'testId' | 'text'>,
    run: (able: readonly GuestView[]) => void,
  ): Item[] => {
    const { able, why } = ableTo(place, guests, action);
    if (able.length === 0 && why === null) return [];
    const note = able.length < guests.length && why === null ? { note: `${able.length} of ${guests.length}` } : {};
    return [{ kind: 'item', ...look, ...note, ...(why !== null && { disabled: true, why }), run: () => run(able) }];
  };
  const power = (action: Power): Item[] => {
    const { icon, text } = POWER[action];
    const look = { icon, text, testId: `guest-${action}`, danger: action === 'stop' };
    return entry(action, look, (able) => switchGuests(place.id, action, able));
  };
  const ofOne = (guest: GuestView): Item[] => [
    ...entry('set', { text: 'Edit options…', icon: Settings2 }, () => open({ kind: 'options', guest })),
    ...entry('clone', { text: 'Clone…', icon: Copy }, () => open({ kind: 'clone', guest })),
    ...(guest.isTemplate
      ? []
      : entry('template', { text: 'Convert to a template…', icon: LayoutTemplate }, () =>
          open({ kind: 'template', guest }),
        )),
  ];
  const schedule: Item = {
    kind: 'item',
    text: 'Schedule backups…',
    icon: CalendarClock,
    ...disabledBecause(whyNotNow('edit-backup-jobs', place.id)),
    run: () => open({ kind: 'backup-job', job: null, vmids: guests.map(({ vmid }) => vmid) }),
  };
  const edits = [
    ...entry('backup', { text: 'Back up…', icon: Archive }, (able) => open({ kind: 'back-up', guests: able })),
    schedule,
    ...(one === null ? [] : ofOne(one)),
  ];
  const migrate = entry('migrate', { text: 'Migrate…', icon: MoveRight, testId: 'guest-move' }, () =>
    open({ kind: 'move', guests, target: null }),
  );
  const destroy = entry('destroy', { text: 'Destroy…', icon: Trash2, danger: true }, (able) =>
    open({ kind: 'destroy', guests: able }),
  );
  const { editGuests } = place.capabilities;
  const groups: MenuEntry[][] = [
    [
      ...(['start', 'resume', 'shutdown', 'reboot'] as const).flatMap(power),
      ...(one === null ? [] : viewEntries(place, one)),
    ],
    [
      ...(place.isHost ? [] : migrate),
      ...(editGuests ? edits : []),
      ...(one === null ? [] : [...haEntries(place, one), ...fileEntries(place, one)]),
    ],
    [...power('stop'), ...(editGuests ? destroy : [])],
  ];
  return [
    { kind: 'label', text: one === null ? count(guests.length, 'guest') : nameOf(one) },
    ...groups
      .filter((group) => group.length > 0)
      .flatMap((group, index): MenuEntry[] => (index === 0 ? group : [{ kind: 'line' }, ...group])),
  ];
}
