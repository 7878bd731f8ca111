/** The actions of the app itself, for the palette and its shortcuts. */
import { CircleQuestionMark, FileUp, Info, Keyboard, Link, LogOut, Plus } from '@lucide/vue';
import { demoEntries } from '../demo/demo-menu.ts';
import { toggleHelp } from '../help/help.ts';
import { copyAddress } from '../ui/copy-address.ts';
import { hasLogin, logOut } from '../shell/log-out.ts';
import { themeEntries } from '../shell/theme-entries.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { chooseLogs } from '../timeline/dropped-logs.ts';
import type { MenuEntry } from '../ui/Menu.vue';
import { showAbout, showShortcuts } from '../routing/overlays.ts';

export const appEntries = (): MenuEntry[] => [
  { kind: 'item', text: 'Add a host…', icon: Plus, run: () => useDialogs().open({ kind: 'add-host' }) },
  ...demoEntries(),
  { kind: 'item', text: 'Explain log files…', icon: FileUp, run: () => chooseLogs(false) },
  { kind: 'item', text: 'Copy address of this page', icon: Link, run: () => copyAddress() },
  { kind: 'item', text: 'Keyboard shortcuts', icon: Keyboard, note: '?', run: showShortcuts },
  { kind: 'item', text: 'Help for this page', icon: CircleQuestionMark, note: 'F1', run: toggleHelp },
  { kind: 'item', text: 'About Ringmaster', icon: Info, run: showAbout },
  ...(hasLogin ? [{ kind: 'item' as const, text: 'Log out', icon: LogOut, run: logOut }] : []),
  ...themeEntries().map((entry) => (entry.kind === 'item' ? { ...entry, text: `Theme: ${entry.text}` } : entry)),
];
