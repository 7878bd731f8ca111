/** Keeps an answer from the logs of a cluster's nodes fresh, and asks nothing while it cannot be seen. */
import { computed, onScopeDispose, ref, shallowRef, watch, type Ref, type ShallowRef } from 'vue';
import type { Incident } from '../../../electron/host/api.ts';
import { asError } from '../../shared/connection/call.ts';
import { useInSight } from '../../shared/design/environment.ts';
import { useEventLog } from '../../shared/stores/event-log.ts';
import { useFleet } from '../../shared/stores/fleet.ts';

const USUAL_MS = 30_000;
/** The back end answers from its last read for two seconds. */
const SOON_MS = 2_500;
/** The lines that tell a cause may come some seconds after the ring has changed. */
const READS_AFTER_NEWS = 3;
/** The nodes rest at least so many times as long as the last read took. */
const REST = 3;
const TYPING_MS = 250;

export interface LogAnswer<Answer> {
  /** Null until the first answer on this subject. It stays when a later read fails. */
  readonly answer: ShallowRef<Answer | null>;
  readonly error: ShallowRef<string | null>;
  /** The question has changed, and its answer has not come. */
  readonly busy: Ref<boolean>;
  askNow(): void;
}

interface Question<Answer> {
  readonly element: Readonly<Ref<HTMLElement | null>>;
  readonly clusterId: () => string;
  /** All else that the answer depends on. */
  readonly key: () => string;
  /** Tells whether later lines can change the answer. */
  readonly isLive?: () => boolean;
  ask(): Promise<Answer>;
}

export function useLogAnswer<Answer>({ ask, clusterId, element, isLive, key }: Question<Answer>): LogAnswer<Answer> {
  const fleet = useFleet();
  const events = useEventLog();
  const answer = shallowRef<Answer | null>(null);
  const error = shallowRef<string | null>(null);
  const busy = ref(true);
  const inSight = useInSight(element);
  const question = computed(() => `${clusterId()}\n${key()}`);
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isReading = false;
  let isOver = false;
  let dueAt = Infinity;
  let restMs = 0;
  let quickReads = 0;

  /** An earlier plan stays, so that steady news cannot put the read off. */
  function plan(inMs: number): void {
    if (isOver || isReading || performance.now() + inMs >= dueAt) return;
    clearTimeout(timer);
    dueAt = performance.now() + inMs;
    timer = setTimeout(read, inMs);
  }

  async function read(): Promise<void> {
    dueAt = Infinity;
    if (!inSight.value) return;
    const asked = question.value;
    const begunAt = performance.now();
    isReading = true;
    const told = await ask().then((value) => ({ value }), asError);
    isReading = false;
    if (asked !== question.value) return plan(0);
    if (told instanceof Error) error.value = told.message;
    else [answer.value, error.value] = [told.value, null];
    // The first read takes long, because it has all lines.
    restMs = busy.value ? 0 : (performance.now() - begunAt) * REST;
    busy.value = false;
    if (isLive?.() === false && error.value === null) return;
    plan(Math.max(restMs, quickReads > 0 ? SOON_MS * 2 : USUAL_MS));
    quickReads = Math.max(0, quickReads - 1);
  }

  const news = computed(() => {
    const { health, members = [], ringId } = fleet.clusters.find(({ id }) => id === clusterId()) ?? {};
    const states = members.map(({ hostId, state }) => `${state} ${fleet.host(hostId)?.connection.kind}`);
    const warning = events.entries.find(
      ({ hostId, severity }) => severity !== 'info' && members.some((member) => member.hostId === hostId),
    );
    return [ringId, health?.headline, warning?.id, ...states].join();
  });
  watch(news, () => {
    if (isLive?.() === false) return;
    quickReads = READS_AFTER_NEWS;
    plan(Math.max(restMs, SOON_MS));
  });
  watch(clusterId, () => ([answer.value, error.value] = [null, null]));
  watch(question, () => {
    busy.value = true;
    dueAt = Infinity;
    plan(TYPING_MS);
  });
  watch(inSight, (isSeen) => isSeen && plan(0));
  onScopeDispose(() => {
    isOver = true;
    clearTimeout(timer);
  });
  const askNow = (): void => {
    [error.value, busy.value] = [null, true];
    plan(0);
  };
  return { answer, error, busy, askNow };
}

// Finds the incident of an address.

/** A log that is read later can correct the clocks and the cause, which are both part of an id. */
const NEAR_MS = 30_000;

/** An id begins with the time. Null for any other text. */
export function timeOfId(id: string): number | null {
  const time = /^(\d{1,14})-/.exec(id)?.[1];
  return time === undefined ? null : Number(time);
}

export function incidentOf(incidents: readonly Incident[], id: string): Incident | null {
  const atMs = timeOfId(id);
  if (atMs === null) return null;
  const distance = ({ begin }: Incident): number => Math.abs(Date.parse(begin) - atMs);
  const isAlike = (one: Incident): boolean =>
    distance(one) <= NEAR_MS && (one.nodes.length === 0 || one.nodes.some((node) => id.includes(node)));
  return (
    incidents.find((one) => one.id === id) ??
    incidents.filter(isAlike).sort((a, b) => distance(a) - distance(b))[0] ??
    null
  );
}
