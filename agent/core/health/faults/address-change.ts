/** Finds an address change that does not end by itself, and builds the steps that end it. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import { isAgentCluster, listAnswering, namesOf } from '../cluster/hosts.ts';
import type { Remedy } from '../finding.ts';
import type { AddressChange } from '../observation/address-change.ts';
import { valueOf } from '../observation/observation.ts';
import { TRIAL_DIRECTORY } from '../observation/trial-state.ts';
import { onNodes, type Fault, type Occurrence } from './fault.ts';

type ChangingHost = HostFacts & AddressChange;

const SUMMARY = 'An address change is stuck';

const findStoppedTimers = (hosts: readonly ChangingHost[]): Occurrence[] =>
  onNodes(hosts, (names) => ({
    message: `The rollback timer of an address change has stopped on ${names}, so the change cannot end.`,
    summary: SUMMARY,
    subjects: ['timer'],
    remedy: {
      text: 'Restart the timer. It completes the change if all nodes have agreed to it, and otherwise rolls it back.',
      steps: hosts.map(({ name }) => ({
        node: name,
        title: 'Restart the rollback timer',
        command: 'systemctl restart ringmaster-trial',
      })),
    },
  }));

const findUnsavedAddresses = (hosts: readonly ChangingHost[]): Occurrence[] =>
  onNodes(hosts, (names) => ({
    message: `The new address is not saved in the network configuration of ${names}.`,
    detail: 'Until it is, the rollback timer sets it after each boot, and no other change can start.',
    summary: 'A new address is not saved',
    subjects: ['commands'],
    severity: 'warning',
    impact: 'advice',
    remedy: {
      text: 'Save the new address.',
      isManual: true,
      steps: hosts.flatMap(({ commands, name }) =>
        commands.map((command) => ({ node: name, title: 'Save the new address', command })),
      ),
    },
  }));

const findOverdueNodes = (hosts: readonly ChangingHost[]): Occurrence[] =>
  onNodes(hosts, (names) => ({
    message: `An address change has not ended on ${names} for over five minutes.`,
    summary: SUMMARY,
    subjects: ['overdue'],
    remedy: {
      text: 'Restore quorum and bring all nodes online. The nodes then end the change by themselves. "journalctl -u ringmaster-trial" shows the errors of the rollback timer.',
      needsAbsentNodes: true,
    },
  }));

/** A rollback must not contradict a node that keeps the change, so the app has to know every node that runs. */
function whyNoRollback(waiting: readonly ChangingHost[], facts: Facts): string | null {
  const answering = listAnswering(facts);
  const unseen = facts.nodes.filter(
    ({ nodeId, state }) => state === 'member' && !answering.some((host) => host.nodeId === nodeId),
  );
  if (unseen.length > 0) return `connect this app to ${listed(namesOf(unseen))} first`;
  const addresses = waiting.flatMap(({ linkAddresses }) => linkAddresses);
  const keeping = answering.filter(({ observation: { addressChange, diskConf } }) => {
    if (addressChange?.state === 'known') return addressChange.value.decided === 'confirmed';
    const text = valueOf(diskConf);
    return text === null || text.split(/\s+/).some((word) => addresses.includes(word));
  });
  return keeping.length === 0
    ? null
    : `restore the connection to ${listed(namesOf(keeping))}, which may have kept the change`;
}

function describeWayOut(waiting: readonly ChangingHost[], absent: readonly string[], facts: Facts): Remedy {
  const names = listed(absent);
  const powerOn = `Bring ${names} online, and the nodes end the change by themselves.`;
  if (isAgentCluster(facts))
    return { text: `${powerOn} Remove a node from the cluster if it will not return. The rollback then continues.` };
  const refusal = whyNoRollback(waiting, facts);
  if (refusal !== null) return { text: `${absent.length > 0 ? `${powerOn} Otherwise` : 'To end it,'} ${refusal}.` };
  if (absent.length === 0)
    return {
      text: 'The other nodes have rolled the change back. This node follows them with a reboot.',
      isManual: true,
      steps: waiting.map(({ name }) => ({
        node: name,
        title: 'Roll back the address change, and reboot',
        command: `echo reverted > ${TRIAL_DIRECTORY}/decided && sync && reboot`,
      })),
    };
  const steps = waiting.map(({ awaited, name }) => ({
    node: name,
    title: `Roll back the address change without ${names}`,
    command: `echo ${awaited.join(' ')} > ${TRIAL_DIRECTORY}/lost-nodes`,
  }));
  return {
    text: `${powerOn} If that is not possible, roll the change back on the other nodes.`,
    confirmation: `${names} ${isOrAre(absent)} powered off, and will be reinstalled or removed from the cluster.`,
    steps,
  };
}

function findWaitingNodes(waiting: readonly ChangingHost[], facts: Facts): Occurrence[] {
  const ids = waiting.flatMap(({ awaited }) => awaited);
  const awaited = facts.nodes.filter(({ nodeId }) => ids.includes(nodeId));
  const hasEnded = (id: number): boolean =>
    listAnswering(facts).some(
      ({ nodeId, observation }) => nodeId === id && observation.addressChange?.state === 'absent',
    );
  const absent = namesOf(awaited.filter(({ nodeId }) => !hasEnded(nodeId)));
  return onNodes(awaited.length === 0 ? [] : waiting, (names) => ({
    message: `An address change cannot end on ${names} without ${listed(namesOf(awaited))}.`,
    detail: 'The old and the new addresses stay until then.',
    summary: SUMMARY,
    subjects: ['nodes'],
    remedy: describeWayOut(waiting, absent, facts),
  }));
}

export const ADDRESS_CHANGE_STUCK: Fault = {
  id: 'address-change-stuck',
  check: 'configuration',
  needs: ['addressChange'],
  severity: 'error',
  impact: 'redundancy',
  during: ['files'],
  explains: ['drift', 'tree-drift', 'stale', 'restart-risk'],
  allowsChanges: true,
  precedesRepair: true,
  explanation:
    'An address change does not end by itself: a node has failed, a rollback timer has stopped, or the new address is not saved yet.',
  fixSummary:
    'Start the failed node, or follow the finding, which can restart the timer, roll back without that node, or show the commands that save the address. See [the guide](guides/change-address.md#if-something-goes-wrong).',
  find(hosts, facts) {
    const changing = hosts.flatMap((host): ChangingHost[] => {
      const change = valueOf(host.observation.addressChange);
      return change === null ? [] : [{ ...host, ...change }];
    });
    const blockedBy = (kind: AddressChange['obstacle']): ChangingHost[] =>
      changing.filter(({ obstacle }) => obstacle === kind);
    return [
      ...findStoppedTimers(changing.filter(({ isTimerDown }) => isTimerDown)),
      ...findWaitingNodes(blockedBy('nodes'), facts),
      ...findUnsavedAddresses(blockedBy('commands')),
      ...findOverdueNodes(blockedBy('other')),
    ];
  },
};
