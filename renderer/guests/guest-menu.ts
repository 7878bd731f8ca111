/** The actions for guests, one or several: in the menu of a row, above the list, on the page of a guest, and in the palette. */
import {
  Archive,
  Copy,
  FileText,
  HeartPulse,
  LayoutTemplate,
  Monitor,
  MoveRight,
  Play,
  Power,
  Settings2,
  SquareTerminal,
  Trash2,
  Zap,
} from '@lucide/vue';
import type { GuestView } from '../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import { openGuestConsole } from '../console/consoles.ts';
import { useDrawer } from '../stores/drawer.ts';
import { copyAddressEntry } from '../ui/copy-address.ts';
import { goTo } from '../routing/route.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { useToasts } from '../stores/toasts.ts';
import type { MenuEntry } from '../ui/Menu.vue';
import { count } from '../words/time.ts';
import { nameOf, namesOf, runs } from '../words/guest-facts.ts';
import { addressIn, type GuestPlace } from './place.ts';

export function startGuests(clusterId: string, guests: readonly GuestView[]): Promise<boolean> {
  const vmids = guests.map(({ vmid }) => vmid);
  return useToasts().attempt(`Could not start ${namesOf(guests)}`, async () =>
    useDrawer().follow(await backend.changeGuests(clusterId, { kind: 'start', vmids })),
  );
}

export const canStart = (guest: GuestView): boolean => !runs(guest) && !guest.isTemplate && guest.state !== 'unknown';

function editsOf({ id: clusterId, isHost, writability }: GuestPlace, guest: GuestView): MenuEntry[] {
  const dialogs = useDialogs();
  const isReadOnly = writability === 'read-only';
  const ask = (kind: 'options' | 'clone' | 'template') => (): void =>
    dialogs.open({ kind: 'guests', clusterId, ask: { kind, guest } });
  const addToHa: MenuEntry = {
    kind: 'item',
    text: 'Add to HA…',
    icon: HeartPulse,
    testId: 'guest-keep',
    disabled: isReadOnly || guest.isTemplate,
    run: () => dialogs.open({ kind: 'ha', clusterId, ask: { kind: 'add', guest } }),
  };
  return [
    { kind: 'item', text: 'Change options…', icon: Settings2, disabled: isReadOnly, run: ask('options') },
    ...(isHost ? [] : [addToHa]),
    {
      kind: 'item',
      text: 'Clone…',
      icon: Copy,
      // Only a machine can be copied while it runs.
      disabled: isReadOnly || (guest.kind === 'container' && runs(guest)),
      run: ask('clone'),
    },
    {
      kind: 'item',
      text: 'Convert to a template…',
      icon: LayoutTemplate,
      disabled: isReadOnly || !canStart(guest),
      run: ask('template'),
    },
  ];
}

export function guestEntries(cluster: GuestPlace, guests: readonly GuestView[]): MenuEntry[] {
  const dialogs = useDialogs();
  const [first] = guests;
  if (first === undefined) return [];
  const one = guests.length === 1 ? first : null;
  const [off, on] = [guests.filter(canStart), guests.filter(runs)];
  const isReadOnly = cluster.writability === 'read-only';
  const ask = (kind: 'shut-down' | 'stop' | 'destroy' | 'back-up', some: readonly GuestView[]) => (): void =>
    dialogs.open({ kind: 'guests', clusterId: cluster.id, ask: { kind, guests: some } });
  const toSee: MenuEntry[] =
    one === null
      ? []
      : [
          ...(one.kind === 'vm'
            ? [
                {
                  kind: 'item' as const,
                  text: 'Show its screen',
                  icon: Monitor,
                  disabled: !runs(one),
                  run: () => goTo(addressIn(cluster, one.vmid)),
                },
              ]
            : []),
          {
            kind: 'item',
            text: 'Open its console',
            icon: SquareTerminal,
            disabled: !runs(one),
            run: () => openGuestConsole({ clusterId: cluster.id, vmid: one.vmid, name: nameOf(one) }),
          },
        ];
  const edits: MenuEntry[] = cluster.capabilities.editGuests
    ? [
        { kind: 'item', text: 'Back up…', icon: Archive, disabled: isReadOnly, run: ask('back-up', guests) },
        ...(one === null ? [] : editsOf(cluster, one)),
      ]
    : [];
  const migrate: MenuEntry = {
    kind: 'item',
    text: 'Migrate…',
    icon: MoveRight,
    testId: 'guest-move',
    disabled: cluster.members.length < 2 || isReadOnly,
    run: () => dialogs.open({ kind: 'guests', clusterId: cluster.id, ask: { kind: 'move', guests, target: null } }),
  };
  const file =
    one === null || cluster.isHost
      ? null
      : `nodes/${one.node}/${one.kind === 'vm' ? 'qemu-server' : 'lxc'}/${one.vmid}.conf`;
  return [
    { kind: 'label', text: one === null ? count(guests.length, 'guest') : nameOf(one) },
    {
      kind: 'item',
      text: 'Start',
      icon: Play,
      disabled: off.length === 0 || isReadOnly,
      testId: 'guest-start',
      run: () => void startGuests(cluster.id, off),
    },
    { kind: 'item', text: 'Shut down…', icon: Power, disabled: on.length === 0, run: ask('shut-down', on) },
    ...toSee,
    { kind: 'line' },
    ...(cluster.isHost ? [] : [migrate]),
    ...edits,
    ...(file === null
      ? []
      : [
          {
            kind: 'item' as const,
            text: 'Show its file',
            icon: FileText,
            run: () => goTo({ screen: 'files', rest: file, cluster: cluster.id }),
          },
        ]),
    ...(one === null ? [] : [copyAddressEntry(addressIn(cluster, one.vmid))]),
    { kind: 'line' },
    { kind: 'item', text: 'Stop at once…', icon: Zap, danger: true, disabled: on.length === 0, run: ask('stop', on) },
    ...(cluster.capabilities.editGuests
      ? [
          {
            kind: 'item' as const,
            text: 'Destroy…',
            icon: Trash2,
            danger: true,
            disabled: on.length > 0 || isReadOnly,
            run: ask('destroy', guests),
          },
        ]
      : []),
  ];
}
