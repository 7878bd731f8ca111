/** The service `guests` of a node exists from its first guest on (build/units/ringmaster-guests.service). */
import type { Node } from '../../node/node.ts';

/** Starts the service now and at each boot, unless it runs. Called before a node gets a guest. */
export const ensureGuestService = ({ services }: Pick<Node, 'services'>): Promise<void> => services.start('guests');
