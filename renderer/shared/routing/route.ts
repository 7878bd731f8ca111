/** The present address: the URL's fragment. */
import { computed, shallowRef, watch } from 'vue';
import { showAbout } from './overlays.ts';
import { isTemporary, SCREENS, fragmentOf, parseAddress, type Address, type Screen } from './address.ts';

export type { Screen } from './address.ts';

/** Opened when the page starts without a fragment. */
const LAST = 'ringmaster.address';

const start = window.location.hash === '' ? (localStorage.getItem(LAST) ?? '') : window.location.hash;
const here = shallowRef<Address>(parseAddress(start));
/** The last address on each screen, so that one comes back to what one left. */
const left = shallowRef<Readonly<Partial<Record<Screen, Address>>>>({});
show(here.value);
window.addEventListener('hashchange', () => {
  // The native menu opens About by this link (electron/main.ts), and the screen behind it stays.
  const isAbout = window.location.hash === '#ringmaster://about';
  if (isAbout) showAbout();
  show(isAbout ? here.value : parseAddress(window.location.hash));
});

function show(address: Address): void {
  const fragment = fragmentOf(address);
  // Also turns a link from the desktop shell into the usual form.
  if (fragment !== window.location.hash) window.history.replaceState(null, '', fragment);
  // The demo is gone at the next start.
  if (!isTemporary(address.cluster ?? '')) localStorage.setItem(LAST, fragment);
  here.value = address;
  left.value = { ...left.value, [address.screen]: address };
}

export const route = computed(() => here.value);

/** An address in which the cluster is the present one unless given. */
export type Target = Pick<Address, 'screen' | 'rest'> & Partial<Address>;

const complete = (to: Target): Address => ({ cluster: here.value.cluster, query: {}, ...to });

/** Opens an address; `replace` replaces the present entry in the browser's history. */
export function goTo(to: Target, replace = false): void {
  // The user has just followed a link, and `hashchange` comes in a moment: replacing the new entry would undo that.
  if (replace && window.location.hash !== fragmentOf(here.value)) return;
  const address = complete(to);
  const fragment = fragmentOf(address);
  if (fragment === window.location.hash) return;
  if (!replace) window.history.pushState(null, '', fragment);
  show(address);
}

/** The dialogs that belong to a page, and that the palette opens. */
export type PageAction =
  | 'add-card'
  | 'add-disk'
  | 'add-image'
  | 'add-storage'
  | 'apply'
  | 'check-up'
  | 'file-history'
  | 'load-set-aside'
  | 'new-file'
  | 'new-folder'
  | 'review-set-aside'
  | 'upload';

/** A page that is not ready within so many milliseconds must not open a dialog long after the request. */
const ASKED_FOR_MS = 15_000;
const asked = shallowRef<{
  readonly rest: string;
  readonly screen: Screen;
  readonly action: PageAction;
  readonly atMs: number;
} | null>(null);
watch(here, ({ rest, screen }) => {
  if (screen !== asked.value?.screen || !['', rest].includes(asked.value.rest)) asked.value = null;
});

/** Opens a page, and has it do what one of its buttons does. */
export function askPage(screen: Screen, action: PageAction, rest = ''): void {
  goTo({ screen, rest });
  asked.value = { screen, rest, action, atMs: Date.now() };
}

/** Answers `askPage` as soon as the component is there and ready. Call it in `setup`. */
export function onAsked(action: PageAction, run: () => unknown, isReady = (): boolean => true): void {
  watch(
    () => (asked.value?.action === action && isReady() ? asked.value : null),
    (request) => {
      if (request === null) return;
      asked.value = null;
      if (Date.now() - request.atMs < ASKED_FOR_MS) run();
    },
    { immediate: true, flush: 'post' },
  );
}

/** Links to the screens as they were left. The link to the present screen leads to its beginning. */
export const screenLinks = computed(
  () =>
    Object.fromEntries(
      SCREENS.map((screen) => {
        const last = screen === here.value.screen ? undefined : left.value[screen];
        const same = last?.cluster === here.value.cluster ? last : undefined;
        return [screen, fragmentOf(same ?? complete({ screen, rest: '' }))];
      }),
    ) as Record<Screen, string>,
);
