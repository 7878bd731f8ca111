/**
 * Takes a node out of an adopted cluster for good: Corosync is stopped there first, the others see it gone, and then
 * load a file without it, on trial.
 */
import { hostname } from 'node:os';
import { fitExpectedVotes, model, parse, removeNode } from '../../../../../agent/conf/index.ts';
import { removalWord } from '../../../../../agent/pacemaker/configuration.ts';
import { Procedure, type Say } from '../../../../../agent/procedure.ts';
import { messageOf } from '../../../../../agent/result.ts';
import { quote } from '../../../../../agent/shell-word.ts';
import type { ApplyPlan, ClusterMember } from '../../../api.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import { STACK_SHELL } from '../../../node-scripts/scripts.ts';
import { onNodeWithHa } from '../fencing.ts';
import { planAdopted, whyNoReloadAdopted } from '../plan.ts';
import { judgeFencing, stepOf } from '../self-fencing.ts';
import { digestOf, surveyCluster, type Survey, type SurveyedNode } from '../survey.ts';
import { preflightTrial } from '../trial/preflight.ts';
import { confirmTrial } from '../trial/trial-end.ts';
import { runTrial, trialSteps } from '../trial/trial.ts';
import { firstMissing, until, type Watch } from '../wait.ts';
import { PACEMAKER_STOP_S, STOP_SHELL } from './stop-shell.ts';

/** Corosync takes a clean leave note of within a second; a dead node up to 17 s (measured on nine). */
const GONE_MS = 30_000;

/** Rejects with a sentence; a node that was stopped for it is started again. */
export async function removeOnTrial(fleet: Fleet, survey: Survey, member: ClusterMember, watch: Watch): Promise<void> {
  const { name, nodeId } = member;
  const leaving = survey.nodes.find((node) => node.nodeId === nodeId) ?? null;
  const waits = whyNoReloadAdopted(survey, digestOf);
  if (waits !== null) throw new Error(waits);
  const staying = survey.nodes.filter((node) => node.nodeId !== nodeId);
  if (staying.length === 0)
    throw new Error(`${name} is the only node that answers: the cluster cannot be changed without it.`);
  const { totalVotes, quorum } = survey.status.quorum;
  const pausesQuorum = member.state === 'member' && totalVotes - member.votes < quorum;
  // The file without it has quorum again, or planned() refuses. Pacemaker would stop all resources until then.
  if (pausesQuorum && survey.nodes.some(({ facts }) => facts.running.pacemaker)) {
    throw new Error(
      `Without ${name} the cluster would lose quorum: ${quorum} votes are needed. Bring other nodes back first.`,
    );
  }
  const first = await planned(survey, nodeId);
  const { refusal } = await judgeFencing(survey, stepOf(survey, first));
  if (refusal !== null) throw new Error(refusal);
  const preflight = await preflightTrial(survey, first, [nodeId]);
  if (!preflight.ok) throw new Error(preflight.error);
  const hasPacemaker = staying.some(({ facts }) => facts.running.pacemaker);
  const sketch: Pick<ApplyPlan, 'method'> = { method: 'reload' };
  const where = staying[0]?.name ?? '';
  const forgetting = forgetCommand(survey.present, nodeId);
  const own = new Set(['stop', 'clear', 'undo']);
  const procedure = new Procedure(
    [
      { id: 'stop', title: `Stop Corosync on ${name}`, command: 'systemctl disable --now pacemaker corosync' },
      { id: 'gone', title: `Wait until the others no longer see ${name}`, command: 'corosync-quorumtool -l' },
      ...trialSteps(survey, { ...first, ...sketch }),
      { id: 'keep', title: 'Confirm the file on every node', command: null },
      ...(hasPacemaker ? [{ id: 'forget', title: `Remove ${name} from Pacemaker`, command: forgetting }] : []),
      {
        id: 'clear',
        title: `Rename the cluster’s files on ${name}`,
        command: 'cd /etc/corosync && mv corosync.conf corosync.conf.removed && mv authkey authkey.removed',
      },
    ],
    { signal: watch.signal, onStep: (step) => watch.onStep({ ...step, where: own.has(step.id) ? name : where }) },
  );
  let stopped = false;
  try {
    await procedure.step('stop', async (say) => {
      if (leaving === null) {
        if (member.state === 'member')
          throw new Error(`${name} is in the ring but unreachable. Stop Corosync there by hand first.`);
        return say('not in the ring; never start Corosync there again with its old file');
      }
      stopped = true;
      if (leaving.facts.running.pacemaker)
        say('Pacemaker moves the resources away first. That may take up to 30 minutes.');
      await leaving.host.shell(STOP_SHELL, (PACEMAKER_STOP_S + 120) * 1000);
      return say(pausesQuorum ? 'stopped; there is no quorum until the others run the new file' : 'stopped');
    });
    await procedure.step('gone', () => until(GONE_MS, () => stillSeen(staying, nodeId, name)));
    const after = await surveyCluster(fleet, survey.view.id);
    const plan = await planned(after, nodeId);
    const request = { plan, author: watch.author, leader: hostname(), confirmWithinMs: 120_000, without: [nodeId] };
    const trial = await runTrial(after, request, procedure, watch.signal);
    await procedure.step('keep', () => confirmTrial(trial.meta.id, trial.nodes));
  } catch (error) {
    procedure.end();
    const reason = messageOf(error);
    const back = stopped && leaving !== null ? await startAgain(leaving, procedure) : '';
    throw new Error(`${reason}${/[.!?]$/.test(reason) ? '' : '.'}${back}`, { cause: error });
  }
  if (hasPacemaker) await procedure.step('forget', (say) => forget(staying, nodeId, forgetting, say));
  await procedure.step('clear', async (say) => {
    if (leaving === null) return say(`${name} is unreachable: remove /etc/corosync/corosync.conf and authkey there`);
    await leaving.host.shell(
      'cd /etc/corosync && for one in corosync.conf authkey; do if [ -e "$one" ]; then mv -f "$one" "$one.removed"; fi; done',
      15_000,
    );
    return say('their names end in .removed');
  });
  await Promise.all(survey.nodes.map(({ link }) => link.inspect().catch(() => null)));
}

/** Without a name in corosync.conf Pacemaker uses the host's, which only its id leads to. */
export function forgetCommand(conf: string, nodeId: number): string {
  const name = model(parse(conf)).nodelist.find((node) => node.nodeId === nodeId)?.name ?? null;
  return `crm_node -R ${quote(String(name === null ? nodeId : removalWord(name, nodeId)))} --force`;
}

/** Without this it stays in Pacemaker's list as lost. The others have the change from the one that is told. */
async function forget(staying: readonly SurveyedNode[], nodeId: number, command: string, say: Say): Promise<void> {
  // crm_node only sends the request.
  const script = `limited 30 ${command} 2>&1 || exit
for _ in 1 2 3 4 5; do
  nodes=$(limited 10 cibadmin --query --scope nodes) && ! echo "$nodes" | grep -q '<node.* id="${nodeId}"' && exit 0
  sleep 1
done
echo 'it is still in the configuration'; exit 1`;
  try {
    await onNodeWithHa({ manager: 'pacemaker', nodes: staying }, ({ host }) => host.shell(script, 120_000));
    say('done');
  } catch (error) {
    // The node is out of the cluster all the same.
    say(
      `Pacemaker still lists it as lost (${messageOf(error)}). Make sure that Pacemaker no longer runs there, and run on another node: ${command}`,
    );
  }
}

async function planned(survey: Survey, nodeId: number): Promise<ApplyPlan> {
  const edited = removeNode(survey.present, nodeId);
  if (!edited.ok) throw new Error(edited.error);
  // Seen as if it had left: whether it has is looked at when it matters.
  const members = survey.status.members.map((one) =>
    one.nodeId === nodeId ? { ...one, state: 'absent' as const } : one,
  );
  const asIf = { ...survey, status: { ...survey.status, members } };
  const wanted = { text: fitExpectedVotes(edited.value), baseDigest: digestOf(survey.present), editedMs: null };
  const plan = planAdopted(asIf, wanted, [], digestOf);
  if (!plan.ok) throw new Error(plan.error);
  return plan.value;
}

async function startAgain({ host, name }: SurveyedNode, procedure: Procedure): Promise<string> {
  const planned = { id: 'undo', title: `Start Corosync on ${name} again`, command: 'systemctl enable --now corosync' };
  const script = `${STACK_SHELL}
if [ -d /run/systemd/system ]; then
  systemctl enable corosync 2>/dev/null; limited 90 systemctl start corosync
  if systemctl cat pacemaker.service >/dev/null 2>&1; then systemctl enable pacemaker 2>/dev/null; limited 90 systemctl start pacemaker; fi
else start_service corosync; fi
pidof corosync >/dev/null`;
  try {
    await procedure.rollBack(planned, () => host.shell(script, 150_000));
    return ` Corosync runs on ${name} again.`;
  } catch {
    return ` Corosync is stopped on ${name}: start it there by hand.`;
  }
}

/** The last node of two has no quorum now. It gets quorum with the new file, whose plan has counted the votes. */
const stillSeen = (staying: readonly SurveyedNode[], nodeId: number, name: string): Promise<string | null> =>
  firstMissing(staying, (node, _facts, { members }) =>
    members.some((one) => one.nodeId === nodeId && one.state === 'member') ? `${node.name} still sees ${name}` : null,
  );
