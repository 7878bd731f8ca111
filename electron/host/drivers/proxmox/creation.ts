/** Plans a new Proxmox VE cluster: one host runs "pvecm create", and the others join. */
import { readScript } from '../../../../agent/os/read-script.ts';
import { model, parse } from '../../../../agent/core/conf/index.ts';
import {
  runningKeysOf,
  isQuorateHost,
  proxmoxVersionOf,
} from '../../../../agent/core/health/observation/host-state.ts';
import type { CreateRequest } from '../../../../agent/rpc/api.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import { LOCAL_CONF, TREE_CONF } from '../../../../agent/core/read-host/observation/questions.ts';
import { sharedTextOf } from '../../read-host/host-reading.ts';
import { HEALTH_SHELL } from '../../node-scripts/scripts.ts';
import { toCreateRequest, type Creation } from '../creation/design.ts';
import type { Features } from '../driver.ts';
import { backupStep, type Backup } from '../adopted/membership/backup.ts';
import { commandStep } from '../adopted/membership/procedure.ts';
import type { HostAction, HostStep } from '../adopted/membership/procedure.ts';
import { until } from '../adopted/wait.ts';
import { planFirstJoins } from './creation-joins.ts';
import { checkFirstNode, formatCreateCommand } from './creation-rules.ts';
import { planDisarmForCreation } from './disarm.ts';
import { findPvecmError } from './pvecm-output.ts';
import { connectTo } from '../adopted/membership/node-job.ts';
import { runSeparationScript } from './separation-script.ts';

const ASK_MS = 30_000;
const CREATE_MS = 300_000;
const QUORUM_MS = 60_000;

const AUTHKEY = '/etc/corosync/authkey';

const CREATION_FACTS_SCRIPT = readScript('creation-facts.sh', import.meta.url);

/** Takes back a creation that failed at any point, also the deletion of old files before it. */
function undoCreation(link: RemoteHost, backup: Backup): HostAction {
  return {
    id: 'create-undo',
    title: 'Make the host standalone again',
    where: link.entry.name,
    command: null,
    async run({ log }) {
      const state = await connectTo(link).shell(
        `[ -e /etc/pve/.members ] && [ ! -e ${TREE_CONF} ] || echo changed`,
        ASK_MS,
      );
      if (state !== '') await runSeparationScript(link, log);
      const archive = quote(backup.archive() ?? '');
      const restore = `rm -f ${AUTHKEY}
! tar -tzf ${archive} etc/corosync >/dev/null 2>&1 || tar -xzf ${archive} -C / etc/corosync 2>&1`;
      await connectTo(link).shell(restore, ASK_MS);
    },
  };
}

async function waitForCluster(link: RemoteHost, clusterName: string): Promise<void> {
  await until(QUORUM_MS, async () => {
    const facts = await link.inspect();
    if (facts === null || model(parse(sharedTextOf(facts) ?? '')).totem.clusterName !== clusterName)
      return `${TREE_CONF} cannot be read`;
    if (runningKeysOf(facts.observation).get('totem.cluster_name') !== clusterName)
      return 'Corosync is not running the new corosync.conf';
    if (!isQuorateHost(facts.observation)) return 'The new cluster has no quorum';
    const script = `${HEALTH_SHELL}\n! limited 5 grep -q '"quorate": 1' /etc/pve/.members || print_writable`;
    return (await connectTo(link).shell(script, ASK_MS)) === 'writable yes' ? null : '/etc/pve is read-only';
  });
}

function createStep(link: RemoteHost, request: CreateRequest): HostAction {
  const host = connectTo(link);
  const command = formatCreateCommand(request);
  const step = commandStep(host, { id: 'create', title: 'Create the cluster', command, timeoutMs: CREATE_MS });
  return {
    ...step,
    async run({ log, passwords }) {
      const lines: string[] = [];
      const remember = (line: string): void => {
        lines.push(line);
        log(line);
      };
      await step.run({ passwords, log: remember });
      // pvecm runs the creation in a worker, and exits with 0 even when that has failed.
      const isRunning = `limited 5 test -s ${TREE_CONF} && pidof corosync >/dev/null && echo yes; exit 0`;
      if ((await connectTo(link).shell(isRunning, ASK_MS)) === 'yes') return;
      const reason = findPvecmError(lines.join('\n')) ?? 'Corosync is not running. See "journalctl -u corosync" there.';
      throw new Error(`pvecm create failed on ${host.name}: ${reason}`);
    },
  };
}

type FirstNode = Required<Pick<Creation, 'checks' | 'losses' | 'steps'>>;

async function planFirstNode(link: RemoteHost, request: CreateRequest): Promise<FirstNode> {
  const host = connectTo(link);
  const lines = (await host.shell(CREATION_FACTS_SCRIPT, ASK_MS)).split('\n');
  const check = checkFirstNode({
    name: host.name,
    version: link.adopted && proxmoxVersionOf(link.adopted.observation),
    isMounted: lines.includes('mounted'),
    isInCluster: lines.includes('in-cluster') || link.engine !== null,
  });
  // pvecm would reuse the key of an earlier cluster, and pmxcfs keeps a local file that has a higher config_version.
  const oldFiles = [AUTHKEY, LOCAL_CONF].filter((file) => lines.includes(file));
  const backup = backupStep(host, 'before-creation', ['/etc/corosync', '/etc/ssh/sshd_config']);
  const optional = (isNeeded: boolean, id: string, title: string, command: string): HostStep[] =>
    isNeeded ? [commandStep(host, { id, title, command })] : [];
  const changes: HostStep[] = [
    ...optional(oldFiles.length > 0, 'old-files', 'Delete old Corosync files', `rm ${oldFiles.join(' ')}`),
    ...optional(lines.includes('masked'), 'unmask', 'Unmask Corosync', 'systemctl unmask corosync'),
    createStep(link, request),
    {
      id: 'verify',
      title: 'Check that the cluster has quorum and that /etc/pve is writable',
      where: host.name,
      command: 'pvecm status',
      commits: true,
      run: () => waitForCluster(link, request.clusterName),
    },
  ];
  const disarm = planDisarmForCreation(link);
  return {
    checks: [check, ...disarm.checks],
    losses: [
      ...oldFiles.map((file) => `${file} is backed up and replaced.`),
      ...(lines.includes('restricts-root')
        ? ['pvecm sets "PermitRootLogin yes" in /etc/ssh/sshd_config. The backup keeps the old file.']
        : []),
    ],
    steps: [
      backup,
      ...disarm.steps.map(({ release, ...step }) => ({ ...step, ...(release && { undo: release }) })),
      ...changes.map((step, index) => (index === 0 ? { ...step, undo: undoCreation(link, backup) } : step)),
      // Each join and the apply disarm HA by themselves, so it cannot wait for the end of the build.
      ...disarm.steps.flatMap(({ release }) => (release === undefined ? [] : { ...release, ignoresCancel: true })),
    ],
  };
}

export const planProxmoxCreation: Features['creation'] = async (_context, design) => {
  const { checks, first, joins, losses } = await planFirstJoins(design);
  const own = first.isMember ? null : await planFirstNode(first.link, toCreateRequest(design, first));
  return {
    tool: 'pvecm',
    checks: [...(own?.checks ?? []), ...checks],
    losses: [...(own?.losses ?? []), ...losses],
    first,
    steps: own?.steps ?? [],
    joins,
  };
};
