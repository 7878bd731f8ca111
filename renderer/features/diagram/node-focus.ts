/** Keyboard use of a list of nodes: Tab reaches one of them, and the arrow keys move between them. */
import { computed, ref } from 'vue';
import type { NodeState } from './parts.ts';

const STEPS: Readonly<Record<string, number>> = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 };

/** Bind `listeners` to an element around the nodes, each of which is a button in an element with `data-part`. */
export function useNodeFocus(nodes: () => readonly NodeState[]) {
  const focusedKey = ref('');
  const tabStop = computed(() => (nodes().find(({ key }) => key === focusedKey.value) ?? nodes()[0])?.key);
  const findKey = ({ target }: Event): string =>
    (target instanceof Element ? target.closest('[data-part]')?.getAttribute('data-part') : null) ?? '';

  function keydown(event: KeyboardEvent): void {
    const { key, altKey, ctrlKey, metaKey, currentTarget } = event;
    const all = nodes();
    const place = all.findIndex((candidate) => candidate.key === findKey(event));
    if (altKey || ctrlKey || metaKey || place < 0 || !(currentTarget instanceof Element)) return;
    const step = key === 'Home' ? -place : key === 'End' ? -place - 1 : STEPS[key];
    if (step === undefined) return;
    const next = all.at((place + step) % all.length);
    currentTarget.querySelector<HTMLElement>(`[data-part="${next?.key}"] button`)?.focus();
    event.preventDefault();
  }

  return { tabStop, listeners: { keydown, focusin: (event: FocusEvent) => (focusedKey.value = findKey(event)) } };
}
