/** Rules for corosync.conf: copies that differ, a file that differs from what runs, an old dialect. */
import { diagnose, isOldDialect, remembered, syntaxErrorOf } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { visibleLine } from '../../visible-text.ts';
import { finding, type Finding, type Rule } from '../finding.ts';
import type { Facts } from './facts.ts';
import { answering, clusterConf, inspected, versionOf, type InspectedHost } from './inspected.ts';
import { differingKeys } from './keys.ts';
import { strandedOf } from './stranded.ts';

/** An apply does not help a stranded node. */
function notStranded(facts: Facts): InspectedHost[] {
  const lost = strandedOf(answering(facts)).map(({ node }) => node.name);
  return inspected(facts).filter(({ name }) => !lost.includes(name));
}

const describeSyntaxError = remembered((text): string | null => {
  if (text.trim() === '') return 'is empty.';
  const error = syntaxErrorOf(diagnose(text));
  return error && `has a syntax error in line ${error.line}: ${error.message}`;
});

/** A running Corosync keeps its configuration, so nothing else shows the error before the next start. */
const invalidFile: Rule<Facts> = (facts) => {
  const faults = answering(facts).flatMap(({ name, facts: { conf, major, treeConf } }) => {
    const copies = { '/etc/corosync/corosync.conf': conf, '/etc/pve/corosync.conf': treeConf };
    // Corosync 2 has a more tolerant parser.
    return Object.entries(major === 3 ? copies : {}).flatMap(([path, text]) => {
      const fault = typeof text === 'string' ? describeSyntaxError(text) : null;
      return fault === null ? [] : { name, path, fault };
    });
  });
  return [...Map.groupBy(faults, ({ fault }) => fault)].map(([fault, found]) => {
    const nodes = [...new Set(found.map(({ name }) => name))];
    return finding('invalid-conf', 'error', `corosync.conf on ${listed(nodes)} ${fault}`, {
      nodes,
      summary: `corosync.conf is invalid on ${listed(nodes)}`,
      evidence: found.map(({ name, path }) => ({ node: name, text: `${path} ${fault}` })),
      remedy: 'Corosync cannot start with this file. Repair the cluster before a node restarts.',
    });
  });
};

const localCopyDiffers: Rule<Facts> = (facts) =>
  notStranded(facts).flatMap(({ name, facts: { conf, manager, treeConf } }) => {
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
          ? 'pmxcfs installs it by itself once the node is in the quorate part. If it does not, look at "journalctl -u pve-cluster" there.'
          : 'Apply the file again under Configuration: its version is raised, and pmxcfs installs it on every node.',
    });
  });

const filesDiffer: Rule<Facts> = (facts) =>
  differingFiles(notStranded(facts).map(({ name, facts: own }) => ({ name, text: clusterConf(own) })));

export function differingFiles(files: readonly { readonly name: string; readonly text: string | null }[]): Finding[] {
  const [most, ...others] = [...Map.groupBy(files, ({ text }) => text)]
    .flatMap(([text, some]) => (text === null ? [] : [[text, some.map(({ name }) => name)] as const]))
    .sort((a, b) => b[1].length - a[1].length);
  if (most === undefined) return [];
  return others.map(([text, nodes]) => {
    const own = versionOf(text) ?? 'none';
    const usual = versionOf(most[0]) ?? 'none';
    const versions = own === usual ? `both say version ${own}` : `version ${own} and ${usual}`;
    const message = `${listed(nodes)} ${nodes.length === 1 ? 'has' : 'have'} another corosync.conf than ${listed(most[1])}: ${versions}.`;
    return finding('drift', 'error', message, {
      nodes,
      evidence: [
        { node: listed(nodes), text: firstLineNotIn(text, most[0]) },
        { node: listed(most[1]), text: firstLineNotIn(most[0], text) },
      ],
      remedy: {
        text: 'Compare them under Configuration and apply the right one: it goes to every node. A node that restarts with another file may not find the ring.',
        action: { kind: 'edit-conf' },
      },
    });
  });
}

/** A node that cannot be reached may have got the right key meanwhile. */
const keysDiffer: Rule<Facts> = (facts) =>
  differingKeys(answering(facts).map(({ name, facts: { conf, keyDigest = null } }) => ({ name, conf, keyDigest })));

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

/** A file that was changed and never loaded comes into effect at the next restart, when nobody thinks of it. */
const notLoaded: Rule<Facts> = ({ cluster, hosts }) =>
  // A change that is under way installs the file before it loads it.
  (cluster.underWay.length > 0 ? [] : hosts).flatMap(({ diskVersion, inspection, isLive, name, runningVersion }) => {
    if (!isLive || runningVersion === null || diskVersion === null || runningVersion === diskVersion) return [];
    const message = `${inspection === null ? 'The engine' : 'Corosync'} on ${name} runs version ${runningVersion}, but its disk has version ${diskVersion}.`;
    const remedy = 'Apply the file under Configuration: every node loads it, and Ringmaster checks what they run.';
    const text = `/etc/corosync/corosync.conf has config_version ${diskVersion}, and the engine reports ${runningVersion}.`;
    return finding('stale', 'warning', message, {
      nodes: [name],
      evidence: [{ node: name, text }],
      remedy: { text: remedy, action: { kind: 'edit-conf' } },
    });
  });

const oldDialect: Rule<Facts> = (facts) => {
  const old = inspected(facts).find((one) => isOldDialect(clusterConf(one.facts) ?? ''));
  if (old === undefined) return [];
  if (old.facts.major === 3) {
    const message =
      'corosync.conf is written for Corosync 2: its redundant rings (rrp_mode, ringnumber) mean nothing to Corosync 3.';
    const remedy =
      'Open Configuration and press Convert to links: the rings become links of knet, and each step is explained.';
    return [finding('old-dialect', 'warning', message, { remedy })];
  }
  const remedy =
    'They work as they are. When you upgrade to Corosync 3, convert them into knet links under Configuration, and restart all nodes together with the new file.';
  return [finding('old-dialect', 'info', 'This cluster uses the redundant rings of Corosync 2.', { remedy })];
};

export const CONF_RULES = [invalidFile, keysDiffer, localCopyDiffers, filesDiffer, notLoaded, oldDialect];
