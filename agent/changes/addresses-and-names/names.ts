/** Plans another name for a node or for the cluster. Pure. */
import { planRename } from '../../core/changes/rename/plan-rename.ts';
import { dialectOfEngine } from '../../core/conf/engines.ts';
import { engineCommand } from '../../os/engine-preference.ts';
import { findEngineErrors, model, parse, setValue } from '../../core/conf/index.ts';
import { err, ok, type Result } from '../../core/result.ts';
import { confStages } from '../edit-conf/apply.ts';
import { whyNoReload } from '../../core/changes/edit-conf/waiting-edits.ts';
import { pauseMs } from '../move-engine/express.ts';
import { checkClusterName } from '../../core/conf/valid-names.ts';
import { SEE_STATUS } from '../../core/conf/repair-advice.ts';
import { quote, quoteAll } from '../../core/shell-word.ts';
import { NODE_LISTS } from './node-lists.ts';
import { joinMemberNames, numbered, WRITE, type ChangePlan, type Known } from './change-plan.ts';

export type NameRequest =
  | { readonly kind: 'rename-node'; readonly from: string; readonly to: string }
  | { readonly kind: 'rename-cluster'; readonly to: string };

export interface NamePlan extends ChangePlan {
  readonly kind: NameRequest['kind'];
  readonly from: string;
  readonly to: string;
}

/** More facts that the plan of another name needs. */
export interface KnownFiles {
  /** Paths below nodes/NAME in the tree; empty where there is no such folder. */
  readonly filesOf: (node: string) => readonly string[];
  /** Other files of the tree in which the node's name is a word. */
  readonly mentions: (node: string) => readonly string[];
}

/** Time for a node to rename its host and restart pmxcfs. Milliseconds. */
const RENAME_MS = 60_000;

export const planNames = (known: Known & KnownFiles, request: NameRequest): Result<NamePlan, string> =>
  request.kind === 'rename-node' ? planNode(known, request) : planCluster(known, request);

function planNode(
  known: Known & KnownFiles,
  { from, to }: Extract<NameRequest, { kind: 'rename-node' }>,
): Result<NamePlan, string> {
  const { filesOf, mentions, present, status } = known;
  const rename = planRename({ present, members: status.members, filesOf }, from, to);
  if (!rename.ok) return rename;
  const { addressKeys: usesName, after, from: name, nodeId } = rename.value;
  const others = mentions(name).filter((path) => !NODE_LISTS.some((list) => list.path === path));
  return planned(known, after, {
    kind: 'rename-node',
    from: name,
    to,
    method: 'reload',
    rename: { nodeId, from: name, to },
    done: `The node ${name} was renamed to ${to}.`,
    sentences: [
      `${name} becomes ${to}. This changes its entry in corosync.conf, its host name, and its directory in /etc/pve/nodes.`,
      ...(usesName.length > 0
        ? [`The name ${name} is still used in ${usesName.join(', ')}: all nodes must still be able to resolve it.`]
        : []),
      ...(others.length > 0 ? [`These files also refer to ${name} and are not changed: ${others.join(', ')}.`] : []),
    ],
    stages: [...confStages(status.engine, 'reload'), { name: 'rename', withinMs: RENAME_MS }],
    steps: [
      { id: 'check', title: `Check that ${name} can be renamed`, command: 'hostname' },
      WRITE,
      { id: 'load', title: 'Reload the configuration on all nodes', command: engineCommand(status.engine, 'reload') },
      {
        id: 'rename',
        title: `Move the node's files in /etc/pve and change its host name`,
        command: `mv ${quoteAll([`/etc/pve/nodes/${name}`, `/etc/pve/nodes/${to}`])} && hostnamectl set-hostname ${quote(to)}`,
      },
    ],
  });
}

function planCluster(known: Known, { to }: Extract<NameRequest, { kind: 'rename-cluster' }>): Result<NamePlan, string> {
  const { present, status } = known;
  const valid = checkClusterName(to);
  if (!valid.ok) return valid;
  const from = model(parse(present)).totem.clusterName ?? '';
  if (from === to) return err(`the cluster is already named ${to}`);
  const away = status.members.filter(({ state }) => state !== 'member');
  if (away.length > 0) {
    return err(
      `${joinMemberNames(away)} is offline and could not rejoin with the old cluster name. It must be online or removed first. ${SEE_STATUS}`,
    );
  }
  const seconds = Math.round(pauseMs(status.engine, status.members.length) / 1000);
  return planned(known, setValue(present, 'totem', 'cluster_name', to), {
    kind: 'rename-cluster',
    from,
    to,
    method: 'whole-restart',
    done: `The cluster ${from} was renamed to ${to}.`,
    sentences: [
      `The cluster ${from} becomes ${to}.`,
      `All nodes restart the cluster engine at the same time. Writes to /etc/pve pause for about ${seconds} s; the file system stays mounted.`,
    ],
    stages: confStages(status.engine, 'whole-restart'),
    steps: [
      { id: 'check', title: 'Validate the file on all nodes', command: 'pvecm status' },
      WRITE,
      {
        id: 'load',
        title: 'Restart the cluster engine on all nodes',
        command: engineCommand(status.engine, 'restart'),
      },
    ],
  });
}

function planned(
  known: Known,
  after: string,
  plan: Omit<NamePlan, keyof ReturnType<typeof numbered>>,
): Result<NamePlan, string> {
  const refusal = plan.method === 'reload' ? whyNoReload(known) : null;
  if (refusal !== null) return err(refusal);
  const dialect = dialectOfEngine(known.status.engine);
  const [fault] = findEngineErrors(after, { dialect, builds: known.builds });
  if (fault !== undefined) return err(`${fault.message} ${fault.why}`);
  return ok({ ...plan, ...numbered(known, { between: [], after }) });
}
