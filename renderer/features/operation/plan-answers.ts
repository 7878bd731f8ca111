/** The confirmations and passwords that the administrator gives for a plan. They live only as long as the component that asks. */
import { computed, reactive, type ComputedRef } from 'vue';
import type { PlanAnswers, ProcedurePlan } from '../../../electron/host/api.ts';

export interface AnswerForm {
  confirmed: string[];
  passwords: Record<string, string>;
}

interface Answering {
  readonly form: AnswerForm;
  /** No check has failed and nothing is missing. True without a plan, as for a cluster with our agent. */
  readonly isComplete: ComputedRef<boolean>;
  /** Only the answers that the current plan asks for, as plain data that can be sent. */
  answers(): PlanAnswers;
}

export const isRefused = ({ checks }: Pick<ProcedurePlan, 'checks'>): boolean =>
  checks.some(({ state }) => state === 'fail');

export function usePlanAnswers(plan: () => ProcedurePlan | null | undefined): Answering {
  const form = reactive<AnswerForm>({ confirmed: [], passwords: {} });
  const answers = (): PlanAnswers => {
    const { confirmations = [], passwords = [] } = plan() ?? {};
    return {
      confirmed: confirmations.map(({ id }) => id).filter((id) => form.confirmed.includes(id)),
      passwords: Object.fromEntries(passwords.map(({ id }) => [id, form.passwords[id] ?? ''])),
    };
  };
  const isComplete = computed(() => {
    const { checks = [], confirmations = [] } = plan() ?? {};
    const { confirmed, passwords } = answers();
    return (
      !isRefused({ checks }) &&
      confirmed.length === confirmations.length &&
      Object.values(passwords).every((password) => password !== '')
    );
  });
  return { form, isComplete, answers };
}
