/** Whether the palette, the list of shortcuts or About is open. */
import { shallowRef } from 'vue';

/** `query`: what is in its field at first. */
export const overlay = shallowRef<
  { readonly kind: 'palette'; readonly query: string } | { readonly kind: 'shortcuts' | 'about' } | null
>(null);

export const openPalette = (query = ''): void => void (overlay.value = { kind: 'palette', query });
export const showShortcuts = (): void => void (overlay.value = { kind: 'shortcuts' });
export const showAbout = (): void => void (overlay.value = { kind: 'about' });
