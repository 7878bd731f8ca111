/** The texts that pvecm prints. `status` and `nodes` have the layout of corosync-quorumtool(8), as in Proxmox VE's pvecm(1). */
import type { EngineStatus, MemberStatus, QDeviceContact } from '../core/engine/engine.ts';
import type { FileSystemStatus } from '../core/pmxcfs/control.ts';
import { unusedWords } from '../migrations/move-database.ts';
import type { PlannedStep } from '../core/procedure.ts';
import type { Check, HealthProblem, RejectedConf, EndedApply, OpenApply } from '../rpc/api.ts';
import { formatRingId } from '../core/totem/ids.ts';
import { inLines, visibleLine } from '../core/visible-text.ts';

export const heading = (title: string): string => `${title}\n${'~'.repeat(title.length)}\n`;
const line = (label: string, value: string): string => `${`${label}:`.padEnd(18)}${value}`.trimEnd();
const hex = (id: number): string => `0x${id.toString(16).padStart(8, '0')}`;

const present = (status: EngineStatus): MemberStatus[] => status.members.filter((member) => member.state === 'member');
const mark = (member: MemberStatus): string => (member.local ? ' (local)' : '');

/** Formats a time as asctime(3) does, in the local time zone: Mon Apr 20 12:30:13 2015. */
export function formatDate(date: Date): string {
  const days = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];
  const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];
  const two = (value: number): string => String(value).padStart(2, '0');
  const time = `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
  const day = String(date.getDate()).padStart(2);
  return `${days[date.getDay()]} ${months[date.getMonth()]} ${day} ${time} ${date.getFullYear()}`;
}

export function formatStatus(status: EngineStatus, date: Date): string {
  const { quorum } = status;
  const members = present(status);
  return [
    heading('Quorum information') +
      [
        line('Date', formatDate(date)),
        line('Quorum provider', 'corosync_votequorum'),
        line('Nodes', String(members.length)),
        line('Node ID', hex(status.localNode)),
        line('Ring ID', status.ringId === null ? 'none: a new membership is forming' : formatRingId(status.ringId)),
        line('Quorate', quorum.quorate ? 'Yes' : 'No'),
      ].join('\n'),
    heading('Votequorum information') +
      [
        line('Expected votes', String(quorum.expectedVotes)),
        line('Highest expected', String(quorum.highestExpected)),
        line('Total votes', String(quorum.totalVotes)),
        line('Quorum', `${quorum.quorum}${quorum.quorate ? '' : ' Activity blocked'}`),
        line('Flags', quorum.flags.join(' ')),
      ].join('\n'),
    heading('Membership information') + membership(status),
  ].join('\n\n');
}

function membership(status: EngineStatus): string {
  const { witness: qdevice } = status.quorum;
  const rows = present(status).map((member): Row => [hex(member.nodeId), member.votes, shown(member)]);
  if (qdevice === undefined || qdevice.votes === 0) return table(rows);
  const contacts = new Map(qdevice.members.map((one) => [one.nodeId, one]));
  const device = present(status).map(({ nodeId }) => deviceFlags(contacts.get(nodeId)));
  const isCounted = qdevice.members.some(({ votes }) => votes);
  return table([...rows, [hex(0), isCounted ? qdevice.votes : 0, 'Qdevice']], [...device, '']);
}

/** Alive, votes, master wins: corosync-quorumtool(8). */
const deviceFlags = (contact: QDeviceContact | undefined): string =>
  contact === undefined || contact.client === 'none'
    ? 'NR'
    : `${contact.client === 'answers' ? 'A' : 'NA'},${contact.votes ? 'V' : 'NV'},NMW`;

/** One line about why this node does not take part. */
export const healthProblemWords = ({ reason, sinceMs }: HealthProblem): string =>
  sinceMs === null ? visibleLine(reason) : `${visibleLine(reason)} (since ${formatDate(new Date(sinceMs))})`;

/** Added to the status while guests of this node wait for quorum. */
export const formatWaiting = (sentence: string | null): string =>
  sentence === null ? '' : `\n${heading('Guests on this node')}${visibleLine(sentence)}\n`;

/** Added to the status and to the list of nodes: what is wrong on this node, although its engine runs. */
export const formatHealthProblem = (trouble: HealthProblem | null): string =>
  trouble === null ? '' : `\n${heading('Node health')}${healthProblemWords(trouble)}\n`;

/** Added to the status of a node without quorum. */
export const formatWaysOut = (sentences: readonly string[]): string =>
  sentences.length === 0 ? '' : `\n${heading('What to do')}${sentences.map((one) => `${visibleLine(one)}\n`).join('')}`;

/** Added to the status when this node has refused the latest change of corosync.conf. */
export function formatRefusal(refused: FileSystemStatus['confRefused']): string {
  if (refused === undefined) return '';
  const when = formatDate(new Date(refused.timeMs));
  return `\n${heading('Configuration')}A change to corosync.conf was rejected: ${visibleLine(refused.reason)} (${when})\n`;
}

/** Added to the status when this node does not run the newest corosync.conf. */
export function formatRejectedConf(conf: RejectedConf | null, hostname: string): string {
  if (conf === null) return '';
  const { version, runs, reason, line, sinceMs } = conf;
  const at = line === null ? '' : `, line ${line}`;
  return (
    `\n${heading('Configuration')}${hostname} is running version ${runs ?? 'unknown'} of corosync.conf. ` +
    `Version ${version ?? 'unknown'} cannot be used: ${reason}${at} (${formatDate(new Date(sinceMs))})\n` +
    'Correct /etc/pve/corosync.conf and raise its config_version, or use the app. A rejected file is kept as corosync.conf.refused.\n'
  );
}

/** Added to the status while /etc/pve is read-only on this node, which can happen in a quorate ring too. */
export function formatReadOnly(
  tree: Pick<FileSystemStatus, 'writability'> | null,
  trouble: HealthProblem | null = null,
): string {
  // `trouble` has the same reason, so do not print it twice.
  const isTold = trouble?.part === 'files';
  if (tree === null)
    return `\n${heading('File system')}/etc/pve is not writable${isTold ? '' : ': pmxcfs is not responding on this node'}.\n`;
  if (tree.writability.kind !== 'read-only') return '';
  if (isTold) return `\n${heading('File system')}/etc/pve is read-only on this node.\n`;
  return `\n${heading('File system')}/etc/pve is read-only on this node. ${tree.writability.reason}\n`;
}

/** Added to the status when an earlier agent has left a second database of the tree. */
export const formatUnused = (file: string | null): string =>
  file === null ? '' : `\n${heading('Second database')}${unusedWords(file)}\n`;

/** Added to the status and to the list of nodes: when and why each absent node left the ring. */
export function formatAbsent(status: Pick<EngineStatus, 'members'>): string {
  const lines = status.members.flatMap(({ nodeId, name, left }) =>
    left === undefined
      ? []
      : `${String(nodeId).padStart(10)} ${name ?? `node ${nodeId}`}: ${left.reason} (${formatDate(new Date(left.atMs))})\n`,
  );
  return lines.length === 0 ? '' : `\n${heading('Offline nodes')}${lines.join('')}`;
}

/** Added to the status when members reach each other only through a third one. */
export function formatDetours({ detours = [], members }: Pick<EngineStatus, 'detours' | 'members'>): string {
  const name = (id: number): string => members.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  if (detours.length === 0) return '';
  const lines = detours.map(
    ({ from, to, through }) => `${name(from)} and ${name(to)} reach each other only through ${name(through)}.\n`,
  );
  return `\n${heading('Network')}${lines.join('')}Check the cables, switches and firewalls between them: pvecm probe\n`;
}

export function formatNodes(status: EngineStatus): string {
  const rows = present(status).map((member): Row => [
    String(member.nodeId),
    member.votes,
    `${member.name ?? address(member)}${mark(member)}`,
  ]);
  return heading('Membership information') + table(rows);
}

type Row = readonly [id: string, votes: number, name: string];

/** `device`: the column Qdevice, for a cluster with a QDevice. */
const table = (rows: readonly Row[], device: readonly string[] | null = null): string =>
  [['Nodeid', 'Votes', 'Name'] as const, ...rows]
    .map(([id, votes, name], index) => {
      const middle = device === null ? '' : ` ${(index === 0 ? 'Qdevice' : (device[index - 1] ?? '')).padStart(10)}`;
      return `${id.padStart(10)} ${String(votes).padStart(10)}${middle} ${name}`;
    })
    .join('\n') + '\n';

const address = (member: MemberStatus): string => member.addresses[0]?.address ?? `node ${member.nodeId}`;
const shown = (member: MemberStatus): string => `${address(member)}${mark(member)}`;

/** The steps of a procedure, each with the command that does the same by hand. */
export const formatSteps = (steps: readonly PlannedStep[]): string =>
  steps.map(({ title, command }) => `  ${title}\n${command === null ? '' : `      ${command}\n`}`).join('');

const VERDICT: Readonly<Record<Check['state'], string>> = { pass: 'ok', warn: 'warning', fail: 'FAILED' };

export const formatChecks = (checks: readonly Check[]): string =>
  checks.map(({ state, title, detail }) => `${VERDICT[state].padEnd(8)} ${title}: ${detail}\n`).join('');

/** Shows the time of this machine's clock, as journalctl(1) does. The Swedish format is that of ISO 8601. */
export const time = (ms: number): string => new Date(ms).toLocaleString('sv-SE');

export function formatOpen(open: OpenApply): string {
  const { author, leader, version, phase, remainingMs, startedMs } = inLines(open);
  const left = remainingMs === null ? '' : `, rolls back in ${Math.ceil(remainingMs / 1000)} s`;
  const state = phase === 'confirm' ? `is waiting for confirmation${left}` : `is in progress (${phase})`;
  return `${time(startedMs)}  version ${version} by ${author} on ${leader} ${state}\n`;
}

export function formatHistory(ended: readonly EndedApply[]): string {
  if (ended.length === 0) return 'No changes have been applied yet.\n';
  const lines = inLines(ended).flatMap(
    ({ startedMs, fromVersion, version, author, leader, outcome, by, reason, changes }) => [
      `${time(startedMs)}  version ${fromVersion} -> ${version}  ${outcome} by ${by}${outcome === 'confirmed' ? '' : `: ${reason}`}`,
      `  applied by ${author} on ${leader}`,
      ...changes.map((change) => `  ${change}`),
    ],
  );
  return `${lines.join('\n')}\n`;
}
