/** Events of all nodes, newest first. */
import { defineStore } from 'pinia';
import { computed, ref, shallowRef, watch } from 'vue';
import type { HostEvent } from '../../../electron/host/api.ts';
import { demoRunOf } from '../routing/address.ts';
import { useFleet } from './fleet.ts';

/** Events kept in the page. */
const MAX_EVENTS = 3000;

export const useEventLog = defineStore('event-log', () => {
  const received = shallowRef<readonly HostEvent[]>([]);
  const fleet = useFleet();
  /** The same object until a name changes: snapshots are frequent, and the list is long. */
  const names = computed<Readonly<Record<string, string>>>((before) => {
    const now = Object.fromEntries(fleet.hosts.map(({ id, host }) => [id, host.name]));
    return before !== undefined && JSON.stringify(before) === JSON.stringify(now) ? before : now;
  });
  /** The events of a demo end with it. */
  const isPresent = ({ hostId }: HostEvent): boolean => hostId in names.value || demoRunOf(hostId) === null;
  /** A host has one name, also in events from before it was renamed. */
  const entries = computed<readonly HostEvent[]>(() =>
    received.value.filter(isPresent).map((event) => {
      const hostName = names.value[event.hostId] ?? event.hostName;
      return hostName === event.hostName ? event : { ...event, hostName };
    }),
  );
  /** The newest id the user has seen on the timeline. */
  const seenId = ref(0);
  let loaded = false;

  /** The nodes of the demo warn while its cluster forms, which is no news. */
  const demoReadyMs = ref(0);
  watch(
    () => fleet.lab?.demo !== undefined && !fleet.lab.starting,
    (isReady) => (demoReadyMs.value = isReady ? Date.now() : Infinity),
    { immediate: true },
  );
  const isNews = ({ hostId, id, timeMs }: HostEvent): boolean =>
    id > seenId.value && (demoRunOf(hostId) === null || timeMs > demoReadyMs.value);

  /** The hosts and the times of each rolling update. It stays the same while they do, because snapshots are frequent. */
  const runs = computed<readonly { hosts: (string | null)[]; fromMs: number; toMs: number }[]>((before) => {
    const now = fleet.clusters.flatMap(({ members, rolling }) => {
      if (rolling === undefined || rolling.run.pause !== null) return [];
      const { outcome, startedMs } = rolling.run;
      return { hosts: members.map(({ hostId }) => hostId), fromMs: startedMs, toMs: outcome?.atMs ?? Infinity };
    });
    return before !== undefined && JSON.stringify(before) === JSON.stringify(now) ? before : now;
  });
  /** Each reboot of a run makes the other nodes warn of its links. */
  const isProblem = ({ hostId, severity, timeMs }: HostEvent): boolean =>
    severity === 'error' ||
    (severity === 'warning' &&
      !runs.value.some(({ fromMs, hosts, toMs }) => timeMs >= fromMs && timeMs <= toMs && hosts.includes(hostId)));

  /** Warnings and errors since the page was opened, or since the timeline was last shown. */
  const unseenProblems = computed(() => entries.value.filter((event) => isNews(event) && isProblem(event)).length);

  /** Replaces the log after a reconnect. A restarted back end numbers events from 1 again. */
  function take(log: readonly HostEvent[]): void {
    received.value = [...log].sort(newestFirst).slice(0, MAX_EVENTS);
    const newest = Math.max(0, ...log.map(({ id }) => id));
    if (!loaded) seenId.value = newest;
    loaded = true;
    if (newest < seenId.value) seenId.value = 0;
  }

  function add(event: HostEvent): void {
    if (received.value.some(({ id }) => id === event.id)) return;
    received.value = [event, ...received.value].sort(newestFirst).slice(0, MAX_EVENTS);
  }

  function markSeen(): void {
    seenId.value = Math.max(seenId.value, ...entries.value.slice(0, MAX_EVENTS).map(({ id }) => id));
  }

  return { entries, unseenProblems, take, add, markSeen };
});

/** By the node's clock, then by arrival. */
const newestFirst = (a: HostEvent, b: HostEvent): number => b.timeMs - a.timeMs || b.id - a.id;
