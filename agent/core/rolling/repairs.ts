/** Repairs a daemon of Ceph or a replica that a run has named as missing, when a person asks for that. */
import { startDaemon } from '../ceph/daemons.ts';
import { CEPH_SCRIPT_MS } from '../ceph/script.ts';
import { tasksOn } from '../may-stop/gates/proxmox-tasks.ts';
import { repeatCommand } from '../may-stop/gates/replication.ts';
import { messageOf } from '../result.ts';
import { withFullStop } from '../typography.ts';
import { lostIn, type Lost } from './ledger.ts';
import type { Run } from './run.ts';
import { mendScript, type Shells } from './scripts.ts';

/** Resolves to a sentence, or to null when this is not the node that has it. */
async function repairOn(
  shells: Pick<Shells, 'nodes' | 'run'>,
  node: string,
  { id, kind }: Lost,
): Promise<string | null> {
  const shell = (script: string): Promise<string> => shells.run(node, script, CEPH_SCRIPT_MS);
  if (kind === 'ceph') {
    const answer = await startDaemon(shell, id);
    if ('reason' in answer) throw new Error(answer.reason);
    return answer.kind === 'yes' ? `${node} has started ${id}.` : null;
  }
  const { replications } = await tasksOn({ name: node, isInRing: true, shell });
  if (!replications.some((job) => job.id === id)) return null;
  await shell(mendScript(repeatCommand(id)));
  return `${node} will run the job ${id} again within a minute.`;
}

/** `key` must be one of the run's present pause, or of its result. Resolves to a sentence. */
export async function repair(shells: Pick<Shells, 'nodes' | 'run'>, run: Run | null, key: string): Promise<string> {
  const lost = run && lostIn(run).find((one) => one.key === key && /^(ceph|replica)$/.test(one.kind));
  if (!lost) throw new Error('The rolling update or reboot is no longer waiting for this Ceph daemon or replica.');
  const reasons: string[] = [];
  for (const node of shells.nodes)
    try {
      const done = await repairOn(shells, node, lost);
      if (done !== null) return done;
    } catch (error) {
      reasons.push(`${node}: ${withFullStop(messageOf(error))}`);
    }
  throw new Error(reasons.join(' ') || `${lost.id} was not found on any connected node.`);
}
