/** Says why an action on a guest is disabled: first by the guard, then by the state of the guest. */
import { findGuestAction } from '../../../agent/core/guard/actions.ts';
import type { GuestView } from '../../../electron/host/api.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import { findObstacle, type Action } from './guest-obstacles.ts';

/** The kinds of request that have another name than their action. */
const REQUESTS: Partial<Record<Action, string>> = { shutdown: 'shut-down', migrate: 'move' };

/** `subject`: a disk, or the target of a migration. */
export const whyNot = (place: { readonly id: string }, guest: GuestView, action: Action, subject = ''): string | null =>
  whyNotNow(findGuestAction(REQUESTS[action] ?? action), place.id) ?? findObstacle(guest, action, subject);
