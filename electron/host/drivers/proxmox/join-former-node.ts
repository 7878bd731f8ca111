/** Plans the part of a join that is special when the cluster still has the folder of a former node with the host's name. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import type { Check } from '../../api.ts';
import { SSH_TRUST_SHELL } from '../../node-scripts/scripts.ts';
import type { HostStep } from '../adopted/membership/procedure.ts';
import type { TrialHost } from '../adopted/trial/trial-host.ts';
import { hasFolder, listGuests, type PveContents } from './pve-contents.ts';
import { findFormerKeys, KEYS, KNOWN_HOSTS } from './leftovers.ts';

export interface KeysInUse {
  readonly members: readonly string[];
  /** The public keys of the members and of the joining hosts. */
  readonly keysInUse: string;
  /** The members whose keys could not be read. */
  readonly silent: readonly string[];
}

interface Rejoin {
  readonly checks: readonly Check[];
  readonly losses: readonly string[];
  /** They run before pvecm, because older versions keep the first host key that they find for a name. */
  readonly steps: readonly HostStep[];
}

type Member = Pick<TrialHost, 'name' | 'shell'>;

const STEP_MS = 30_000;

function removeLinesStep(member: Member, name: string, path: string, lines: readonly string[]): HostStep {
  const file = `/etc/pve/${path}`;
  const id = `former-keys-${name}-${path}`;
  const runScript = (script: string): Promise<string> =>
    member.shell(`${SSH_TRUST_SHELL}\n${script}`, STEP_MS, lines.map((line) => `${line}\n`).join(''));
  const missing = `while IFS= read -r line; do grep -qxF -e "$line" ${file} || printf '%s\\n' "$line"; done`;
  return {
    id,
    title: `Remove the keys of the former ${name} from ${file}`,
    where: member.name,
    command: null,
    async run({ log }) {
      for (const line of lines) log(`Removing: ${line}`);
      await runScript(`remove_lines ${file}`);
    },
    undo: {
      id: `undo-${id}`,
      title: `Restore the keys of the former ${name} in ${file}`,
      where: member.name,
      command: null,
      run: () => runScript(`lines=$(${missing})\n[ -z "$lines" ] || printf '%s\\n' "$lines" | append_lines ${file}`),
    },
  };
}

/**
 * Plans the revocation of the SSH keys of a former node with this name. It does so only if /etc/pve/nodes/NAME exists, because a
 * key's comment alone does not prove that the key belonged to a node.
 */
export function planRejoin(member: Member, name: string, cluster: PveContents, inUse: KeysInUse): Rejoin {
  if (!hasFolder(cluster, name)) return { checks: [], losses: [], steps: [] };
  const folder = { hostKeys: cluster.texts.get(`nodes/${name}/ssh_known_hosts`) ?? '' };
  const former = findFormerKeys({ ...inUse, name, folder, files: cluster.texts, ownKeys: '' });
  const listLines = (path: string): string[] =>
    former.flatMap(({ how }) => (how?.kind === 'remove-lines' && how.path === path ? how.lines : []));
  const guests = listGuests(cluster, name).map(String);
  const warnings = [
    ...(guests.length === 0
      ? []
      : [
          `${name} inherits the configuration of ${guests.length === 1 ? 'guest' : 'guests'} ${listed(guests)} from the former node of the same name and may start them. Make sure that they are not running elsewhere. If the host was reinstalled, disks on local storage are lost.`,
        ]),
    ...(former.some(({ how }) => how === null)
      ? [
          `The SSH keys of the former ${name} remain in /etc/pve/priv, because the keys of ${listed(inUse.silent)} could not be compared with them. Add every node to this app first, or remove the former node's keys manually.`,
        ]
      : []),
  ];
  const title = `A former cluster node was also named ${name}`;
  return {
    checks:
      warnings.length === 0 ? [] : [{ id: `former-node-${name}`, title, state: 'warn', detail: warnings.join(' ') }],
    losses: [
      `${name} inherits the former node's directory /etc/pve/nodes/${name}, including its TLS private key.`,
      ...(listLines(KEYS).length === 0
        ? []
        : [`The root key of the former ${name} is revoked: it can no longer log in to any node.`]),
      ...(listLines(KNOWN_HOSTS).length === 0
        ? []
        : [`The host key of the former ${name} is removed from /etc/pve/${KNOWN_HOSTS}.`]),
    ],
    steps: [KEYS, KNOWN_HOSTS].flatMap((path) =>
      listLines(path).length === 0 ? [] : removeLinesStep(member, name, path, listLines(path)),
    ),
  };
}
