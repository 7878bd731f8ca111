/** Messages between `npm run dev` and its back end process. `page` numbers the connections of browser tabs. */

export type ToBackend =
  | { readonly kind: 'open' | 'close'; readonly page: number }
  | { readonly kind: 'line'; readonly page: number; readonly line: string };

export type FromBackend =
  | { readonly kind: 'ready' }
  | { readonly kind: 'line'; readonly page: number; readonly line: string };
