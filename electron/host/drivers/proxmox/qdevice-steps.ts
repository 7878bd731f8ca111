/** The steps around "pvecm qdevice remove" with their undo, and the edit of corosync.conf that adds a QDevice. */
import { insertAtEnd } from '../../../../agent/core/conf/edits.ts';
import { configVersionOf, deviceOf, parse, setConfigVersion } from '../../../../agent/core/conf/index.ts';
import { listNames } from '../../../../agent/core/conf/named-node.ts';
import { sectionsAt } from '../../../../agent/core/conf/syntax.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import { TREE_CONF } from '../../../../agent/core/read-host/observation/questions.ts';
import { NODE_CERTIFICATES } from '../../../../agent/core/repair/qdevice-transfer.ts';
import type { Check } from '../../api.ts';
import { HEALTH_SHELL } from '../../node-scripts/scripts.ts';
import { penalties, PENALTY_MS } from '../../ssh/penalties.ts';
import { backupStep, type Backup } from '../adopted/membership/backup.ts';
import { commandStep, type HostAction, type HostStep } from '../adopted/membership/procedure.ts';
import { DEVICE_MODEL, startClients, waitForVote, type EditConf } from '../adopted/qdevice/clients.ts';
import { runQDeviceShell, SETTLE_MS, waitOnAll } from '../adopted/qdevice/shell.ts';
import type { TrialHost } from '../adopted/trial/trial-host.ts';
import { until } from '../adopted/wait.ts';
import { withoutDomain } from './former-nodes.ts';
import { checkMemberLogins } from './qdevice-rules.ts';

/** `runner` runs pvecm. `nodes` are all nodes of the cluster at that moment, and include it. */
interface QDeviceNodes {
  readonly runner: TrialHost;
  readonly nodes: readonly TrialHost[];
}

const PVECM_MS = 300_000;
const READ_MS = 20_000;

export async function tryMemberLogins(from: TrialHost, nodes: readonly TrialHost[]): Promise<Check> {
  const route = `${from.name} to the members`;
  await penalties.wait(route);
  const names = nodes.map(({ name }) => withoutDomain(name));
  const check = checkMemberLogins(from.name, names, await runQDeviceShell(from, 'try_member_logins'));
  if (check.state === 'fail') penalties.add(route, PENALTY_MS.authfail);
  return check;
}

const RESET_UNIT = '! has_systemd || systemctl reset-failed corosync-qdevice 2>/dev/null; exit 0';

/** The client exits with an error when its section leaves corosync.conf, which is before pvecm stops it. The unit then stays failed. */
async function waitForRemoval(nodes: readonly TrialHost[]): Promise<void> {
  await waitOnAll(nodes, `[ -z ${DEVICE_MODEL} ] && ! has_process corosync-qdevice`, 'The QDevice is still in use');
  await Promise.all(nodes.map((node) => runQDeviceShell(node, RESET_UNIT)));
}

/** pmxcfs needs a moment after a join or a removal. */
const waitForMembers = ({ nodes, runner }: QDeviceNodes): Promise<void> =>
  until(SETTLE_MS, async () => {
    const output = await runQDeviceShell(
      runner,
      `${HEALTH_SHELL}\n! has_all_members ${nodes.length} || print_writable`,
    );
    if (output === 'writable yes') return null;
    return output === ''
      ? `${runner.name} does not report all nodes as online`
      : `/etc/pve is read-only on ${runner.name}`;
  });

/** pmxcfs copies the file to the nodes, and reloads it. They must all get it now: one that misses a version cannot rejoin. */
export const editSharedConf: EditConf = async (nodes, edit) => {
  const [runner] = nodes;
  if (runner === undefined) throw new Error('No node is responding.');
  await waitForMembers({ nodes, runner });
  const current = `${await runner.shell(`limited 10 cat ${TREE_CONF}`, READ_MS)}\n`;
  const text = edit(current);
  if (text === current) return;
  const next = `${TREE_CONF}.ringmaster.$$`;
  const file = setConfigVersion(text, (configVersionOf(current) ?? 0) + 1);
  const script = `receive ${Buffer.byteLength(file)} > ${next} && mv -f ${next} ${TREE_CONF} && exit 0; rm -f ${next}; exit 1`;
  await runner.shell(script, SETTLE_MS, file);
};

/** Returns `current` with the device section of `before`. */
export function restoreDeviceSection(current: string, before: string): string {
  const document = parse(before);
  const [device] = sectionsAt(document, 'quorum.device');
  const [quorum] = sectionsAt(parse(current), 'quorum');
  if (device === undefined || quorum === undefined) throw new Error('corosync.conf has no quorum section.');
  const lines = document.lines.slice(device.line - 1, device.closeLine ?? device.line).map(({ text }) => text);
  const indent = /^\s*/.exec(lines[0] ?? '')?.[0] ?? '';
  const section = lines.map((line) => (line.startsWith(indent) ? line.slice(indent.length) : line));
  return insertAtEnd(current, quorum, section);
}

function undoRemoval(nodes: readonly TrialHost[], backups: readonly Backup[], before: string): HostAction {
  return {
    id: 'qdevice-remove-undo',
    title: 'Restore the QDevice from the backups',
    where: listNames(nodes),
    command: null,
    async run() {
      for (const [index, node] of nodes.entries()) {
        const archive = quote(backups[index]?.archive() ?? '');
        const member = NODE_CERTIFICATES.slice(1);
        const script = `! tar -tzf ${archive} ${member} >/dev/null 2>&1 || tar -xzf ${archive} -C / ${member} 2>&1`;
        await node.shell(script, READ_MS);
      }
      await editSharedConf(nodes, (current) =>
        deviceOf(current) === null ? restoreDeviceSection(current, before) : current,
      );
      await startClients(nodes);
      await waitForVote(nodes);
    },
  };
}

/** `before`: a corosync.conf with the QDevice. */
export function removalSteps(cluster: QDeviceNodes, before: string): HostStep[] {
  const { nodes, runner } = cluster;
  const backups = nodes.map((node) =>
    backupStep(node, 'qdevice-removal', ['/etc/corosync/corosync.conf', '/etc/corosync/qdevice']),
  );
  const command = 'pvecm qdevice remove';
  const remove = commandStep(runner, {
    id: 'qdevice-remove',
    title: 'Remove the QDevice',
    command,
    timeoutMs: PVECM_MS,
  });
  return [
    ...backups,
    {
      ...remove,
      run: (context) => waitForMembers(cluster).then(() => remove.run(context)),
      undo: undoRemoval(nodes, backups, before),
    },
    {
      id: 'qdevice-removed',
      title: 'Check that no node uses the QDevice',
      where: runner.name,
      command: 'pvecm status',
      run: () => waitForRemoval(nodes),
    },
  ];
}
