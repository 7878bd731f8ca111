/** Decides whether "pvecm qdevice setup" would give a QDevice that works. pvecm itself checks only the node count. Pure. */
import { cmapOf, model, parse } from '../../../../agent/core/conf/index.ts';
import { listed, proxmoxName } from '../../../../agent/core/conf/named-node.ts';
import { counted, hasOrHave, isOrAre } from '../../../../agent/core/counted.ts';
import { withoutFullStop } from '../../../../agent/core/typography.ts';
import { describeBan } from '../../../../agent/os/ssh-ban.ts';
import type { Check, Confirmation } from '../../api.ts';
import { failIf, passOrFail } from './checks.ts';

/** pvecm has no option for another port. */
export const QNETD_PORT = 5403;

/** pvecm picks the algorithm by the number of nodes, and lms only with --force. */
const hasOddNodeCount = (conf: string): boolean => model(parse(conf)).nodelist.length % 2 === 1;

/** Corosync disables the QDevice, or no longer starts, with one of these (votequorum_readconfig in exec/votequorum.c). */
const EXCLUDED_OPTIONS = ['two_node', 'last_man_standing', 'auto_tie_breaker', 'allow_downscale', 'expected_votes'];

/** `conf`: the file that pvecm will add the QDevice to. */
export function checkQDeviceConf(conf: string): Check[] {
  const { nodelist } = model(parse(conf));
  const keys = cmapOf(conf);
  const weighted = nodelist
    .filter(({ votes }) => votes !== 1)
    .map((node) => proxmoxName(node) ?? `node ${node.nodeId}`);
  const options = EXCLUDED_OPTIONS.filter((option) => (keys.get(`quorum.${option}`) ?? '0') !== '0');
  const consequence = hasOddNodeCount(conf)
    ? 'Corosync would refuse the file at its next start'
    : 'corosync-qdevice would refuse ffsplit, so the QDevice vote would count toward the expected votes but never be cast';
  return [
    ...failIf(
      'qdevice-nodes',
      'Node count',
      nodelist.length > 1 ? null : 'A QDevice provides no vote in a single-node cluster. Join a second node first.',
    ),
    passOrFail(
      'qdevice-votes',
      'Node votes',
      weighted.length === 0
        ? null
        : `${listed(weighted)} ${hasOrHave(weighted)} a quorum_votes other than 1. pvecm accepts this setting, but ${consequence}. Set quorum_votes to 1 under Configuration first.`,
      'Every node has one vote.',
    ),
    ...failIf(
      'qdevice-options',
      'Quorum options',
      options.length === 0
        ? null
        : `corosync.conf sets ${listed(options)}, which ${isOrAre(options)} not compatible with the new QDevice and would not be removed by pvecm. Remove ${options.length === 1 ? 'it' : 'them'} under Configuration first.`,
    ),
  ];
}

export function confirmOddNodeCount(conf: string): Confirmation[] {
  const count = model(parse(conf)).nodelist.length;
  if (count === 1 || !hasOddNodeCount(conf)) return [];
  const text = `Add the QDevice although the node count is odd, which Proxmox VE does not support. The QDevice is assigned ${counted(count - 1, 'vote')} with the lms algorithm, so while it is down, the failure of any one node causes loss of quorum`;
  return [{ id: 'qdevice-odd-node-count', text }];
}

export interface Qnetd {
  readonly hasSystemd: boolean;
  readonly isRunning: boolean;
  readonly isEnabled: boolean;
  readonly hasCertificates: boolean;
  readonly hasTlsOff: boolean;
  /** The names of the clusters that are connected; null when corosync-qnetd-tool did not answer. */
  readonly clusters: readonly string[] | null;
}

/** Reads the output of describe_qnetd in qdevice.sh. */
export function readQnetd(output: string): Qnetd {
  const lines = output.split('\n');
  return {
    hasSystemd: lines.includes('systemd'),
    isRunning: lines.includes('running'),
    isEnabled: lines.includes('enabled'),
    hasCertificates: lines.includes('certificates'),
    hasTlsOff: lines.includes('tls-off'),
    clusters: lines.includes('clusters-unknown')
      ? null
      : lines.flatMap((line) => /^cluster (.+)$/.exec(line)?.[1] ?? []),
  };
}

export function checkQnetd(server: string, { clusters, hasTlsOff }: Qnetd, clusterName: string): Check[] {
  const check = { id: 'qnetd', title: 'Other clusters' };
  const tls: Check = {
    id: 'qnetd-tls',
    title: 'TLS',
    state: 'warn',
    detail: `corosync-qnetd on ${server} runs with TLS off, so the connection will be neither encrypted nor authenticated.`,
  };
  const describeClusters = (): Check[] => {
    if (clusters === null) {
      const detail = `corosync-qnetd-tool on ${server} did not respond. Make sure that this host serves no other cluster named ${clusterName}.`;
      return [{ ...check, state: 'warn', detail }];
    }
    if (clusters.includes(clusterName)) {
      const detail = `${server} already serves a cluster named ${clusterName}. corosync-qnetd identifies clusters by name only and would treat both as one cluster. Use another host.`;
      return [{ ...check, state: 'fail', detail }];
    }
    const detail = `${server} also serves ${listed(clusters)}. corosync-qnetd keeps running, and keeps its CA.`;
    return clusters.length === 0 ? [] : [{ ...check, state: 'pass', detail }];
  };
  return [...describeClusters(), ...(hasTlsOff ? [tls] : [])];
}

export interface ProbeResult {
  readonly node: string;
  /** The output of probe_tcp or try_login in node-scripts. */
  readonly result: string;
}

const describeFailures = (failures: readonly ProbeResult[]): string =>
  listed(failures.map(({ node, result }) => `${node} (${withoutFullStop(result)})`));

/** Before corosync-qnetd runs, a refused connection shows that the packets get through. */
export function checkQnetdPort(address: string, probes: readonly ProbeResult[], isRunning: boolean): Check {
  const failures = probes.filter(({ result }) => result !== 'open' && (isRunning || result !== 'refused'));
  return passOrFail(
    'qnetd-port',
    `TCP port ${QNETD_PORT}`,
    failures.length === 0
      ? null
      : `TCP port ${QNETD_PORT} on ${address} is unreachable from ${describeFailures(failures)}. Make sure that corosync-qnetd listens there, and open the port in the firewalls.`,
    isRunning
      ? `Every node can connect to ${address}.`
      : `${address} is reachable from every node. The port is checked again once corosync-qnetd runs.`,
  );
}

/** pvecm logs in to every node, and stops halfway at the first one that refuses. `output`: of try_member_logins in qdevice.sh. */
export function checkMemberLogins(from: string, nodes: readonly string[], output: string): Check {
  const results = new Map(output.split('\n').map((line) => [line.split(' ')[0], line.replace(/^\S+ /, '')]));
  const failures = nodes
    .map((node) => ({ node, result: results.get(node) ?? 'not online in /etc/pve/.members' }))
    .filter(({ result }) => result !== 'ok');
  const banning = failures.flatMap(({ node, result }) => (result === 'banned' ? node : []));
  const reason =
    banning.length > 0
      ? describeBan(listed(banning), from)
      : `pvecm on ${from} cannot log in to ${describeFailures(failures)}. Run "pvecm updatecerts" on each of these nodes and on ${from}.`;
  return passOrFail(
    'qdevice-member-logins',
    'SSH between the nodes',
    failures.length === 0 ? null : reason,
    `pvecm on ${from} can log in to every node.`,
  );
}

const PVECM_SETTINGS = /^quorum\.device\.(model|votes|net\.(host|algorithm))$/;

/** The settings of the QDevice that a new setup with pvecm would not write again. */
export const listCustomSettings = (conf: string): string[] =>
  [...cmapOf(conf)]
    .filter(([key]) => key.startsWith('quorum.device.') && !PVECM_SETTINGS.test(key))
    .map(([key, value]) => `${key}: ${value}`)
    .filter((setting) => setting !== 'quorum.device.net.tls: on');
