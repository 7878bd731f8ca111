/** Finds the copies of corosync.conf with which a host cannot start or rejoin, and the remedy for them. */
import { findEngineErrors, remembered, syntaxErrorOf } from '../../conf/index.ts';
import { HIDDEN_KEY } from '../../conf/inline-key.ts';
import { listed } from '../../conf/named-node.ts';
import { versionOf } from '../../conf/read-model.ts';
import { REPLACE_CONF_ON_PROXMOX } from '../../conf/repair-advice.ts';
import { quote } from '../../shell-word.ts';
import { capitalize } from '../../typography.ts';
import type { Remedy } from '../finding.ts';
import {
  corosyncMajorOf,
  installedBuildOf,
  isProxmox,
  isQuorateHost,
  listMemberIds,
  runsDaemon,
  hasAgent,
} from '../observation/host-state.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import type { Facts, HostFacts } from './facts.ts';
import { listAnswering } from './hosts.ts';

const LOCAL_CONF = '/etc/corosync/corosync.conf';
export const SHARED_CONF = '/etc/pve/corosync.conf';

const describeSyntaxError = remembered((text): string | null => {
  if (text.trim() === '') return 'is empty.';
  const error = syntaxErrorOf(findEngineErrors(text));
  return error && `has a syntax error in line ${error.line}: ${error.message}`;
});

/** Each assessment asks for the same few files and builds. */
const errorsOf = remembered((json) => findEngineErrors(...(JSON.parse(json) as Parameters<typeof findEngineErrors>)));

/** The first error of the host's file. Some of our rules are stricter than Corosync, so it is only a likely reason for a failed start. */
export function describeFirstError(host: Observation): string | null {
  const text = valueOf(host.diskConf);
  if (text === null) return null;
  const lines = text.split('\n');
  const builds = [installedBuildOf(host) ?? []].flat();
  const error = errorsOf(JSON.stringify([text, { builds }])).find(
    ({ line }) => lines[line - 1]?.endsWith(HIDDEN_KEY) !== true,
  );
  return error === undefined ? null : `line ${error.line}: ${error.message}`;
}

export function listInvalidCopies(host: Observation): { path: string; fault: string }[] {
  const major = corosyncMajorOf(host);
  if (major === 3 && host.diskConf.state === 'absent') return [{ path: LOCAL_CONF, fault: 'is missing.' }];
  // Our agent rejects an invalid file in /etc/pve, and reports that.
  const copies = {
    [LOCAL_CONF]: valueOf(host.diskConf),
    [SHARED_CONF]: hasAgent(host) ? null : valueOf(host.sharedConf),
  };
  // Corosync 2 has a more tolerant parser.
  return Object.entries(major === 3 ? copies : {}).flatMap(([path, text]) => {
    const fault = typeof text === 'string' ? describeSyntaxError(text) : null;
    return fault === null ? [] : { path, fault };
  });
}

export const hasInvalidCopy = (host: Observation): boolean => listInvalidCopies(host).length > 0;

/** pcs copies files through pcsd, and crmsh through SSH. Neither works on a cluster that it has not set up. */
function findCopyCommand({ software }: Observation, targets: readonly string[]): string | null {
  const { toolSigns = [] } = valueOf(software) ?? {};
  if (toolSigns.includes('pcs') && toolSigns.includes('pcs-known-hosts')) return 'pcs cluster sync';
  const usesCrm = toolSigns.includes('crm') && toolSigns.some((sign) => sign.startsWith('crm-'));
  return usesCrm ? ['crm corosync push', ...targets.map(quote)].join(' ') : null;
}

/** The remedy for hosts whose file Corosync cannot load, or may not. */
export function describeCorrection(facts: Facts, { name, observation: host }: HostFacts): Remedy {
  const outdated = findOutdatedNodes(facts);
  if (outdated?.names.includes(name) === true) return outdated.remedy;
  if (hasAgent(host))
    return { text: 'The agent restores the last file that worked. If it does not, check "pvecm status" there.' };
  if (!isProxmox(host)) {
    const command = findCopyCommand(host, []);
    return {
      text: '',
      byHand: `Correct ${LOCAL_CONF} on one node, copy it to the others, and start Corosync where it is not running. This ${command === null ? 'checks' : 'checks and copies'} the file.`,
      commands: [command === null ? 'corosync -t' : `corosync -t && ${command}`],
    };
  }
  // /etc/pve is read-only without quorum.
  if (!facts.cluster.quorum.quorate) return { text: '', byHand: capitalize(REPLACE_CONF_ON_PROXMOX) };
  return {
    text: '',
    byHand: `Correct ${SHARED_CONF} on a node with quorum, and raise its config_version. pmxcfs installs it on the online nodes. On an offline node, copy it to ${LOCAL_CONF} and then restart Corosync.`,
  };
}

interface OutdatedNodes {
  readonly names: readonly string[];
  readonly remedy: Remedy;
}

/** Outside Proxmox VE, the offline nodes that lack the file of the quorate nodes. An apply reaches only the online ones. */
export function findOutdatedNodes(facts: Facts): OutdatedNodes | null {
  const confOf = ({ observation }: HostFacts): string | null => valueOf(observation.diskConf);
  // Our agent fetches the file of its cluster by itself.
  const hosts = listAnswering(facts).filter(
    (host) => !isProxmox(host.observation) && !hasAgent(host.observation) && confOf(host) !== null,
  );
  const quorate = hosts.filter(({ observation }) => isQuorateHost(observation));
  const [source] = quorate;
  if (source === undefined || hasInvalidCopy(source.observation)) return null;
  const conf = confOf(source);
  if (quorate.some((host) => confOf(host) !== conf)) return null;
  const names = hosts
    .filter(({ nodeId }) => nodeId !== null && !listMemberIds(source.observation).includes(nodeId))
    // A removed node must not come back, and a newer file may be the right one.
    .filter(({ nodeId }) => facts.cluster.nodes.some((node) => node.nodeId === nodeId))
    .filter((host) => confOf(host) !== conf && (versionOf(confOf(host)) ?? 0) <= (versionOf(conf) ?? 0))
    .map(({ name }) => name);
  if (names.length === 0) return null;
  const command = findCopyCommand(source.observation, names);
  const services = runsDaemon(source.observation, 'pacemakerd') ? 'Corosync and Pacemaker' : 'Corosync';
  const copy = `copy ${LOCAL_CONF} from ${source.name} to ${listed(names)}, and then restart ${services} there.`;
  const procedure = command === null ? copy : `${copy} On ${source.name}, this copies the file.`;
  const commands = command === null ? {} : { commands: [command] };
  const canRepair = corosyncMajorOf(source.observation) === 3;
  return {
    names,
    remedy: {
      ...(canRepair ? { text: '', byHand: capitalize(procedure) } : { text: `To fix this, ${procedure}` }),
      ...commands,
    },
  };
}

/** Puts a sentence that explains the remedy before its next step. */
export const withReason = (reason: string, remedy: Remedy): Remedy => ({
  ...remedy,
  text: `${reason} ${remedy.text}`.trim(),
});
