/** Decides whether a Proxmox VE cluster can get a QDevice that works, and whether pvecm can remove it. Pure. */
import { cmapOf, model, parse } from '../../../../agent/core/conf/index.ts';
import { listed, proxmoxName } from '../../../../agent/core/conf/named-node.ts';
import { counted, hasOrHave, isOrAre } from '../../../../agent/core/counted.ts';
import { describeBan } from '../../../../agent/os/ssh-ban.ts';
import type { Check, Confirmation } from '../../api.ts';
import { describeFailures } from '../adopted/qdevice/rules.ts';
import { failIf, passOrFail } from './checks.ts';

/** The algorithm follows the number of nodes, as with pvecm. */
const hasOddNodeCount = (conf: string): boolean => model(parse(conf)).nodelist.length % 2 === 1;

/** Corosync disables the QDevice, or no longer starts, with one of these (votequorum_readconfig in exec/votequorum.c). */
const EXCLUDED_OPTIONS = ['two_node', 'last_man_standing', 'auto_tie_breaker', 'allow_downscale', 'expected_votes'];

/** `conf`: the file that will get the QDevice. */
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
        : `${listed(weighted)} ${hasOrHave(weighted)} a quorum_votes other than 1, so ${consequence}. Set quorum_votes to 1 under Configuration first.`,
      'Every node has one vote.',
    ),
    ...failIf(
      'qdevice-options',
      'Quorum options',
      options.length === 0
        ? null
        : `corosync.conf sets ${listed(options)}, which ${isOrAre(options)} not compatible with the new QDevice. Remove ${options.length === 1 ? 'it' : 'them'} under Configuration first.`,
    ),
  ];
}

export function confirmOddNodeCount(conf: string): Confirmation[] {
  const count = model(parse(conf)).nodelist.length;
  if (count === 1 || !hasOddNodeCount(conf)) return [];
  const text = `Add the QDevice although the node count is odd, which Proxmox VE does not support. The QDevice is assigned ${counted(count - 1, 'vote')} with the lms algorithm, so while it is down, the failure of any one node causes loss of quorum`;
  return [{ id: 'qdevice-odd-node-count', text }];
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

const DEFAULT_SETTINGS = /^quorum\.device\.(model|votes|net\.(host|algorithm))$/;

/** The settings of the QDevice that a new setup would not write again. */
export const listCustomSettings = (conf: string): string[] =>
  [...cmapOf(conf)]
    .filter(([key]) => key.startsWith('quorum.device.') && !DEFAULT_SETTINGS.test(key))
    .map(([key, value]) => `${key}: ${value}`)
    .filter((setting) => setting !== 'quorum.device.net.tls: on');
