/** Drags free hosts onto the ring, with any pointer device. For the keyboard there is the "Join…" button. */
import { onBeforeUnmount, shallowRef, type Ref, type ShallowRef } from 'vue';

interface HostDrag {
  readonly ids: readonly string[];
  readonly name: string;
  /** Position of the pointer in the window. */
  readonly x: number;
  readonly y: number;
  /** It is over the ring, so releasing it drops it there. */
  readonly over: boolean;
}

/** A press becomes a drag when the pointer has moved this far, in CSS pixels. */
const THRESHOLD = 5;

/** `target` is the element to drop on; `onDrop` gets what was dragged: ids of hosts, or of nodes. */
export function useHostDrag(
  target: Readonly<Ref<HTMLElement | null>>,
  onDrop: (ids: readonly string[], at: Pick<HostDrag, 'x' | 'y'>) => void,
): {
  drag: ShallowRef<HostDrag | null>;
  press: (event: PointerEvent, ids: readonly string[], name: string) => void;
} {
  const drag = shallowRef<HostDrag | null>(null);
  let end: () => void = () => undefined;

  function press(event: PointerEvent, ids: readonly string[], name: string): void {
    if (event.button !== 0 || !event.isPrimary) return;
    end();
    const { pointerId, clientX: startX, clientY: startY } = event;

    const move = (moved: PointerEvent): void => {
      if (moved.pointerId !== pointerId) return;
      const { clientX: x, clientY: y } = moved;
      if (drag.value === null && Math.hypot(x - startX, y - startY) < THRESHOLD) return;
      drag.value = { ids, name, x, y, over: isOver(target.value, x, y) };
    };
    const up = (lifted: PointerEvent): void => {
      if (lifted.pointerId !== pointerId) return;
      const dropped = drag.value !== null && isOver(target.value, lifted.clientX, lifted.clientY);
      end();
      if (dropped) onDrop(ids, { x: lifted.clientX, y: lifted.clientY });
    };
    const cancel = (): void => end();
    const key = (pressed: KeyboardEvent): void => {
      if (pressed.key === 'Escape') end();
    };
    const listening = new AbortController();
    const options = { signal: listening.signal };
    end = () => {
      drag.value = null;
      listening.abort();
    };
    window.addEventListener('pointermove', move, options);
    window.addEventListener('pointerup', up, options);
    window.addEventListener('pointercancel', cancel, options);
    window.addEventListener('keydown', key, options);
  }

  onBeforeUnmount(() => end());
  return { drag, press };
}

function isOver(element: HTMLElement | null, x: number, y: number): boolean {
  if (element === null) return false;
  const { left, right, top, bottom } = element.getBoundingClientRect();
  return x >= left && x <= right && y >= top && y <= bottom;
}
