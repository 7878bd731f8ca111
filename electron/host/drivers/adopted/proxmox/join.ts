/** Joins a host to a cluster of Proxmox VE: runs its own pvecm on the host, which logs in at a member over SSH. */
import { Procedure } from '../../../../../agent/procedure.ts';
import { addNode, model, parse } from '../../../../../agent/conf/index.ts';
import { quote } from '../../../../../agent/shell-word.ts';
import type { LinkAddress } from '../../../../../agent/changes/join/new-node.ts';
import { checkPlainName } from '../../../../../agent/conf/valid-names.ts';
import type { Check } from '../../../api.ts';
import { absentOf, treeUnread, type Survey, type SurveyedNode } from '../survey.ts';
import type { TrialHost } from '../trial/trial-host.ts';
import { until, firstMissing, notSeen, type Watch } from '../wait.ts';
import { messageOf } from '../../../../../agent/result.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import type { RemoteHost } from '../../../fleet/remote-host.ts';
import { TREE_CONF } from '../../../inspect/questions.ts';
import { nameUnknown } from '../../../ssh/login-failures.ts';
import { describeNewNode, reachesMembers, type PreparedJoin } from '../new-node.ts';
import { couldNotReturn } from '../../../../../agent/conf/refusals/adopted.ts';
import { nobodyAt, refusesSsh } from '../reach-members.ts';
import { checkWatchdogs } from '../self-fencing.ts';
import { checkNewcomer, checkVotes, lookAtNewcomer } from './join-rules.ts';

const PVECM_MS = 180_000;
/** /etc/pve lists the new node, and the ring has it, at most this long after pvecm has ended. Milliseconds. */
const LISTED_MS = 45_000;

/** ssh(1) must neither add a member's other keys to known_hosts (UpdateHostKeys) nor leave a master process behind. */
const SSH = 'ssh -o BatchMode=yes -o ConnectTimeout=5 -o UpdateHostKeys=no -o ControlMaster=no -o ControlPath=none';

const memberOf = ({ nodes }: Pick<Survey, 'nodes'>): string => nodes[0]?.link.entry.address ?? '';

/**
 * Checks whether root can log in at a member. Otherwise pvecm would ask for a password, and nobody is at its terminal. The
 * member's host key may be unknown here: the join adds it, and not this check.
 */
async function loginCheck(survey: Pick<Survey, 'nodes'>, host: TrialHost): Promise<Check> {
  const member = memberOf(survey);
  return loginResult(await host.shell(loginScript(member), 30_000), host.name, member);
}

/** An account without ~/.ssh has no key to log in with, and older versions of ssh(1) would make the folder. */
export const loginScript = (member: string): string => `[ -d ~/.ssh ] || { echo 'no key'; exit 0; }
log_in() { limited 12 ${SSH} "$@" root@${quote(member)} true 2>&1 </dev/null; }
if said=$(log_in -o StrictHostKeyChecking=yes); then echo ok; exit 0; fi
case $said in
  *'HAS CHANGED'*) echo changed; exit 0 ;;
  *'Host key verification failed'*) if said=$(log_in -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null); then echo ok; exit 0; fi ;;
esac
echo "$said" | tail -n 1`;

export function loginResult(said: string, name: string, member: string): Check {
  const check = { id: 'ssh', title: 'pvecm can log in at a member' };
  if (said === 'ok') return { ...check, state: 'pass', detail: `root of ${name} can log in at ${member}.` };
  const detail =
    said === 'changed'
      ? `${name} knows another SSH host key for ${member}: another host answers at this address, or it was installed anew. Compare the keys, then run on ${name}: ssh-keygen -R ${member}.`
      : /refused/i.test(said)
        ? refusesSsh(member)
        : /timed out|no route|unreachable/i.test(said)
          ? nobodyAt(member)
          : /not resolve|not known/i.test(said)
            ? nameUnknown(member)
            : `root of ${name} cannot log in at ${member} with a key. Add its public key to authorized_keys there, or run "pvecm add ${quote(member)}" on its console, which asks for the password.`;
  return { ...check, state: 'fail', detail };
}

interface ProxmoxAddition {
  readonly survey: Survey;
  readonly name: string;
  /** Given explicitly, because pvecm would take the lowest free number, which may have been that of a removed node. */
  readonly nodeId: number;
  readonly addresses: readonly LinkAddress[];
  /** Version of Proxmox VE on the new host. */
  readonly version: string | null;
}

/** pvecm(1): run on the new node. Since Proxmox VE 6 a link is `--link0`, before it was `-ring0_addr`. */
async function joinProxmox(addition: ProxmoxAddition, host: TrialHost, watch: Watch): Promise<void> {
  const { survey, name, nodeId, addresses, version } = addition;
  const member = memberOf(survey);
  const old = Number.parseInt(version ?? '6', 10) < 6;
  const links = addresses.map(({ link, address }) =>
    old ? `-ring${link}_addr ${quote(address)}` : `--link${link} ${quote(address)}`,
  );
  const command = ['pvecm add', quote(member), `--nodeid ${nodeId}`, ...links, '--use_ssh 1'].join(' ');
  const trust = `${SSH} -o StrictHostKeyChecking=accept-new root@${quote(member)} true`;
  const where = survey.nodes[0]?.name ?? '';
  const procedure = new Procedure(
    [
      {
        id: 'trust',
        title: `Add the host key of ${member} to known_hosts on ${name}`,
        command: `ssh ${quote(`root@${member}`)} true`,
      },
      { id: 'pvecm', title: `Add ${name} with pvecm`, command },
      { id: 'verify', title: `Check that every member sees ${name}`, command: 'pvecm nodes' },
    ],
    { signal: watch.signal, onStep: (step) => watch.onStep({ ...step, where: step.id === 'verify' ? where : name }) },
  );
  try {
    await procedure.step('trust', () => host.shell(`${trust} 2>&1 </dev/null`, 20_000));
    await procedure.step('pvecm', async (say) => {
      const said = await host.shell(`${command} </dev/null 2>&1`, PVECM_MS);
      for (const line of said.split('\n')) say(line);
      const refusal = refusalOf(said);
      if (refusal !== null) throw new Error(`pvecm refuses: ${refusal}`);
    });
    await procedure.step('verify', async () => {
      const ring = survey.nodes.filter(({ facts }) => facts.quorum?.quorate === true);
      await until(LISTED_MS, () => notListed(ring, name));
      // pvecm writes the file before the new node starts Corosync, so the file alone shows no join.
      await until(LISTED_MS, async () => (await notSeen(ring, nodeId, name)) ?? notInTree(host)).catch(
        (error: unknown) => {
          const why = `pvecm has added ${name}, but it does not take part: ${messageOf(error)}. Look at "journalctl -u corosync -u pve-cluster" there. To take it out again, make sure that it is switched off, and run on a member: pvecm delnode ${quote(name)}`;
          throw new Error(why, { cause: error });
        },
      );
    });
  } catch (error) {
    procedure.end();
    throw error;
  }
}

/**
 * Finds the error in the output of pvecm. It starts a worker for `add`, and ends with 0 even when that has failed (seen;
 * PVE/CLI/pvecm.pm). Returns null when the output names no failure.
 */
export function refusalOf(said: string): string | null {
  if (/successfully added node/.test(said)) return null;
  const reasons = said.split('\n').flatMap((line) => /^\* (.+)$/.exec(line)?.[1] ?? []);
  if (reasons.length > 0) return reasons.join('; ');
  return /^(?:.*\b(?:failed|aborted)!|unable to .*|can't .*|error: .*|TASK ERROR: .*)$/m.exec(said)?.[0] ?? null;
}

const notListed = (ring: readonly SurveyedNode[], name: string): Promise<string | null> =>
  firstMissing(ring, (_node, { treeConf }) =>
    model(parse(treeConf ?? '')).nodelist.some((node) => node.name === name)
      ? null
      : `/etc/pve/corosync.conf does not list ${name}`,
  );

/** A host has no corosync.conf in /etc/pve until it has got the tree of the cluster. */
async function notInTree(host: TrialHost): Promise<string | null> {
  const said = await host.shell(`limited 5 test -s ${TREE_CONF} && echo there; exit 0`, 15_000);
  return said === 'there' ? null : treeUnread(host.name);
}

/** Takes a host into a cluster of Proxmox VE, whose own pvecm writes corosync.conf (join.ts). */
export async function prepareProxmoxJoin(fleet: Fleet, clusterId: string, link: RemoteHost): Promise<PreparedJoin> {
  const node = await describeNewNode(fleet, clusterId, link, whyNotWithAbsent);
  const { addresses, facts, survey, host, name, nodeId } = node;
  const version = facts?.versions.proxmox ?? null;
  const runsCorosync = facts?.running.corosync ?? false;
  const checks = [
    ...node.checks,
    ...checkNewcomer(survey.present, { name, version, runsCorosync, ...(await lookAtNewcomer(host)) }),
    await reachesMembers(node),
    await loginCheck(survey, host),
  ];
  // The file that pvecm will write, as far as the votes and the timeouts go.
  const added = checkPlainName(name).ok ? addNode(survey.present, { nodeId, name, votes: 1, addresses }) : null;
  if (added?.ok === true) {
    const step = { before: survey.present, after: added.value, restarts: false };
    checks.push(...checkVotes(added.value), ...(await checkWatchdogs(survey, step)));
  }
  const run = (watch: Watch): Promise<void> => joinProxmox({ survey, name, nodeId, addresses, version }, host, watch);
  return { nodeId, addresses, checks, run };
}

/** pvecm raises config_version, and asks nobody who is off. */
function whyNotWithAbsent(survey: Survey): string | null {
  const away = absentOf(survey).map(({ name }) => name);
  return away.length > 0 ? couldNotReturn(away.join(', '), away.length) : null;
}
