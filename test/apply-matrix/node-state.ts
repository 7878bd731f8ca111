/** Reads the state of a node with the cluster's own tools. Nothing here comes from Ringmaster's reports. */
import type { Target, TargetNode } from './target.ts';

export type Facts = Readonly<Record<string, string>>;

interface ConfFileState {
  readonly path: string;
  readonly text: string;
  /** `corosync -t` accepts it. */
  readonly isValid: boolean;
}

export interface NodeState {
  readonly name: string;
  /** These must be the same after an apply, unless a kept edit changes them. A missing one counts as empty. */
  readonly facts: Facts;
  readonly configVersion: string;
  /** The size, mode and checksum of the authkey; empty without one. */
  readonly authkey: string;
  readonly corosyncPid: string;
  readonly tokensReceived: number;
  readonly files: readonly ConfFileState[];
  /** The paths of files that belong to a trial. */
  readonly leftovers: string;
}

export const LOCAL_CONF = '/etc/corosync/corosync.conf';

/** Shell patterns for the files of a trial, with and without our agent. */
export const TRIAL_FILES = [
  '/var/lib/ringmaster-trial*',
  '/run/ringmaster-trial*',
  '/var/lib/ringmaster/apply.json*',
  '/etc/systemd/system/ringmaster-trial*',
  '/etc/systemd/system/*/ringmaster-trial*',
  '/etc/init.d/ringmaster-trial',
  '/etc/rc?.d/*ringmaster-trial',
  `${LOCAL_CONF}.*`,
  '/etc/corosync/authkey.ringmaster',
  '/etc/corosync/authkey.staged',
  '/etc/corosync/authkey.*before-apply',
].join(' ');

const COROSYNC_FACTS = String.raw`
quorum=$(timeout 5 corosync-quorumtool -s -i)
cmap=$(timeout 5 corosync-cmapctl)
key() { echo "$cmap" | sed -n "s/^$1 ([a-z0-9]*) = //p"; }
echo "members=$(echo "$quorum" | awk '$1 ~ /^[1-9]$/ { print $1 }' | xargs)"
echo "quorate=$(echo "$quorum" | awk '/^Quorate:/ { print $2 }')"
echo "votes=$(echo "$quorum" | awk '/^Total votes:/ { print $3 }')"
echo "expected votes=$(echo "$quorum" | awk '/^Expected votes:/ { print $3 }')"
echo "wait_for_all=$(echo "$quorum" | grep -q '^Flags:.*WaitForAll' && echo yes)"
echo "QDevice votes=$(echo "$quorum" | grep -c ' A,V,')"
echo "tie_breaker=$(timeout 5 corosync-qdevice-tool -s | sed -n 's/^Tie-breaker:\s*//p')"
timeout 5 corosync-cfgtool -s | awk '/^LINK ID/ { link = $3 } /nodeid.*connected/ { peers[link] = peers[link] " " $NF }
  END { for (link in peers) print "link " link "=" substr(peers[link], 2) }'
echo "ports=$(ss -Hulnp | awk '/"corosync"/ { sub(/.*:/, "", $4); if ($4 + 0 < 32768) print $4 }' | sort -u | xargs)"
echo "token=$(key runtime.config.totem.token)"
echo "crypto_hash=$(key totem.crypto_hash)"
echo "transport=$(key totem.transport | grep . || echo knet)"
echo "encrypted=$(echo "$cmap" | grep -Eq '^totem.(secauth .* = on|crypto_cipher .* = aes)' && echo yes)"
echo ".authkey=$(cd /etc/corosync && stat -c '%s %a' authkey | tr '\n' ' ' && [ -e authkey ] && sha256sum < authkey)"
echo ".version=$(key totem.config_version)"
echo ".pid=$(pidof corosync)"
echo ".tokens=$(timeout 5 corosync-cmapctl -m stats -g stats.srp.orf_token_rx | sed 's/.* = //')"`;

/** Tests a copy, because a file system without quorum may block, and because Corosync 3.1.7 reads uidgid.d next to the file. */
const readFile = (path: string, index: number): string => `
copy=$(mktemp -d)
timeout 5 cat ${path} > "$copy/corosync.conf"
echo ".text${index}=$(base64 -w 0 "$copy/corosync.conf")"
timeout 20 corosync -t -c "$copy/corosync.conf" > /dev/null && echo .valid${index}=yes
rm -r "$copy"`;

const writeNextTo = (path: string, name: string): string => `
file=$(dirname ${path})/matrix-${name}
echo "writable=$(timeout 5 sh -c "test -e ${path} && date > $file && rm $file" && echo yes)"`;

export function parseFacts(lines: readonly string[]): Facts {
  const pairs = lines.filter((line) => line.includes('=')).map((line) => line.split(/=(.*)/));
  return Object.fromEntries(pairs.map(([name = '', value = '']) => [name, value]));
}

type AskedNode = Pick<TargetNode, 'attempt' | 'name'>;
type AskedTarget = Pick<Target, 'factsScript' | 'sharedConf'> & { readonly nodes: readonly AskedNode[] };

async function readNode({ factsScript, sharedConf }: AskedTarget, node: AskedNode): Promise<NodeState> {
  const paths = sharedConf === null ? [LOCAL_CONF] : [LOCAL_CONF, sharedConf];
  const patterns = sharedConf === null ? TRIAL_FILES : `${TRIAL_FILES} ${sharedConf}.*`;
  const script = [
    COROSYNC_FACTS,
    ...paths.map(readFile),
    sharedConf === null ? '' : writeNextTo(sharedConf, node.name),
    // Backups (.bak, and pcsd's with a Unix time) and a refused file are meant to stay.
    `echo ".leftovers=$(timeout 5 sh -c 'ls -d ${patterns}' | grep -Ev '[.](bak|refused|[0-9]{10})$' | xargs)"`,
    factsScript,
  ];
  const all = parseFacts((await node.attempt(script.join('\n'))).stdout.split('\n'));
  return {
    name: node.name,
    facts: Object.fromEntries(Object.entries(all).filter(([name]) => !name.startsWith('.'))),
    configVersion: all['.version'] ?? '',
    authkey: all['.authkey'] ?? '',
    corosyncPid: all['.pid'] ?? '',
    tokensReceived: Number(all['.tokens'] ?? 0),
    files: paths.map((path, index) => ({
      path,
      text: Buffer.from(all[`.text${index}`] ?? '', 'base64').toString(),
      isValid: all[`.valid${index}`] === 'yes',
    })),
    leftovers: all['.leftovers'] ?? '',
  };
}

export const readNodes = (target: AskedTarget): Promise<NodeState[]> =>
  Promise.all(target.nodes.map((node) => readNode(target, node)));

/** Resolves to one violation for each node whose Corosync has logged `text`. */
async function findInLog(
  nodes: readonly AskedNode[],
  sinceMs: number,
  text: string,
  violation: string,
): Promise<string[]> {
  const script = `journalctl --quiet --output=cat --unit=corosync --since=@${Math.floor(sinceMs / 1000)} | grep -m 1 '${text}'`;
  const logs = await Promise.all(
    nodes.map(async (node) => ({ node, line: (await node.attempt(script)).stdout.trim() })),
  );
  return logs.flatMap(({ line, node }) => (line === '' ? [] : `${node.name} ${violation}: ${line}`));
}

/** Finds nodes whose Corosync started with an outdated config_version. It then exits, but the others may still list it as a member. */
export const findOutdatedStarts = (nodes: readonly AskedNode[], sinceMs: number): Promise<string[]> =>
  findInLog(nodes, sinceMs, 'is different than my config version', 'started with an older config_version');

export const findQuorumLosses = (nodes: readonly AskedNode[], sinceMs: number): Promise<string[]> =>
  findInLog(nodes, sinceMs, 'within the non-primary component', 'lost quorum');
