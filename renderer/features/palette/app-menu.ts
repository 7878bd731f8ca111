/** The actions of the app itself, for the palette and its shortcuts. */
import {
  Camera,
  CircleQuestionMark,
  ClipboardPaste,
  FileUp,
  Import,
  Info,
  Keyboard,
  Link,
  LogOut,
  Monitor,
  Moon,
  Plus,
  Sun,
} from '@lucide/vue';
import { hasLogin, logOut } from '../../shared/connection/transport.ts';
import { demoEntries } from '../demo/demo-menu.ts';
import { copyAddress } from '../../shared/ui/copy-address.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { chooseFiles, pasting } from '../../shared/stores/intake.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { showAbout, showShortcuts, toggleHelp } from '../../shared/routing/overlays.ts';
import { useTheme } from '../../shared/stores/theme.ts';

/** The menu of themes, also found by the palette. */
export function themeEntries(): MenuEntry[] {
  const theme = useTheme();
  const choices = [
    { choice: 'system', text: 'System', icon: Monitor },
    { choice: 'light', text: 'Light', icon: Sun },
    { choice: 'dark', text: 'Dark', icon: Moon },
  ] as const;
  return choices.map(({ choice, text, icon }) => ({
    kind: 'item',
    text,
    icon,
    chosen: theme.choice === choice,
    run: () => theme.choose(choice),
  }));
}

export const appEntries = (): MenuEntry[] => [
  { kind: 'item', text: 'Add a host…', icon: Plus, run: () => useDialogs().open({ kind: 'add-host' }) },
  {
    kind: 'item',
    text: 'Import hosts from ~/.ssh/config…',
    icon: Import,
    run: () => useDialogs().open({ kind: 'import-hosts' }),
  },
  {
    kind: 'item',
    text: 'Open a file, report or capture without access…',
    icon: Camera,
    run: () => useDialogs().open({ kind: 'capture' }),
  },
  {
    kind: 'item',
    text: 'Review pasted status output…',
    icon: ClipboardPaste,
    run: () => (pasting.value = { wanted: 'capture' }),
  },
  ...demoEntries(),
  { kind: 'item', text: 'Analyze log files…', icon: FileUp, run: () => chooseFiles({ wanted: 'logs' }) },
  { kind: 'item', text: 'Analyze pasted log…', icon: ClipboardPaste, run: () => (pasting.value = { wanted: 'logs' }) },
  { kind: 'item', text: 'Copy link to this page', icon: Link, run: () => copyAddress() },
  { kind: 'item', text: 'Keyboard shortcuts', icon: Keyboard, note: '?', run: showShortcuts },
  { kind: 'item', text: 'Help for this page', icon: CircleQuestionMark, note: 'F1', run: toggleHelp },
  { kind: 'item', text: 'About Ringmaster', icon: Info, run: showAbout },
  ...(hasLogin ? [{ kind: 'item' as const, text: 'Log out', icon: LogOut, run: logOut }] : []),
  ...themeEntries().map((entry) => (entry.kind === 'item' ? { ...entry, text: `Theme: ${entry.text}` } : entry)),
];
