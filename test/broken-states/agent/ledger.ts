/** The ledger of acknowledged writes to /etc/pve, and where each of its files must be afterwards. Pure. */
import { NODES } from '../cluster.ts';

/** In a directory that all hosts share, and that outlasts their power cuts. */
export const LEDGER = '/var/log/shared/ledger';
/** The names of the ledger's files in /etc/pve begin with this. */
export const PREFIX = 'ack-';

/**
 * A shell function: `write_file NAME` writes a unique text, and adds a line to the ledger if the write is acknowledged. The line names
 * the nodes that were online both before and after the write. dd also reports the errors of close().
 */
export const WRITE_FILE = String.raw`list_online() {
  timeout -s KILL 4 sed -n 's/^ *"\([^"]*\)": .*"online": 1.*/\1/p' /etc/pve/.members
}
write_file() {
  local before text=$HOSTNAME-$EPOCHREALTIME
  grep -q ' /etc/pve fuse' /proc/mounts && before=$(list_online) || return
  echo $text | timeout -s KILL 8 dd status=none of=/etc/pve/${PREFIX}$1 || return
  echo ${PREFIX}$1 $text $HOSTNAME $({ list_online || echo "$before"; } | grep -xF "$before") >> ${LEDGER}
}`;

/** Waits until /etc/pve is writable. */
export const writeFileSoon = (name: string): string => `${WRITE_FILE}
end=$((SECONDS + 20))
until write_file ${name} 2> /dev/null; do [ $SECONDS -lt $end ] || exit; sleep 0.5; done`;

/** A line of the ledger from which on no node has the earlier database. */
export const ALL_LOST = 'all-databases-lost';

interface Write {
  readonly name: string;
  readonly text: string;
  readonly node: string;
  readonly online: readonly string[];
}

export interface Ledger {
  readonly writes: readonly Write[];
  /** The number of writes before all databases were lost; null if they never were. */
  readonly lostAt: number | null;
}

export function parseLedger(output: string): Ledger {
  const lines = output.split('\n').filter((line) => line !== '');
  const writes = lines
    .filter((line) => line !== ALL_LOST)
    .map((line) => {
      const [name = '', text = '', node = '', ...online] = line.split(' ');
      return { name, text, node, online };
    });
  return { writes, lostAt: lines.includes(ALL_LOST) ? lines.indexOf(ALL_LOST) : null };
}

/** The texts of the ledger's files, by their names. */
export type Files = ReadonlyMap<string, string>;

export interface Whereabouts {
  /** /etc/pve on each node of the writable majority. */
  readonly trees: ReadonlyMap<string, Files>;
  /** The databases, backups and set-aside copies on all nodes. `isNamed`: a finding names this copy. */
  readonly copies: readonly { readonly files: Files; readonly isNamed: boolean }[];
  /** The databases that are in use on nodes outside that majority. */
  readonly unmerged: readonly Files[];
  /** The newest backup from before the faults. */
  readonly backup: Files;
}

const has = (files: Files, { name, text }: Write): boolean => files.get(name) === text;
const hadMajority = ({ online }: Write): boolean => online.length > NODES.length / 2;

function summarize(writes: readonly Write[], problem: string): string[] {
  const [first] = writes;
  if (first === undefined) return [];
  const more = writes.length > 1 ? ` and ${writes.length - 1} more` : '';
  return [`${first.name}, which ${first.node} acknowledged,${more}: ${problem}`];
}

/**
 * Every acknowledged file must be in /etc/pve, with two exceptions. A write under a forced quorum may be set aside if a majority has
 * written without that node. Of the writes before the loss of all databases, only those in the newest backup count.
 */
export function findLosses({ lostAt, writes }: Ledger, { backup, copies, trees, unmerged }: Whereabouts): string[] {
  const expected = writes.filter((write, index) => index >= (lostAt ?? 0) || has(backup, write));
  const mayBeSetAside = (write: Write): boolean =>
    !hadMajority(write) && writes.some((other) => hadMajority(other) && !other.online.includes(write.node));
  const isKept = (write: Write): boolean => copies.some(({ files }) => has(files, write));
  if (trees.size === 0)
    return summarize(
      expected.filter((write) => !isKept(write)),
      'on no disk',
    );
  const missing = expected
    .filter((write) => [...trees.values()].some((files) => !has(files, write)))
    .filter((write) => hadMajority(write) || !unmerged.some((files) => has(files, write)));
  const unnamed = missing
    .filter(mayBeSetAside)
    .filter((write) => !copies.some(({ files, isNamed }) => isNamed && has(files, write)));
  return [
    ...summarize(
      missing.filter((write) => !mayBeSetAside(write)),
      'not in /etc/pve',
    ),
    ...summarize(unnamed.filter(isKept), 'set aside, but no finding names the copy'),
    ...summarize(
      unnamed.filter((write) => !isKept(write)),
      'on no disk',
    ),
  ];
}
