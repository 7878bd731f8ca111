/** A step of a repair before it gets its place in the order. */
import type { RepairHost } from './evidence.ts';
import type { RepairStep, RepairPlan, RepairAction } from './plan-types.ts';
import type { Member } from './roster.ts';

export type Step = Omit<RepairStep, 'id'>;

/** A plan whose steps are not numbered yet. */
export type Draft = Omit<RepairPlan, 'script' | 'steps'> & { readonly steps: readonly Step[] };

/** A step that has its own wording, or an action whose command is in commands.ts. */
export type Task = Step | { readonly member: Member; readonly action: RepairAction };

export interface NamedHost {
  readonly name: string;
  readonly node: Pick<RepairHost, 'id'>;
}

export const commandOn = ({ name, node }: NamedHost, command: string): NonNullable<Step['input']> => ({
  where: name,
  hostId: node.id,
  command,
});

export const stepOn = (
  host: NamedHost,
  action: Step['action'],
  title: string,
  command: string,
  input: Step['input'] = null,
): Step => ({ title, ...commandOn(host, command), input, action });

/** False if the planner has dropped its steps, because the repair is refused or must wait. */
export const canAddSteps = ({ blockers, causes }: Draft): boolean =>
  blockers.length === 0 && !causes.some(({ kind }) => kind === 'unknown' || kind === 'service-hung');
