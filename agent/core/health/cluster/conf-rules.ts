/** Rules for corosync.conf: copies that differ, a file that differs from what runs, an old dialect. */
import { cmapOf, isOldDialect } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { versionOf } from '../../conf/read-model.ts';
import { USE_REPAIR } from '../../conf/repair-advice.ts';
import { visibleLine } from '../../visible-text.ts';
import { finding, type Finding, type Rule } from '../finding.ts';
import {
  canApply,
  describeCorrection,
  findOutdatedNodes,
  hasInvalidCopy,
  listInvalidCopies,
  SHARED_CONF,
} from './conf-faults.ts';
import type { Facts, HostFacts } from './facts.ts';
import { answering, clusterConf, inspected, type InspectedHost } from './inspected.ts';
import { checkKeys } from './keys.ts';
import { listUnloadedKeys, whyRestartFails } from './next-restart.ts';
import { strandedOf } from './stranded.ts';

/** An apply does not help a stranded node. */
function notStranded(facts: Facts): InspectedHost[] {
  const lost = strandedOf(answering(facts)).map(({ node }) => node.name);
  return inspected(facts).filter(({ name }) => !lost.includes(name));
}

/** A running Corosync keeps its configuration, so nothing else shows the error before the next start. */
const invalidFile: Rule<Facts> = (facts) => {
  const faults = answering(facts).flatMap((host) => listInvalidCopies(host.facts).map((copy) => ({ host, ...copy })));
  const isOnlyShared = ({ fault, host }: (typeof faults)[number]): boolean =>
    !faults.some((copy) => copy.host === host && copy.fault === fault && copy.path !== SHARED_CONF);
  return [...Map.groupBy(faults, (copy) => `${isOnlyShared(copy)} ${copy.fault}`).values()].flatMap((found) => {
    const [first] = found;
    if (first === undefined) return [];
    const { fault } = first;
    const nodes = [...new Set(found.map(({ host }) => host.name))];
    const evidence = found.map(({ host, path }) => ({ node: host.name, text: `${path} ${fault}` }));
    const correction = describeCorrection(facts, first.host);
    if (isOnlyShared(first)) {
      const remedy = `The Proxmox VE tools read this file, and pmxcfs can install it on every node. Corosync could not start with it. ${correction}`;
      const summary = `${SHARED_CONF} is invalid`;
      return finding('invalid-conf', 'error', `${SHARED_CONF} ${fault}`, { nodes, summary, evidence, remedy });
    }
    const risk = found.some(({ host }) => host.facts.running.corosync)
      ? ' Do not restart Corosync or reboot before the file is fixed.'
      : '';
    return finding('invalid-conf', 'error', `corosync.conf on ${listed(nodes)} ${fault}`, {
      nodes,
      summary: `corosync.conf is invalid on ${listed(nodes)}`,
      evidence,
      remedy: `Corosync cannot start with this file.${risk} ${correction}`,
    });
  });
};

/** An invalid file has its own finding. Advice to apply or load it would spread the error. */
const listComparable = (facts: Facts): InspectedHost[] =>
  notStranded(facts).filter((host) => !host.isLive || !hasInvalidCopy(host.facts));

const NO_APPLY = `Changes cannot be applied while the cluster is in this state. ${USE_REPAIR}`;

const localCopyDiffers: Rule<Facts> = (facts) =>
  listComparable(facts).flatMap(({ name, facts: { conf, manager, treeConf } }) => {
    if (manager !== 'proxmox' || treeConf === null || conf === null || treeConf === conf) return [];
    const tree = versionOf(treeConf) ?? 0;
    const local = versionOf(conf) ?? 0;
    const how =
      tree === local
        ? `differs from /etc/pve/corosync.conf (both version ${local})`
        : `is ${tree > local ? 'older' : 'newer'} than /etc/pve/corosync.conf (version ${local} and ${tree})`;
    return finding('tree-drift', 'warning', `On ${name} /etc/corosync/corosync.conf ${how}.`, {
      nodes: [name],
      evidence: [{ node: name, text: `/etc/corosync/corosync.conf: ${firstLineNotIn(conf, treeConf)}` }],
      remedy:
        tree > local
          ? 'pmxcfs installs the file automatically once the node is in the quorate partition. If it does not, check "journalctl -u pve-cluster" there.'
          : canApply(facts)
            ? 'Apply the file again on the Configuration page. This increases its version, and pmxcfs installs it on every node.'
            : NO_APPLY,
    });
  });

const filesDiffer: Rule<Facts> = (facts) => {
  const found = differingFiles(listComparable(facts).map(({ name, facts: own }) => ({ name, text: clusterConf(own) })));
  if (found.length === 0) return [];
  const text = findOutdatedNodes(facts)?.remedy ?? (canApply(facts) ? null : NO_APPLY);
  return text === null ? found : found.map((drift) => ({ ...drift, remedy: { text } }));
};

export function differingFiles(files: readonly { readonly name: string; readonly text: string | null }[]): Finding[] {
  const [most, ...others] = [...Map.groupBy(files, ({ text }) => text)]
    .flatMap(([text, some]) => (text === null ? [] : [[text, some.map(({ name }) => name)] as const]))
    .sort((a, b) => b[1].length - a[1].length);
  if (most === undefined) return [];
  return others.map(([text, nodes]) => {
    const own = versionOf(text) ?? 'none';
    const usual = versionOf(most[0]) ?? 'none';
    const versions =
      own === usual
        ? own === 'none'
          ? 'neither has a config_version'
          : `both are version ${own}`
        : `version ${own} and ${usual}`;
    const message = `${listed(nodes)} ${nodes.length === 1 ? 'has' : 'have'} a different corosync.conf than ${listed(most[1])}: ${versions}.`;
    return finding('drift', 'error', message, {
      nodes,
      evidence: [
        { node: listed(nodes), text: firstLineNotIn(text, most[0]) },
        { node: listed(most[1]), text: firstLineNotIn(most[0], text) },
      ],
      remedy: {
        text: 'Compare the files under Configuration and apply the correct one to all nodes. A node that restarts with a different file may fail to rejoin the cluster.',
        action: { kind: 'edit-conf' },
      },
    });
  });
}

/** A node that cannot be reached may have got the right key meanwhile. */
const keys: Rule<Facts> = (facts) => checkKeys(answering(facts).map(({ name, facts: own }) => ({ ...own, name })));

export function firstLineNotIn(text: string, other: string): string {
  const lines = text.split('\n');
  const others = other.split('\n');
  const index = lines.findIndex((line, at) => line !== others[at]);
  return index < 0
    ? `The file ends after line ${lines.length}.`
    : `Line ${index + 1}: ${visibleLine(
        lines[index]
          ?.trim()
          .replace(/^(key\s*:).*/, '$1 hidden')
          .slice(0, 200) ?? '',
      )}`;
}

/** A file that cannot work has its own finding. */
const listLoadable = (facts: Facts): HostFacts[] =>
  facts.hosts.filter(
    ({ inspection, isLive }) =>
      isLive && (inspection === null || (!hasInvalidCopy(inspection) && whyRestartFails(inspection) === null)),
  );

const hasOtherVersion = ({ diskVersion, runningVersion }: HostFacts): boolean =>
  runningVersion !== null && diskVersion !== null && runningVersion !== diskVersion;

const APPLY_FILE = {
  text: 'Apply the file under Configuration: all nodes load it, and Ringmaster verifies the result.',
  action: { kind: 'edit-conf' },
} as const;

/** A file that was changed and never loaded comes into effect at the next restart, when nobody thinks of it. */
const notLoaded: Rule<Facts> = (facts) =>
  listLoadable(facts)
    .filter(hasOtherVersion)
    .map(({ diskVersion, inspection, name, runningVersion }) => {
      const message = `${inspection === null ? 'The cluster engine' : 'Corosync'} on ${name} is running version ${runningVersion}, but the file on disk is version ${diskVersion}.`;
      const text = `/etc/corosync/corosync.conf has config_version ${diskVersion}, but the cluster engine reports ${runningVersion}.`;
      return finding('stale', 'warning', message, {
        nodes: [name],
        evidence: [{ node: name, text }],
        remedy: inspection === null || canApply(facts) ? APPLY_FILE : NO_APPLY,
      });
    });

const editNotLoaded: Rule<Facts> = (facts) => {
  const evidence = listLoadable(facts).flatMap((host) => {
    const { inspection, name: node } = host;
    const keys = inspection === null || hasOtherVersion(host) ? [] : listUnloadedKeys(inspection);
    const written = cmapOf(keys.length === 0 ? '' : (inspection?.conf ?? ''));
    return keys.slice(0, 2).map((key) => ({
      node,
      text: `In the engine, ${key} is ${inspection?.cmap.get(key) ?? 'not set'} instead of ${written.get(key) ?? 'its default'}.`,
    }));
  });
  const nodes = [...new Set(evidence.map(({ node }) => node))];
  if (nodes.length === 0) return [];
  const message = `${listed(nodes)} ${nodes.length === 1 ? 'runs' : 'run'} with settings that differ from the local corosync.conf. The settings in the file take effect at the next restart.`;
  return [finding('stale', 'warning', message, { nodes, evidence, remedy: canApply(facts) ? APPLY_FILE : NO_APPLY })];
};

const restartFails: Rule<Facts> = (facts) => {
  const risks = answering(facts).flatMap(({ facts: host, name }) => {
    const reason = hasInvalidCopy(host) ? null : whyRestartFails(host);
    return reason === null ? [] : { name, reason };
  });
  return [...Map.groupBy(risks, ({ reason }) => reason)].map(([reason, some]) => {
    const nodes = some.map(({ name }) => name);
    const message = `After a restart of Corosync or a reboot, ${listed(nodes)} could not rejoin the running nodes: corosync.conf ${reason}`;
    return finding('restart-risk', 'error', message, {
      nodes,
      evidence: nodes.map((node) => ({ node, text: `/etc/corosync/corosync.conf ${reason}` })),
      remedy: `Do not restart Corosync or reboot yet. ${USE_REPAIR} By hand: undo the edit in corosync.conf, so that it matches "corosync-cmapctl" again. To keep the edit, stop Corosync on all nodes and start it with one valid file.`,
    });
  });
};

const oldDialect: Rule<Facts> = (facts) => {
  const old = inspected(facts).find((one) => isOldDialect(clusterConf(one.facts) ?? ''));
  if (old === undefined) return [];
  if (old.facts.major === 3) {
    const message =
      'corosync.conf is written for Corosync 2: its redundant rings (rrp_mode, ringnumber) are not supported by Corosync 3.';
    const remedy =
      'Open Configuration and click Convert to links: the rings become knet links, and each step is explained.';
    return [finding('old-dialect', 'warning', message, { remedy })];
  }
  const remedy =
    'The rings need no changes for now. When you upgrade to Corosync 3, convert them to knet links under Configuration, and restart all nodes together with the new file.';
  return [finding('old-dialect', 'info', 'This cluster uses the redundant rings of Corosync 2.', { remedy })];
};

export const CONF_RULES = [
  invalidFile,
  restartFails,
  keys,
  localCopyDiffers,
  filesDiffer,
  notLoaded,
  editNotLoaded,
  oldDialect,
];
