/** Settings of corosync.conf with which the votes do not protect the cluster. */
import { quorumInEffect } from '../../conf/quorum-options.ts';
import { BUNDLED } from '../../conf/engines.ts';
import { twoQuorumsOf } from '../../conf/two-quorums.ts';
import type { Remedy } from '../finding.ts';
import { hasAgent, isProxmox } from '../observation/host-state.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import { confOf, onDemand } from './on-demand.ts';

/** Offers the app's procedure only where pvecm or pcs is available, because that procedure runs one of them. */
function adviseOnQDevice(host: Observation): Remedy {
  const add = (how: string): string => `Add a QDevice on a third host: ${how}.`;
  const action = { kind: 'add-qdevice' } as const;
  const signs = valueOf(host.software)?.toolSigns ?? [];
  if (hasAgent(host) || isProxmox(host)) return { text: add('"pvecm qdevice setup ADDRESS"'), action };
  if (signs.includes('crm') && signs.some((sign) => sign.startsWith('crm-')))
    return { text: add('"crm cluster init qdevice --qnetd-hostname=ADDRESS"') };
  if (!signs.includes('pcs')) return { text: add('see corosync-qdevice(8)') };
  return { text: add('"pcs quorum device add model net host=ADDRESS algorithm=ffsplit"'), action };
}

const VOTES = { check: 'quorum', needs: ['diskConf'], during: ['membership'] } as const;

export const VOTE_FAULTS = onDemand(VOTES, {
  'two-quorums': {
    severity: 'error',
    explanation: 'The quorum options allow two partitions to have quorum at once.',
    fixSummary:
      'Correct the option that the finding names under *Configuration*. Typical causes are an `expected_votes` that is too low, and `two_node` with more than two nodes.',
    find(hosts, { cluster }) {
      const host = hosts.find(({ observation }) => observation.diskConf.state === 'known');
      const fault = host && twoQuorumsOf(confOf(host), cluster.deciding === BUNDLED ? 'bundled' : 'corosync3');
      if (!fault) return [];
      return {
        message: `corosync.conf is unsafe: ${fault.clause}.`,
        evidence: [{ node: host.name, text: `The quorum section of corosync.conf sets ${fault.key}.` }],
        remedy: { text: fault.remedy, action: { kind: 'edit-conf' } },
      };
    },
  },
  'no-witness': {
    explanation: 'The cluster has two nodes and no QDevice.',
    fixSummary: '[Add a QDevice](guides/add-qdevice.md) on a third host.',
    find(hosts, { nodes }) {
      const host = hosts.find(({ observation }) => observation.diskConf.state === 'known');
      if (nodes.length !== 2 || host === undefined) return [];
      const { device, provider, twoNode } = quorumInEffect(confOf(host));
      if (device !== null || provider === null) return [];
      const text = `corosync.conf lists two nodes, has no quorum device, and ${twoNode ? 'sets' : confOf(host).quorum.twoNode ? 'disables' : 'does not set'} two_node.`;
      return {
        message: twoNode
          ? 'The cluster has two nodes and no QDevice: if the link between them fails, neither can determine whether the other is still running.'
          : 'The cluster has two nodes and no QDevice: if one node fails, the other can lose quorum.',
        // With two_node and fencing, two nodes are a usual cluster of Pacemaker (votequorum(5)).
        severity: twoNode ? 'info' : 'warning',
        evidence: [{ node: host.name, text }],
        remedy: adviseOnQDevice(host.observation),
      };
    },
  },
});
