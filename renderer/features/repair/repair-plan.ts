/** The plan of a repair, with the administrator's choices, edit and confirmations. */
import { computed, ref, shallowRef, type ComputedRef, type Ref, type ShallowRef } from 'vue';
import type { RepairRequest, ReviewedRepair } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall, type Call } from '../../shared/connection/call.ts';

interface RepairPlanning {
  readonly plan: ShallowRef<ReviewedRepair | null>;
  /** The request that `plan` answers. The repair is started with the same one. */
  readonly request: ShallowRef<RepairRequest>;
  readonly planning: Call;
  /** The text in the editor. */
  readonly text: Ref<string>;
  /** The editor has changes that the plan does not include. */
  readonly isEdited: ComputedRef<boolean>;
  readonly confirmed: Ref<string[]>;
  /** Plans again with these choices added to the earlier ones. */
  choose(choices: RepairRequest): Promise<void>;
  /** Drops the edit and the choices, and plans with this file, or else with the one that the planner proposes. */
  startOver(file?: string): Promise<void>;
}

/** `first`: the request of the button that has opened the dialog. */
export function useRepairPlan(clusterId: string, first: RepairRequest): RepairPlanning {
  const plan = shallowRef<ReviewedRepair | null>(null);
  const request = shallowRef<RepairRequest>({});
  const planning = useCall();
  const text = ref('');
  const confirmed = ref<string[]>([]);
  const isEdited = computed(() => text.value !== (plan.value?.conf.text ?? ''));
  let latest = first;

  function replan(next: RepairRequest): Promise<void> {
    latest = next;
    return planning.runLatest(async () => {
      const planned = await backend.planRepair(clusterId, next);
      if (latest !== next) return;
      if (!isEdited.value || text.value === next.text) text.value = planned.conf.text;
      plan.value = planned;
      request.value = next;
      // A confirmation holds only for the plan that was on screen.
      confirmed.value = [];
    });
  }

  function startOver(file?: string): Promise<void> {
    text.value = plan.value?.conf.text ?? '';
    return replan(file === undefined ? { ...first, text: undefined } : { text: file });
  }

  void replan(first);
  const choose = (choices: RepairRequest): Promise<void> =>
    replan({ ...latest, ...choices, ...(choices.fixes && { fixes: { ...latest.fixes, ...choices.fixes } }) });
  return { plan, request, planning, text, isEdited, confirmed, choose, startOver };
}
