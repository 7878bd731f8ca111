/** Restores an /etc/pve of our agent that has lost all its files, from the newest backup of the reachable nodes. */
import { counted } from '../counted.ts';
import { ACCEPT_EMPTY, AFTER_ACCEPTING, RESTORE_MISSING } from '../health/faults/emptied-tree.ts';
import { clockOf } from '../health/observation/host-state.ts';
import { valueOf, type EmptiedTree } from '../health/observation/observation.ts';
import { quote } from '../shell-word.ts';
import type { ClusterEvidence, RepairHost } from './evidence.ts';
import { sharedConfOf, nameOf, isQuorate } from './host.ts';
import type { RepairCause } from './plan-types.ts';
import { stepOn, type Draft } from './step.ts';

const PURPOSE = 'Restore /etc/pve from the backup';

function describeAge(ms: number): string {
  const minutes = Math.max(1, Math.round(ms / 60_000));
  if (minutes < 120) return counted(minutes, 'minute');
  return minutes < 48 * 60 ? counted(Math.round(minutes / 60), 'hour') : counted(Math.round(minutes / 1440), 'day');
}

const emptiedOf = ({ observation }: RepairHost): EmptiedTree | undefined =>
  valueOf(observation.agent)?.fileSystem?.emptied;

/** The versions decide, because a node that was offline for long has a recent backup of old files. */
function findNewestBackup(nodes: readonly RepairHost[]) {
  const offers = nodes.flatMap((node) => {
    const backup = emptiedOf(node)?.backup;
    return backup ? { ...backup, node } : [];
  });
  return offers.sort((a, b) => b.version.epoch - a.version.epoch || b.version.index - a.version.index)[0];
}

export function withEmptiedTree(plan: Draft, evidence: ClusterEvidence): Draft {
  const nodes = evidence.hosts.filter((host) => emptiedOf(host) !== undefined);
  const [first] = nodes;
  if (first === undefined) return plan;
  // The missing corosync.conf is a symptom. The restore writes it last, when the keys that it refers to are back.
  const others = plan.steps.filter(({ action }) => action.kind !== 'publish-file' || sharedConfOf(first) !== null);
  const steps = others.every(({ action }) => action.kind === 'back-up') ? [] : others;
  const causes = steps.length > 0 ? plan.causes : plan.causes.filter(({ advice }) => advice !== null);
  const finish = (own: Partial<RepairCause>, changes: Partial<Draft> = {}): Draft => {
    const cause = {
      kind: 'tree-emptied',
      nodes: [],
      title: PURPOSE,
      purpose: PURPOSE,
      details: [],
      advice: null,
      ...own,
    } as const;
    return { ...plan, steps, causes: [cause, ...causes], ...changes };
  };
  if (nodes.some((host) => emptiedOf(host)?.backup === undefined))
    return finish({}, { steps: [], blockers: ['The nodes are still reading their backups. Check again in a moment.'] });
  const newest = findNewestBackup(nodes);
  if (newest === undefined) {
    const advice = `No reachable node has a backup. If you have a copy of config.db, run "${RESTORE_MISSING} FILE". The command below continues without the files. ${AFTER_ACCEPTING}`;
    return finish({ advice, commands: [{ where: nameOf(first), command: ACCEPT_EMPTY }] }, {});
  }
  const { file, files, madeMs, node } = newest;
  const name = nameOf(node);
  const age = describeAge(clockOf(node.observation) - madeMs);
  const details = [`The newest backup is on ${name}. It is ${age} old and has ${counted(files, 'file')}: ${file}`];
  if (plan.blockers.length > 0 || (steps.length === 0 && !isQuorate(node)))
    return finish({ details, advice: `The restore needs a writable /etc/pve on ${name}. Fix the other causes first.` });
  const restore = stepOn(
    { name, node },
    { kind: 'restore-files' },
    'Restore the files of /etc/pve from the newest backup',
    `${quote(evidence.agentProgram)} ${RESTORE_MISSING} ${quote(file)}`,
  );
  const absent = plan.nodes.filter(({ state }) => state === 'unreachable').map((row) => row.name);
  return finish(
    { details },
    {
      steps: [...steps, restore],
      warnings: [...plan.warnings, ...absent.map((other) => `${other} is unreachable, and may have a newer backup.`)],
      notes: [
        ...plan.notes,
        'Changes made after the backup are not restored. The current corosync.conf and files written after the loss are kept, and running guests stay on their nodes.',
      ],
    },
  );
}
