/** The page asks these questions before it changes guests. Each has a dialog. */
import type { GuestView } from '../../electron/host/api.ts';

export type GuestQuestion =
  | { readonly kind: 'shut-down' | 'stop' | 'destroy' | 'back-up'; readonly guests: readonly GuestView[] }
  /** `target`: the name of the node that is proposed. */
  | { readonly kind: 'move'; readonly guests: readonly GuestView[]; readonly target: string | null }
  | { readonly kind: 'options'; readonly guest: GuestView }
  | { readonly kind: 'create' }
  | { readonly kind: 'restore' };
