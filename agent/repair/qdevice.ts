/** Finds out why a QDevice does not vote, and whether it will after the repair. */
import { model, parse } from '../conf/index.ts';
import { listed } from '../conf/named-node.ts';
import { isRunning, type ClusterEvidence } from './evidence.ts';
import { nodeNames, type Member } from './members.ts';
import type { Findings, RepairCause } from './plan-types.ts';
import type { Restarts } from './restarts.ts';

export interface QDeviceRepair extends Findings {
  readonly willVote: boolean;
  readonly startsServer: boolean;
  /** Nodes that keep Corosync running, and restart only their QDevice client. */
  readonly restarting: readonly Member[];
}

/** `base`: the file before the repair. */
export function planQDevice(
  base: string,
  text: string,
  { staying, starting }: Restarts,
  evidence: ClusterEvidence,
): QDeviceRepair {
  const { nodelist, quorum } = model(parse(text));
  const { device } = quorum;
  const none = { willVote: false, startsServer: false, restarting: [] };
  if (device === null) return none;
  const members = [...staying, ...starting];
  const silent = staying.filter(({ node }) => node.ring?.hasQDeviceVote !== true);
  const isVoting = silent.length < staying.length;
  const report = (some: readonly Member[], detail: string, advice: string | null): RepairCause[] => {
    const nodes = nodeNames(some);
    return [
      { kind: 'qdevice', nodes, title: `The QDevice is not voting for ${listed(nodes)}`, details: [detail], advice },
    ];
  };
  if (silent.length === 0 && starting.length === 0) return { ...none, willVote: true };

  const weighted = nodelist.filter(({ votes }) => votes !== 1);
  if (!isVoting && device.algorithm === 'ffsplit' && weighted.length > 0) {
    const detail = 'The ffsplit algorithm needs exactly one vote for each node. Otherwise, the QDevice client exits.';
    return { ...none, causes: report(members, detail, 'Set quorum_votes to 1 for every node.') };
  }
  const { qnetd } = evidence;
  const startsServer = qnetd !== null && !qnetd.service.isRunning;
  const cutOff = members.filter(({ node }) => node.reachesQnetd === false && node.ring?.hasQDeviceVote !== true);
  if (!startsServer && cutOff.length > 0) {
    const detail = `${device.host} does not accept connections on TCP port ${device.port}.`;
    const advice = `Start corosync-qnetd on ${device.host}, and check the firewall and the route to it.`;
    return { ...none, willVote: isVoting, causes: report(cutOff, detail, advice) };
  }
  if (evidence.dialect === 'bundled') {
    const advice = 'Run "pvecm qdevice status" on a node to see why.';
    const causes = silent.length === 0 ? [] : report(silent, `The QDevice is on ${device.host}.`, advice);
    return { ...none, willVote: silent.length === 0, causes };
  }
  const restarting = silent.filter(({ node }) => isRunning(node, 'qdevice'));
  const oldVotes = model(parse(base)).quorum.device?.votes ?? device.votes;
  // With fewer than half of the nodes, ffsplit withholds its vote on purpose.
  const isEntitled = device.algorithm !== 'ffsplit' || members.length * 2 >= nodelist.length;
  const causes = startsServer
    ? report(members, `corosync-qnetd is not running on ${qnetd.hostname}.`, null)
    : oldVotes !== device.votes
      ? report(
          members,
          `The ffsplit algorithm needs "votes: 1" in the device section, but the current value is ${oldVotes}.`,
          null,
        )
      : restarting.length > 0 && isEntitled && starting.length === 0
        ? report(restarting, `The QDevice client is running, and ${device.host} accepts connections.`, null)
        : [];
  return { willVote: isEntitled, startsServer, restarting: isEntitled ? restarting : [], causes };
}
