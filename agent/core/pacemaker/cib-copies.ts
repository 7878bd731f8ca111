/**
 * Decides whether the CIB of a host could replace that of the cluster which it joins. Pacemaker does not ask which cluster a CIB is
 * from: the highest admin_epoch, epoch and num_updates wins (do_dc_join_filter_offer in controld_join_dc.c). Pure.
 */
import { readScript } from '../../os/read-script.ts';
import { withValues } from '../shell-word.ts';
import { err, ok, type Result } from '../result.ts';

const CIB_DIRECTORY = '/var/lib/pacemaker/cib';
export const RUNNING_CIB = 'running';

/**
 * Prints a line for each CIB of a host. The backups count, because Pacemaker loads one when cib.xml is missing or damaged
 * (based_io.c). So does the CIB of a running Pacemaker, which it writes again at the next change.
 */
export const LIST_CIBS_SHELL = withValues(readScript('list-cibs.sh', import.meta.url), {
  cib_directory: CIB_DIRECTORY,
  running_cib: RUNNING_CIB,
});

interface CibVersion {
  readonly adminEpoch: number;
  readonly epoch: number;
}

export interface CibCopy {
  /** A path, or `running`. */
  readonly source: string;
  readonly hasResources: boolean;
  /** Null when the CIB cannot be read. */
  readonly version: CibVersion | null;
}

/** Reads the output of LIST_CIBS_SHELL. Output that was cut off is an error, never "no CIB". */
export function readCibCopies(output: string): Result<CibCopy[], string> {
  const lines = output.trim().split('\n');
  if (lines.at(-1) !== 'end') return err('the output is incomplete');
  return ok(
    lines.flatMap((line) => {
      const [kind, source = '', used, ...rest] = line.split('\t');
      if (kind !== 'cib') return [];
      const tag = rest.join(' ');
      const number = (name: string): number => Number(new RegExp(`\\s${name}=["'](\\d+)["']`).exec(tag)?.[1] ?? 0);
      const version = tag === '' ? null : { adminEpoch: number('admin_epoch'), epoch: number('epoch') };
      return { source, hasResources: used === 'yes', version };
    }),
  );
}

const describeCopy = ({ source }: CibCopy): string =>
  source === RUNNING_CIB ? 'the CIB of its running Pacemaker' : `the CIB in ${source}`;

/** The glob also takes the backups and the signatures along. */
export const moveCibAdvice = (host: string): string =>
  `If ${host} no longer needs it, run there: systemctl stop pacemaker; mv ${CIB_DIRECTORY}/* "$(mktemp -d /var/lib/pacemaker/old-cib.XXXXXX)"`;

/** Why the host must not join any cluster that has Pacemaker, whatever the version of that cluster's CIB; null if nothing says so. */
export function whyCibIsInUse(host: string, copies: readonly CibCopy[]): string | null {
  const used = copies.find(({ hasResources }) => hasResources);
  if (used !== undefined)
    return `${host} has resources in ${describeCopy(used)}. If the host joined, its CIB could overwrite the cluster's CIB. ${moveCibAdvice(host)}`;
  const unread = copies.find(({ version }) => version === null);
  return unread === undefined ? null : `${host} cannot read ${describeCopy(unread)}. ${moveCibAdvice(host)}`;
}

/** Pacemaker would start alone on the new node, and raise the epoch of its empty CIB, maybe above that of the stopped members. */
export const isStoppedWithResources = (ofMembers: readonly CibCopy[]): boolean =>
  !ofMembers.some(({ source }) => source === RUNNING_CIB) &&
  ofMembers.some(({ hasResources, source }) => hasResources && source.endsWith('/cib.xml'));
