<script setup lang="ts">
import { Search } from '@lucide/vue';
import { DialogContent, DialogOverlay, DialogPortal, DialogRoot, DialogTitle } from 'reka-ui';
import { computed, nextTick, ref, shallowRef, useId, watch } from 'vue';
import { pathsOf, readPaths } from '../files/all-paths.ts';
import { route } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import { addressEntry, fileEntry, namesOfThings, presentEntries, type Entry } from './entries.ts';
import type { findManualEntries } from './manual-entries.ts';
import { find } from './match.ts';
import { inGroups, placeManual, type Group } from './order.ts';
import { settingEntries } from './setting-entries.ts';
import { keyCaps } from '../../shared/ui/shortcuts.ts';
import ResetCountdown from '../../shared/ui/ResetCountdown.vue';
import Name from '../../shared/ui/Name.vue';

// Remembers the entries that were chosen in the palette lately, the newest first.

const RECENT = 'ringmaster.recent';
const MAX_RECENT = 12;

function recentIds(): readonly string[] {
  try {
    const ids: unknown = JSON.parse(localStorage.getItem(RECENT) ?? '[]');
    return Array.isArray(ids) ? ids.filter((id) => typeof id === 'string') : [];
  } catch {
    return [];
  }
}

function rememberRecent(id: string): void {
  localStorage.setItem(RECENT, JSON.stringify([id, ...recentIds().filter((one) => one !== id)].slice(0, MAX_RECENT)));
}

const { start } = defineProps<{ start: string }>();
const emit = defineEmits<{ close: [] }>();

/** Shown for each kind of thing while several kinds match. */
const OF_EACH = 6;
const OF_ONE = 30;
const OF_MANUAL = 4;
const RECENT_SHOWN = 5;
const RECENT_BONUS = 12;

interface Row {
  readonly entry: Entry;
  readonly ranges: readonly (readonly [number, number])[];
}

const fleet = useFleet();
const id = useId();
const query = ref(start);
/** The thing whose actions are shown; null for everything. */
const about = shallowRef<Entry | null>(null);
const chosen = ref(0);
const list = shallowRef<HTMLElement | null>(null);
const recent = recentIds();
const guests = useGuests();
// Only some pages ask for the guests.
if (guests.guests === null && fleet.cluster?.capabilities.listGuests === true) guests.follow();
/** The entries stay as they were when the palette was opened or the guests arrived, so that nothing moves while one chooses. */
const present = shallowRef<readonly Entry[]>([]);
let names: readonly string[] = [];
watch(
  () => guests.guests === null,
  () => {
    names = namesOfThings();
    present.value = presentEntries().map((entry) => ({
      ...entry,
      bonus: (entry.bonus ?? 0) + (recent.includes(entry.id) ? RECENT_BONUS : 0),
    }));
  },
  { immediate: true },
);
const settings = shallowRef<readonly Entry[]>([]);

const searchManual = shallowRef<typeof findManualEntries>(() => []);
void import('./manual-entries.ts').then((loaded) => (searchManual.value = loaded.findManualEntries));

const { cluster } = fleet;
const source = fleet.hosts.find(
  (host) =>
    host.connection.kind === 'connected' &&
    host.clusterId === cluster?.id &&
    (host.report?.fileSystem ?? null) !== null,
);
if (cluster !== null) {
  void settingEntries(cluster).then((entries) => (settings.value = entries));
  if (source !== undefined) void readPaths(cluster.id, source.id);
}
const files = computed(() => (cluster === null ? [] : pathsOf(cluster.id).map((path) => fileEntry(cluster.id, path))));
const all = computed(() => [...present.value, ...settings.value, ...files.value]);

const groups = computed((): { readonly group: Group; readonly rows: readonly Row[] }[] => {
  const pasted = addressEntry(query.value.trim());
  if (pasted !== null) return [{ group: 'Pages', rows: [{ entry: pasted, ranges: [] }] }];
  const text = query.value.trim();
  if (text === '' && about.value === null) return atFirst();
  const found = find(text, about.value !== null ? actionsOf(about.value) : text.length < 2 ? present.value : all.value);
  // A node and its host have some actions in common, as have the links of a cluster.
  const seen = new Set<string>();
  const different = found.filter(({ item }) => {
    if (item.place === undefined) return true;
    const name = `${item.text}/${item.place}`;
    return !seen.has(name) && seen.add(name);
  });
  const inOrder = inGroups(text, different, names);
  const shown = inOrder.map(({ group, found: own }) => ({
    group,
    rows: own.slice(0, inOrder.length === 1 ? OF_ONE : OF_EACH).map(({ item, ranges }) => ({ entry: item, ranges })),
  }));
  // The examples of the manual may have the name of a node, which says nothing about that node.
  const isName = names.some((name) => name.toLowerCase().includes(text.toLowerCase()));
  const sections = about.value !== null || isName ? [] : searchManual.value(text, cluster);
  const manual = sections.slice(0, shown.length === 0 ? OF_ONE : OF_MANUAL).map((entry) => ({ entry, ranges: [] }));
  return manual.length === 0 ? shown : shown.toSpliced(placeManual(inOrder), 0, { group: 'Manual', rows: manual });
});

const actionsOf = ({ id: thing }: Entry): readonly Entry[] =>
  present.value.filter(({ disabled, of }) => of === thing && disabled !== true);

/** Before anything is typed: what was used lately, pages, and actions of the app. */
function atFirst(): { group: Group; rows: Row[] }[] {
  const known = new Map(all.value.map((entry) => [entry.id, entry]));
  const lately = recent
    .flatMap((one) => known.get(one) ?? [])
    .filter(({ disabled }) => disabled !== true)
    .slice(0, RECENT_SHOWN);
  const rest = present.value.filter((entry) => !lately.includes(entry));
  const shown: readonly (readonly [Group, readonly Entry[]])[] = [
    ['Recent', lately],
    ['Nodes', rest.filter(({ group, tone }) => group === 'Nodes' && tone === 'bad').slice(0, OF_EACH)],
    ['Pages', rest.filter(({ id: page }) => page.startsWith('page:') && page !== `page:${route.value.screen}`)],
    ['Actions', rest.filter((entry) => entry.id.startsWith('do:app/') && !entry.text.startsWith('Theme'))],
  ];
  return shown
    .filter(([, entries]) => entries.length > 0)
    .map(([group, entries]) => ({ group, rows: entries.map((entry) => ({ entry, ranges: [] })) }));
}

const rows = computed(() => groups.value.flatMap((one) => one.rows));
const current = computed(() => rows.value[chosen.value] ?? null);
const hasActions = computed(() => current.value !== null && actionsOf(current.value.entry).length > 0);
watch([query, about], () => (chosen.value = 0));

function move(by: number): void {
  const { length } = rows.value;
  if (length === 0) return;
  chosen.value = (chosen.value + by + length) % length;
  void nextTick(() => list.value?.querySelector('[aria-selected="true"]')?.scrollIntoView({ block: 'nearest' }));
}

function pressed(event: KeyboardEvent): void {
  const steps: Partial<Record<string, number>> = { ArrowDown: 1, ArrowUp: -1, PageDown: OF_EACH, PageUp: -OF_EACH };
  const by = steps[event.key];
  if (by !== undefined) move(by);
  else if (event.key === 'Enter') open(current.value?.entry);
  else if (event.key === 'Tab' && !event.shiftKey) showActions();
  else if (event.key === 'Backspace' && query.value === '' && about.value !== null) about.value = null;
  else return;
  event.preventDefault();
}

function showActions(): void {
  if (current.value === null || !hasActions.value) return;
  about.value = current.value.entry;
  query.value = '';
}

function open(entry: Entry | undefined): void {
  if (entry === undefined || entry.disabled === true) return;
  // Only a query finds a section of the manual, so it could not be listed as recent.
  if (entry.group !== 'Manual' && (entry.tone !== 'bad' || entry.group !== 'Actions')) rememberRecent(entry.id);
  emit('close');
  // After the focus has returned to the page, which the action may move.
  void nextTick(() => entry.run());
}

const placeOf = ({ place = '' }: Entry): string => (about.value === null ? place : '');
</script>

<template>
  <DialogRoot :open="true" @update:open="(isOpen: boolean) => isOpen || emit('close')">
    <DialogPortal>
      <DialogOverlay class="scrim" />
      <DialogContent class="palette" :aria-describedby="undefined" data-testid="palette">
        <DialogTitle class="unseen">Search or run a command</DialogTitle>
        <ResetCountdown />
        <div class="field">
          <Search class="glass" aria-hidden="true" />
          <Name v-if="about !== null" class="about" :text="about.text" />
          <input
            v-model="query"
            type="text"
            role="combobox"
            aria-label="Search or run a command"
            aria-expanded="true"
            aria-autocomplete="list"
            :aria-controls="`${id}-list`"
            :aria-activedescendant="current === null ? undefined : `${id}-${chosen}`"
            :placeholder="about === null ? 'Search nodes, settings, files, actions, the manual…' : 'Search actions…'"
            autocomplete="off"
            spellcheck="false"
            autofocus
            @keydown="pressed"
          />
          <kbd>Esc</kbd>
        </div>
        <div :id="`${id}-list`" ref="list" class="list" role="listbox" aria-label="Results">
          <div v-for="{ group, rows: own } in groups" :key="group" role="group" :aria-label="group" class="group">
            <div class="title" aria-hidden="true">{{ group }}</div>
            <div
              v-for="row in own"
              :id="`${id}-${rows.indexOf(row)}`"
              :key="row.entry.id"
              role="option"
              class="row"
              :class="{ bad: row.entry.tone === 'bad', section: group === 'Manual' }"
              :aria-selected="row === current"
              :aria-disabled="row.entry.disabled"
              @mousemove="chosen = rows.indexOf(row)"
              @click="open(row.entry)"
            >
              <component :is="row.entry.icon" class="icon muted icon-16" aria-hidden="true" />
              <Name class="text" :text="row.entry.text" :hits="row.ranges" />
              <span class="detail" :aria-hidden="group === 'Manual' || undefined">
                <Name v-if="placeOf(row.entry) !== ''" :text="placeOf(row.entry)" />
                <span class="truncate" :title="row.entry.disabled ? row.entry.detail : undefined">{{
                  row.entry.detail
                }}</span>
              </span>
              <span v-if="row.entry.keys !== undefined" class="keys">
                <kbd v-for="key in keyCaps(row.entry.keys)" :key="key">{{ key }}</kbd>
              </span>
            </div>
          </div>
          <p v-if="rows.length === 0" class="none" role="status">
            Nothing matches “{{ query.trim() }}”. Try a name, an address, or a setting such as “token timeout”.
          </p>
        </div>
        <footer class="foot" aria-hidden="true">
          <span><kbd>↑</kbd><kbd>↓</kbd> Select</span>
          <span><kbd>Enter</kbd> Open</span>
          <span v-if="hasActions"><kbd>Tab</kbd> Show actions</span>
          <span v-else-if="about !== null"><kbd>⌫</kbd> Back</span>
        </footer>
      </DialogContent>
    </DialogPortal>
  </DialogRoot>
</template>

<style scoped>
.scrim {
  position: fixed;
  inset: 0;
  z-index: 60;
  background: var(--scrim);
  animation: appear var(--quick) var(--ease);
}

.palette {
  position: fixed;
  top: min(14vh, 120px);
  left: 50%;
  z-index: 61;
  display: flex;
  flex-direction: column;
  width: min(680px, calc(100vw - var(--gap-8)));
  max-height: min(560px, calc(100vh - 2 * min(14vh, 120px)));
  overflow: hidden;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-4);
  background: var(--surface-raised);
  box-shadow: var(--shadow-3);
  transform: translateX(-50%);
  animation: appear var(--quick) var(--ease);
}

.field {
  display: flex;
  align-items: center;
  gap: var(--gap-3);
  flex: none;
  padding: 0 var(--gap-4);
  border-bottom: 1px solid var(--line);
}

.glass {
  width: 18px;
  height: 18px;
  flex: none;
  color: var(--text-faint);
}

input {
  flex: 1;
  min-width: 0;
  height: 52px;
  padding: 0;
  border: 0;
  background: none;
  font: var(--type-l);
}

input:focus-visible {
  outline: none;
}

input::placeholder {
  color: var(--text-faint);
  opacity: 1;
}

.about {
  max-width: 200px;
  padding: 2px var(--gap-2);
  border-radius: var(--radius-2);
  background: var(--accent-soft);
  color: var(--accent);
  font-weight: 600;
}

.list {
  flex: 1;
  min-height: 0;
  padding: var(--gap-2);
  overflow-y: auto;
  scroll-padding: 28px 0 var(--gap-2);
}

.group + .group {
  margin-top: var(--gap-2);
}

.title {
  padding: var(--gap-1) var(--gap-2);
  color: var(--text-faint);
  font: var(--type-xs);
  font-weight: 600;
}

.row {
  display: flex;
  align-items: center;
  gap: 10px;
  min-height: 34px;
  padding: 0 var(--gap-2);
  border-radius: var(--radius-2);
  cursor: pointer;
}

.row[aria-selected='true'] {
  background: var(--surface-active);
}

.bad .icon,
.bad .detail {
  color: var(--bad);
}

.text {
  flex: 0 1 auto;
  min-width: 80px;
}

.detail {
  display: flex;
  flex: 1 1 0;
  gap: var(--gap-2);
  justify-content: flex-end;
  min-width: 0;
  color: var(--text-faint);
  font: var(--type-s);
}

.section {
  display: grid;
  grid-template-columns: auto minmax(0, 1fr);
  row-gap: 0;
  padding-block: var(--gap-1);
}

.section .detail {
  grid-column: 2;
  justify-content: flex-start;
}

.keys {
  display: flex;
  gap: 3px;
  margin-left: auto;
}

.none {
  padding: var(--gap-8) var(--gap-6);
  color: var(--text-muted);
  text-align: center;
}

.foot {
  display: flex;
  flex: none;
  gap: var(--gap-4);
  padding: var(--gap-2) var(--gap-4);
  border-top: 1px solid var(--line);
  color: var(--text-faint);
  font: var(--type-s);
}

.foot span {
  display: inline-flex;
  align-items: center;
  gap: 3px;
}

.row[aria-disabled='true'],
.row[aria-disabled='true'] .icon {
  color: var(--text-faint);
  cursor: not-allowed;
}
</style>
