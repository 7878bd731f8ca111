/**
 * All keyboard shortcuts of the page. They are handled here, and the overlay that `?` opens is made from the same list. None fires
 * in an editor or a console, which have keys of their own, or while a dialog waits for an answer. In a field only those with Ctrl do.
 */
import { onScopeDispose, shallowRef } from 'vue';

export interface Shortcut {
  /** `Mod+K` is Ctrl+K, on a Mac Cmd+K. `g f` is one key after the other. */
  readonly keys: string;
  readonly text: string;
  readonly group: 'Everywhere' | 'Go to';
  run(): void;
}

export const shortcuts = shallowRef<readonly Shortcut[]>([]);

/** Adds shortcuts as long as the component is shown. Call it in `setup`. */
export function useShortcuts(more: readonly Shortcut[]): void {
  shortcuts.value = [...shortcuts.value, ...more];
  onScopeDispose(() => (shortcuts.value = shortcuts.value.filter((one) => !more.includes(one))));
}

export const isMac = /Mac|iP(hone|ad)/.test(navigator.userAgent);

/** The keys as they are written on the keyboard: `Ctrl`, `K`. */
export const keyCaps = (keys: string): string[] =>
  keys
    .split(/[+ ]/)
    .map((key) => (key === 'Mod' ? (isMac ? '⌘' : 'Ctrl') : key.length === 1 ? key.toUpperCase() : key));

/** The second key of `g f` must follow within this time. */
const SEQUENCE_MS = 1500;
let first: { readonly key: string; readonly atMs: number } | null = null;

window.addEventListener('keydown', (event) => {
  const key = pressed(event);
  if (key === null || event.defaultPrevented || event.repeat || isTaken(key, event.target) || isDialogOpen()) return;
  const before = first !== null && event.timeStamp - first.atMs < SEQUENCE_MS ? first.key : null;
  first = null;
  const found = shortcuts.value.find(({ keys }) => keys === (before === null ? key : `${before} ${key}`));
  if (found !== undefined) {
    event.preventDefault();
    found.run();
  } else if (shortcuts.value.some(({ keys }) => keys.startsWith(`${key} `))) {
    first = { key, atMs: event.timeStamp };
  }
});

/** Null for a modifier alone, and with modifiers that no shortcut has. */
export function pressed({ key, altKey, ctrlKey, metaKey }: KeyboardEvent): string | null {
  if (altKey || ['Shift', 'Control', 'Meta', 'Alt'].includes(key)) return null;
  const mod = isMac ? metaKey : ctrlKey;
  if (isMac ? ctrlKey : metaKey) return null;
  return mod ? `Mod+${key.toUpperCase()}` : key;
}

/** Does the element need this key itself? */
function isTaken(key: string, target: EventTarget | null): boolean {
  if (!(target instanceof HTMLElement)) return false;
  if (target.closest('.monaco-editor, .xterm') !== null) return true;
  if (key.startsWith('Mod+')) return false;
  return (
    target.isContentEditable ||
    target.closest('textarea, select, [role="textbox"]') !== null ||
    (target instanceof HTMLInputElement && !['checkbox', 'radio', 'button', 'range'].includes(target.type))
  );
}

/** All our dialogs are modal. The editor has others, which have no such state. */
export const isDialogOpen = (): boolean => document.querySelector('[role="dialog"][data-state="open"]') !== null;
