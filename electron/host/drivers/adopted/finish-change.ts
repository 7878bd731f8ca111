/** Gives a node that was off on purpose the corosync.conf that it has missed, and lets it rejoin. Our agent does that by itself. */
import { model, parse } from '../../../../agent/core/conf/index.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { versionOf } from '../../../../agent/core/conf/read-model.ts';
import { USE_REPAIR } from '../../../../agent/core/conf/repair-advice.ts';
import { findDrift, isRunningConf } from '../../../../agent/core/conf/running-conf.ts';
import { nameVersion } from '../../../../agent/core/conf/version-words.ts';
import { isQuorateHost, listMemberIds, runsCorosync } from '../../../../agent/core/health/observation/host-state.ts';
import { statusOf, valueOf } from '../../../../agent/core/health/observation/observation.ts';
import { COUNTER_QUERY, OPEN_DATABASE_COPY } from '../../../../agent/core/tool-output/pve-database.ts';
import { Procedure, type Say } from '../../../../agent/core/procedure.ts';
import { withFullStop } from '../../../../agent/core/typography.ts';
import type { ClusterMember } from '../../api.ts';
import { runReading } from '../../command-scope.ts';
import { clusterTextOf, diskTextOf, runningKeysWithSecret, type HostReading } from '../../read-host/host-reading.ts';
import { STACK_SHELL } from '../../node-scripts/scripts.ts';
import type { DriverContext } from '../driver.ts';
import { surveyCluster, unconnectedOf, type Survey, type SurveyedNode } from './survey.ts';
import { until } from './wait.ts';

const CONF = '/etc/corosync/corosync.conf';
const COMMAND_MS = 60_000;
const JOIN_MS = 180_000;

interface Return {
  readonly survey: Survey;
  readonly node: SurveyedNode;
  /** A node with quorum that runs `text`. */
  readonly source: SurveyedNode;
  readonly text: string;
}

const runningVersionOf = ({ observation }: HostReading): number => valueOf(observation.engine)?.configVersion ?? 0;

const hasUnloadedEdit = ({ facts }: SurveyedNode, text: string | null): boolean =>
  findDrift(text ?? '', runningKeysWithSecret(facts)).length > 0;

/** The database with the most writes replaces the others when the nodes meet, whichever side has quorum. */
async function checkDatabase({ node, source, text }: Return): Promise<void> {
  const script = `${OPEN_DATABASE_COPY}\nsqlite3 db '${COUNTER_QUERY}'`;
  const count = async ({ host }: SurveyedNode): Promise<number> => Number(await host.shell(script, COMMAND_MS));
  // The cluster's counter only grows, so it is read last.
  const own = await count(node);
  const theirs = await count(source);
  // pmxcfs may have fetched the cluster's database before Corosync exited.
  if (!(own < theirs || (own === theirs && clusterTextOf(node.facts) === text)))
    throw new Error(`/etc/pve on ${node.name} has changed on its own, and could replace that of the cluster.`);
}

type Context = Pick<DriverContext, 'fleet' | 'history' | 'operations'>;

async function checkReturn(
  { fleet, history }: Context,
  clusterId: string,
  { name, nodeId }: ClusterMember,
): Promise<Return> {
  const survey = await surveyCluster(fleet, clusterId);
  const node = survey.nodes.find((candidate) => candidate.nodeId === nodeId && candidate.name === name);
  if (node === undefined) throw new Error(`${name} is not responding, or is no longer configured as this node.`);
  const others = survey.nodes.filter((other) => other !== node && isQuorateHost(other.observation));
  // Without a config_version, only the history tells which file is the newer one.
  const kept = history.of(survey.view.name).filter(({ outcome }) => outcome === 'confirmed');
  const isReplaced = (conf: string | null): boolean =>
    conf !== kept[0]?.after && kept.some(({ before }) => before === conf);
  const [source] = others.toSorted(
    (a, b) =>
      runningVersionOf(b.facts) - runningVersionOf(a.facts) ||
      Number(isReplaced(diskTextOf(a.facts))) - Number(isReplaced(diskTextOf(b.facts))),
  );
  const text = source && clusterTextOf(source.facts);
  if (source === undefined || !text) throw new Error('No other node has quorum.');
  const isMember = listMemberIds(source.observation).includes(nodeId);
  if (isQuorateHost(node.observation) && !isMember) throw new Error(`${name} has a quorum of its own.`);
  if (others.some(({ observation }) => valueOf(observation.trial)?.decided === 'open'))
    throw new Error('Another change is waiting for confirmation.');
  // A reload makes every member read its file.
  const edited = others.filter((other) => {
    const own = diskTextOf(other.facts);
    return other === source ? hasUnloadedEdit(other, text) : own !== text && hasUnloadedEdit(other, own);
  });
  if (edited.length > 0)
    throw new Error(`corosync.conf on ${listed(edited.map((other) => other.name))} has an edit that is not loaded.`);
  const own = diskTextOf(node.facts) ?? '';
  const clusterNames = new Set([own, text].map((conf) => model(parse(conf)).totem.clusterName));
  const isOlder =
    versionOf(text) === null ? isReplaced(own) && !isReplaced(text) : (versionOf(own) ?? 0) < (versionOf(text) ?? 0);
  if (own !== text && (clusterNames.size > 1 || !isOlder))
    throw new Error(`corosync.conf on ${name} is not an older version of the cluster's file.`);
  const unconnected = unconnectedOf({ nodes: survey.nodes, status: statusOf(source.observation) ?? survey.status });
  if (survey.manager !== 'proxmox' && unconnected.length > 0)
    throw new Error(`The app has no connection to ${listed(unconnected)}.`);
  const found = { survey, node, source, text };
  if (survey.manager === 'proxmox' && !isMember) await checkDatabase(found);
  return found;
}

/** `cp -p` gives the new file the owner and mode of the old one, which matters with an inline key. */
const formatInstall = (text: string): string => `${STACK_SHELL}
new=${CONF}.ringmaster-new
trap 'rm -f "$new"' EXIT
cp -p ${CONF} "$new" && receive ${Buffer.byteLength(text)} > "$new" || exit 1
cmp -s "$new" ${CONF} && exit 0
check_file "$new" && sync "$new" && cp -p ${CONF} ${CONF}.bak && mv "$new" ${CONF} && sync /etc/corosync`;

/** The units that would have started at boot. pve-cluster starts Corosync even if that is not enabled. */
function listBootUnits({ node, survey }: Return): string[] {
  const units = valueOf(node.observation.units) ?? {};
  if (units['corosync']?.boot.startsWith('masked') === true) return [];
  const enabled = ['corosync-qdevice', 'pacemaker'].filter((unit) => units[unit]?.boot === 'enabled');
  const hasDevice = model(parse(survey.present)).quorum.device !== null;
  const starts = survey.manager === 'proxmox' || units['corosync']?.boot === 'enabled' || enabled.includes('pacemaker');
  return starts ? ['corosync', ...enabled.filter((unit) => hasDevice || unit !== 'corosync-qdevice')] : [];
}

/**
 * The node may still be booting, so its Corosync may have read either file, and may yet exit. Each round therefore looks again.
 * Returns false without starting Corosync if the administrator has not enabled it at boot.
 */
async function rejoin(found: Return, log: Say): Promise<boolean> {
  const { node, source, text } = found;
  const version = versionOf(text) ?? 0;
  const runsFile = (facts: HostReading): boolean =>
    runningVersionOf(facts) === version && (version !== 0 || isRunningConf(text, runningKeysWithSecret(facts)));
  const units = listBootUnits(found).join(' ');
  const done = { starts: 0, reloads: 0, isStopped: false };
  await until(JOIN_MS, async () => {
    const facts = await node.link.inspect();
    if (facts === null) return `${node.name} is not responding`;
    if (!runsCorosync(facts.observation)) {
      done.isStopped = units === '';
      if (done.isStopped) return null;
      if (++done.starts > 3) return `Corosync does not stay running on ${node.name}`;
      log(`systemctl start ${units}`);
      await node.host.shell(
        `systemctl reset-failed ${units}; systemctl start --no-block ${units} && sleep 5`,
        COMMAND_MS,
      );
      return `Corosync is starting on ${node.name}`;
    }
    if (facts.observation.engine.state === 'known' && !runsFile(facts) && ++done.reloads <= 3) {
      log('corosync-cfgtool -R');
      // Corosync up to 3.1.10 derives its ping timers from the token timeout before the reload.
      await node.host.shell('corosync-cfgtool -R && sleep 2 && corosync-cfgtool -R', COMMAND_MS);
    }
    if (!runsFile(facts)) return `${node.name} does not run ${nameVersion(version)}`;
    const seen = await source.link.inspect();
    const isBack = seen !== null && listMemberIds(seen.observation).includes(node.nodeId);
    return isBack && isQuorateHost(facts.observation) ? null : `${node.name} has not joined the other nodes`;
  });
  return !done.isStopped;
}

const STEPS = [
  { id: 'check', title: 'Check that the node only lacks the new corosync.conf', command: null },
  {
    id: 'install',
    title: 'Install the cluster’s corosync.conf, and keep the old one as corosync.conf.bak',
    command: `cp -p ${CONF} ${CONF}.bak && mv ${CONF}.ringmaster-new ${CONF}`,
  },
  { id: 'rejoin', title: 'Start or reload Corosync, and wait until the node has rejoined', command: null },
];

/** Starts updating the corosync.conf of a node that has returned. `onInstalled` receives the config_version of the installed file. */
export function finishChange(
  context: Context,
  clusterId: string,
  member: ClusterMember & { readonly hostId: string },
  onInstalled: (version: number) => void,
): string {
  const { hostId, name } = member;
  return context.operations.start(
    {
      kind: 'finish-change',
      title: `Update corosync.conf on ${name}`,
      result: `${name} has the corosync.conf that it missed while it was off.`,
      cancellable: false,
      locks: [clusterId],
      clusterId,
      hostIds: [hostId],
      again: () => finishChange(context, clusterId, member, onInstalled),
    },
    async ({ addToResult, signal, step }) => {
      const procedure = new Procedure(STEPS, { signal, onStep: (state) => step({ ...state, where: name, hostId }) });
      const found = await procedure.step('check', () =>
        runReading(() => checkReturn(context, clusterId, member)).catch((error: unknown) => {
          const reason = error instanceof Error ? withFullStop(error.message) : '';
          throw new Error(`${reason} Nothing was changed. ${USE_REPAIR}`, { cause: error });
        }),
      );
      await procedure.step('install', () => found.node.host.shell(formatInstall(found.text), COMMAND_MS, found.text));
      const isBack = await procedure.step('rejoin', (log) => rejoin(found, log));
      onInstalled(versionOf(found.text) ?? 0);
      addToResult(
        isBack ? 'It has rejoined the cluster.' : 'Its cluster services do not start at boot. You can start them now.',
      );
    },
  );
}
