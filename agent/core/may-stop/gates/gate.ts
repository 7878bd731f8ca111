/** A gate is one reason why a node may have to wait. Its file has the question to the nodes, the sentence and the remedy. */
import type { RootShell } from '../../ceph/script.ts';
import type { StopFinding } from '../reasons.ts';

export interface AskedNode {
  readonly name: string;
  readonly isInRing: boolean;
  /** It rejects when the node cannot be reached. */
  readonly shell: RootShell;
}

interface AskedNodes {
  readonly node: AskedNode;
  /** The other nodes in the ring. */
  readonly others: readonly AskedNode[];
  readonly isProxmox: boolean;
}

/** may-stop shows the finding. The other fields tell a rolling run how to treat it. */
export interface GateFinding extends StopFinding {
  /** A person may accept it by this word, and the run then goes on. It stays the same while the fault lasts. */
  readonly key?: string;
  /** `itself`: a living task works on it, so a plan only notes it. `never`: waiting is useless. */
  readonly ends?: 'itself' | 'never';
  /** It rises while that task makes progress. */
  readonly progress?: number;
  /** The task may work for long without a sign of progress. */
  readonly isQuiet?: true;
  /** An update repairs it, so only a reboot has to wait. */
  readonly isMendedByUpdate?: true;
  /** The last refresh of the package lists has found it. A run refreshes them first, so a plan only notes it. */
  readonly isOfRefresh?: true;
  /** The run gives this command when its own reboot has caused the fault. */
  readonly mend?: { readonly node: string; readonly command: readonly string[] };
}

export interface Judged {
  readonly name: string;
  readonly guestOf: (vmid: number) => string;
}

export interface Gate<Told> {
  /** The step that it guards. */
  readonly before: 'stop' | 'update';
  /** The node's copies of replicated data fall behind during a reboot, so a run also waits for this gate afterwards. */
  readonly guardsCopies?: true;
  /** It is also asked about a node that has left the ring. */
  readonly outlivesRing?: true;
  /** The clause for a question that has failed. */
  unknown(name: string): string;
  /** Changes nothing. A rejection has a clause. */
  ask(nodes: AskedNodes): Promise<Told>;
  /** Pure. */
  judge(told: Told, node: Judged): GateFinding[];
}

const END = '=end=';

/** Runs a script that may end early with `exit`, and rejects when its output is not whole. */
export async function wholeOutput({ shell }: AskedNode, script: string): Promise<string> {
  const printed = await shell(`(\n${script}\n)\necho "${END}$?"`);
  const [output = '', code] = printed.split(END);
  if (code === undefined) throw new Error('its response was incomplete');
  if (code.trim() !== '0') throw new Error(output.trim().split('\n').at(-1) || 'the request timed out');
  return output;
}
