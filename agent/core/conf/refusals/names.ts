/** Refuses names that no command would give, and new names that the things around the cluster would not follow. */
import { cmapOf } from '../cmap.ts';
import { deviceOf, restingHost } from '../device.ts';
import { isKeyOf, type Change } from '../difference.ts';
import { objectionText, type Objection } from '../objection.ts';
import { print } from '../syntax.ts';
import { findRefusedName } from '../valid-names.ts';
import type { RefusalRule } from './refusal.ts';

const renamesCluster = (change: Change): boolean => isKeyOf(change, 'totem', 'cluster_name');

export const hasStrangeName: RefusalRule = ({ before, after, changes, earlier, facts }) => {
  const hasTree = facts.hasTree || facts.proxmox === true;
  const refused = findRefusedName(print(after), [print(before), ...earlier], { hasTree });
  if (refused === null) return null;
  const causes = changes.filter((change) =>
    refused.kind === 'cluster'
      ? renamesCluster(change)
      : (change.kind === 'node-renamed' || change.kind === 'node-added') && change.node.name === refused.name,
  );
  return { rule: 'name-refused', problem: refused.reason, causes };
};

const guestsStay = (from: string, to: string): Objection => ({
  problem: `Editing the file does not move the guests of ${from} to the new node name.`,
  advice: `Use "pvecm rename-node ${from} ${to}".`,
});

export const guestsStayWords = (from: string, to: string): string => objectionText(guestsStay(from, to));

/** corosync-qnetd compares the name with the client's certificate, and the bundled QDevice finds its key by it. */
const qdeviceKnowsName = (host: string): Objection => ({
  problem: `The QDevice ${host} identifies the cluster by its name.`,
  advice: 'Remove the QDevice ("pvecm qdevice remove"), rename the cluster, and set up the QDevice again.',
});

export const qdeviceKnowsNameWords = (host: string): string => objectionText(qdeviceKnowsName(host));

/** Without our agent nothing renews the certificate. A QDevice with "tls: off" has none. */
export const outdatesQDeviceCertificate: RefusalRule = ({ before, after, changes, facts }) => {
  const causes = changes.filter(renamesCluster);
  if (causes.length === 0 || (facts.hasTree && facts.proxmox !== true)) return null;
  const host = deviceOf(print(after))?.host;
  if (host === undefined || deviceOf(print(before)) === null) return null;
  if (/^(?:off|no|0)$/i.test(cmapOf(after).get('quorum.device.net.tls') ?? '')) return null;
  const problem = `The certificate for the QDevice on ${host} contains the cluster name, so the QDevice would stop voting.`;
  const advice = 'Remove the QDevice, rename the cluster, and add the QDevice again.';
  return { rule: 'qdevice-certificate', problem, advice, causes };
};

/** In the apply the dependents of the cluster answer this (changes/dependents/list.ts). */
export const strandsDependent: RefusalRule = ({ before, changes, facts: { hasTree, ring } }) => {
  if (!hasTree) return null;
  for (const change of changes) {
    if (change.kind === 'node-renamed' && change.before.name !== null) {
      const guests = ring?.members.find(({ nodeId }) => nodeId === change.node.nodeId)?.guests ?? 0;
      const objection = guestsStay(change.before.name, change.node.name ?? 'NAME');
      if (guests > 0) return { rule: 'guests-stay', ...objection, causes: [change] };
    }
    const host = renamesCluster(change) ? (deviceOf(print(before))?.host ?? restingHost(print(before))) : null;
    if (host !== null) return { rule: 'witness-knows-name', ...qdeviceKnowsName(host), causes: [change] };
  }
  return null;
};
