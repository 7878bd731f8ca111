/** Decides whether pcs can add, remove or use a QDevice on a running cluster. Pure. */
import { SEE_HEALTH } from '../../../../../agent/core/conf/repair-advice.ts';
import { model, parse, quorumWithout, setValue, withoutDevice } from '../../../../../agent/core/conf/index.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { entryAt } from '../../../../../agent/core/conf/syntax.ts';
import { isOrAre } from '../../../../../agent/core/counted.ts';
import type { Check } from '../../../api.ts';
import { failOn } from '../../adopted/membership/procedure.ts';
import type { NamedNode } from './checks.ts';
import { isAtLeast, statusOf, type PcsHost } from './facts.ts';

/** pcs removes these options for a QDevice, and does that only while the cluster is stopped. */
const NEED_STOPPED_CLUSTER = ['auto_tie_breaker', 'last_man_standing', 'last_man_standing_window'];

const listSetOptions = (text: string, names: readonly string[]): string[] =>
  names.filter((name) => !['', '0'].includes(entryAt(parse(text), 'quorum', name)?.value ?? ''));

/** ffsplit is for an even number of nodes: corosync-qdevice(8). */
export const chooseAlgorithm = (text: string): string =>
  model(parse(text)).nodelist.length % 2 === 0 ? 'ffsplit' : 'lms';

interface Addition {
  readonly present: string;
  readonly offline: readonly NamedNode[];
  readonly server: PcsHost;
  readonly isMember: boolean;
}

export function checkAddition({ isMember, offline, present, server }: Addition): Check[] {
  const { nodelist, quorum, totem } = model(parse(present));
  const check = { id: 'qdevice', title: 'The cluster can use a QDevice' };
  const { name } = server.host;
  if (quorum.device !== null)
    return failOn(check.id, check.title, [
      `The cluster already has a QDevice on ${quorum.device.host}. Remove that QDevice first.`,
    ]);
  const conflicts = listSetOptions(present, NEED_STOPPED_CLUSTER);
  const names = offline.map((node) => node.name);
  const failed = failOn(check.id, check.title, [
    isMember && `${name} is a node of this cluster. A QDevice must run on a host outside of it.`,
    nodelist.length < 2 && 'A single node does not benefit from a QDevice. Add a second node first.',
    names.length > 0 && `${listed(names)} ${isOrAre(names)} offline, but every node needs a certificate. ${SEE_HEALTH}`,
    nodelist.some(({ votes }) => votes !== 1) &&
      'A QDevice needs one vote per node, and pcs would drop "quorum_votes". Remove that key under Configuration first.',
    conflicts.length > 0 &&
      `A QDevice cannot be combined with ${listed(conflicts)}, which pcs can remove only while the cluster is stopped. Remove the conflicting options under Configuration first.`,
    server.facts.servedClusters.includes(totem.clusterName ?? '') &&
      `corosync-qnetd on ${name} already serves a cluster named ${totem.clusterName ?? ''}, and cannot distinguish two clusters with the same name. Choose another host.`,
  ]);
  if (failed.length > 0) return failed;
  if (chooseAlgorithm(present) === 'ffsplit')
    return [
      {
        ...check,
        state: 'pass',
        detail: 'With an even number of nodes, the QDevice uses the ffsplit algorithm and has one vote.',
      },
    ];
  const detail = `With an odd number of nodes, the QDevice uses lms and has ${nodelist.length - 1} votes. The last node can then run alone, but while ${name} is down, the failure of any node stops the cluster.`;
  return [{ ...check, state: 'warn', detail }];
}

export const describeDroppedOptions = (present: string): string[] =>
  listSetOptions(present, ['two_node', 'allow_downscale']).map(
    (name) => `pcs removes ${name} from corosync.conf, because that option is incompatible with a QDevice.`,
  );

export function predictDeviceRemoval(present: string): string {
  const text = withoutDevice(present);
  const { nodelist, quorum } = model(parse(text));
  return nodelist.length === 2 && !quorum.autoTieBreaker ? setValue(text, 'quorum', 'two_node', '1') : text;
}

/** pcs stops the clients before it reloads the file, so the nodes must hold the old quorum without the QDevice. */
export function checkDeviceRemoval(present: string, offline: readonly NamedNode[]): Check[] {
  const { nodelist } = model(parse(present));
  const ids = offline.map(({ nodeId }) => nodeId);
  const online = nodelist.reduce((sum, { nodeId, votes }) => (ids.includes(nodeId ?? 0) ? sum : sum + votes), 0);
  const { needed } = quorumWithout(present, [], { dialect: 'corosync3', hasTree: false });
  const advice =
    offline.length === 0
      ? 'Stop the cluster, and run "pcs quorum device remove".'
      : `${listed(offline.map(({ name }) => name))} must be online first. ${SEE_HEALTH}`;
  return failOn('qdevice', 'The cluster keeps quorum', [
    online < needed &&
      `Without the QDevice, the nodes have only ${online} of the ${needed} votes required for quorum, so Pacemaker would stop all resources. ${advice}`,
  ]);
}

/** pcs has the QDevice host sign a certificate for each new node, even with `tls: off`. `isListed`: the app can log in there. */
export const checkQDeviceAccess = (leader: PcsHost, server: string, isListed: boolean): Check[] =>
  failOn('qdevice', 'The new node can obtain a QDevice certificate', [
    !isListed &&
      statusOf(leader, server) !== 'online' &&
      `pcs on ${leader.name} cannot use pcsd on the QDevice host ${server}. Add that host to the app, or start pcsd there and run "pcs host auth ${server}" on ${leader.name}.`,
    !leader.facts.hasQDeviceCertificates &&
      !isAtLeast(leader.facts.version, '0.11.5') &&
      `pcs needs the current QDevice certificates to request a new one, but they are missing on ${leader.name}. Remove the QDevice, and add it again after the join.`,
  ]);

/** pcs keeps the algorithm when the number of nodes changes. */
export function checkAlgorithm(after: string): Check[] {
  const { nodelist, quorum } = model(parse(after));
  if (quorum.device?.algorithm !== 'ffsplit' || nodelist.length % 2 === 0) return [];
  const detail = `The QDevice uses ffsplit, which is meant for an even number of nodes, but the cluster will have ${nodelist.length}. The QDevice vote then raises the quorum and adds no fault tolerance. Remove the QDevice afterwards, unless the node count becomes even again.`;
  return [
    {
      id: 'qdevice-algorithm',
      title: 'The QDevice algorithm is suitable for the number of nodes',
      state: 'warn',
      detail,
    },
  ];
}

export function checkTieBreakerNode(present: string, leaving: readonly NamedNode[]): Check[] {
  const id = entryAt(parse(present), 'quorum.device.net', 'tie_breaker')?.value;
  const node = leaving.find(({ nodeId }) => String(nodeId) === id);
  return failOn('qdevice-tie-breaker', 'The QDevice keeps its tie breaker', [
    node !== undefined &&
      `${node.name} is the tie_breaker of the QDevice. Choose another node under Configuration first.`,
  ]);
}
