/** Reports a `device` section that was typed into the file of a running cluster. Proxmox VE has its own rule in adopted.ts. */
import { restingHost } from '../device.ts';
import { isKeyOf } from '../difference.ts';
import { model } from '../model.ts';
import type { Mistake } from '../rules/report.ts';
import { placeOfSection, print, sectionsAt } from '../syntax.ts';
import type { Proposal, RefusalRule } from './refusal.ts';

const addsQDevice = ({ after, before, facts }: Proposal): boolean =>
  facts.ring !== undefined &&
  facts.proxmox !== true &&
  model(before).quorum.device === null &&
  model(after).quorum.device !== null &&
  restingHost(print(before)) === null;

/** In the apply each agent refuses the file, because it has no credentials for the QDevice (changes/qdevice/client.ts). */
export const lacksQDeviceSetup: RefusalRule = (proposal) =>
  proposal.facts.hasTree && addsQDevice(proposal)
    ? {
        rule: 'qdevice-not-set-up',
        problem: 'A QDevice cannot be set up by editing corosync.conf, because the nodes need credentials for it.',
        advice: 'Use the QDevice action in the app, or run "pvecm qdevice setup".',
        causes: proposal.changes.filter((change) => isKeyOf(change, 'quorum.device', 'model')),
      }
    : null;

/** Without our agent the administrator may have installed the client and its certificates by hand, so the apply is allowed. */
export function findQDeviceWarning(proposal: Proposal): Mistake | null {
  const [section] = sectionsAt(proposal.after, 'quorum.device');
  if (section === undefined || proposal.facts.hasTree || !addsQDevice(proposal)) return null;
  return {
    rule: 'qdevice-not-set-up',
    at: placeOfSection(section),
    message: 'This edit does not set up the QDevice.',
    why: 'The QDevice votes only if corosync-qnetd is running on its host and every node has corosync-qdevice and a certificate. Otherwise, the cluster expects votes that are never cast.',
  };
}
