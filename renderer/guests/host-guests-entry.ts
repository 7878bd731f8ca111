/** The entry for its guests in the menu of a host. */
import { MonitorPlay } from '@lucide/vue';
import type { HostView } from '../../electron/host/api.ts';
import { goTo } from '../routing/route.ts';
import type { MenuEntry } from '../ui/Menu.vue';
import { addressIn, mayHaveOwnGuests, placeOfHost } from './place.ts';

/** Empty for a node of a cluster. */
export function hostGuestsEntries(host: HostView): MenuEntry[] {
  if (!mayHaveOwnGuests(host)) return [];
  const run = (): void => goTo(addressIn(placeOfHost(host), null));
  return [{ kind: 'item', text: 'Show its guests', icon: MonitorPlay, testId: 'show-host-guests', run }];
}
