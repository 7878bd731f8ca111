/** What the page asks before it changes high availability: each question has a dialog. */
import type { GuestView } from '../../electron/host/api.ts';

export interface NamedResource {
  /** As orders name it: vm:100, service:nginx. */
  readonly name: string;
  /** As people read it. */
  readonly title: string;
}

export type HaQuestion =
  /** `guest`: null to choose one. */
  | { readonly kind: 'add'; readonly guest: GuestView | null }
  | { readonly kind: 'pause'; readonly guest: null }
  | { readonly kind: 'remove'; readonly about: NamedResource }
  | {
      readonly kind: 'rule';
      readonly about: NamedResource;
      readonly others: readonly { readonly value: string; readonly text: string }[];
      /** Called when the rule is there. */
      readonly done: () => Promise<void>;
    };
