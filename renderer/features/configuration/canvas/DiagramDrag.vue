<script setup lang="ts">
import { computed, shallowRef, toRef, watch } from 'vue';
import { useHostDrag } from '../../../shared/ui/drag-host.ts';
import DragLabel from '../../../shared/ui/DragLabel.vue';
import { steady } from '../../../shared/ui/steady.ts';
import { describeDrop, type Gesture, type GestureContext } from './gestures.ts';

/**
 * Drags a cable from a node to a link, the QDevice into the diagram, or a frame around nodes. Only this component follows the pointer, so
 * the diagram is not rendered during a drag.
 */
const props = defineProps<{ stage: HTMLElement | null; context: GestureContext }>();
const emit = defineEmits<{ drop: [gesture: Gesture]; frame: [keys: string[]] }>();

/** The cable starts here. Null while the QDevice is dragged. */
const start = shallowRef<{
  readonly part: string;
  readonly others: string[];
  readonly x: number;
  readonly y: number;
} | null>(null);
/** The bar or the stage under the pointer. It keeps its last value when the button is released. */
const target = shallowRef<Element | null>(null);
const { drag, press } = useHostDrag(toRef(props, 'stage'), () => {
  if (gesture.value !== null) emit('drop', gesture.value);
});

/** A bar is thin, so a drop this close to it counts. */
const REACH = 8;
let bars: readonly { readonly element: Element; readonly box: DOMRect }[] = [];

function findTarget(x: number, y: number, isOver: boolean): Element | null {
  if (start.value === null || !isOver) return isOver ? props.stage : null;
  const distanceTo = ({ bottom, left, right, top }: DOMRect): number =>
    Math.max(left - x, x - right, top - y, y - bottom);
  const [nearest] = bars.toSorted((a, b) => distanceTo(a.box) - distanceTo(b.box));
  return nearest !== undefined && distanceTo(nearest.box) <= REACH ? nearest.element : null;
}

watch(drag, (now) => now !== null && (target.value = findTarget(now.x, now.y, now.over)), { flush: 'sync' });

const gesture = steady((): Gesture | null => {
  if (target.value === null) return null;
  if (start.value === null) return { kind: 'add-qdevice' };
  const link = target.value.getAttribute('data-link');
  return {
    kind: 'connect',
    part: start.value.part,
    others: start.value.others,
    link: link === null ? null : Number(link),
  };
});
const isDragging = computed(() => drag.value !== null);
const preview = computed(() =>
  !isDragging.value || gesture.value === null || target.value === null
    ? null
    : { text: describeDrop(gesture.value, props.context), box: target.value.getBoundingClientRect() },
);

function pressNode(event: PointerEvent, part: string, others: string[]): void {
  const elements = props.stage?.querySelectorAll('[data-link], [data-new-link]') ?? [];
  bars = [...elements].map((element) => ({ element, box: element.getBoundingClientRect() }));
  start.value = { part, others, x: event.clientX, y: event.clientY };
  target.value = null;
  press(event, [part], 'Drop on a link to connect');
}

function pressQDevice(event: PointerEvent): void {
  start.value = null;
  target.value = null;
  press(event, [], 'QDevice');
}

const corner = shallowRef({ x: 0, y: 0 });
const framing = useHostDrag(shallowRef(document.body), () => {
  const { bottom, left, right, top } = lastFrame;
  const keys = [...(props.stage?.querySelectorAll('[data-part]') ?? [])].flatMap((element) => {
    const box = element.getBoundingClientRect();
    const isTouched = box.left < right && box.right > left && box.top < bottom && box.bottom > top;
    return isTouched ? (element.getAttribute('data-part') ?? []) : [];
  });
  emit('frame', keys);
});
let lastFrame = new DOMRect();
const frame = computed(() => {
  const { x, y } = corner.value;
  const end = framing.drag.value;
  return end && new DOMRect(Math.min(x, end.x), Math.min(y, end.y), Math.abs(end.x - x), Math.abs(end.y - y));
});
watch(frame, (now) => (lastFrame = now ?? lastFrame), { flush: 'sync' });

function pressBackground(event: PointerEvent): void {
  corner.value = { x: event.clientX, y: event.clientY };
  framing.press(event, [], '');
}
defineExpose({ pressNode, pressQDevice, pressBackground, isDragging });

const styleOf = ({ height, width, x, y }: DOMRect) => ({
  left: `${x}px`,
  top: `${y}px`,
  width: `${width}px`,
  height: `${height}px`,
});

/** The cable is a rotated bar, which the compositor moves without a repaint. */
const cable = computed(() => {
  if (start.value === null || drag.value === null) return null;
  const { x, y } = start.value;
  const dx = drag.value.x - x;
  const dy = drag.value.y - y;
  return `translate(${x}px, ${y}px) rotate(${Math.atan2(dy, dx)}rad) scaleX(${Math.hypot(dx, dy) / 100})`;
});
</script>

<template>
  <Teleport v-if="frame !== null" to="body"><div class="target frame" :style="styleOf(frame)"></div></Teleport>
  <!-- Outside of the canvas, the page says what a drop of the node does. -->
  <Teleport v-if="drag !== null && (drag.over || start === null)" to="body">
    <div v-if="preview !== null" class="target" :style="styleOf(preview.box)"></div>
    <div v-if="cable !== null" class="cable" :style="{ transform: cable }"></div>
    <DragLabel :drag="{ ...drag, name: preview?.text ?? drag.name }" data-testid="drag-label" />
  </Teleport>
</template>

<style scoped>
.target,
.cable {
  position: fixed;
  z-index: 29;
  pointer-events: none;
}

.target {
  border: 2px solid var(--accent);
  border-radius: 12px;
  background: color-mix(in oklab, var(--accent) 10%, transparent);
}

.frame {
  border-width: 1px;
  border-radius: 2px;
}

.cable {
  top: -1px;
  left: 0;
  width: 100px;
  height: 2px;
  background: var(--accent);
  transform-origin: left;
  will-change: transform;
}
</style>
