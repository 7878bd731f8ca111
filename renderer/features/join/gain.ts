/** Says how many votes a cluster has after a join, and which failures it then survives. It predicts the same file as the plan. Pure. */
import { BUNDLED } from '../../../agent/core/conf/engines.ts';
import {
  deviceOf,
  fitVotes,
  hasHalves,
  newConf,
  removeKey,
  setValue,
  withDevice,
} from '../../../agent/core/conf/index.ts';
import { addNodes, fitPacemakerVotes, renewDevice } from '../../../agent/core/conf/predicted-conf.ts';
import { forecastVotes } from '../../../agent/core/conf/voting.ts';
import { survivableFailures } from '../../../agent/core/quorum/failures.ts';
import type { AdoptedCluster, ClusterView } from '../../../electron/host/api.ts';
import { count } from '../../shared/words/time.ts';

type Joined = Pick<ClusterView, 'capabilities' | 'facts' | 'members' | 'quorum'> & {
  readonly adopted: Pick<AdoptedCluster, 'tool'> | null;
};

export interface Gain {
  /** The expected votes, those of the nodes that are present, and the quorum. */
  readonly expected: number;
  readonly present: number;
  readonly needed: number;
  /** `4 votes, 3 needed` */
  readonly votes: string;
  /** `still survives one failure` */
  readonly survives: string;
  /** A sentence about the QDevice; null where it makes no difference. */
  readonly qdevice: string | null;
}

const failures = (amount: number): string =>
  `${['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine'][amount] ?? amount} ${amount === 1 ? 'failure' : 'failures'}`;

/** Names and addresses do not matter for the votes. */
const placeholder = (nodeId: number) => ({
  nodeId,
  name: `n${nodeId}`,
  addresses: [{ link: 0, address: `n${nodeId}` }],
});

const OPTIONS: Readonly<Record<string, string>> = {
  '2Node': 'two_node',
  WaitForAll: 'wait_for_all',
  AutoTieBreaker: 'auto_tie_breaker',
  LastManStanding: 'last_man_standing',
};

/** Builds a corosync.conf with the running votes and quorum options, because the page does not have the real file. */
function toConf({ members, quorum: { flags, witness: qdevice } }: Joined, hasDevice: boolean): string {
  const nodes = members.map(({ nodeId, votes }) => ({ ...placeholder(nodeId), votes }));
  const text = flags
    .flatMap((flag) => OPTIONS[flag] ?? [])
    .reduce(
      (conf, key) => setValue(conf, 'quorum', key, '1'),
      newConf({ clusterName: 'c', transport: 'knet', nodes, secauth: 'on' }),
    );
  if (qdevice === undefined || !hasDevice) return text;
  const isLms = qdevice.algorithm === 'lms' || qdevice.votes > 1;
  const device = setValue(withDevice(text, 'q'), 'quorum.device.net', 'algorithm', isLms ? 'lms' : 'ffsplit');
  return isLms ? removeKey(device, 'quorum.device', 'votes') : setValue(device, 'quorum.device', 'votes', '1');
}

function fitAfterJoin({ adopted, capabilities }: Joined, before: string, after: string): string {
  if (capabilities.adjustsQDeviceVotes) return fitVotes(after);
  if (capabilities.renewsQDevice) return renewDevice(before, after);
  // pcs and crmsh set two_node even on a cluster without Pacemaker.
  return fitPacemakerVotes(after, capabilities.pacemakerConfRules || Boolean(adopted?.tool));
}

/** Each host brings one vote. `hasQDeviceJoining`: one of them is the cluster's QDevice host, and stops being that. */
export function gainOf(cluster: Joined, hosts: number, hasQDeviceJoining = false): Gain {
  const { capabilities, facts, members, quorum } = cluster;
  const highest = Math.max(0, ...members.map((one) => one.nodeId));
  const before = toConf(cluster, !hasQDeviceJoining);
  const added = addNodes(
    before,
    Array.from({ length: hosts }, (_, index) => placeholder(highest + 1 + index)),
  );
  const after = fitAfterJoin(cluster, before, added.ok ? added.value : before);
  const absent = members.flatMap(({ nodeId, state }) => (state === 'member' ? [] : nodeId));
  const reader = {
    dialect: facts.deciding === BUNDLED ? 'bundled' : 'corosync3',
    hasTree: facts.deciding === 'tree',
  } as const;

  const qdevice = hasQDeviceJoining ? undefined : quorum.witness;
  const isSilent = qdevice !== undefined && qdevice.votes > 0 && !qdevice.members.some(({ votes }) => votes);
  const { given, tolerated: survived, ...votes } = forecastVotes(after, absent, reader, !isSilent);
  const present = members.filter(({ state }) => state === 'member');
  const now = survivableFailures(present, quorum, facts.deciding);

  function describeDevice(): string | null {
    if (qdevice === undefined) {
      const helped = hasHalves(after) ? forecastVotes(withDevice(after, 'q'), absent, reader).tolerated : 0;
      return helped > survived ? `With a QDevice, the cluster would tolerate ${failures(helped)}.` : null;
    }
    if (!capabilities.adjustsQDeviceVotes && deviceOf(after) === null)
      return 'The QDevice will be removed, because there will be an odd number of nodes.';
    if (given === 0 && qdevice.votes > 0)
      return 'The QDevice will stop voting, because the nodes will have an odd number of votes.';
    return given > 0 && qdevice.votes === 0 ? 'The QDevice will vote again after the join.' : null;
  }

  return {
    ...votes,
    votes: `${count(votes.expected, 'vote')}, ${votes.needed} needed`,
    survives:
      survived === now
        ? `still tolerates ${failures(survived)}`
        : `tolerates ${failures(survived)} instead of ${now === 0 ? 'none' : failures(now).split(' ')[0]}`,
    qdevice: describeDevice(),
  };
}
