<script setup lang="ts">
import { computed } from 'vue';
import { partsOfName } from './name-parts.ts';

/**
 * A name or another single line. Where it has too little room it is shortened in the middle, because its end tells it from others.
 * The whole name is its tooltip, and is what a screen reader says.
 */
const {
  text,
  shown = null,
  hits = [],
} = defineProps<{
  text: string;
  /** A shorter form to show. */
  shown?: string | null;
  /** The start and end of each place that a search has found, in order. */
  hits?: readonly (readonly [number, number])[];
}>();

interface Part {
  readonly text: string;
  readonly hit: boolean;
}

/** `from`: the place of the piece in the whole name. */
function marked(piece: string, from: number): Part[] {
  const out: Part[] = [];
  let at = 0;
  for (const [first, last] of hits) {
    const [start, end] = [first - from, last - from].map((one) => Math.min(piece.length, Math.max(at, one)));
    if (start === undefined || end === undefined || start === end) continue;
    out.push({ text: piece.slice(at, start), hit: false }, { text: piece.slice(start, end), hit: true });
    at = end;
  }
  return [...out, { text: piece.slice(at), hit: false }].filter((part) => part.text !== '');
}

/** Most names have room as they are, and a list may have hundreds. */
const isPlain = computed(() => {
  const { end, domain } = partsOfName(text);
  return shown === null && hits.length === 0 && end === '' && domain === '';
});
const pieces = computed(() => {
  const { start, end, domain } = partsOfName(shown ?? text);
  return [
    { className: 'name-start', parts: marked(start, 0) },
    { className: 'name-end', parts: marked(end, start.length) },
    { className: 'name-domain', parts: marked(domain, start.length + end.length) },
  ].filter(({ parts }) => parts.length > 0);
});
</script>

<template>
  <span v-if="isPlain" class="whole-name truncate">{{ text }}</span>
  <span v-else class="cut-name" :title="text">
    <span class="unseen">{{ text }}</span>
    <span v-for="{ className, parts } in pieces" :key="className" :class="className" aria-hidden="true"
      ><template v-for="(part, index) in parts" :key="index"
        ><mark v-if="part.hit">{{ part.text }}</mark><template v-else>{{ part.text }}</template></template
      ></span
    >
  </span>
</template>

<style scoped>
/* Classes of the surrounding component also apply here, so these have names that no other has. */
.cut-name {
  position: relative;
  display: inline-flex;
  min-width: 0;
  max-width: 100%;
  vertical-align: bottom;
  white-space: pre;
}

.whole-name {
  display: inline-block;
  min-width: 0;
  max-width: 100%;
  vertical-align: bottom;
}

/* The visible parts are selected and copied. */
.unseen {
  user-select: none;
}

.name-start,
.name-domain {
  overflow: hidden;
  text-overflow: ellipsis;
}

.name-start {
  flex: 0 1000 auto;
  min-width: 2ch;
}

.name-domain {
  flex: 0 1000000 auto;
}

/* In a very narrow place its last characters are left. */
.name-end {
  display: flex;
  flex: 0 1 auto;
  justify-content: flex-end;
  min-width: 2ch;
  overflow: hidden;
}

mark {
  background: none;
  color: var(--accent);
  font-weight: 600;
}
</style>
