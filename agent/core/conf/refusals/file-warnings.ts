/** Warns of the edits that a live cluster may refuse, where a file alone does not tell enough about its cluster to decide. */
import { quote } from '../../shell-word.ts';
import { mayBeFromProxmox } from '../dialect.ts';
import { placeOfChange, type Change } from '../difference.ts';
import { proxmoxName } from '../named-node.ts';
import type { Mistake } from '../rules/report.ts';
import { print } from '../syntax.ts';
import { describeProxmoxQDevice, PACEMAKER_RENAME, PROXMOX_RENAME } from './adopted.ts';
import { guestsStayWords } from './names.ts';
import { isOfRunningFile, type Proposal } from './refusal.ts';

const RULES = ['rename-risk', 'removal-risk', 'qdevice-risk'] as const;

export const isFileWarning = ({ rule }: Pick<Mistake, 'rule'>): boolean => RULES.some((own) => own === rule);

interface Warning extends Pick<Mistake, 'message' | 'why'> {
  readonly rule: (typeof RULES)[number];
  readonly cause: Change;
}

function checkRename({ before, changes, facts }: Proposal): Warning | null {
  const cause = changes.find((change) => change.kind === 'node-renamed' && change.before.name !== null);
  if (cause?.kind !== 'node-renamed' || facts.proxmox === true || facts.pacemaker !== undefined) return null;
  const from = cause.before.name ?? '';
  const warn = (condition: string, why: string): Warning => ({
    rule: 'rename-risk',
    cause,
    message: `If ${condition}, ${from} cannot be renamed by editing this file.`,
    why,
  });
  if (facts.hasTree) return warn('the node has guests', guestsStayWords(from, cause.node.name ?? 'NAME'));
  return mayBeFromProxmox(print(before))
    ? warn('the cluster runs Proxmox VE or Pacemaker', PROXMOX_RENAME)
    : warn('the cluster runs Pacemaker', PACEMAKER_RENAME);
}

function checkRemoval({ changes, facts }: Proposal): Warning | null {
  const cause = changes.find(({ kind }) => kind === 'node-removed');
  if (cause?.kind !== 'node-removed' || facts.proxmox !== true) return null;
  const name = proxmoxName(cause.node) ?? 'NAME';
  return {
    rule: 'removal-risk',
    cause,
    message: `If ${name} is online, this edit cuts it off from the cluster.`,
    why: `Move its guests and power it off. Then run "pvecm delnode ${quote(name)}" on another node.`,
  };
}

/** The certificates and the service may have been changed by hand. */
function checkQDevice(proposal: Proposal): Warning | null {
  const { causes: [cause] = [], remedy = '' } = describeProxmoxQDevice(proposal) ?? {};
  if (cause === undefined) return null;
  const message = 'A QDevice cannot be set up or removed by editing corosync.conf alone.';
  return { rule: 'qdevice-risk', cause, message, why: `Its certificates and its service must change too. ${remedy}` };
}

export const listFileWarnings = (proposal: Proposal): Mistake[] =>
  (isOfRunningFile(proposal.facts) ? [checkRename, checkRemoval, checkQDevice] : [])
    .flatMap((check) => check(proposal) ?? [])
    .map(({ cause, ...warning }) => ({ ...warning, at: placeOfChange(cause, proposal.after) }));
