/** Steps that add the QDevice to corosync.conf, start its clients, and wait for its vote. */
import { listNames } from '../../../../../agent/core/conf/named-node.ts';
import { fullSentence } from '../../../../../agent/core/procedure.ts';
import { messageOf } from '../../../../../agent/core/result.ts';
import type { HostAction, HostStep } from '../membership/procedure.ts';
import type { TrialHost } from '../trial/trial-host.ts';
import { runQDeviceShell, waitOnAll } from './shell.ts';

/** Installs and loads the corosync.conf that `edit` makes of the present one, on all nodes. */
export type EditConf = (nodes: readonly TrialHost[], edit: (current: string) => string) => Promise<void>;

export const DEVICE_MODEL = '"$(cmap_value -g quorum.device.model)"';

export async function startClients(nodes: readonly TrialHost[]): Promise<void> {
  await waitOnAll(nodes, `[ -n ${DEVICE_MODEL} ]`, 'Corosync has not loaded the QDevice');
  for (const node of nodes) await runQDeviceShell(node, 'restart_qdevice_client');
}

export async function waitForVote(nodes: readonly TrialHost[]): Promise<void> {
  await waitOnAll(nodes, 'has_qdevice_vote', 'The QDevice is not voting').catch(async (error: unknown) => {
    const logs = await Promise.all(nodes.map((node) => runQDeviceShell(node, 'print_tls_error').catch(() => '')));
    const line = logs.find((text) => text !== '');
    const advice =
      line === undefined
        ? 'See "journalctl -u corosync-qdevice" there.'
        : `The certificates are not those of the server at this address: ${fullSentence(line)} Run the command on that server. If its CA is new, restart corosync-qnetd or its container.`;
    throw new Error(`${fullSentence(error)} ${advice}`, { cause: error });
  });
}

export const voteStep = (nodes: readonly TrialHost[]): HostStep => ({
  id: 'qdevice-vote',
  title: 'Check that every node receives the QDevice vote',
  where: listNames(nodes),
  command: 'corosync-quorumtool -s',
  commits: true,
  run: () => waitForVote(nodes),
});

export const startStep = (nodes: readonly TrialHost[]): HostAction => ({
  id: 'qdevice-start',
  title: 'Start the QDevice clients',
  where: listNames(nodes),
  command: 'systemctl enable corosync-qdevice && systemctl restart corosync-qdevice',
  run: () => startClients(nodes),
});

/** All nodes are online, so they have quorum without the vote until it arrives. */
export function configureSteps(
  nodes: readonly TrialHost[],
  editConf: EditConf,
  addDevice: (current: string) => string,
): HostStep[] {
  let before: string | null = null;
  const where = listNames(nodes);
  const configure: HostStep = {
    id: 'qdevice-conf',
    title: 'Add the QDevice to corosync.conf',
    where,
    command: 'editor corosync.conf && corosync-cfgtool -R',
    run: () => editConf(nodes, (current) => addDevice((before = current))),
    undo: {
      id: 'qdevice-conf-undo',
      title: 'Stop the QDevice clients, and restore corosync.conf',
      where,
      command: null,
      async run({ log }) {
        const text = before;
        if (text === null) return;
        // The file is restored even when one node fails, because the others would go on expecting the votes.
        for (const node of nodes)
          await runQDeviceShell(node, 'disable_qdevice_client').catch((error: unknown) => log(messageOf(error)));
        await editConf(nodes, () => text);
        await waitOnAll(nodes, `[ -z ${DEVICE_MODEL} ]`, 'The QDevice is still in use');
      },
    },
  };
  return [configure, startStep(nodes), voteStep(nodes)];
}
