/** A step of a repair before it gets its place in the order. */
import type { RepairHost } from './evidence.ts';
import type { RepairStep } from './plan-types.ts';

export type Step = Omit<RepairStep, 'id'>;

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
