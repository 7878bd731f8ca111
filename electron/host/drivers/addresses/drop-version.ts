/** The nodes agree on a change of addresses through their config_version. A cluster that had none loses it again afterwards. */
import { withVersionOf } from '../../../../agent/core/conf/edits.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { versionOf } from '../../../../agent/core/conf/read-model.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import { STACK_SHELL } from '../../node-scripts/scripts.ts';
import type { HostStep } from '../adopted/membership/procedure.ts';
import { TrialHost } from '../adopted/trial/trial-host.ts';
import { until } from '../adopted/wait.ts';
import type { AddressCluster, ReachedMember } from './address-cluster.ts';

const COMMAND_MS = 60_000;
const CONF = '/etc/corosync/corosync.conf';

const formatInstall = (text: string): string => `new=${CONF}.ringmaster-new
trap 'rm -f "$new"' EXIT
cp -p ${CONF} "$new" && receive ${Buffer.byteLength(text)} > "$new" && sync "$new" && mv "$new" ${CONF} && sync /etc/corosync`;

/** Corosync checks no version on a node that has none, so the nodes can start in every state that an interruption leaves. */
async function dropVersion(reach: () => readonly ReachedMember[], final: string, former: string): Promise<void> {
  const hosts = reach().map(({ name, nodeId, ssh }) => new TrialHost(name, nodeId, ssh));
  const onAll = (script: string, input?: string) =>
    Promise.all(hosts.map((host) => host.shell(script, COMMAND_MS, input)));
  await onAll(`cmp -s - ${CONF} || { echo 'corosync.conf has changed in the meantime'; exit 1; }`, final);
  const text = withVersionOf(final, former);
  await onAll(formatInstall(text), text);
  await hosts[0]?.shell('limited 10 corosync-cfgtool -R', COMMAND_MS);
  const script = `${STACK_SHELL}\nruns_version 0 || { echo 'Corosync has not reloaded the file'; exit 1; }`;
  await until(10_000, () => onAll(script).then(() => null));
}

/** Runs when every node has ended the change. A failure does not undo that, so it only adds to the result. */
export function listVersionSteps(
  cluster: Pick<AddressCluster, 'conf' | 'manager'> & { readonly members: readonly Pick<ReachedMember, 'name'>[] },
  final: string,
  reach: () => readonly ReachedMember[],
): HostStep[] {
  if (cluster.manager !== 'plain' || versionOf(cluster.conf) !== null) return [];
  let outcome: string | null = null;
  const step: HostStep = {
    id: 'drop-version',
    title: 'Remove the config_version that the change needed',
    where: listed(cluster.members.map(({ name }) => name)),
    command: `editor ${CONF}\ncorosync-cfgtool -R`,
    run: () =>
      dropVersion(reach, final, cluster.conf).catch((error: unknown) => {
        outcome = `The temporary config_version was not removed from corosync.conf: ${fullSentence(error)} Delete that line on all nodes, and run "corosync-cfgtool -R".`;
      }),
    outcome: () => outcome,
  };
  return [step];
}
