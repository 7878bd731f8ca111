/** Derives the diagram, the consequences, the design advice and the list of changes from the text of the editor. */
import { computed } from 'vue';
import {
  consequencesOf,
  plannedChanges,
  reviewDesign,
  setConfigVersion,
  syntaxErrorOf,
  type ConfFacts,
  type Diagnostic,
  type Machine,
} from '../../agent/conf/index.ts';
import { steady } from '../ui/steady.ts';
import { draftRing } from './picture/draft-ring.ts';

interface Draft {
  readonly text: () => string;
  /** The file that the text was made from. */
  readonly origin: () => string;
  readonly facts: () => ConfFacts;
  readonly machines: () => readonly Machine[];
  readonly problems: () => readonly Diagnostic[];
}

export function useDraftAnalysis({ text, origin, facts, machines, problems }: Draft) {
  /** A file with too many nodes parses, but cannot be drawn either. */
  const undrawable = computed(
    () => syntaxErrorOf(problems()) ?? problems().find(({ rule }) => rule === 'too-many-nodes') ?? null,
  );
  /** The last text that could be drawn. The text of another file does not count. */
  const drawn = computed<{ readonly origin: string; readonly text: string }>((last) => {
    if (undrawable.value === null) return { origin: origin(), text: text() };
    return last?.origin === origin() ? last : { origin: origin(), text: facts().running ?? '' };
  });
  const ring = computed(() => draftRing(facts().running ?? drawn.value.text, drawn.value.text));
  const consequences = computed(() =>
    drawn.value.text.trim() === '' ? [] : consequencesOf(drawn.value.text, facts()).rows,
  );
  const advice = steady(() =>
    undrawable.value === null ? reviewDesign(text(), { ...facts(), machines: machines() }, problems()) : [],
  );
  const hasWeaknesses = computed(
    () => advice.value.length > 0 || consequences.value.some((row) => row.isSinglePointOfFailure ?? row.isDegraded),
  );
  /** The list leaves out config_version, because the editor shows that change next to its line. */
  const differences = computed(() => {
    const { dialect, running } = facts();
    return undrawable.value === null && text() !== origin() && running !== null
      ? plannedChanges(setConfigVersion(running, 1), setConfigVersion(text(), 1), dialect)
      : null;
  });
  return { undrawable, ring, consequences, advice, hasWeaknesses, differences };
}
