/** The questions and actions about Ceph and packages. They need only a shell of root on the node, with or without our agent. */
import { cephDaemonsUp } from '../ceph/daemons.ts';
import { cephIsBack } from '../ceph/gates.ts';
import { setNoout, takeBackNoout } from '../ceph/noout.ts';
import { CEPH_SCRIPT_MS, type CephAnswer } from '../ceph/script.ts';
import { askCorosyncUpdate } from '../may-stop/gates/corosync.ts';
import { askWork } from '../may-stop/gates/list.ts';
import { agreedRemovals } from '../may-stop/gates/removals.ts';
import { KEPT_REFRESH } from '../may-stop/gates/repositories.ts';
import { err, ok } from '../result.ts';
import { quoteAll } from '../shell-word.ts';
import { readRefresh } from '../updates/refresh.ts';
import { LOOK_SCRIPT, readSoftware } from '../updates/software.ts';
import { lastLinesScript, readUpgrade, startScript } from '../updates/upgrade.ts';
import type { InquiryReply, Question } from './facts.ts';
import type { Run } from './run.ts';
import type { Action } from './steps.ts';

export interface Shells {
  /** The names of the nodes in the ring. */
  readonly nodes: readonly string[];
  readonly isProxmox: boolean;
  /** Runs a POSIX script as root, and resolves to its standard output. */
  run(node: string, script: string, timeoutMs: number): Promise<string>;
}

/** incidents/signs/ringmaster.ts tells the reboot as maintenance by this line of the node's log. */
export const rebootLine = (node: string, { author, kind }: Pick<Run, 'author' | 'kind'>): string =>
  `${node} reboots for the rolling ${kind} started by ${author}`;

/** The scripts have shorter limits of their own. */
const PACKAGES_MS = 120_000;
const REFRESH_MS = 600_000;
/** After this time the check-up reports the flag as left behind, if the node's OSDs are up. */
const NOOUT_S = 4 * 3600;

const cephShell = (shells: Shells, node: string) => (script: string) => shells.run(node, script, CEPH_SCRIPT_MS);
const cephReason = (answer: CephAnswer): string | null => ('reason' in answer ? answer.reason : null);

export async function askByShell(
  shells: Shells,
  question: Extract<Question, { kind: 'work' | 'ceph-daemons' | 'ceph-is-back' | 'software' | 'update' }>,
): Promise<InquiryReply> {
  const { node } = question;
  switch (question.kind) {
    case 'work': {
      if (!shells.nodes.includes(node)) return err(`${node} is offline.`);
      const { before = 'stop' } = question;
      const limitMs = before === 'stop' ? CEPH_SCRIPT_MS : PACKAGES_MS;
      const asked = shells.nodes.map((name) => ({
        name,
        isInRing: true,
        shell: (script: string) => shells.run(name, script, limitMs),
      }));
      return ok(await askWork(asked, node, { isProxmox: shells.isProxmox, before }));
    }
    case 'ceph-daemons': {
      const answer = await cephDaemonsUp(cephShell(shells, node));
      return 'reason' in answer ? err(answer.reason) : ok(answer.kind === 'yes' ? answer.up : null);
    }
    case 'ceph-is-back': {
      const answer = await cephIsBack(cephShell(shells, node), question.daemons);
      if (!('reason' in answer)) return ok(null);
      const { reason, uncleanGroups } = answer;
      return uncleanGroups === undefined ? err(reason) : ok({ reason, uncleanGroups });
    }
    case 'software': {
      const software = readSoftware(await shells.run(node, LOOK_SCRIPT, PACKAGES_MS));
      if (!software.ok) return err(`${node}: ${software.error}`);
      const { byHand, waiting } = software.value;
      // Lists that cannot be read yet are no obstacle: the run refreshes them, and the update checks itself again.
      const { refusal = null, updates = null } = waiting.ok ? waiting.value : {};
      return ok({ byHand, refusal, waiting: updates?.length ?? null, names: updates?.map(({ name }) => name) ?? [] });
    }
    case 'update': {
      const upgrade = readUpgrade(await shells.run(node, lastLinesScript(question.id, 0), PACKAGES_MS));
      if (!upgrade.ok) return upgrade;
      const { nextLine: lines, reason, state } = upgrade.value;
      return ok({ lines, reason, state: state === 'refused' || state === 'interrupted' ? 'failed' : state });
    }
  }
}

export const mendScript = (command: readonly string[]): string => `PATH=$PATH:/usr/sbin ${quoteAll(command)}`;

export type ShellAction = Extract<Action, { kind: 'mend' | 'noout' | 'refresh' | 'update' }>;

export const isByShell = (action: Action): action is ShellAction => /^(mend|noout|refresh|update)$/.test(action.kind);

export async function actByShell(
  shells: Shells,
  action: ShellAction,
  { id: run, known }: Pick<Run, 'id' | 'known'>,
): Promise<void> {
  const { node } = action;
  switch (action.kind) {
    case 'mend':
      await shells.run(node, mendScript(action.command), PACKAGES_MS);
      return;
    case 'noout': {
      const why = action.isOn
        ? cephReason(await setNoout(cephShell(shells, node), { run, node, forS: NOOUT_S }))
        : await unsetNoout(shells, node, run);
      if (why !== null) throw new Error(why);
      return;
    }
    case 'refresh': {
      const refreshed = readRefresh(await shells.run(node, KEPT_REFRESH, REFRESH_MS));
      if (!refreshed.ok) throw new Error(refreshed.error);
      return;
    }
    case 'update': {
      // apt's timer may refresh the lists at any time, so the update is tied to the Corosync that has passed the gate.
      const shell = (script: string): Promise<string> => shells.run(node, script, PACKAGES_MS);
      const corosync = await askCorosyncUpdate({ name: node, isInRing: true, shell });
      const script = startScript(action.id, agreedRemovals(known), corosync?.obstacle ? null : corosync?.version);
      // Without an answer the update may have begun, so the next question decides.
      const upgrade = readUpgrade(await shell(script).catch(() => ''));
      // A start that has failed leaves nothing on the node from which a question could learn the reason.
      if (upgrade.ok && upgrade.value.reason !== null && upgrade.value.lines.length === 0)
        throw new Error(upgrade.value.reason);
      return;
    }
  }
}

/** Any node with Ceph can do it, also for a node that is dead. Resolves to the reason of a failure. */
async function unsetNoout(shells: Shells, node: string, run: string): Promise<string | null> {
  let why = 'No online node has a Ceph daemon.';
  for (const name of shells.nodes) {
    const answer = await takeBackNoout(cephShell(shells, name), { run, node });
    if (answer.kind === 'yes') return null;
    why = cephReason(answer) ?? why;
  }
  return why;
}
