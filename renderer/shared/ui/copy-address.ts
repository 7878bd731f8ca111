/** Copies the address of something in the app, for a colleague or a note. */
import { Link } from '@lucide/vue';
import { useDrawer } from '../stores/drawer.ts';
import { useFleet } from '../stores/fleet.ts';
import { useToasts } from '../stores/toasts.ts';
import type { MenuEntry } from './Menu.vue';
import { fragmentOf, linkOf } from '../routing/address.ts';
import { route, type Target } from '../routing/route.ts';

/** Without a target, the address of what is shown now, with the operation beside it. */
export function copyAddress(target: Target | null = null): void {
  const toasts = useToasts();
  const cluster = useFleet().cluster?.id ?? null;
  const { isOpen, shown } = useDrawer();
  const query = { ...route.value.query, ...(isOpen && shown !== null && { operation: shown }) };
  const address = { query: {}, cluster, ...(target ?? { ...route.value, cluster, query }) };
  const isDesktop = window.ringmaster !== undefined;
  const text = isDesktop ? linkOf(address) : new URL(fragmentOf(address), window.location.href).href;
  void toasts.attempt('Could not copy the link', async () => {
    await navigator.clipboard.writeText(text);
    toasts.show('good', 'Link copied', text);
  });
}

/** The entry in the menu of a thing that has a page. */
export const copyAddressEntry = (target: Target): MenuEntry => ({
  kind: 'item',
  text: 'Copy link to its page',
  icon: Link,
  run: () => copyAddress(target),
});
