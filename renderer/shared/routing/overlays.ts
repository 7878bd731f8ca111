/** Says what is open over or beside the screen: the palette, the list of shortcuts, About, and the help. */
import { ref, shallowRef, watch } from 'vue';

/** `query`: what is in its field at first. */
export const overlay = shallowRef<
  { readonly kind: 'palette'; readonly query: string } | { readonly kind: 'shortcuts' | 'about' } | null
>(null);

export const openPalette = (query = ''): void => void (overlay.value = { kind: 'palette', query });
export const showShortcuts = (): void => void (overlay.value = { kind: 'shortcuts' });
export const showAbout = (): void => void (overlay.value = { kind: 'about' });

const OPEN = 'ringmaster.help';

/** It stays so at the next start. */
export const helpOpen = ref(localStorage.getItem(OPEN) === 'yes');
watch(helpOpen, (open) => (open ? localStorage.setItem(OPEN, 'yes') : localStorage.removeItem(OPEN)));

/** The page and section at which the whole manual is open. A null page stands for its contents. */
export const manualAt = shallowRef<{ readonly page: string | null; readonly anchor: string } | null>(null);

export function showManualAt(page: string | null, anchor = ''): void {
  helpOpen.value = true;
  manualAt.value = { page, anchor };
}

export const showManual = (): void => showManualAt(null);

/** `fault` is an id of the catalogue of faults. */
export const explainFinding = (fault: string): void => showManualAt('findings.md', fault);

/** Set until the help has put the cursor into its search field. A help that is still open from the last start leaves the focus alone. */
export const helpWantsFocus = ref(false);

export function toggleHelp(): void {
  helpOpen.value = !helpOpen.value;
  helpWantsFocus.value = helpOpen.value;
}
