/** What a fault is, and the shell scripts that several faults share. Pure. */
import type { IncidentCause } from '../../agent/core/incidents/incident.ts';
import { quote } from '../../agent/core/shell-word.ts';
import type { Chance } from '../../electron/simulator/chance.ts';
import { pick, shuffle } from './choose.ts';
import { COROSYNC_UNITS, NODES, type NodeName, type SPARE, type TargetType } from './cluster.ts';

/** Runs on these nodes at once. Its exit code is ignored, because a broken cluster refuses many commands. */
export interface Step {
  readonly nodes: readonly (NodeName | typeof SPARE)[];
  readonly script: string;
}

/** An incident may make these statements about the nodes. */
export interface Fact {
  readonly nodes: readonly NodeName[];
  readonly causes: readonly IncidentCause[];
  /** The fact is true, but it is not the fault. An example is the restart that brings a damaged file into use. */
  readonly isIncidental?: true;
}

export const caused = (nodes: readonly NodeName[], ...causes: IncidentCause[]): Fact => ({ nodes, causes });

export const incidental = (nodes: readonly NodeName[], ...causes: IncidentCause[]): Fact => ({
  nodes,
  causes,
  isIncidental: true,
});

export interface Fault {
  readonly label: string;
  /** The known causes, against which the incidents are judged. */
  readonly facts: readonly Fact[];
  /** Two partitions of the cluster have quorum at the same time. */
  readonly isSplitBrain?: boolean;
  readonly steps: readonly Step[];
  /** Its steps need a working cluster, so they precede those of another fault. */
  readonly isFirst?: true;
  /** Corosync needs a token timeout and a consensus timeout to notice it. */
  readonly changesMembership?: boolean;
  /** The least that brings the cluster back once files, networks and units are restored. */
  readonly recovery: 'none' | 'restart-corosync' | 'reset';
  /** Reverts what the restoration of files, networks and units does not. */
  readonly undo?: Step;
  /** The fault of a resource itself, which no cluster tool can know. The administrator fixes it once the app names the resource. */
  readonly application?: { readonly id: string; readonly fix: Step };
  /** A fault outside the cluster's software, such as a full disk. The administrator fixes it once the app's text matches. */
  readonly external?: { readonly named: RegExp; readonly fix: Step };
  readonly destroysDatabase?: true;
}

export type FaultGenerator = (chance: Chance, type: TargetType) => Fault;

/** One node in half of the cases, otherwise two or all. */
export const pickNodes = (chance: Chance): NodeName[] =>
  shuffle(chance, NODES)
    .slice(0, pick(chance, [1, 1, 1, 2, 3, 3]))
    .sort();

export const writeFile = (path: string, text: string): string => `printf %s ${quote(text)} > ${path}`;

/** Waits at most `seconds` until the command succeeds. */
export const waitFor = (command: string, seconds: number): string =>
  `timeout ${seconds} bash -c ${quote(`until ${command}; do sleep 0.5; done`)}`;

/** A clean stop waits for a DC, for quorum or for a paused peer, which may never come. */
export const stopUnit = (unit: string): string => `timeout 6 systemctl stop ${unit} ||
  { systemctl kill --signal=KILL ${unit}; timeout 10 systemctl stop ${unit}; }`;

export const stopCorosync = (type: TargetType): string =>
  `${type === 'pcs' ? stopUnit('pacemaker') : ''}\n${stopUnit('corosync')}`;

/** Corosync reports to systemd only after it has started, and with some files it hangs before that. */
export const startCorosync = (type: TargetType): string =>
  `timeout 10 systemctl start ${COROSYNC_UNITS}${type === 'pcs' ? ' && systemctl start --no-block pacemaker' : ''}`;

export const restartCorosync = (type: TargetType, nodes: readonly NodeName[]): Step[] => [
  { nodes, script: stopCorosync(type) },
  { nodes, script: startCorosync(type) },
];
