/** The room for which the diagram is laid out. A banner above or below the stage does not change it, so the cards stay where they are. */
import { useResizeObserver } from '@vueuse/core';
import { shallowRef, type Ref } from 'vue';
import type { Size } from '../../../agent/core/conf/diagram/network-layout.ts';

/** With more height than this gained, the cards may show more. */
const MAX_UNUSED = 160;

/** `headroom` stays free at the top for an alarm. `needed` is the height of the present layout, without the space above it. */
export function useStageRoom(stage: Readonly<Ref<HTMLElement | null>>, headroom: number, needed: () => number) {
  const size = shallowRef<Size>({ width: 0, height: 0 });
  /** The present height of the stage, and the distance from its top to that of the room. */
  const view = shallowRef({ height: 0, top: 0 });
  /** The rooms so far, by the width of the stage and the height of the window. `top` is measured in the window. */
  const rooms = new Map<string, { readonly top: number; readonly size: Size }>();
  useResizeObserver(stage, ([entry]) => {
    // A hidden pane has no size, and keeps its layout.
    if (entry === undefined || entry.contentRect.width === 0) return;
    const { height, width } = entry.contentRect;
    const { top } = entry.target.getBoundingClientRect();
    const key = `${width} ${innerHeight}`;
    const known = rooms.get(key);
    const isKept =
      known !== undefined &&
      height >= (known.size === size.value ? Math.min(needed(), known.size.height) : known.size.height - headroom) &&
      height <= known.size.height + headroom + MAX_UNUSED;
    const room = isKept ? known : { top: top + headroom, size: { width, height: height - headroom } };
    rooms.set(key, room);
    size.value = room.size;
    view.value = { height, top: room.top - top };
  });
  return { size, view };
}
