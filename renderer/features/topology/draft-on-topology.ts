/** Connects the canvas of Topology, and the text that opens beside it, to the draft of the cluster. */
import { computed, defineAsyncComponent, ref, useTemplateRef, watch } from 'vue';
import { partsAt, type RingPart } from '../configuration/canvas/draft-ring.ts';
import { useClusterDraft } from '../configuration/cluster-draft.ts';
import { useDraftAnalysis } from '../configuration/draft-analysis.ts';
import { useConfEditor } from '../configuration/store.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { steady } from '../../shared/ui/steady.ts';
import { whatIf } from './what-if.ts';

/** The text editor is the largest part of the page, so it is loaded on request. */
export const EditorPane = defineAsyncComponent(() => import('../../shared/editor/EditorPane.vue'));

/** The template has the refs `diagram` and `editor`. */
export function useTopologyDraft() {
  const fleet = useFleet();
  const store = useConfEditor();
  const draft = useClusterDraft();
  const diagram = useTemplateRef<{ readonly canvas: { focus(): void } | null }>('diagram');
  const editor = useTemplateRef<{
    focus(): void;
    reveal(line: number, column: number): void;
    select(from: number, to: number): void;
  }>('editor');
  const { canvas } = useDraftAnalysis({
    text: () => draft.text,
    origin: () => draft.against,
    facts: () => draft.facts,
    review: () => draft.review,
    cluster: () => fleet.cluster,
    hostFacts: () => draft.machines,
  });
  const whyLocked = computed(() => {
    if (draft.opened !== null) return undefined;
    return store.failure === null
      ? 'corosync.conf is still being read.'
      : `corosync.conf cannot be read. ${store.failure}`;
  });

  const showsText = ref(false);
  const cursorLine = ref(0);
  watch([() => fleet.cluster?.id, () => store.view?.isSent], () => (showsText.value = false));
  const litByText = steady(() => (showsText.value ? partsAt(canvas.ring, cursorLine.value) : []));

  /** The line that gets the cursor once the editor is there. Without one, the editor opens at the first change. */
  let wanted: number | null = null;
  watch(
    editor,
    (shown) => {
      const before = draft.against.split('\n');
      const changed =
        1 +
        Math.max(
          0,
          draft.text.split('\n').findIndex((line, index) => line !== before[index]),
        );
      shown?.reveal(wanted ?? changed, 1);
      wanted = null;
    },
    { flush: 'post' },
  );

  function reveal(line: number): void {
    if (editor.value === null) wanted = line;
    else editor.value.reveal(line, 1);
    showsText.value = true;
  }

  function pick(part: RingPart | null): void {
    const [block] = part?.blocks ?? [];
    if (block !== undefined) editor.value?.select(block.from, block.to);
  }

  /** The canvas gets the focus, so that Ctrl+Z brings the draft back. */
  function discard(): void {
    draft.edit(null);
    showsText.value = false;
    diagram.value?.canvas?.focus();
  }

  /** The keys work only while the canvas shows what they change. */
  function pressKey(event: KeyboardEvent): void {
    const { altKey, ctrlKey, metaKey, shiftKey, target } = event;
    const key = event.key.toLowerCase();
    const isMod = (ctrlKey || metaKey) && !altKey;
    if (diagram.value === null || whatIf.value !== null) return;
    if (key === 'f6' && showsText.value)
      (target instanceof Element && target.closest('.monaco-editor') ? diagram.value.canvas : editor.value)?.focus();
    else if (isMod && /^[yz]$/.test(key)) draft.undo(key === 'y' || shiftKey);
    else if (isMod && key === 's' && draft.whyNotApply === null) draft.openReview();
    else return;
    event.preventDefault();
  }

  return { draft, canvas, whyLocked, showsText, cursorLine, litByText, pick, reveal, discard, pressKey };
}
