/** Rules for votes: quorum, absent nodes, two nodes, and the QDevice. */
import { BUNDLED } from '../../conf/engines.ts';
import { model, parse } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { describeQuorumRecovery } from '../../conf/repair-advice.ts';
import { twoQuorumsOf } from '../../conf/two-quorums.ts';
import { finding, type Finding } from '../finding.ts';
import { nameIn, verbFor, type CheckupFacts, type CheckupRule } from './facts.ts';

/** The live view has these in its headline, so they are no findings there. */
export function memberFindings({
  cluster: { hasFiles, nodes, quorum, writeFault },
  examined,
  live,
}: CheckupFacts): Finding[] {
  const node = nodes.find(({ hasReported, state }) => hasReported === true && state !== 'away')?.name;
  const text = `The cluster has ${quorum.totalVotes} of ${quorum.expectedVotes} votes, and quorum needs ${quorum.quorum}.`;
  const evidence = [{ node: node ?? examined[0]?.name ?? nodes[0]?.name ?? '', text }];
  const isUnknown = live.some(({ id }) => id === 'state-unknown');
  const strays = live.flatMap(({ id, nodes: named }) => (id === 'not-a-member' ? named : []));
  const away = nodes.filter(({ name, state }) => state === 'away' && !isUnknown && !strays.includes(name));
  const names = away.map(({ name }) => name);
  const found: Finding[] = [];
  if (writeFault?.scope === 'cluster')
    found.push(finding('read-only', 'error', `/etc/pve is read-only on all nodes. ${writeFault.text}`));
  if (
    !quorum.quorate &&
    writeFault === undefined &&
    !isUnknown &&
    !live.some(({ id }) => id === 'no-quorum-provider')
  ) {
    const remedy = describeQuorumRecovery(hasFiles);
    found.push(finding('no-quorum', 'error', 'The cluster has no quorum.', { evidence, remedy }));
  }
  if (away.length > 0) {
    const severity = away.every(({ inStandby }) => inStandby === true) ? 'info' : 'warning';
    const message = `${listed(names)} ${verbFor(names, 'is', 'are')} offline.`;
    const remedy = {
      text: 'If no other finding explains this, check that the host is powered on, and check the logs.',
      ...(examined.some(({ hasAgent }) => hasAgent) && { command: 'pvecm explain' }),
    };
    found.push(finding('node-absent', severity, message, { nodes: names, evidence, remedy }));
  }
  return found;
}

const twoNodes: CheckupRule = ({ examined, members }) => {
  const own = examined.find(({ conf }) => conf !== null);
  if (members.length !== 2 || own === undefined) return [];
  const { device, provider, twoNode } = model(parse(own.conf ?? '')).quorum;
  if (device !== null || provider === null) return [];
  const message = twoNode
    ? 'The cluster has two nodes and no QDevice: if the link between them fails, neither can determine whether the other is still running.'
    : 'The cluster has two nodes and no QDevice: if one node fails, the other can lose quorum.';
  const text = `corosync.conf lists two nodes, has no quorum device, and ${twoNode ? 'sets' : 'does not set'} two_node.`;
  const hasCommand = own.hasAgent || own.proxmox !== null;
  // With two_node and fencing, two nodes are a usual cluster of Pacemaker (votequorum(5)).
  return [
    finding('no-witness', twoNode ? 'info' : 'warning', message, {
      evidence: [{ node: own.name, text }],
      remedy: {
        text: `Add a QDevice on a third host: ${hasCommand ? '"pvecm qdevice setup ADDRESS"' : 'see corosync-qdevice(8)'}.`,
        action: { kind: 'add-witness' },
      },
    }),
  ];
};

const CLIENT_WORDS: Readonly<Record<string, string>> = {
  none: 'No QDevice client is registered with Corosync.',
  silent: 'The QDevice client is not responding to the cluster engine.',
};

const qdeviceWithoutVote: CheckupRule = (facts) => {
  const { witness, examined } = facts;
  const lacking = witness === null || witness.votes === 0 ? [] : witness.members.filter(({ votes }) => !votes);
  if (witness === null || lacking.length === 0) return [];
  const names = lacking.map(({ nodeId }) => nameIn(facts, nodeId));
  const whom = lacking.length === witness.members.length ? '' : ` for ${listed(names)}`;
  const isOurs = examined.some(({ hasAgent }) => hasAgent);
  // corosync-qdevice-tool needs a running client.
  const isClientMissing = !isOurs && lacking.some(({ client }) => client === 'none');
  return [
    finding('witness-no-vote', 'warning', `The QDevice ${witness.host} is not voting${whom}.`, {
      nodes: whom === '' ? [] : names,
      evidence: lacking.map(({ client, nodeId }) => ({
        node: nameIn(facts, nodeId),
        text: CLIENT_WORDS[client] ?? 'The QDevice client is running, but is not receiving a vote from the server.',
      })),
      remedy: isClientMissing
        ? {
            text: 'corosync-qdevice is stopped, or has exited because of an invalid configuration. Check its log, fix the cause, and start it.',
            command: 'journalctl -b -u corosync-qdevice -n 20',
          }
        : {
            text: `Check that the QDevice server is running, and that the nodes can reach its TCP port${isOurs ? '' : ' and run corosync-qdevice'}.`,
            command: isOurs ? 'pvecm qdevice status' : 'corosync-qdevice-tool -s',
          },
    }),
  ];
};

const twoQuorums: CheckupRule = ({ cluster, examined }) => {
  const own = examined.find(({ conf }) => conf !== null);
  if (own === undefined) return [];
  const fault = twoQuorumsOf(model(parse(own.conf ?? '')), cluster.deciding === BUNDLED ? 'bundled' : 'corosync3');
  if (fault === null) return [];
  return [
    finding('two-quorums', 'error', `corosync.conf is unsafe: ${fault.clause}.`, {
      evidence: [{ node: own.name, text: `The quorum section of corosync.conf sets ${fault.key}.` }],
      remedy: { text: fault.remedy, action: { kind: 'edit-conf' } },
    }),
  ];
};

export const VOTE_RULES = [twoQuorums, qdeviceWithoutVote, twoNodes];
