/** Divides a finding between the alarm and the panel while both are in sight, so that each fact appears once. Pure. */
import { isOrAre } from '../../agent/core/counted.ts';
import { firstSentence, type Finding } from '../../agent/core/health/finding.ts';
import type { ClusterView, GuestView } from '../../electron/host/api.ts';
import { areOut, listNames, sentence } from '../words/health-words.ts';
import { findLostLinks } from './lost-links.ts';
import { isPlaced, listWorkloadsOf } from './workload-faults.ts';

function nameOutage(found: Finding, cluster: ClusterView, guests: readonly GuestView[]): string | null {
  const down = listWorkloadsOf(found, cluster).filter((id) => !isPlaced(id, cluster, guests));
  return down.length === 0 || found.fault === 'frozen-offline' ? null : `${listNames(down)} ${isOrAre(down)} down`;
}

function nameLostLink(found: Finding, cluster: ClusterView): string | null {
  const lost = findLostLinks(found, cluster);
  if (lost === null || lost.spare.length === 0) return null;
  return `${lost.node ?? 'The cluster'} has lost ${lost.spare.length === 1 ? 'its link redundancy' : 'a link'}`;
}

/** The harm of a finding without its cause, as a clause; null when the two cannot be separated. */
export function nameHarm(found: Finding, cluster: ClusterView, guests: readonly GuestView[]): string | null {
  const { check, fault, impact, nodes } = found;
  if (fault === 'split-brain') return 'The cluster has a split brain';
  const [, head = null] = /^(.+?): /.exec(firstSentence(found)) ?? [];
  if (impact === 'service') return nameOutage(found, cluster, guests) ?? head;
  if (impact !== 'redundancy') return head;
  const where = nodes.length === 0 ? '' : ` on ${listNames(nodes)}`;
  switch (check) {
    case 'quorum':
      if (areOut(nodes, cluster)) return `${listNames(nodes)} ${isOrAre(nodes)} out of the cluster`;
      return nameLostLink(found, cluster) ?? head ?? `The cluster membership is at risk${where}`;
    case 'configuration':
      return head ?? `The shared configuration has a fault${where}`;
    case 'recovery':
      return head ?? `Failover is at risk${where}`;
    case 'management':
      return head ?? `Node management is failing${where}`;
    case 'reboot':
      if (fault === 'restart-risk' && head !== null) return head;
      return `${nodes.length === 0 ? 'A node' : listNames(nodes)} may not come back correctly after a reboot`;
    default:
      return head;
  }
}

/** Removes the beginning of a cause up to its colon, if the alarm has those words. */
export function omitAlarmWords(cause: string, alarm: string): string {
  const [, head, rest] = /^((?:(?!\. ).)+?): (.+)/.exec(cause) ?? [];
  if (head === undefined || rest === undefined || !alarm.toLowerCase().includes(head.toLowerCase())) return cause;
  // The names of nodes, resources and programs keep their case.
  return /^(the|an?|it|its|there|no|this|neither|each) /.test(rest) ? sentence(rest) : rest;
}
