/** The parts of a rename that Proxmox VE and Pacemaker share. Their planners add the checks and steps of their own tools. */
import { readScript } from '../../../../agent/os/read-script.ts';
import { SEE_HEALTH } from '../../../../agent/core/conf/repair-advice.ts';
import { findRivalLines, type NodeNames } from '../../../../agent/core/conf/renamed-host.ts';
import { readFoundLines, type FoundLine } from '../../../../agent/core/changes/rename/name-uses.ts';
import type { Rename } from '../../../../agent/core/changes/rename/plan-rename.ts';
import { HOSTS_FILE } from '../../../../agent/core/conf/hosts-file.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { isOrAre } from '../../../../agent/core/counted.ts';
import { addressesOf } from '../../../../agent/core/health/observation/host-state.ts';
import { quote, withValues } from '../../../../agent/core/shell-word.ts';
import type { Check } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { noSuchNode, type Features } from '../driver.ts';
import { startProcedure } from './membership/operations.ts';
import { failOn, type PreparedProcedure } from './membership/procedure.ts';
import { absentOf, surveyMembers, unconnectedOf, whyNotChanged, type Survey, type SurveyedNode } from './survey.ts';
import type { TrialHost } from './trial/trial-host.ts';

const SEARCH_MS = 90_000;
const CONNECT_ADVICE = 'Under Hosts, check the connection or add the host.';

/** Changes nothing, and reports obstacles as failed checks. */
export type PlanRename = (survey: Survey, node: SurveyedNode, to: string) => Promise<PreparedProcedure>;

export const HOST_NAME_FILES = [HOSTS_FILE, '/etc/mailname', '/etc/postfix/main.cf'];

/** `listFiles`: a command that prints the paths to search. Only the lines with the name leave the host. */
export async function findName(host: TrialHost, name: string, listFiles: string): Promise<FoundLine[]> {
  const script = `files=$(${listFiles}) || exit
echo "$files" | limited 60 xargs -d '\\n' sh -c 'grep -sHIiF -e "$0" -- "$@"; exit 0' ${quote(name)} && echo .`;
  return readFoundLines(await host.shell(script, SEARCH_MS));
}

export const listPaths = (paths: readonly string[]): string => `printf '%s\\n' ${paths.join(' ')}`;

/** `other`: the node whose files are searched. */
export const namesOn = (other: SurveyedNode, node: SurveyedNode, { from, to }: Rename): NodeNames => ({
  from,
  to,
  addresses: addressesOf(node.observation).map(({ address }) => address),
  isOnPeer: other !== node,
});

const TEST_HOST_NAME_SCRIPT = readScript('test-host-name.sh', import.meta.url);

/** hostname(1) runs in a namespace of its own, so the host keeps its name. Prints a sentence for each obstacle. */
export const formatHostNameTest = (hostname: string): string => withValues(TEST_HOST_NAME_SCRIPT, { name: hostname });

/** Tests the new host name on the node, and against /etc/hosts on all nodes. */
export async function checkHostName(
  { nodes }: Survey,
  node: SurveyedNode,
  rename: Rename,
  hostname: string,
): Promise<Check[]> {
  const findRivals = async (other: SurveyedNode): Promise<string[]> => {
    const lines = (await other.host.shell(`[ ! -e ${HOSTS_FILE} ] || cat ${HOSTS_FILE}`, SEARCH_MS)).split('\n');
    return findRivalLines(lines, namesOn(other, node, rename)).map(
      ({ address, names }) =>
        `${HOSTS_FILE} on ${other.name} maps ${listed(names)} to ${address}, which is not an address of ${rename.from}. Correct that line, or choose another name.`,
    );
  };
  const [obstacles, ...rivals] = await Promise.all([
    node.host.shell(formatHostNameTest(hostname), SEARCH_MS),
    ...nodes.map(findRivals),
  ]);
  return failOn('new-host-name', `The host can be named ${hostname}`, [
    obstacles !== '' && obstacles.replaceAll('\n', ' '),
    ...rivals.flat(),
  ]);
}

export function checkCluster(survey: Survey, { addressKeys, from }: Rename): Check[] {
  const offline = absentOf(survey).map(({ name }) => name);
  const unconnected = unconnectedOf(survey);
  return [
    ...failOn('cluster', 'Cluster state', [whyNotChanged(survey)]),
    ...failOn('online', 'All nodes are online and connected', [
      offline.length === 0 ? null : `${listed(offline)} ${isOrAre(offline)} offline, and would miss the new name.`,
      unconnected.length === 0 ? null : `This app is not connected to ${listed(unconnected)}. ${CONNECT_ADVICE}`,
    ]),
    ...failOn('addresses', 'No link uses the old name', [
      addressKeys.length === 0
        ? null
        : `corosync.conf has the name ${from} in ${listed(addressKeys)}. Replace it with the IP address under Configuration first.`,
    ]),
  ];
}

export function describeOtherUses({ from, to }: Rename, places: readonly string[]): Check {
  const outside = `Update DNS, monitoring, backup software and other clients that use the name ${from}.`;
  const inside = `${from} also occurs in ${listed(places)}. Check whether it must be ${to} there.`;
  return {
    id: 'other-uses',
    title: 'Not changed',
    state: 'warn',
    detail: places.length === 0 ? outside : `${inside} ${outside}`,
  };
}

export function renameWith(plan: PlanRename): Features['rename'] {
  const prepare = async (fleet: Fleet, clusterId: string, nodeId: number, to: string): Promise<PreparedProcedure> => {
    const survey = await surveyMembers(fleet, clusterId);
    const node = survey.nodes.find((candidate) => candidate.nodeId === nodeId);
    if (node !== undefined) return plan(survey, node, to);
    const member = survey.view.members.find((candidate) => candidate.nodeId === nodeId);
    if (member === undefined) throw new Error(noSuchNode(survey.view.name, nodeId));
    throw new Error(
      member.state === 'member'
        ? `This app is not connected to ${member.name}. ${CONNECT_ADVICE}`
        : `${member.name} is offline. ${SEE_HEALTH}`,
    );
  };
  return {
    planRename: async ({ fleet }, clusterId, nodeId, to) => ({
      procedure: (await prepare(fleet, clusterId, nodeId, to)).plan,
    }),
    renameNode(context, clusterId, nodeId, to, answers) {
      const { fleet } = context;
      const from =
        fleet.cluster(clusterId).members.find((member) => member.nodeId === nodeId)?.name ?? `node ${nodeId}`;
      const operation = {
        kind: 'live-change',
        title: `Rename ${from} to ${to}`,
        result: `The node ${from} is now called ${to}.`,
        clusterId,
        hostIds: [],
      } as const;
      return startProcedure(context, operation, () => prepare(fleet, clusterId, nodeId, to), answers);
    },
  };
}
