/** The state of the dialog that sets up HA: its step, the typed fencing, and the plan for it. */
import { computed, ref, shallowRef, watch, type Ref } from 'vue';
import type { FencingRequest, HaPlan, HaRequest } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { LAB_AGENT, offeredAgents } from './fence-fields.ts';
import { fencingOf, formFor, withoutSecrets, type FencingForm } from './fencing-form.ts';
import { useFencingForm } from './use-fencing-form.ts';

export type Step = 'fencing' | 'storage' | 'confirm';

/** The last entries for each cluster. A device that did not answer needs one correction, not all entries again. */
const drafts = new Map<string, FencingForm>();

const stepOf = ({ id }: HaPlan['checks'][number]): Step =>
  id === 'fencing' || id === 'watchdog' ? 'fencing' : /^(vm|ct)-/.test(id) ? 'storage' : 'confirm';

/** `names`: what is added to HA. It is empty for the fencing alone, and null while it is not known. */
export function useSetUp(clusterId: string, names: Ref<readonly string[] | null>, nodes: Ref<readonly string[]>) {
  const steps: readonly Step[] = names.value?.length === 0 ? ['fencing', 'confirm'] : ['fencing', 'storage', 'confirm'];
  const step = ref<Step>('fencing');
  const { describing, faults, fields, form, validate } = useFencingForm(nodes, (agent) =>
    backend.fenceParameters(clusterId, agent),
  );
  const ways = shallowRef<readonly string[]>([]);
  const planned = shallowRef<{ readonly request: HaRequest; readonly plan: HaPlan } | null>(null);
  const planning = useCall();

  const checksOf = (wanted: Step) => planned.value?.plan.checks.filter((check) => stepOf(check) === wanted) ?? [];
  const failuresOf = (wanted: Step) => checksOf(wanted).filter(({ state }) => state === 'fail');

  function offer({ checks, offer: found }: HaPlan): void {
    const hasFencing = checks.some(({ id, state }) => id === 'fencing' && state === 'pass');
    const first = hasFencing && steps.includes('storage') ? 'keep' : 'choose';
    const agents = offeredAgents(found?.agents ?? []);
    const isInLab = agents.includes(LAB_AGENT);
    const watchdogs = found?.hasSoftdog === true ? ['softdog'] : found?.hasWatchdogs === false ? [] : ['watchdog'];
    ways.value = [first, ...watchdogs, ...agents];
    const draft = first === 'keep' ? undefined : drafts.get(clusterId);
    form.value =
      draft !== undefined && ways.value.includes(draft.way)
        ? draft
        : formFor(first === 'choose' && isInLab ? LAB_AGENT : first);
  }

  const plan = (fencing: FencingRequest | null): Promise<void> =>
    planning.runLatest(async () => {
      if (names.value === null) return;
      // An agent plans nothing for an empty request, and what the nodes offer does not depend on the way.
      const request: HaRequest = {
        names: names.value,
        fencing: fencing ?? (names.value.length === 0 ? { kind: 'watchdog' } : null),
      };
      planned.value = { request, plan: await backend.planHa(clusterId, request) };
      if (ways.value.length === 0) offer(planned.value.plan);
    });
  const planAgain = (): Promise<void> => plan(planned.value?.request.fencing ?? null);
  watch(() => names.value?.join(), planAgain, { immediate: true });

  const submitted = shallowRef<FencingForm | null>(null);
  /** Why the cluster refuses the entries as they are now. */
  const refusals = computed(() => (submitted.value === form.value ? failuresOf('fencing') : []));

  async function next(): Promise<void> {
    if (step.value === 'fencing') {
      const entered = form.value;
      if (!validate()) return;
      drafts.set(clusterId, withoutSecrets(entered, fields.value));
      const fencing = fencingOf(entered, fields.value, nodes.value);
      if (fencing !== null || planned.value?.request.fencing !== null || planning.error.value !== null)
        await plan(fencing);
      if (planning.error.value !== null || entered !== form.value) return;
      submitted.value = entered;
      if (refusals.value.length > 0) return;
    }
    step.value = steps[steps.indexOf(step.value) + 1] ?? step.value;
  }
  const back = (): void => void (step.value = steps[steps.indexOf(step.value) - 1] ?? step.value);

  const isBusy = computed(() => planning.busy.value || describing.busy.value);
  const error = computed(() => planning.error.value ?? describing.error.value);
  const canGoOn = computed(() => {
    if (isBusy.value || planned.value === null || describing.error.value !== null) return false;
    if (step.value === 'fencing') return form.value.way !== 'choose';
    if (error.value !== null) return false;
    const { isPossible, steps: work } = planned.value.plan;
    return step.value === 'storage' ? failuresOf('storage').length === 0 : isPossible && work.length > 0;
  });

  return {
    steps,
    step,
    form,
    ways,
    fields,
    faults,
    refusals,
    planned,
    isBusy,
    error,
    canGoOn,
    checksOf,
    failuresOf,
    planAgain,
    next,
    back,
  };
}
