/** The list of gates. may-stop, the plan of a rolling run and the run itself all ask and judge by it. */
import { messageOf } from '../../result.ts';
import { withoutFullStop } from '../../typography.ts';
import { fact } from '../reasons.ts';
import { backups } from './backups.ts';
import { ceph } from './ceph.ts';
import { corosyncRestart, corosyncUpdate } from './corosync.ts';
import { drbd } from './drbd.ts';
import type { AskedNode, Gate, GateFinding, Judged } from './gate.ts';
import { locks } from './locks.ts';
import { packages } from './packages.ts';
import { removals } from './removals.ts';
import { replication } from './replication.ts';
import { repositories } from './repositories.ts';

const LIST = {
  ceph,
  drbd,
  backups,
  replication,
  locks,
  packages,
  repositories,
  removals,
  corosyncRestart,
  corosyncUpdate,
};

type Id = keyof typeof LIST;
type Told = { [One in Id]: Awaited<ReturnType<(typeof LIST)[One]['ask']>> };

const GATES: { readonly [One in Id]: Gate<Told[One]> } = LIST;
const IDS = Object.keys(GATES) as Id[];

/** The answers of the gates about one node. `doubts` has a sentence for each reason why one is missing. */
export type NodeWork = Readonly<Partial<Told>> & { readonly doubts: readonly string[] };

/** Several gates read the same files, and each call of a shell is a login. */
function askingOnce(node: AskedNode): AskedNode {
  const answers = new Map<string, Promise<string>>();
  const shell = (script: string): Promise<string> => {
    return answers.getOrInsertComputed(script, () => node.shell(script));
  };
  return { ...node, shell };
}

/** `nodes`: all nodes of the cluster. Never rejects. */
export async function askWork(
  nodes: readonly AskedNode[],
  name: string,
  { before = 'stop', isProxmox }: { readonly isProxmox: boolean; readonly before?: Gate<unknown>['before'] },
): Promise<NodeWork> {
  const all = nodes.map(askingOnce);
  const node = all.find((one) => one.name === name);
  if (node === undefined) return { doubts: [] };
  const others = all.filter((one) => one !== node && one.isInRing);
  const asked = IDS.filter((id) => GATES[id].before === before && (node.isInRing || GATES[id].outlivesRing));
  const told: Partial<Told> = {};
  const failures = new Map<Id, string>();
  const ask = async <One extends Id>(id: One, gate: Gate<Told[One]>): Promise<void> => {
    try {
      told[id] = await gate.ask({ node, others, isProxmox });
    } catch (error) {
      failures.set(id, withoutFullStop(messageOf(error)));
    }
  };
  await Promise.all(asked.map((id) => ask(id, GATES[id])));
  // A node that cannot be reached fails all questions alike, and one sentence then stands for them.
  const byReason = Map.groupBy(failures.keys(), (id) => failures.get(id));
  const doubts = [...byReason].flatMap(([reason, ids]) =>
    (ids.includes('backups') ? (['backups'] as const) : ids).map((id) => `${GATES[id].unknown(name)}: ${reason}.`),
  );
  return { ...told, doubts };
}

/** `only`: a choice of gates. Pure. */
export function gateFindings(
  work: NodeWork,
  node: Judged,
  only: (gate: Pick<Gate<unknown>, 'guardsCopies' | 'outlivesRing'>) => boolean = () => true,
): GateFinding[] {
  const told: Partial<Told> = work;
  const judge = <One extends Id>(id: One, gate: Gate<Told[One]>): GateFinding[] => {
    const answer: Told[One] | undefined = told[id];
    return answer === undefined || !only(gate) ? [] : gate.judge(answer, node);
  };
  return [...IDS.flatMap((id) => judge(id, GATES[id])), ...work.doubts.map((doubt) => fact('unknown', doubt))];
}
