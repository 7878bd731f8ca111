/** Rules for settings that Corosync accepts, but that its manual, pcs, Proxmox VE or SUSE advise against. None is an error. */
import { capitalize } from '../../typography.ts';
import { transportOf } from '../defaults.ts';
import { model, wholeNumber } from '../model.ts';
import { normalizeSwitch } from '../qdevice-faults.ts';
import { entryAt, lineRange, placeOfSection, sectionsAt, valueRange } from '../syntax.ts';
import { removingLine, replacing, type Report, type Subject } from './report.ts';

export function checkRecommendations(subject: Subject, report: Report): void {
  checkManagedFile(subject, report);
  checkLastManWindow(subject, report);
  if (subject.dialect === 'bundled') return;
  for (const check of [checkClusterName, checkNodeCount, checkFlowControl, checkAccess]) check(subject, report);
}

const MANAGED =
  /\b(ansible)[ _-]managed\b|\b(?:managed|generated|controlled|maintained) (?:by|with|via) (ansible|puppet|chef|salt)/i;

function checkManagedFile({ document }: Subject, report: Report): void {
  for (const { kind, line, text } of document.lines) {
    const found = kind === 'comment' ? MANAGED.exec(text) : null;
    if (found === null) continue;
    const tool = capitalize((found[1] ?? found[2] ?? '').toLowerCase());
    return report.info({
      rule: 'managed-file',
      at: lineRange(document, line),
      message: `${tool} manages this file.`,
      why: `Its next run overwrites any change that is made here. Make the same change in ${tool}.`,
    });
  }
}

function checkLastManWindow({ document }: Subject, report: Report): void {
  const entry = entryAt(document, 'quorum', 'last_man_standing_window');
  if (entry === null || entry.value === '0' || model(document).quorum.lastManStanding) return;
  report.warn({
    rule: 'last-man-window',
    at: valueRange(entry),
    message: 'last_man_standing_window has no effect without "last_man_standing: 1".',
    why: 'Corosync ignores the line, and pcs refuses to change quorum options while it is there.',
    fix: removingLine(entry),
  });
}

/** CS_MAX_NAME_LENGTH. The limits for GFS2 are those that pcs checks (_ClusterNameGfs2Validator). */
const MAX_CLUSTER_NAME = 256;
const GFS2_NAME = /^[A-Za-z0-9_-]{0,32}$/;

function checkClusterName({ document, hasTree, proxmox }: Subject, report: Report): void {
  const entry = entryAt(document, 'totem', 'cluster_name');
  if (entry === null || GFS2_NAME.test(entry.value)) return;
  if (entry.value.length > MAX_CLUSTER_NAME)
    report.warn({
      rule: 'cluster-name-long',
      at: valueRange(entry),
      message: `The cluster name has ${entry.value.length} characters.`,
      why: `pcs accepts at most ${MAX_CLUSTER_NAME}. Choose a shorter name.`,
    });
  // Quotes and a trailing comment have their own findings.
  else if (!hasTree && !proxmox && !/["'#“]/.test(entry.value))
    report.info({
      rule: 'cluster-name-gfs2',
      at: valueRange(entry),
      message: 'GFS2 cannot be used with this cluster name.',
      why: 'If you need GFS2, choose a name of at most 32 letters, digits, hyphens and underscores.',
    });
}

const MAX_PACEMAKER_NODES = 32;

function checkNodeCount({ document, hasTree, pacemaker, proxmox }: Subject, report: Report): void {
  const nodes = sectionsAt(document, 'nodelist.node');
  if (nodes.length <= MAX_PACEMAKER_NODES || hasTree || proxmox) return;
  (pacemaker ? report.warn : report.info)({
    rule: 'pacemaker-node-limit',
    at: placeOfSection(nodes[MAX_PACEMAKER_NODES]),
    message: `Pacemaker is supported with at most ${MAX_PACEMAKER_NODES} nodes, and this file has ${nodes.length}.`,
    why: 'Add further hosts as Pacemaker Remote nodes, which do not run Corosync.',
  });
}

/** corosync.conf(5) limits both to this divided by netmtu, which is the size of the kernel's socket buffers. */
const BUFFER_BYTES = 256_000;
const ETHERNET_MTU = 1500;
/** corosync.conf(5) allows this window_size where all nodes are equally fast. */
const LARGEST_WINDOW = 300;

function checkFlowControl(subject: Subject, report: Report): void {
  const { document } = subject;
  // With knet, netmtu is the size of a message before knet splits it, and not that of a packet.
  const mtu = (transportOf(subject) === 'knet' ? null : model(document).totem.netmtu) || ETHERNET_MTU;
  const limit = Math.floor(BUFFER_BYTES / mtu);
  for (const [name, standard] of [
    ['max_messages', 17],
    ['window_size', 50],
  ] as const) {
    const entry = entryAt(document, 'totem', name);
    const value = wholeNumber(entry?.value ?? null) ?? 0;
    const most = Math.max(limit, standard);
    if (entry === null || value <= most) continue;
    (name === 'window_size' && value <= LARGEST_WINDOW ? report.info : report.warn)({
      rule: 'flow-control',
      at: valueRange(entry),
      message: `${name} should not exceed ${most}${name === 'window_size' ? ' unless all nodes are equally fast' : ''}.`,
      why: 'Larger bursts overflow the socket buffers, and the lost packets have to be retransmitted.',
      fix: replacing(`Change to ${most}`, valueRange(entry), String(most)),
    });
  }
}

function checkAccess({ document }: Subject, report: Report): void {
  const unlisted = entryAt(document, 'totem', 'block_unlisted_ips');
  if (unlisted?.value === 'no')
    report.warn({
      rule: 'unlisted-nodes-allowed',
      at: valueRange(unlisted),
      message: 'Corosync accepts packets from nodes that are not in the nodelist.',
      why: 'A removed node that starts with its old file can then disrupt the cluster.',
      fix: removingLine(unlisted),
    });
  const tls = entryAt(document, 'quorum.device.net', 'tls');
  if (tls !== null && normalizeSwitch(tls.value) === 'off')
    report.info({
      rule: 'qdevice-no-tls',
      at: valueRange(tls),
      message: 'Traffic to the QDevice is neither encrypted nor authenticated.',
      why: 'Anyone on the path can forge its vote. Remove the QDevice and set it up again, which creates the certificates for "tls: on".',
    });
}
