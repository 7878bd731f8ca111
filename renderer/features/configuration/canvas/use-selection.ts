/** The parts of the canvas that are selected, and the one whose fields are open. The selection follows the keyboard focus. */
import { computed, nextTick, onDeactivated, ref, shallowRef, watch, type Ref } from 'vue';
import type { DraftRing, RingPart } from './draft-ring.ts';

const findAttribute = (target: EventTarget | null, name: string): string | null =>
  target instanceof Element ? (target.closest(`[${name}]`)?.getAttribute(name) ?? null) : null;

/** The key of the part at an element. A row of the table belongs to its node. */
export const findPartKey = (target: EventTarget | null): string | null =>
  findAttribute(target, 'data-part') ?? findAttribute(target, 'data-row');
export const findFieldName = (target: EventTarget | null): string => findAttribute(target, 'data-field') ?? '';

/** `onPick` is told which part the text should show, and gets null when the focus leaves the diagram. */
export function useSelection(
  stage: Readonly<Ref<HTMLElement | null>>,
  ring: () => DraftRing,
  onPick: (part: RingPart | null) => void,
) {
  /** Null while the focus is elsewhere, and '' while it is in the diagram but on no part. */
  const focused = ref<string | null>(null);
  const opened = shallowRef<{ readonly key: string; readonly field: string; readonly anchor: HTMLElement } | null>(
    null,
  );

  /** The keys of several nodes that are selected together; otherwise empty. */
  const group = shallowRef<readonly string[]>([]);
  const listNodeKeys = (): string[] => ring().nodes.flatMap(({ key, mark }) => (mark === 'removed' ? [] : key));
  // A key is a position in the nodelist, so after a removal it would mean another node.
  watch(
    () =>
      ring()
        .nodes.map(({ key, nodeId }) => `${key} ${nodeId}`)
        .join(),
    () => (group.value = []),
  );

  function findPart(key: string | null): RingPart | null {
    const { links, nodes, quorum, qdevice } = ring();
    return [...nodes, ...links, quorum, qdevice].find((part) => part?.key === key && part.mark !== 'removed') ?? null;
  }

  const findElement = (key: string): HTMLElement | null =>
    stage.value?.querySelector<HTMLElement>(`[data-part="${key}"]`) ?? null;

  /** Without such a part the stage gets the focus, so that the keys of the diagram and undo keep working. */
  function focus(key: string): void {
    const element = findElement(key);
    (element?.querySelector('button') ?? element ?? stage.value)?.focus();
  }

  /** Selects the nodes among these parts, or all nodes. */
  function selectNodes(keys: readonly string[] | 'all', focusKey?: string): void {
    const nodes = listNodeKeys().filter((key) => keys === 'all' || keys.includes(key));
    select(nodes.find((key) => key === focusKey) ?? nodes[0] ?? '');
    group.value = nodes.length > 1 ? nodes : [];
  }

  /** The other nodes that a gesture on this part applies to. */
  const listOthers = (key: string): string[] =>
    group.value.includes(key) ? group.value.filter((other) => other !== key) : [];

  /** A part outside of the group ends it. */
  function select(key: string): void {
    if (!group.value.includes(key)) group.value = [];
    focus(key);
    onPick(findPart(key));
  }

  function open(key: string, field = ''): void {
    const anchor = findElement(key);
    if (anchor === null || findPart(key) === null) return;
    opened.value = { key, field, anchor };
    onPick(findPart(key));
  }

  function close(): void {
    if (opened.value === null) return;
    opened.value = null;
    onPick(null);
  }
  onDeactivated(close);

  /** Closes the fields, and returns the focus to their part. */
  function leave(): void {
    if (opened.value === null) return;
    const { key } = opened.value;
    close();
    void nextTick(() => focus(key));
  }

  // An edit or its undo can remove the part that is open, or the element that has the focus.
  watch(ring, () => {
    if (opened.value !== null && findPart(opened.value.key) === null) leave();
    else if (focused.value !== null) void nextTick(() => document.activeElement === document.body && focus(''));
  });

  const listeners = {
    focusin: ({ target }: FocusEvent) => (focused.value = findPartKey(target) ?? ''),
    focusout({ relatedTarget }: FocusEvent): void {
      if (relatedTarget instanceof Node && stage.value?.contains(relatedTarget) === true) return;
      focused.value = null;
      if (opened.value === null) onPick(null);
    },
  };
  const selected = computed(() => opened.value?.key ?? focused.value);
  return { selected, group, opened, listeners, findPart, listOthers, focus, select, selectNodes, open, close, leave };
}
