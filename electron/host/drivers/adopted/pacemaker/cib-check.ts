/** The preflight check that keeps the CIB of a new node from replacing the cluster's. Changes nothing. */
import {
  isStoppedWithResources,
  LIST_CIBS_SHELL,
  readCibCopies,
  whyCibCouldWin,
  type CibCopy,
} from '../../../../../agent/pacemaker/cib-copies.ts';
import { messageOf } from '../../../../../agent/result.ts';
import type { Check } from '../../../api.ts';
import type { TrialHost } from '../trial/trial-host.ts';

type Host = Pick<TrialHost, 'name' | 'shell'>;

async function listCibs(host: Host): Promise<CibCopy[]> {
  const copies = readCibCopies(await host.shell(LIST_CIBS_SHELL, 60_000));
  if (!copies.ok) throw new Error(`${host.name}: ${copies.error}`);
  return copies.value;
}

/** `startsPacemaker`: the join starts Pacemaker on the new node. */
export async function checkCib(newcomer: Host, members: readonly Host[], startsPacemaker: boolean): Promise<Check> {
  const check = { id: 'cib', title: 'It has no CIB that could replace the cluster’s' };
  const fail = (detail: string): Check => ({ ...check, state: 'fail', detail });
  let copies: CibCopy[][];
  try {
    copies = await Promise.all([newcomer, ...members].map(listCibs));
  } catch (error) {
    return fail(`Cannot check /var/lib/pacemaker/cib/cib.xml. ${messageOf(error)}`);
  }
  const [own = [], ...ofMembers] = copies;
  const why = whyCibCouldWin(newcomer.name, own, ofMembers.flat());
  if (why !== null) return fail(why);
  if (startsPacemaker && isStoppedWithResources(ofMembers.flat()))
    return fail(
      `Pacemaker is stopped on every member. ${newcomer.name} would start it alone, with an empty CIB that could replace the cluster’s. Start Pacemaker on the members first.`,
    );
  const detail = own.length === 0 ? 'It has no CIB.' : 'Its CIB has no resources, and cannot replace any.';
  return { ...check, state: 'pass', detail };
}
