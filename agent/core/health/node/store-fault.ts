/** A member of the ring that cannot store writes to /etc/pve. It votes in the engine, and no write can count on it. */
import { listNames } from '../../conf/named-node.ts';
import { fault, type NodeFinding, type LocalFix } from './fault.ts';

/** Both are clauses without a full stop. */
export interface StoreProblem {
  readonly cause: string;
  /** What helps, on the node that has the problem. */
  readonly step: string;
  /** The parts of a step that ends with a restart of pmxcfs: what to do first, and the command. */
  readonly restart?: { readonly first: string; readonly command: string };
}

export interface StoreFault extends StoreProblem {
  readonly nodeId: number;
  readonly name: string;
  /** Its pmxcfs is still a member and does not respond. After a membership change, all others wait for it. */
  readonly isFrozen?: true;
}

/** What one pmxcfs knows about the members of its ring, itself included. */
export interface StoreHealth {
  /** The ring has quorum by its votes, whether or not /etc/pve takes writes. */
  readonly hasQuorum: boolean;
  readonly faults: readonly StoreFault[];
}

export const STORE_FAILED = 'store-failed';

export const endingInRestart = (cause: string, first: string, command: string): StoreProblem => ({
  cause,
  step: `${first}, and run "${command}"`,
  restart: { first, command },
});

export const storeFixOf = ({ restart }: StoreProblem): LocalFix | undefined =>
  restart && {
    text: `Before the restart, ${restart.first}.`,
    steps: [{ title: 'Restart pmxcfs', command: restart.command }],
    isManual: true,
  };

export function storeFinding(problem: StoreProblem): NodeFinding {
  const localFix = storeFixOf(problem);
  return fault('files', STORE_FAILED, problem.cause, problem.step, localFix && { localFix });
}

export const describeStoreFaults = (faults: readonly StoreFault[]): string =>
  [...Map.groupBy(faults, ({ cause }) => cause)]
    .map(([cause, nodes]) => `${listNames(nodes)} cannot store changes to /etc/pve: ${cause}.`)
    .join(' ');

export const adviseOnStoreFaults = (faults: readonly StoreFault[]): string =>
  [...Map.groupBy(faults, ({ step }) => step)]
    .flatMap(([step, nodes]) => (step === '' ? [] : `On ${listNames(nodes)}, ${step}.`))
    .join(' ');

export const explainStoreFaults = (faults: readonly StoreFault[]): string =>
  `${describeStoreFaults(faults)} ${adviseOnStoreFaults(faults)}`.trim();
