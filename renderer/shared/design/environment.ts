/** Follows the browser: its clock, the media settings of the user, what is in sight, and the colours of the theme. */
import { useIntersectionObserver, useMediaQuery } from '@vueuse/core';
import { computed, onScopeDispose, ref, watch, type ComputedRef, type Ref } from 'vue';

/** The side bar shows icons without labels. The same width as in Sidebar.vue. */
export const narrow = useMediaQuery('(max-width: 1150px)');
/** A graph of its full height would leave too little of the window for the rest of its page. */
export const low = useMediaQuery('(max-height: 760px)');

/** Nobody can see the page: its window is minimised or covered, or another tab is in front. */
export const isHidden = ref(document.hidden);
document.addEventListener('visibilitychange', () => (isHidden.value = document.hidden));

const now = ref(Date.now());
let users = 0;
let timer: ReturnType<typeof setInterval> | undefined;

function windClock(): void {
  clearInterval(timer);
  now.value = Date.now();
  if (users > 0 && !isHidden.value) timer = setInterval(() => (now.value = Date.now()), 1000);
}
watch(isHidden, windClock);

/** Milliseconds since 1970, updated every second while any component uses it and the page can be seen. */
export function useNow(): Ref<number> {
  users += 1;
  if (users === 1) windClock();
  onScopeDispose(() => {
    users -= 1;
    if (users === 0) windClock();
  });
  return now;
}

/** Lets the browser compute a colour of tokens.css, because neither a canvas nor xterm parses `light-dark()`. */
export function tokenColour(token: string): string {
  const probe = document.createElement('span');
  probe.hidden = true;
  probe.style.color = `var(--${token})`;
  document.body.append(probe);
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}

/** Tells whether an element can be seen: it is in the visible part of a window that is not hidden. */
export function useInSight(element: Readonly<Ref<HTMLElement | null>>): ComputedRef<boolean> {
  const isInView = ref(false);
  useIntersectionObserver(element, (entries) => (isInView.value = entries.at(-1)?.isIntersecting === true));
  return computed(() => isInView.value && !isHidden.value);
}

const LOOK_EVERY_MS = 4000;

/** Polls what announces no changes. `look` is called while the window is visible, and again only after it has ended. */
export function useRegularLook(look: () => Promise<void>): void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let ended = false;
  const again = (): void => {
    timer = setTimeout(async () => {
      if (document.visibilityState === 'visible') await look();
      if (!ended) again();
    }, LOOK_EVERY_MS);
  };
  again();
  onScopeDispose(() => {
    ended = true;
    clearTimeout(timer);
  });
}
