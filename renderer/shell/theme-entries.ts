/** The menu of themes, also found by the palette. */
import { Monitor, Moon, Sun } from '@lucide/vue';
import { useTheme } from '../stores/theme.ts';
import type { MenuEntry } from '../ui/Menu.vue';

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
