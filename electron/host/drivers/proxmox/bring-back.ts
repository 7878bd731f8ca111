/** Gives a stranded node of Proxmox VE the cluster's corosync.conf, and starts its Corosync. pmxcfs then brings /etc/pve up to date. */
import { strangeAddresses } from '../../../../agent/core/health/cluster/own-addresses.ts';
import { strandedOf } from '../../../../agent/core/health/cluster/stranded.ts';
import { isQuorateHost, listMemberIds } from '../../../../agent/core/health/observation/host-state.ts';
import { Procedure } from '../../../../agent/core/procedure.ts';
import { author } from '../../author.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { LOCAL_CONF } from '../../../../agent/core/inspect/observation/questions.ts';
import { COUNTER_QUERY, OPEN_DATABASE_COPY } from '../../../../agent/core/repair/pve-database.ts';
import { diskTextOf, sharedTextOf } from '../../inspect/host-reading.ts';
import type { DriverContext } from '../driver.ts';
import { digestOf, surveyCluster, type SurveyedNode } from '../adopted/survey.ts';
import { firstMissing, until, type Watch } from '../adopted/wait.ts';
import { STACK_SHELL } from '../../node-scripts/scripts.ts';

const SEEN_MS = 45_000;

const TREE_VERSION = `sqlite3 db '${COUNTER_QUERY}'`;

export function bringBack({ fleet, operations }: DriverContext, clusterId: string, nodeId: number): string {
  const name = fleet.cluster(clusterId).members.find((one) => one.nodeId === nodeId)?.name ?? `node ${nodeId}`;
  return operations.start(
    {
      kind: 'restart-engine',
      title: `Bring ${name} back into the cluster`,
      result: `${name} is back online.`,
      cancellable: false,
      locks: [clusterId],
      clusterId,
    },
    ({ step, signal }) => giveConf(fleet, clusterId, nodeId, { onStep: step, signal, author: author() }),
  );
}

async function giveConf(fleet: Fleet, clusterId: string, nodeId: number, watch: Watch): Promise<void> {
  const survey = await surveyCluster(fleet, clusterId);
  const found = strandedOf(survey.nodes).find((one) => one.nodeId === nodeId);
  if (found === undefined)
    throw new Error(
      'This node is not isolated by an outdated corosync.conf, so there is nothing to fix. Nothing was changed.',
    );
  const { node, source, text, version } = found;
  const { host, name } = node;
  const kept = `${LOCAL_CONF}.version-${version}`;
  const procedure = new Procedure(
    [
      {
        id: 'check',
        title: `Check that ${name} would not overwrite /etc/pve`,
        command: `sqlite3 COPY-OF-config.db '${COUNTER_QUERY}'`,
      },
      {
        id: 'install',
        title: `Copy corosync.conf from ${source.name} to ${name}`,
        command: `cp -p ${LOCAL_CONF} ${kept}`,
      },
      { id: 'restart', title: `Restart Corosync on ${name}`, command: 'systemctl restart corosync' },
      { id: 'verify', title: `Check that ${name} is visible to every member`, command: 'pvecm status' },
    ],
    { signal: watch.signal, onStep: (step) => watch.onStep({ ...step, where: name }) },
  );
  try {
    await procedure.step('check', async () => {
      const [strange] = strangeAddresses(text, [{ ...node, nodeId }]);
      if (strange !== undefined)
        throw new Error(
          `corosync.conf lists ${strange.address} for ${name} on link ${strange.link}, but ${name} does not have that address.`,
        );
      // The copy with the most changes replaces all others (dcdb_select_leader in src/pmxcfs/dcdb.c).
      if ((await treeVersion(node)) >= (await treeVersion(source)))
        throw new Error(
          `/etc/pve was changed on ${name} while it was isolated, and its copy would replace the cluster's copy. Nothing was changed. Save /var/lib/pve-cluster/config.db on both sides, and decide by hand which one to keep.`,
        );
    });
    await procedure.step('install', async (say) => {
      await host.shell(installScript(digestOf(diskTextOf(node.facts) ?? ''), digestOf(text), kept), 30_000, text);
      say(`The old file is kept as ${kept}.`);
    });
    await procedure.step('restart', () => host.shell(`${STACK_SHELL}\nrestart_stack 2>&1`, 120_000));
    const ring = [node, ...survey.nodes.filter(({ facts }) => isQuorateHost(facts.observation))];
    await procedure.step('verify', () => until(SEEN_MS, () => notBack(ring, nodeId, name, text)));
  } finally {
    procedure.end();
  }
}

async function treeVersion({ host, name }: SurveyedNode): Promise<number> {
  const said = await host.shell(`(${OPEN_DATABASE_COPY}\nlimited 10 ${TREE_VERSION}) 2>&1; exit 0`, 40_000);
  if (!/^\d+$/.test(said))
    throw new Error(`The version of /etc/pve on ${name} cannot be read, so nothing was changed: ${said}`);
  return Number(said);
}

const installScript = (before: string, after: string, kept: string): string => `new=${LOCAL_CONF}.ringmaster
trap 'rm -f $new' EXIT
cp -p ${LOCAL_CONF} $new && cat > $new || exit 74
[ "$(digest $new)" = ${after} ] || { echo 'the file did not arrive intact'; exit 74; }
[ "$(digest ${LOCAL_CONF})" = ${before} ] || { echo 'its corosync.conf was changed in the meantime'; exit 75; }
cp -p ${LOCAL_CONF} ${kept} && durable $new ${kept} && mv -f $new ${LOCAL_CONF}`;

const notBack = (ring: readonly SurveyedNode[], nodeId: number, name: string, text: string): Promise<string | null> =>
  firstMissing(ring, (asked, facts) => {
    if (!listMemberIds(facts.observation).includes(nodeId)) return `${asked.name} does not see ${name}`;
    if (!isQuorateHost(facts.observation)) return `${asked.name} has no quorum`;
    return sharedTextOf(facts) === text
      ? null
      : `corosync.conf in /etc/pve on ${asked.name} differs from the cluster's version`;
  });
