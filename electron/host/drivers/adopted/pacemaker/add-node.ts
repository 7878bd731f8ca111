/**
 * Takes a host into an adopted cluster, with Corosync's own means: the members load a file that names it, on trial;
 * then it gets the same file and the key, and starts.
 */
import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { addNode, fitExpectedVotes, model, parse, removeKey } from '../../../../../agent/conf/index.ts';
import { checkPlainName } from '../../../../../agent/conf/valid-names.ts';
import { Procedure } from '../../../../../agent/procedure.ts';
import { messageOf, type Result } from '../../../../../agent/result.ts';
import type { ApplyPlan, Check } from '../../../api.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import type { RemoteHost } from '../../../fleet/remote-host.ts';
import type { AdoptedFacts } from '../../../inspect/facts.ts';
import { STACK_SHELL } from '../../../node-scripts/scripts.ts';
import { describeNewNode, reachesMembers, type NewNode, type PreparedJoin } from '../new-node.ts';
import { planAdopted } from '../plan.ts';
import { selfFencingChecks, stepOf } from '../self-fencing.ts';
import { digestOf, type Survey } from '../survey.ts';
import { preflightTrial } from '../trial/preflight.ts';
import { confirmTrial, takeBack } from '../trial/trial-end.ts';
import type { TrialHost } from '../trial/trial-host.ts';
import { holdTrial, runTrial, trialSteps } from '../trial/trial.ts';
import { notSeen, until, type Watch } from '../wait.ts';
import { checkCib } from './cib-check.ts';
import { pacemakerHa } from './ha.ts';
import { PACEMAKER_STOP_S } from './stop-shell.ts';

// Keeps the files of Corosync that a host had before it joined, each under a name that only this join uses. So a
// rollback never takes away a file that this join did not write, nor restores one of an earlier join. Shell, for
// /etc/corosync.

const EACH = 'for one in corosync.conf authkey; do';

export const newMark = (): string => `before-join-${randomBytes(4).toString('hex')}`;

export const keepOwnFiles = (mark: string): string =>
  `${EACH} if [ -e "$one" ]; then cp -p "$one" "$one.${mark}"; else : > "$one.${mark}-none"; fi; done`;

export const restoreOwnFiles = (mark: string): string => `${EACH}
  if [ -e "$one.${mark}" ]; then mv -f "$one.${mark}" "$one"
  elif [ -e "$one.${mark}-none" ]; then rm -f "$one" "$one.${mark}-none"; fi || break
done`;

/** Renames the host's own files after the join, so that they stay as those of the last join. */
export const nameOwnFiles = (mark: string): string => `${EACH}
  [ ! -e "$one.${mark}" ] || mv -f "$one.${mark}" "$one.before-join"
  rm -f "$one.${mark}-none"
done`;

/** How long a new node may take to be seen by all: Corosync needs up to 8 s for a ring of nine (measured). */
const SEEN_MS = 45_000;
/** Pacemaker may first wait 20 s for a controller (dc-deadtime). */
const PACEMAKER_MS = 90_000;

export async function prepareCorosyncJoin(fleet: Fleet, clusterId: string, link: RemoteHost): Promise<PreparedJoin> {
  const node = await describeNewNode(fleet, clusterId, link);
  const { addresses, facts, survey, host, name, nodeId } = node;
  const startsPacemaker = facts?.versions.packages.has('pacemaker') ?? false;
  const members = survey.nodes.map((member) => member.host);
  const asked = await Promise.all([checkCib(host, members, startsPacemaker), reachesMembers(node)]);
  const checks = [...node.checks, ...managerChecks(survey, facts, name), ...asked];
  const planned = checks.some(({ state }) => state === 'fail') ? null : planAddition(survey, name, nodeId, addresses);
  if (planned !== null) checks.push(changeCheck(survey, planned, name));
  if (planned?.ok === true) {
    checks.push(...preflightChecks(await preflightTrial(survey, planned.value)));
    checks.push(...(await selfFencingChecks(survey, stepOf(survey, planned.value), { host, startsPacemaker })));
  }
  const run = async (watch: Watch): Promise<void> => {
    if (planned?.ok !== true) throw new Error('The change of corosync.conf cannot be planned.');
    await joinOnTrial(fleet, link, node, planned.value, watch);
  };
  return { nodeId, addresses, checks, run };
}

function preflightChecks(preflight: Result<string[], string>): Check[] {
  const check = { id: 'preflight', title: 'The members can load the new file, and the old one again' };
  if (!preflight.ok) return [{ ...check, state: 'fail', detail: preflight.error }];
  return preflight.value.length === 0 ? [] : [{ ...check, state: 'warn', detail: preflight.value.join(' ') }];
}

function planAddition(
  survey: Survey,
  name: string,
  nodeId: number,
  addresses: NewNode['addresses'],
): Result<ApplyPlan, string> {
  const valid = checkPlainName(name);
  if (!valid.ok) return valid;
  const added = addNode(survey.present, { nodeId, name, votes: 1, addresses });
  if (!added.ok) return added;
  // votequorum(5): two_node is for two.
  const text = model(parse(survey.present)).quorum.twoNode ? removeKey(added.value, 'quorum', 'two_node') : added.value;
  const wanted = {
    text: fitExpectedVotes(text),
    baseDigest: digestOf(survey.present),
    editedMs: null,
    joining: [nodeId],
  };
  return planAdopted(survey, wanted, [], digestOf);
}

/** With one node, both are needed afterwards: from the moment it loads the file until the second one is there. */
const pausesQuorum = ({ status }: Pick<Survey, 'status'>, { text }: ApplyPlan): boolean => {
  const { nodelist, quorum } = model(parse(text));
  const votes = nodelist.reduce((sum, node) => sum + node.votes, 0);
  return !quorum.twoNode && status.quorum.totalVotes < Math.floor((quorum.expectedVotes ?? votes) / 2) + 1;
};

function changeCheck(survey: Survey, planned: Result<ApplyPlan, string>, name: string): Check {
  const check = { id: 'change', title: 'The cluster can take another node' };
  if (!planned.ok) return { ...check, state: 'fail', detail: planned.error };
  const { method, version } = planned.value;
  if (method === 'reload' && pausesQuorum(survey, planned.value)) {
    const detail = `The members load version ${version}; nothing restarts. The cluster has no quorum for some seconds, until ${name} is in the ring. Afterwards quorum needs every node: two nodes stop when one of them does.`;
    return { ...check, state: 'warn', detail };
  }
  return method === 'reload'
    ? { ...check, state: 'pass', detail: `The members load version ${version}; nothing restarts.` }
    : {
        ...check,
        state: 'warn',
        detail: `The members have to restart Corosync for version ${version}: the cluster has no quorum for a moment.`,
      };
}

function managerChecks({ manager }: Survey, facts: AdoptedFacts | null, name: string): Check[] {
  if (facts?.manager === 'proxmox') {
    const detail = `${name} belongs to Proxmox VE, and joins clusters of Proxmox VE only.`;
    return [{ id: 'foreign', title: 'It belongs to no other software', state: 'fail', detail }];
  }
  if (manager === 'pacemaker' && facts?.versions.packages.has('pacemaker') !== true) {
    return [
      {
        id: 'pacemaker',
        title: 'Pacemaker is installed there',
        state: 'warn',
        detail: `Without Pacemaker ${name} votes and runs no resources.`,
      },
    ];
  }
  return [];
}

async function joinOnTrial(
  fleet: Fleet,
  link: RemoteHost,
  newcomer: NewNode,
  plan: ApplyPlan,
  watch: Watch,
): Promise<void> {
  const { survey, host, name } = newcomer;
  const where = survey.nodes[0]?.name ?? '';
  const own = new Set(['start', 'undo']);
  const pacemaker = newcomer.facts?.versions.packages.has('pacemaker') ?? false;
  const joinsPacemaker =
    pacemaker && newcomer.facts?.systemd === true && survey.nodes.some(({ facts }) => facts.running.pacemaker);
  const procedure = new Procedure(
    [
      ...trialSteps(survey, plan),
      {
        id: 'start',
        title: `Copy corosync.conf and the key to ${name}, and start Corosync there`,
        command: 'systemctl enable --now corosync',
      },
      { id: 'verify', title: `Check that every member sees ${name}`, command: 'corosync-quorumtool -l' },
      { id: 'keep', title: 'Confirm the file on every node', command: null },
      ...(joinsPacemaker
        ? [{ id: 'pacemaker', title: `Check that Pacemaker uses ${name}`, command: 'crm_mon -1' }]
        : []),
    ],
    { signal: watch.signal, onStep: (step) => watch.onStep({ ...step, where: own.has(step.id) ? name : where }) },
  );
  const quorumComesLater = pausesQuorum(survey, plan);
  const request = { plan, author: watch.author, leader: hostname(), confirmWithinMs: 120_000, quorumComesLater };
  const trial = await runTrial(survey, request, procedure, watch.signal);
  let started = false;
  const mark = newMark();
  try {
    await holdTrial(trial, 180);
    await procedure.step('start', async (say) => {
      const key = await authkey(survey);
      started = true;
      await startNewcomer(host, { text: plan.text, key, pacemaker, mark });
      say(key === null ? 'corosync.conf is there; the cluster has no key' : 'corosync.conf and the key are there');
    });
    await procedure.step('verify', () => until(SEEN_MS, () => notSeen(trial.nodes, newcomer.nodeId, name)));
    await procedure.step('keep', () => confirmTrial(trial.meta.id, trial.nodes));
  } catch (error) {
    const reason = messageOf(error);
    const back = await takeBack(trial, reason, procedure);
    const rolledBack = started ? await rollBackNewcomer(host, mark, procedure) : '';
    throw new Error(`${reason}${/[.!?]$/.test(reason) ? '' : '.'} ${back}${rolledBack}`, { cause: error });
  }
  // When this fails the host's files keep their longer names. Nothing is lost.
  await host.shell(`cd /etc/corosync && ${nameOwnFiles(mark)}`, 10_000).catch(() => undefined);
  await Promise.all([...survey.nodes.map((node) => node.link), link].map((one) => one.inspect().catch(() => null)));
  if (joinsPacemaker) await procedure.step('pacemaker', () => untilInPacemaker(fleet, survey.view.id, name));
}

/** The members' key in base64, or null where there is none. It goes through this app and is kept nowhere. */
async function authkey({ nodes }: Survey): Promise<string | null> {
  const host = nodes[0]?.host;
  if (host === undefined) return null;
  const key = await host.shell(
    '[ -e /etc/corosync/authkey ] && base64 /etc/corosync/authkey | tr -d "\\n"; exit 0',
    10_000,
  );
  return key === '' ? null : key;
}

async function startNewcomer(
  host: TrialHost,
  { text, key, pacemaker, mark }: { text: string; key: string | null; pacemaker: boolean; mark: string },
): Promise<void> {
  const stdin = `${Buffer.from(text, 'utf8').toString('base64')}\n${key ?? '-'}\n`;
  const script = `${STACK_SHELL}
set -e
umask 077
read -r conf
read -r key
cd /etc/corosync 2>/dev/null || { mkdir -p /etc/corosync && cd /etc/corosync; }
${keepOwnFiles(mark)}
printf %s "$conf" | base64 -d > corosync.conf.new && chmod 644 corosync.conf.new && mv -f corosync.conf.new corosync.conf
if [ "$key" != - ]; then printf %s "$key" | base64 -d > authkey.new && chmod 400 authkey.new && mv -f authkey.new authkey; fi
if [ -d /run/systemd/system ]; then
  systemctl enable corosync 2>/dev/null || :
  limited 90 systemctl restart corosync
${pacemaker ? '  systemctl enable pacemaker 2>/dev/null || :\n  limited 90 systemctl start pacemaker' : ''}
else
  restart_stack
fi
pidof corosync >/dev/null || { echo 'Corosync did not start; its log says why'; exit 80; }`;
  await host.shell(script, 150_000, stdin);
}

async function rollBackNewcomer(host: TrialHost, mark: string, procedure: Procedure): Promise<string> {
  const planned = { id: 'undo', title: `Stop Corosync on ${host.name} and restore its files`, command: null };
  const script = `if [ -d /run/systemd/system ]; then systemctl disable --now pacemaker corosync 2>/dev/null || systemctl stop corosync
else limited 60 service corosync stop >/dev/null 2>&1; fi
cd /etc/corosync || exit 0
${restoreOwnFiles(mark)} || exit 82
for _ in 1 2 3 4 5 6 7 8 9 10; do pidof corosync >/dev/null || exit 0; sleep 1; done
echo 'Corosync does not stop'; exit 81`;
  try {
    await procedure.rollBack(planned, () => host.shell(script, (PACEMAKER_STOP_S + 120) * 1000));
    return ` ${host.name} has its own files again, and Corosync is stopped there.`;
  } catch (error) {
    return ` The files of ${host.name} were not restored (${messageOf(error)}). Stop Corosync there by hand.`;
  }
}

/** Pacemaker may end at once on the new node, although its start has succeeded. */
async function untilInPacemaker(fleet: Fleet, clusterId: string, name: string): Promise<void> {
  await until(PACEMAKER_MS, async () => {
    const state = (await pacemakerHa(fleet, clusterId)).nodes.find((one) => one.name === name)?.state;
    return state === 'online' || state === 'standby' || state === 'maintenance'
      ? null
      : `Pacemaker does not list ${name} as online`;
  }).catch((error: unknown) => {
    throw new Error(`${name} has joined the ring, but ${messageOf(error)}. Look at "journalctl -u pacemaker" there.`, {
      cause: error,
    });
  });
}
