/** The checks and losses that follow from how pcs changes a cluster, whatever the change is. Pure. */
import { cmapOf, model, parse } from '../../../../../agent/core/conf/index.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { isOrAre } from '../../../../../agent/core/counted.ts';
import type { Check, Confirmation } from '../../../api.ts';
import { diskTextOf, type HostReading } from '../../../read-host/host-reading.ts';
import { failOn } from '../../adopted/membership/procedure.ts';
import { isAtLeast, type PcsHost } from './facts.ts';

export interface NamedNode {
  readonly nodeId: number;
  readonly name: string;
}

interface ClusterFiles {
  /** corosync.conf of the best informed node, and the configuration that its Corosync runs. */
  readonly present: string;
  readonly running: string;
  readonly nodes: readonly { readonly name: string; readonly facts: HostReading }[];
}

function findVersionProblem({ facts: { hasSystemd, version }, host: { name } }: PcsHost): string | null {
  if (!hasSystemd)
    return `${name} does not run systemd, which the app needs to start pcsd. Run the pcs commands by hand.`;
  if (version === null || isAtLeast(version, '0.10.0')) return null;
  return /^\d/.test(version)
    ? `${name} has pcs ${version}, which manages Corosync 2 and uses different commands. Upgrade to pcs 0.10 or later, or run pcs by hand.`
    : `"pcs --version" fails on ${name}: ${version}`;
}

export function checkVersions(hosts: readonly PcsHost[]): Check[] {
  const check = { id: 'pcs', title: 'pcs is supported' };
  const failed = failOn(check.id, check.title, hosts.map(findVersionProblem));
  if (failed.length > 0) return failed;
  const versions = [...new Set(hosts.flatMap(({ facts }) => facts.version ?? []))];
  const detail = `pcs ${listed(versions)}.`;
  return versions.some((version) => isAtLeast(version, '0.13.0'))
    ? [{ ...check, state: 'warn', detail: `${detail} The app supports pcs 0.10 to 0.12.` }]
    : [{ ...check, state: 'pass', detail }];
}

const settingsOf = (text: string): string => JSON.stringify([...cmapOf(text)].sort());

/** pcs sends one node's file to all nodes and reloads it, with every other edit that it contains. */
export function checkConf({ nodes, present, running }: ClusterFiles, { changesVotes = true } = {}): Check[] {
  const { nodelist, quorum } = model(parse(present));
  const settings = settingsOf(present);
  const different = nodes
    .filter(({ facts }) => settingsOf(diskTextOf(facts) ?? '') !== settings)
    .map(({ name }) => name);
  return failOn('pcs-conf', 'pcs can change corosync.conf', [
    nodelist.some(({ name }) => name === null) &&
      'pcs needs a "name" for every node. Add the names under Configuration first.',
    changesVotes &&
      quorum.expectedVotes !== null &&
      'pcs does not adjust "expected_votes", so the quorum would be wrong afterwards. Remove that key under Configuration first.',
    different.length > 0 &&
      `corosync.conf differs on ${listed(different)}, and pcs would overwrite it. Run "pcs cluster sync" on the node with the correct file first.`,
    settingsOf(running) !== settings &&
      'corosync.conf has changes that Corosync has not loaded, and pcs would load them without a rollback. Apply or revert them under Configuration first.',
  ]);
}

export function describeRewrite(present: string): string[] {
  const count = parse(present).lines.filter(({ kind }) => kind === 'comment').length;
  const lines = count === 1 ? 'comment line' : `${count} comment lines`;
  return count === 0 ? [] : [`pcs rewrites corosync.conf without its ${lines}. The backup has the old file.`];
}

interface SkippedNodes {
  /** Options for pcs. */
  readonly flags: readonly string[];
  readonly confirmations: readonly Confirmation[];
  readonly losses: readonly string[];
}

/** Plans the --skip-offline option of pcs for `nodes`, which stay in the cluster but are unreachable now. */
export function skipOffline(present: string, nodes: readonly NamedNode[]): SkippedNodes {
  const names = nodes.map(({ name }) => name);
  if (names.length === 0) return { flags: [], confirmations: [], losses: [] };
  const unnoticed =
    model(parse(present)).totem.configVersion === null
      ? "Corosync cannot detect that a node's corosync.conf is outdated."
      : 'pcs does not raise config_version, so Corosync does not detect the outdated file.';
  return {
    flags: ['--skip-offline'],
    confirmations: [{ id: 'skip-offline', text: `Continue without ${listed(names)}` }],
    losses: [
      `${listed(names)} ${isOrAre(names)} offline and will keep the old corosync.conf. ${unnoticed} Run "pcs cluster sync" on another node before Corosync starts there.`,
    ],
  };
}
