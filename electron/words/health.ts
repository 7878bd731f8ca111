/** How healthy a cluster is, and why a member does not take part. */
import { counted } from '../../agent/counted.ts';

const nodes = (count: number): string => counted(count, 'node');

export const health = {
  noNodeAnswers: 'Unreachable: no node answers.',
  allNodesWork: 'All nodes work.',
  allNodesWorkNow: (effect: string) => `All nodes work. One failure ${effect}.`,
  degraded: (effect: string) => `Degraded: one more failure ${effect}.`,
  makesReadOnly: 'makes the cluster read-only',
  pausesServices: 'pauses services that need quorum',
  nodesDown: (count: number) => `${nodes(count)} down`,
  nodesChanging: (count: number) => `${nodes(count)} being changed`,
  nodesInStandby: (count: number) => `${nodes(count)} in standby`,
  machineFaultOn: (count: number) => `The name, an address or a disk needs attention on ${nodes(count)}`,
  filesDownOn: (count: number) => `/etc/pve does not work on ${nodes(count)}`,
  ringLosesMessages: 'The ring loses messages',
  linkIsDown: 'A link is down',
  witnessIsAway: 'The witness does not vote',
  onlyThrough: (one: string, other: string, third: string) =>
    `${one} and ${other} reach each other only through ${third}`,
  pairsNeedOthers: (count: number) => `${count} pairs of nodes reach each other only through others`,
  oneFailure: (effect: string) => `one failure ${effect}`,
  survives: (failures: number) =>
    `the cluster survives ${failures === 1 ? 'one more failure' : `${failures} more failures`}`,

  // These begin a sentence, and those after them end it.
  readOnly: 'Read-only',
  servicesPaused: 'Services that need quorum are paused',
  engineDownOn: (name: string) => `: no reachable node is in the ring, and the engine on ${name} is down`,
  untilNewConf: (name: string) => ` until ${name} has the new corosync.conf`,
  untilSynchronized: ' while /etc/pve is synchronized',
  because: (reason: string) => `: ${reason.replace(/\.$/, '')}`,
  untilRingForms: ' until the ring has formed',
  untilEnoughReturn: ' until enough nodes return',
  untilReturn: (missing: number) =>
    missing === 1 ? ' until one more node returns' : ` until ${missing} more nodes return`,
  otherIsOn:
    ', because the other node may go on alone. It is switched on: repair the network between the two, or its engine',
  absentAreOn: 'Not all of them are off: repair the network between the nodes, or their engines',
  otherMayGoOn: ', because the other node may go on alone. If it is switched off, run "pvecm expected 1"',
  untilAllPresent: ' until all nodes have been present at once (wait_for_all)',
  untilEngineGrants: ' until the engine grants quorum',

  quorate: (total: number, expected: number, needed: number) =>
    `Quorate: ${total} of ${counted(expected, 'vote')}, ${needed} needed.`,
  noQuorum: (total: number, expected: number, needed: number) =>
    `No quorum: ${total} of ${counted(expected, 'vote')}, ${needed} needed.`,
  noNodeInRing: 'No reachable node is in the ring.',
  lastKnown: (votes: string) => `Last known: ${votes}`,

  // Reasons why a member is down.
  waitsForConf: 'it waits for the new corosync.conf',
  unheard: (port: number | null) =>
    `SSH answers, and the other nodes do not hear it${port === null ? '' : ` on UDP port ${port}`}`,
  sshRefused: 'SSH refused',
  sshSilent: 'no answer to SSH',
  agentDoesNot: 'SSH answers, its agent does not',
  notHeard: 'the other nodes do not hear it',
} as const;
