/** The views of the timeline, and their filters, which are part of the address: `#/timeline/lines?node=pve3`. */
import { Activity, FlaskConical, Logs, Siren } from '@lucide/vue';
import { computed, type WritableComputedRef } from 'vue';
import { goTo, route } from './route.ts';

/** `key` follows `g` in a shortcut. */
export const VIEWS = [
  { value: 'incidents', text: 'Incidents', icon: Siren, key: null },
  { value: 'activity', text: 'Activity', icon: Activity, key: 'a' },
  { value: 'lines', text: 'System log', icon: Logs, key: null },
  { value: 'drills', text: 'Drills', icon: FlaskConical, key: null },
] as const;
export type View = (typeof VIEWS)[number]['value'] | 'files';

export const view = computed<View>(() => {
  const { rest } = route.value;
  return rest === 'files' ? rest : (VIEWS.find(({ value }) => value === rest)?.value ?? 'incidents');
});

/** Changes the filters of the shown view. An empty value removes one. */
export function setFilters(changes: Readonly<Record<string, string>>, replace = true): void {
  const query = Object.fromEntries(Object.entries({ ...route.value.query, ...changes }).filter(([, value]) => value));
  goTo({ ...route.value, query }, replace);
}

export const useFilter = (name: string): WritableComputedRef<string> =>
  computed({ get: () => route.value.query[name] ?? '', set: (value) => setFilters({ [name]: value }) });

// How far back the logs are read.

const HOUR_MS = 3_600_000;

export const SPANS = { '1h': HOUR_MS, '24h': 24 * HOUR_MS, '7d': 7 * 24 * HOUR_MS, '30d': 30 * 24 * HOUR_MS } as const;
export type Span = keyof typeof SPANS;
export const USUAL_SPAN: Span = '7d';

export const spanOf = (text: string | undefined): Span =>
  (Object.keys(SPANS) as Span[]).find((span) => span === text) ?? USUAL_SPAN;
