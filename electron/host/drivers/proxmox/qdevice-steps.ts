/** The steps around "pvecm qdevice setup" and "pvecm qdevice remove", each with its undo. */
import { insertAtEnd } from '../../../../agent/core/conf/edits.ts';
import { configVersionOf, deviceOf, parse, setConfigVersion } from '../../../../agent/core/conf/index.ts';
import { listNames } from '../../../../agent/core/conf/named-node.ts';
import { sectionsAt } from '../../../../agent/core/conf/syntax.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import { TREE_CONF } from '../../../../agent/core/read-host/observation/questions.ts';
import { HEALTH_SHELL } from '../../node-scripts/scripts.ts';
import { backupStep, type Backup } from '../adopted/membership/backup.ts';
import { commandStep, type HostAction, type HostStep } from '../adopted/membership/procedure.ts';
import type { TrialHost } from '../adopted/trial/trial-host.ts';
import { until } from '../adopted/wait.ts';
import { NODE_CERTIFICATES, probeQnetdPort, runQDeviceShell } from './qdevice-facts.ts';
import { checkQnetdPort, QNETD_PORT } from './qdevice-rules.ts';

/** `runner` runs pvecm. `nodes` are all nodes of the cluster at that moment, and include it. */
interface QDeviceNodes {
  readonly runner: TrialHost;
  readonly nodes: readonly TrialHost[];
}

const SETTLE_MS = 60_000;
const PVECM_MS = 300_000;
const READ_MS = 20_000;

/** Waits until the shell condition holds on every node. */
const waitOnAll = (nodes: readonly TrialHost[], condition: string, failure: string): Promise<void> =>
  until(SETTLE_MS, async () => {
    const answers = await Promise.all(nodes.map((node) => runQDeviceShell(node, `if ${condition}; then echo yes; fi`)));
    const late = nodes.filter((_node, index) => answers[index] !== 'yes');
    return late.length === 0 ? null : `${failure} on ${listNames(late)}`;
  });

const DEVICE_MODEL = '"$(cmap_value -g quorum.device.model)"';

const waitForVote = (nodes: readonly TrialHost[]): Promise<void> =>
  waitOnAll(nodes, 'has_qdevice_vote', 'The QDevice is not voting');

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

const readSharedConf = (host: TrialHost): Promise<string> => host.shell(`limited 10 cat ${TREE_CONF}`, READ_MS);

function pvecmStep(cluster: QDeviceNodes, id: string, title: string, command: string): HostAction {
  const step = commandStep(cluster.runner, { id, title, command, timeoutMs: PVECM_MS });
  return { ...step, run: (context) => waitForMembers(cluster).then(() => step.run(context)) };
}

const REMOVE = 'pvecm qdevice remove';

/** pvecm stops at its first error, and leaves the rest to do. */
function undoSetup(cluster: QDeviceNodes): HostAction {
  const { nodes, runner } = cluster;
  const remove = pvecmStep(cluster, 'qdevice-setup-undo', 'Remove the new QDevice', REMOVE);
  return {
    ...remove,
    async run(context) {
      const isConfigured = async (): Promise<boolean> => deviceOf(await readSharedConf(runner)) !== null;
      if (await isConfigured()) await remove.run(context).catch((error: unknown) => context.log(messageOf(error)));
      if (await isConfigured())
        throw new Error(`The QDevice is still configured in corosync.conf. Run "${REMOVE}" when all nodes are online.`);
      const cleanUp = `systemctl disable corosync-qdevice >/dev/null 2>&1
stop_service corosync-qdevice && rm -rf ${NODE_CERTIFICATES}`;
      await Promise.all(nodes.map((node) => runQDeviceShell(node, cleanUp)));
      await runner.shell('limited 10 rm -f /etc/pve/qnetd-cacert.crt /etc/pve/qdevice-net-node.p12', READ_MS);
      await waitForRemoval(nodes);
    },
  };
}

/** pvecm would keep such a database with its old CA on every node but its own, and the TLS handshake would fail. */
export const deleteOldCertificates = (host: TrialHost): HostStep[] => [
  backupStep(host, 'qdevice-old-certificates', [NODE_CERTIFICATES]),
  commandStep(host, {
    id: `qdevice-old-certificates-${host.name}`,
    title: 'Delete the certificates of an earlier QDevice',
    command: `rm -r ${NODE_CERTIFICATES}`,
  }),
];

/** `address`: the IP address of a host on which corosync-qnetd runs by then, and to which the runner can log in. */
export function setupSteps(cluster: QDeviceNodes, address: string): HostStep[] {
  const { nodes, runner } = cluster;
  const command = `pvecm qdevice setup ${quote(address)}${nodes.length % 2 === 1 ? ' --force' : ''}`;
  const setup = pvecmStep(cluster, 'qdevice-setup', 'Set up the QDevice', command);
  return [
    {
      id: 'qdevice-port',
      title: `Check TCP port ${QNETD_PORT} on ${address} from every node`,
      where: listNames(nodes),
      command: null,
      run: () =>
        until(10_000, async () => {
          const { detail, state } = checkQnetdPort(address, await probeQnetdPort(nodes, address), true);
          return state === 'fail' ? detail : null;
        }),
    },
    {
      ...setup,
      async run(context) {
        // The unit fails repeatedly after its installation, and systemd may refuse another start.
        await Promise.all(nodes.map((node) => runQDeviceShell(node, RESET_UNIT)));
        await setup.run(context);
      },
      undo: undoSetup(cluster),
    },
    {
      id: 'qdevice-vote',
      title: 'Check that every node receives the QDevice vote',
      where: runner.name,
      command: 'pvecm status',
      run: () => waitForVote(nodes),
    },
  ];
}

/** Returns `current` with the device section of `before` and the next config_version. */
export function restoreDeviceSection(current: string, before: string): string {
  const document = parse(before);
  const [device] = sectionsAt(document, 'quorum.device');
  const [quorum] = sectionsAt(parse(current), 'quorum');
  if (device === undefined || quorum === undefined) throw new Error('corosync.conf has no quorum section.');
  const lines = document.lines.slice(device.line - 1, device.closeLine ?? device.line).map(({ text }) => text);
  const indent = /^\s*/.exec(lines[0] ?? '')?.[0] ?? '';
  const section = lines.map((line) => (line.startsWith(indent) ? line.slice(indent.length) : line));
  return setConfigVersion(insertAtEnd(current, quorum, section), (configVersionOf(current) ?? 0) + 1);
}

/** A new setup would lose custom settings, and would need a login to the QDevice host. */
function undoRemoval({ nodes, runner }: QDeviceNodes, backups: readonly Backup[], before: string): HostAction {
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
      const current = `${await readSharedConf(runner)}\n`;
      if (deviceOf(current) === null) {
        // The other nodes must get the file now: one that misses a version cannot rejoin.
        await waitForMembers({ nodes, runner });
        const next = `${TREE_CONF}.ringmaster.$$`;
        const script = `cat > ${next} && mv -f ${next} ${TREE_CONF} && exit 0; rm -f ${next}; exit 1`;
        await runner.shell(script, SETTLE_MS, restoreDeviceSection(current, before));
      }
      await waitOnAll(nodes, `[ -n ${DEVICE_MODEL} ]`, 'Corosync has not loaded the QDevice');
      const start = 'start_service corosync-qdevice 2>&1 && systemctl enable corosync-qdevice 2>&1';
      await Promise.all(nodes.map((node) => runQDeviceShell(node, start)));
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
  return [
    ...backups,
    {
      ...pvecmStep(cluster, 'qdevice-remove', 'Remove the QDevice', REMOVE),
      undo: undoRemoval(cluster, backups, before),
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
