/** Checks that the old CIB of a new node can be removed before the join. Changes nothing. */
import {
  isStoppedWithResources,
  LIST_CIBS_SHELL,
  readCibCopies,
  RUNNING_CIB,
  type CibCopy,
} from '../../../../../agent/core/pacemaker/cib-copies.ts';
import { messageOf } from '../../../../../agent/core/result.ts';
import type { Check } from '../../../api.ts';
import { BACKUP_DIRECTORY } from '../../adopted/membership/backup.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';

type Host = Pick<TrialHost, 'name' | 'shell'>;

export async function listCibs(host: Host): Promise<CibCopy[]> {
  const copies = readCibCopies(await host.shell(LIST_CIBS_SHELL, 60_000));
  if (!copies.ok) throw new Error(`${host.name}: ${copies.error}`);
  return copies.value;
}

export async function checkCib(host: Host, members: readonly Host[]): Promise<{ check: Check; losses: string[] }> {
  const conclude = (state: Check['state'], detail: string, losses: string[] = []) => ({
    check: { id: 'cib', title: 'No risk of the host’s CIB overwriting the cluster’s CIB', state, detail },
    losses,
  });
  let copies: CibCopy[][];
  try {
    copies = await Promise.all([host, ...members].map(listCibs));
  } catch (error) {
    return conclude('fail', `Cannot check /var/lib/pacemaker/cib/cib.xml. ${messageOf(error)}`);
  }
  const [own = [], ...ofMembers] = copies;
  const { name } = host;
  const running = own.find(({ source }) => source === RUNNING_CIB);
  if (running !== undefined && (running.hasResources || running.version === null)) {
    const state = running.hasResources ? 'manages resources' : 'is not responding';
    return conclude(
      'fail',
      `Pacemaker is running on ${name} and ${state}. The join would stop Pacemaker. If it is no longer needed, run the following on that host: systemctl stop pacemaker`,
    );
  }
  if (isStoppedWithResources(ofMembers.flat()))
    return conclude(
      'fail',
      `Pacemaker is stopped on every member, so ${name} cannot be put into standby before Pacemaker starts on that node. Start Pacemaker on the members first.`,
    );
  if (own.length === 0) return conclude('pass', 'It has no CIB.');
  const mayMatter = own.some(({ hasResources, version }) => hasResources || version === null);
  const content = own.some(({ hasResources }) => hasResources) ? ', which has resources,' : '';
  const loss = `The old CIB of ${name}${content} is removed from /var/lib/pacemaker/cib. A backup is kept in ${BACKUP_DIRECTORY} there.`;
  return conclude(
    mayMatter ? 'warn' : 'pass',
    "The host's old CIB is backed up and removed before Pacemaker starts there.",
    [loss],
  );
}
