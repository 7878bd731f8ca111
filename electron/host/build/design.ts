/** Pairs the nodes of a drawn corosync.conf with their hosts, and checks what every type of cluster needs. Changes nothing. */
import { checkDesign, completeDesign, factsOfKind } from '../../../agent/core/conf/build/check-design.ts';
import { fitToHosts } from '../../../agent/core/conf/build/fit.ts';
import { deviceOf, model, namesToResolve, parse } from '../../../agent/core/conf/index.ts';
import { listed, nameOrId } from '../../../agent/core/conf/named-node.ts';
import { withoutQDevice } from '../../../agent/core/conf/qdevice-edits.ts';
import type { BuildRequest, Check } from '../api.ts';
import { failOn } from '../drivers/adopted/membership/procedure.ts';
import type { Design, DesignedNode } from '../drivers/creation/design.ts';
import type { DriverContext } from '../drivers/driver.ts';
import { refuseMixing } from '../fleet/demo-runs.ts';
import type { RemoteHost } from '../fleet/remote-host.ts';
import { testLinksOverSsh } from '../network/ssh-probe/short-test.ts';
import { isUnfinishedBuild, type OperationRecord } from '../operations/record.ts';
import { describeHost } from './describe-host.ts';

export const nameBuild = (clusterName: string): string => `Build the cluster ${clusterName}`;

/** Only the record of such a build makes a cluster on these hosts ours to continue. Any other may be in production. */
export const listUnfinishedBuilds = ({ operations }: DriverContext, hostIds: readonly string[]): OperationRecord[] =>
  operations
    .records()
    .filter((record) => isUnfinishedBuild(record) && record.hostIds.some((id) => hostIds.includes(id)));

function whyNotOfType({ agent, entry, filesOverSsh }: RemoteHost, target: BuildRequest['target']): string | null {
  if (filesOverSsh)
    return target === 'proxmox' ? null : `${entry.name} runs Proxmox VE, and can only be in a Proxmox VE cluster.`;
  if (target === 'proxmox') return `Proxmox VE is not installed on ${entry.name}.`;
  return target === 'pacemaker' && agent.kind === 'running'
    ? `${entry.name} runs the Ringmaster agent. Remove the agent under Hosts first.`
    : null;
}

function whyTaken({ fleet }: DriverContext, { isMember, link, name }: DesignedNode, names: readonly string[]) {
  const { engine } = link;
  if (engine === null) {
    const listedIn = fleet.hosts().find(({ id }) => id === link.id)?.listedIn;
    return listedIn !== undefined && fleet.cluster(listedIn.clusterId).members.some(({ state }) => state === 'member')
      ? `The cluster ${fleet.cluster(listedIn.clusterId).name} lists ${name} as a node. Remove it from that cluster first.`
      : null;
  }
  if (!isMember) return `${name} is a node of the cluster ${engine.clusterName}. Remove it from that cluster first.`;
  const strangers = engine.members.map(nameOrId).filter((member) => !names.includes(member));
  return strangers.length === 0
    ? null
    : `${name} is in a cluster with ${listed(strangers)}, which the file does not list.`;
}

/** The design is null when a check has failed. */
export async function readDesign(
  context: DriverContext,
  hostIds: readonly string[],
  request: BuildRequest,
): Promise<{ readonly checks: Check[]; readonly design: Omit<Design, 'running'> | null }> {
  const { fleet } = context;
  refuseMixing(hostIds.concat(request.qdeviceHostId ?? []));
  const { target } = request;
  const drawn = completeDesign(request.text, target);
  const { nodelist, totem } = model(parse(drawn));
  if (new Set(hostIds).size !== hostIds.length || hostIds.length !== nodelist.length)
    throw new Error('Every node needs a separate host.');
  const clusterName = totem.clusterName ?? '';
  const links = hostIds.map((id) => fleet.host(id));
  await Promise.all(links.map((link) => link.reread()));
  const hosts = await Promise.all(links.map((link) => describeHost(link, namesToResolve(parse(drawn)))));
  const isResumed = listUnfinishedBuilds(context, hostIds).some(({ title }) => title === nameBuild(clusterName));
  const nodes = nodelist.map(({ addresses, name, nodeId }, index): DesignedNode => {
    const link = fleet.host(hostIds[index] ?? '');
    const isMember = isResumed && link.engine?.clusterName === clusterName;
    return { link, name: name ?? '', nodeId: nodeId ?? 0, addresses, isMember };
  });
  const names = nodes.map(({ name }) => name);
  const isNameTaken =
    nodes.every(({ isMember }) => !isMember) && fleet.clusters().some(({ name }) => name === clusterName);
  const ofHosts = failOn(
    'hosts',
    'Hosts',
    nodes.map((node) => whyTaken(context, node, names) ?? whyNotOfType(node.link, target)),
  );
  const checks = [
    ...ofHosts,
    ...failOn('fit', 'The file matches the hosts', fitToHosts(drawn, hosts, target).differences),
    ...checkDesign(drawn, request),
    ...failOn('name', 'Cluster name', [
      isNameTaken && ofHosts.length === 0 && `A cluster named ${clusterName} already exists. Choose another name.`,
    ]),
  ];
  const [first, ...others] = nodes;
  if (first === undefined || checks.some(({ state }) => state === 'fail')) return { checks, design: null };
  const text = deviceOf(drawn) === null ? drawn : withoutQDevice(drawn, factsOfKind(request));
  const engine = target === 'agent' ? request.engine : 'corosync';
  return { checks, design: { ...request, engine, text, drawn, clusterName, nodes: [first, ...others] } };
}

/** Sends packets on every drawn link. A member's Corosync has the ports, and each join tests its own paths. */
export async function testDrawnLinks({ nodes, text }: Pick<Design, 'nodes' | 'text'>): Promise<Check[]> {
  if (nodes.length < 2 || nodes.some(({ isMember, link }) => isMember || link.simulated)) return [];
  const hosts = nodes.map(({ addresses, link, name, nodeId }) => ({ id: nodeId, name, addresses, ssh: link.ssh }));
  return (await testLinksOverSsh({ hosts, conf: text })).checks;
}
