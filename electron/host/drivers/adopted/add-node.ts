/**
 * Takes a host into an adopted cluster, with Corosync's own means: the members load a file that names it, on trial;
 * then it gets the same file and the key, and starts. On Proxmox VE its own pvecm does all of that.
 */
import { hostname } from 'node:os';
import { chooseAddresses, offer, type LinkAddress } from '../../../../agent/changes/join/new-node.ts';
import { addNode, model, parse, removeKey } from '../../../../agent/conf/index.ts';
import { checkPlainName } from '../../../../agent/conf/valid-names.ts';
import { Procedure } from '../../../../agent/procedure.ts';
import { messageOf, type Result } from '../../../../agent/result.ts';
import { words } from '../../../words/index.ts';
import type { ApplyPlan, Check, JoinPreflight } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { newcomerFacts } from '../../fleet/newcomer-facts.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import { askHost } from '../../inspect/ask.ts';
import { isConfigured, type AdoptedFacts } from '../../inspect/facts.ts';
import { pacemakerHa } from './pacemaker/ha.ts';
import { keepOwnFiles, nameOwnFiles, newMark, restoreOwnFiles } from './own-files.ts';
import { resetChecks, stepOf } from './pacemaker/self-reset.ts';
import { planAdopted } from './plan.ts';
import { checkNewcomer, lookAtNewcomer } from './proxmox/join-rules.ts';
import { joinProxmox, loginCheck } from './proxmox/join.ts';
import { expectedAt, reachCheck } from './reach-members.ts';
import { PACEMAKER_STOP_S } from './stop-shell.ts';
import { absentOf, digestOf, survey, whyNotChanged, type Ground } from './survey.ts';
import { confirmTrial, takeBack } from './trial/trial-end.ts';
import { TrialHost } from './trial/trial-host.ts';
import { holdTrial, runTrial, trialSteps } from './trial/trial.ts';
import { until, notSeen } from './wait.ts';
import type { Watch } from './watch.ts';

/** How long a new node may take to be seen by all: Corosync needs up to 8 s for a ring of nine (measured). */
const SEEN_MS = 45_000;
/** Pacemaker may first wait 20 s for a controller (dc-deadtime). */
const PACEMAKER_MS = 90_000;

interface Addition {
  readonly ground: Ground;
  readonly name: string;
  readonly nodeId: number;
  readonly addresses: readonly LinkAddress[];
  readonly facts: AdoptedFacts | null;
  readonly checks: readonly Check[];
  /** Null where a check failed, and on Proxmox VE, whose pvecm writes the file. */
  readonly plan: ApplyPlan | null;
}

/** Finds obstacles, and describes the node as it would be. Changes nothing. */
export async function preflightAdopted(fleet: Fleet, clusterId: string, link: RemoteHost): Promise<JoinPreflight> {
  const { checks, nodeId, addresses } = await prepare(fleet, clusterId, link);
  return { checks, places: [{ nodeId, addresses }], apart: null };
}

async function prepare(fleet: Fleet, clusterId: string, link: RemoteHost): Promise<Addition> {
  if (link.ssh === null) throw new Error(words.notConnected(link.entry.name));
  const ground = await survey(fleet, clusterId);
  const [newcomer, facts] = await Promise.all([newcomerFacts(link), askHost(link.ssh, null)]);
  const conf = model(parse(ground.present));
  const nodeId = Math.max(0, ...conf.nodelist.map((node) => node.nodeId ?? 0)) + 1;
  const offered = offer(link.entry.address, newcomer.addresses);
  const addresses = chooseAddresses(conf, { name: newcomer.name, addresses: [], offered }, new Map());
  const checks: Check[] = [
    membersCheck(ground),
    corosyncCheck(ground, facts, newcomer.name),
    freeCheck(facts, newcomer.name),
    ...(addresses.ok
      ? []
      : [{ id: 'address', title: words.addressOnEveryLink, state: 'fail' as const, detail: addresses.error }]),
    ...managerChecks(ground, facts, newcomer.name),
  ];
  const chosen = addresses.ok ? addresses.value : [{ link: 0, address: link.entry.address }];
  const host = new TrialHost(newcomer.name, nodeId, link.ssh);
  if (ground.manager === 'proxmox') {
    const seen = { version: facts?.versions.proxmox ?? null, runsCorosync: facts?.running.corosync ?? false };
    checks.push(...checkNewcomer(ground.present, { name: newcomer.name, ...seen, ...(await lookAtNewcomer(host)) }));
  }
  checks.push(await reachCheck(ground.view.name, host, await expectedAt(ground, conf.nodelist)));
  if (ground.manager === 'proxmox') checks.push(await loginCheck(ground, host));
  let plan: ApplyPlan | null = null;
  if (ground.manager !== 'proxmox' && !checks.some(({ state }) => state === 'fail')) {
    const planned = planAddition(ground, newcomer.name, nodeId, chosen);
    if (planned.ok) plan = planned.value;
    checks.push(changeCheck(ground, planned, newcomer.name));
  }
  const step = plan === null ? proxmoxStep(ground, newcomer.name, nodeId, chosen) : stepOf(ground, plan);
  const startsPacemaker = facts?.versions.packages.has('pacemaker') ?? false;
  if (step !== null) checks.push(...(await resetChecks(ground, step, { host, startsPacemaker })));
  return { ground, name: newcomer.name, nodeId, addresses: chosen, facts, checks, plan };
}

/** The file that pvecm of Proxmox VE will write, as far as the timeouts go. Null on other clusters. */
function proxmoxStep({ manager, present }: Ground, name: string, nodeId: number, addresses: Addition['addresses']) {
  const added =
    manager === 'proxmox' && checkPlainName(name).ok ? addNode(present, { nodeId, name, votes: 1, addresses }) : null;
  return added?.ok === true ? { before: present, after: added.value, restarts: false } : null;
}

function planAddition(
  ground: Ground,
  name: string,
  nodeId: number,
  addresses: Addition['addresses'],
): Result<ApplyPlan, string> {
  const valid = checkPlainName(name);
  if (!valid.ok) return valid;
  const added = addNode(ground.present, { nodeId, name, votes: 1, addresses });
  if (!added.ok) return added;
  // votequorum(5): two_node is for two.
  const text = model(parse(ground.present)).quorum.twoNode ? removeKey(added.value, 'quorum', 'two_node') : added.value;
  const wanted = { text, baseDigest: digestOf(ground.present), editedMs: null, joining: [nodeId] };
  return planAdopted(ground, wanted, [], digestOf);
}

/** With one node, both are needed afterwards: from the moment it loads the file until the second one is there. */
const pausesQuorum = ({ status }: Pick<Ground, 'status'>, { text }: ApplyPlan): boolean => {
  const { nodelist, quorum } = model(parse(text));
  const votes = nodelist.reduce((sum, node) => sum + node.votes, 0);
  return !quorum.twoNode && status.quorum.totalVotes < Math.floor((quorum.expectedVotes ?? votes) / 2) + 1;
};

function changeCheck(ground: Ground, planned: Result<ApplyPlan, string>, name: string): Check {
  const check = { id: 'change', title: words.canTakeNode };
  if (!planned.ok) return { ...check, state: 'fail', detail: planned.error };
  const { method, version } = planned.value;
  if (method === 'reload' && pausesQuorum(ground, planned.value)) {
    const detail = words.pausesQuorum(version, name);
    return { ...check, state: 'warn', detail };
  }
  return method === 'reload'
    ? { ...check, state: 'pass', detail: words.loadsVersion(version) }
    : {
        ...check,
        state: 'warn',
        detail: words.restartsForVersion(version),
      };
}

function membersCheck(ground: Ground): Check {
  // pvecm raises config_version, and asks nobody who is off.
  const away = ground.manager === 'proxmox' ? absentOf(ground).map(({ name }) => name) : [];
  const why = whyNotChanged(ground) ?? (away.length > 0 ? words.couldNotReturn(away.join(', '), away.length) : null);
  const check = { id: 'members', title: words.canBeChanged(ground.view.name) };
  return why === null
    ? { ...check, state: 'pass', detail: words.nodesAnswer(ground.nodes.length) }
    : { ...check, state: 'fail', detail: why };
}

function corosyncCheck({ nodes, manager }: Ground, facts: AdoptedFacts | null, name: string): Check {
  const check = { id: 'corosync', title: words.corosyncInstalled };
  if (facts === null || (facts.versions.corosync === null && !facts.versions.packages.has('corosync'))) {
    const what = manager === 'pacemaker' ? 'corosync pacemaker' : 'corosync';
    return {
      ...check,
      state: 'fail',
      detail: words.installFirst(name, what),
    };
  }
  const here = nodes[0]?.facts;
  const versions = words.versionsThereAndHere(
    facts.versions.corosync ?? 'unknown',
    here?.versions.corosync ?? 'unknown',
  );
  if (here !== undefined && here.major !== facts.major) {
    return { ...check, state: 'fail', detail: words.releasesApart(versions) };
  }
  return facts.versions.corosync !== null && facts.versions.corosync === here?.versions.corosync
    ? { ...check, state: 'pass', detail: words.sameCorosync(facts.versions.corosync) }
    : { ...check, state: 'warn', detail: words.releasesNear(versions) };
}

function freeCheck(facts: AdoptedFacts | null, name: string): Check {
  const check = { id: 'free', title: words.inNoCluster };
  return facts !== null && isConfigured(facts)
    ? { ...check, state: 'fail', detail: words.hasClusterConf(name) }
    : { ...check, state: 'pass', detail: words.hasNoClusterConf };
}

function managerChecks({ manager }: Ground, facts: AdoptedFacts | null, name: string): Check[] {
  if (manager === 'proxmox') return [];
  if (facts?.manager === 'proxmox') {
    const detail = words.joinsProxmoxOnly(name);
    return [{ id: 'foreign', title: words.inNoSoftware, state: 'fail', detail }];
  }
  if (manager === 'pacemaker' && facts?.versions.packages.has('pacemaker') !== true) {
    return [
      {
        id: 'pacemaker',
        title: words.pacemakerInstalled,
        state: 'warn',
        detail: words.runsNoResources(name),
      },
    ];
  }
  return [];
}

/** Rejects with a sentence when it fails; the members and the newcomer are then as they were, or it says what is not. */
export async function joinAdopted(fleet: Fleet, clusterId: string, link: RemoteHost, watch: Watch): Promise<void> {
  if (link.ssh === null) throw new Error(words.notConnected(link.entry.name));
  const addition = await prepare(fleet, clusterId, link);
  const { ground, name, checks, plan } = addition;
  const failed = checks.filter(({ state }) => state === 'fail');
  if (failed.length > 0) throw new Error(failed.map(({ title, detail }) => `${title}: ${detail}`).join(' '));
  const host = new TrialHost(name, addition.nodeId, link.ssh);
  if (ground.manager === 'proxmox') {
    const version = addition.facts?.versions.proxmox ?? null;
    return joinProxmox({ ground, name, nodeId: addition.nodeId, addresses: addition.addresses, version }, host, watch);
  }
  if (plan === null) throw new Error(words.cannotBePlanned);
  const where = ground.nodes[0]?.name ?? '';
  const own = new Set(['start', 'undo']);
  const pacemaker = addition.facts?.versions.packages.has('pacemaker') ?? false;
  const joinsPacemaker =
    pacemaker && addition.facts?.systemd === true && ground.nodes.some(({ facts }) => facts.running.pacemaker);
  const procedure = new Procedure(
    [
      ...trialSteps(ground, plan),
      {
        id: 'start',
        title: words.startNewcomer(name),
        command: 'systemctl enable --now corosync',
      },
      { id: 'verify', title: words.checkEveryMemberSees(name), command: 'corosync-quorumtool -l' },
      { id: 'keep', title: words.confirmEverywhere, command: null },
      ...(joinsPacemaker ? [{ id: 'pacemaker', title: words.checkPacemakerOn(name), command: 'crm_mon -1' }] : []),
    ],
    { signal: watch.signal, onStep: (step) => watch.onStep({ ...step, where: own.has(step.id) ? name : where }) },
  );
  const quorumComesLater = pausesQuorum(ground, plan);
  const order = { plan, author: watch.author, leader: hostname(), confirmWithinMs: 120_000, quorumComesLater };
  const trial = await runTrial(ground, order, procedure, watch.signal);
  let started = false;
  const mark = newMark();
  try {
    await holdTrial(trial, 180);
    await procedure.step('start', async (say) => {
      const key = await authkey(ground);
      started = true;
      await startNewcomer(host, { text: plan.text, key, pacemaker, mark });
      say(key === null ? words.confWithoutKey : words.confAndKey);
    });
    await procedure.step('verify', () => until(SEEN_MS, () => notSeen(trial.nodes, addition.nodeId, name)));
    await procedure.step('keep', () => confirmTrial(trial.meta.id, trial.nodes));
  } catch (error) {
    const reason = messageOf(error);
    const back = await takeBack(trial, reason, procedure);
    const undone = started ? await undoNewcomer(host, mark, procedure) : '';
    throw new Error(`${reason}${/[.!?]$/.test(reason) ? '' : '.'} ${back}${undone}`, { cause: error });
  }
  // When this fails the host's files keep their longer names. Nothing is lost.
  await host.shell(`cd /etc/corosync && ${nameOwnFiles(mark)}`, 10_000).catch(() => undefined);
  await Promise.all([...ground.nodes.map((node) => node.link), link].map((one) => one.inspect().catch(() => null)));
  if (joinsPacemaker) await procedure.step('pacemaker', () => untilInPacemaker(fleet, clusterId, name));
}

/** The members' key in base64, or null where there is none. It goes through this app and is kept nowhere. */
async function authkey({ nodes }: Ground): Promise<string | null> {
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
  const script = `set -e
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
  restart_engine
fi
pidof corosync >/dev/null || { echo 'Corosync did not start; its log says why'; exit 80; }`;
  await host.shell(script, 150_000, stdin);
}

async function undoNewcomer(host: TrialHost, mark: string, procedure: Procedure): Promise<string> {
  const planned = { id: 'undo', title: words.undoNewcomer(host.name), command: null };
  const script = `if [ -d /run/systemd/system ]; then systemctl disable --now pacemaker corosync 2>/dev/null || systemctl stop corosync
else limited 60 service corosync stop >/dev/null 2>&1; fi
cd /etc/corosync || exit 0
${restoreOwnFiles(mark)} || exit 82
for _ in 1 2 3 4 5 6 7 8 9 10; do pidof corosync >/dev/null || exit 0; sleep 1; done
echo 'Corosync does not stop'; exit 81`;
  try {
    await procedure.undo(planned, () => host.shell(script, (PACEMAKER_STOP_S + 120) * 1000));
    return ` ${words.newcomerRestored(host.name)}`;
  } catch (error) {
    return ` ${words.newcomerNotRestored(host.name, messageOf(error))}`;
  }
}

/** Pacemaker may end at once on the new node, although its start has succeeded. */
async function untilInPacemaker(fleet: Fleet, clusterId: string, name: string): Promise<void> {
  await until(PACEMAKER_MS, async () => {
    const state = (await pacemakerHa(fleet, clusterId)).nodes.find((one) => one.name === name)?.state;
    return state === 'online' || state === 'standby' || state === 'maintenance' ? null : words.notInPacemaker(name);
  }).catch((error: unknown) => {
    throw new Error(words.joinedWithoutPacemaker(name, messageOf(error)), { cause: error });
  });
}
