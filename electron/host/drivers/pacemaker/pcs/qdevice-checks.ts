/** Decides whether a running pcs cluster can add, remove or use a QDevice. Pure. */
import { SEE_HEALTH } from '../../../../../agent/core/conf/repair-advice.ts';
import { model, parse, quorumWithout, setValue, withoutDevice } from '../../../../../agent/core/conf/index.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { entryAt } from '../../../../../agent/core/conf/syntax.ts';
import type { Check } from '../../../api.ts';
import { failOn } from '../../adopted/membership/procedure.ts';
import type { NamedNode } from './checks.ts';

/** pcs removes these options for a QDevice, and does that only while the cluster is stopped. */
const NEED_STOPPED_CLUSTER = ['auto_tie_breaker', 'last_man_standing', 'last_man_standing_window'];

const listSetOptions = (text: string, names: readonly string[]): string[] =>
  names.filter((name) => !['', '0'].includes(entryAt(parse(text), 'quorum', name)?.value ?? ''));

export function checkAddition(present: string): Check[] {
  const { nodelist } = model(parse(present));
  const check = { id: 'qdevice', title: 'The cluster can use a QDevice' };
  const conflicts = listSetOptions(present, NEED_STOPPED_CLUSTER);
  const failed = failOn(check.id, check.title, [
    nodelist.length < 2 && 'A single node does not benefit from a QDevice. Add a second node first.',
    nodelist.some(({ votes }) => votes !== 1) &&
      'A QDevice needs one vote per node. Remove "quorum_votes" under Configuration first.',
    conflicts.length > 0 &&
      `A QDevice cannot be combined with ${listed(conflicts)}, which Corosync drops only at a restart. Remove the conflicting options under Configuration first.`,
  ]);
  if (failed.length > 0) return failed;
  if (nodelist.length % 2 === 0)
    return [
      {
        ...check,
        state: 'pass',
        detail: 'With an even number of nodes, the QDevice uses the ffsplit algorithm and has one vote.',
      },
    ];
  const detail = `With an odd number of nodes, the QDevice uses lms and has ${nodelist.length - 1} votes. The last node can then run alone, but while the QDevice is down, the failure of any node stops the cluster.`;
  return [{ ...check, state: 'warn', detail }];
}

export const describeDroppedOptions = (present: string): string[] =>
  listSetOptions(present, ['two_node', 'allow_downscale']).map(
    (name) => `${name} is removed from corosync.conf, because that option is incompatible with a QDevice.`,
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
