/** The scripts that reserve and release the VMIDs and storage IDs of a joining host on a member (node-scripts/reserve-guests.sh). */
import type { LinkAddress } from '../../../../agent/core/changes/join/new-node.ts';
import { quote, quoteAll, withValues } from '../../../../agent/core/shell-word.ts';
import { NODE_SHELL, RESERVE_GUESTS_SHELL } from '../../node-scripts/scripts.ts';
import { digestOf } from '../adopted/survey.ts';

/** Proxmox VE reserves the VMID of a new guest in the same way. */
export const formatPlaceholder = (node: string): string =>
  `#Reserved for a guest of ${node}, which is joining.\nlock: create`;

/** The settings with which pvecm lists the host in corosync.conf. */
export interface NodeEntry {
  readonly nodeId: number;
  readonly addresses: readonly LinkAddress[];
}

interface Reservation {
  readonly name: string;
  readonly entry: NodeEntry;
  /** A node of this name with any other SSH host key is another host. */
  readonly knownKeys: string;
  /** The configuration files of the guests. All paths are relative to /etc/pve. */
  readonly paths: readonly string[];
  /** The new texts of the cluster's files, by their paths. */
  readonly texts: ReadonlyMap<string, string>;
  readonly before: ReadonlyMap<string, { readonly text: string; readonly digest: string }>;
  /** The cluster has /etc/pve/nodes/NAME already, so the release keeps it. */
  readonly hasFolder: boolean;
}

/** A failed reservation is released like any other. */
export function formatMemberScripts({ before, entry, hasFolder, knownKeys, name, paths, texts }: Reservation) {
  const addresses = entry.addresses.map(({ address, link }) => `ring${link}_addr=${address}`);
  const variables = withValues('', {
    node: name,
    entry: [`nodeid=${entry.nodeId}`, ...addresses].join(' '),
    known_keys: knownKeys,
    placeholder: formatPlaceholder(name),
  });
  const write = (action: string, path: string, digest: string, text: string): string => {
    const file = quote(`/etc/pve/${path}`);
    return `printf %s ${quote(text)} | with_lock ${file} ${action} ${file} ${quote(digest)}`;
  };
  const reserve = [
    `reserve_guests ${quoteAll(paths)}`,
    ...[...texts].map(([path, text]) => write('swap_file', path, before.get(path)?.digest ?? '', text)),
  ];
  const removal = [
    'unlist_node',
    ...[...texts].map(([path, text]) => write('restore_file', path, digestOf(text), before.get(path)?.text ?? '')),
    ...(hasFolder ? [] : ['remove_node_directory']),
  ];
  const release = [
    'require_quorum',
    `release_guests ${quoteAll(paths)}`,
    `{ is_name_taken || { ${removal.join(' &&\n')}; }; }`,
  ];
  const head = `${NODE_SHELL}${RESERVE_GUESTS_SHELL}${variables}`;
  // The shell reads the braces whole before it runs them, so a script that was cut off does nothing.
  const format = (commands: readonly string[]): string => `${head}{\n${commands.join(' &&\n')}\n} </dev/null 2>&1\n`;
  return { 'reserve.sh': format(reserve), 'release.sh': format(release) };
}
