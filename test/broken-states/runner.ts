/** What the suite needs of a target, and what it learns about each state. */
import type { Journals } from './journals/journals.ts';
import type { RepairReport } from './repair-plan.ts';
import type { BrokenState } from './states.ts';

export interface Report {
  /** False if the broken cluster kept changing, so that the app's statements were not checked. */
  readonly isSteady: boolean;
  /** What the tools found on all nodes of the broken cluster. */
  readonly problems: readonly string[];
  /** What the app said about it. */
  readonly headlines: readonly string[];
  readonly mistakes: readonly string[];
  readonly repair: RepairReport | null;
  /** The nodes had logged these lines before the repair. */
  readonly journals: Journals;
}

/** Runs one state after the other on the same cluster. */
export interface Runner {
  run(state: BrokenState, log: (line: string) => void): Promise<Report>;
  /** Only breaks the cluster and reads its journals, without an app or a repair. */
  record(state: BrokenState, log: (line: string) => void): Promise<Journals>;
  close(): Promise<void>;
}
