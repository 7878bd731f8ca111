/** The views inside pages, and the buttons of pages that no menu has. */
import {
  ArchiveRestore,
  BookOpen,
  Cable,
  CalendarClock,
  Camera,
  ChartLine,
  Cpu,
  Download,
  FilePlus,
  FolderPlus,
  FileSearch,
  HeartPulse,
  History,
  Pause,
  Plus,
  Send,
  ShieldAlert,
  Stethoscope,
  Upload,
  Wrench,
} from '@lucide/vue';
import { lowerFirst } from '../../../agent/core/typography.ts';
import type { Component } from 'vue';
import type { ClusterView, GuestView } from '../../../electron/host/api.ts';
import type { Action } from '../guests/guest-obstacles.ts';
import { whyNot } from '../guests/why-not.ts';
import { showManual } from '../../shared/routing/overlays.ts';
import { LOCAL_FILE } from '../configuration/local-file.ts';
import { askPage, goTo, type PageAction, type Screen } from '../../shared/routing/route.ts';
import { SCREEN_LABELS } from '../../shared/routing/screens.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { offerRepair, offerSideChoice } from '../../shared/stores/repair-offer.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { disabledBecause, procedureEntries, type MenuItem } from '../../shared/ui/guarded-entry.ts';
import { disarmWords } from '../../shared/words/disarm-words.ts';
import type { Action as GuardedAction } from '../../../agent/core/guard/actions.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';

interface Part {
  readonly text: string;
  readonly icon: Component;
  /** The page that has it. */
  readonly detail: string;
  run(): void;
}

export function partsOfPages(cluster: ClusterView | null): Part[] {
  const manual = { text: 'Manual', icon: BookOpen, detail: 'Help', run: showManual };
  const part = (text: string, icon: Component, screen: Screen, rest = '', query = {}): Part => ({
    text,
    icon,
    detail: SCREEN_LABELS[screen].text,
    run: () => goTo({ screen, rest, query }),
  });
  const file = part('Edit a corosync.conf without a cluster', FileSearch, 'configuration', LOCAL_FILE);
  if (cluster === null || !cluster.capabilities.isLive) return [file, manual];
  return [
    ...(cluster.capabilities.realMachines ? [part('High availability', HeartPulse, 'guests', 'ha')] : []),
    ...(cluster.capabilities.editGuests ? [part('Backup jobs', CalendarClock, 'guests', 'backups')] : []),
    { ...part('Health check', Stethoscope, 'topology'), run: () => askPage('topology', 'check-up') },
    part('Link history', ChartLine, 'network'),
    part('History of corosync.conf', History, 'configuration', '', { history: 'yes' }),
    file,
    ...(cluster.capabilities.shareFiles
      ? [{ ...part('File history and deleted files', History, 'files'), run: () => askPage('files', 'file-history') }]
      : []),
    manual,
  ];
}

/** The buttons on the page of a guest that its menu does not have. */
export function actionsOfGuestPage(cluster: ClusterView, guest: GuestView): MenuEntry[] {
  if (!cluster.capabilities.editGuests) return [];
  const item = (action: Action, text: string, icon: Component, run: () => void): MenuEntry => {
    const why = whyNot(cluster, guest, action);
    return { kind: 'item', text, icon, run, ...(why !== null && { disabled: true, why }) };
  };
  const ask = (kind: 'resources' | 'snapshot') => (): void =>
    useDialogs().open({ kind: 'guests', clusterId: cluster.id, ask: { kind, guest } });
  const onItsPage = (action: PageAction) => (): void => askPage('guests', action, `${guest.vmid}`);
  return [
    item('set', 'Edit CPU and memory…', Cpu, ask('resources')),
    item('hardware', 'Add a disk…', Plus, onItsPage('add-disk')),
    item('hardware', 'Add a network interface…', Plus, onItsPage('add-card')),
    ...(guest.kind === 'vm' && !guest.isTemplate
      ? [item('snapshot', 'Take a snapshot…', Camera, ask('snapshot'))]
      : []),
  ];
}

/** `hasEdit`: corosync.conf has an edit that is not applied. */
export function actionsOfPages(cluster: ClusterView, hasEdit: boolean): MenuEntry[] {
  const { capabilities, id: clusterId, members, reportedBy } = cluster;
  const dialogs = useDialogs();
  const item = (action: GuardedAction, text: string, icon: Component, run: () => void): MenuItem => ({
    kind: 'item',
    text,
    icon,
    run,
    ...disabledBecause(whyNotNow(action, clusterId)),
  });
  const repair = offerRepair(cluster);
  const split = offerSideChoice(cluster);
  const repairs = [
    ...(repair === null ? [] : [{ ...repair, text: `Repair the cluster: ${lowerFirst(repair.text)}` }]),
    ...(split === null ? [] : [{ ...split, text: 'Repair a split brain…' }]),
  ].map(({ run, text }): MenuItem => ({ kind: 'item', text, icon: Wrench, run }));
  if (!capabilities.isLive) return repairs;
  const on = (screen: Screen, action: PageAction) => (): void => askPage(screen, action);
  const guests = (kind: 'create' | 'restore') => (): void => dialogs.open({ kind: 'guests', clusterId, ask: { kind } });
  const ha = (kind: 'add' | 'fencing' | 'pause') => (): void => {
    // The page shows the result.
    goTo({ screen: 'guests', rest: 'ha' });
    dialogs.open({ kind: 'ha', clusterId, ask: { kind, guest: null } });
  };
  const when = (isThere: boolean, ...entries: MenuEntry[]): MenuEntry[] => (isThere ? entries : []);
  return [
    ...procedureEntries(
      cluster,
      'guestEditing',
      item('edit-guests', 'Create a guest…', Plus, guests('create')),
      item('edit-guests', 'Restore a backup…', ArchiveRestore, guests('restore')),
    ),
    ...procedureEntries(
      cluster,
      'backupJobs',
      item('edit-backup-jobs', 'Add a backup job…', CalendarClock, () =>
        dialogs.open({ kind: 'guests', clusterId, ask: { kind: 'backup-job', job: null } }),
      ),
    ),
    ...procedureEntries(cluster, 'haSetup', item('set-up-ha', 'Add a guest to HA…', HeartPulse, ha('add'))),
    ...procedureEntries(cluster, 'fencing', item('set-up-fencing', 'Set up fencing…', ShieldAlert, ha('fencing'))),
    ...procedureEntries(
      cluster,
      'bridges',
      item('create-bridge', 'Create the bridge vmbr0…', Cable, () => dialogs.open({ kind: 'bridge', clusterId })),
    ),
    ...procedureEntries(cluster, 'haControl', item('disarm-ha', disarmWords(cluster).command, Pause, ha('pause'))),
    ...procedureEntries(
      cluster,
      'storageEditing',
      item('edit-storage', 'Add storage…', Plus, on('storage', 'add-storage')),
      ...(capabilities.realMachines
        ? [item('write-storage', 'Add an image…', Download, on('storage', 'add-image'))]
        : []),
    ),
    ...procedureEntries(
      cluster,
      'files',
      item('edit-files', 'New file…', FilePlus, on('files', 'new-file')),
      item('edit-files', 'New folder…', FolderPlus, on('files', 'new-folder')),
      item('edit-files', 'Upload files…', Upload, on('files', 'upload')),
    ),
    {
      ...disabledBecause(hasEdit ? null : 'No changes to apply.'),
      ...item('apply-conf', 'Apply changes to corosync.conf…', Send, on('configuration', 'apply')),
    },
    ...repairs,
    ...when(
      members.some(({ hostId }) => hostId === null),
      {
        kind: 'item',
        text: 'Add the other nodes as hosts…',
        icon: Plus,
        disabled: reportedBy === null,
        run: () => dialogs.open({ kind: 'other-nodes', clusterId }),
      },
    ),
  ];
}
