/** One node's part of a trial, over SSH: its rollback timer is armed before anything is changed there. */
import { createHash } from 'node:crypto';
import { readScript } from '../../../../../agent/os/read-script.ts';
import { within } from '../../../../../agent/os/wait.ts';
import { defineFunctions, quote, withValues } from '../../../../../agent/core/shell-word.ts';
import { LOCAL_CONF, TREE_CONF } from '../../../../../agent/core/read-host/observation/questions.ts';
import {
  trialBaseline,
  type TrialBaseline,
  type TrialMeta,
} from '../../../../../agent/core/health/observation/trial-state.ts';
import type { Observation } from '../../../../../agent/core/health/observation/observation.ts';
import type { NativeChange } from '../../../api/commands.ts';
import { runReading } from '../../../command-scope.ts';
import {
  ADDRESS_TIMER_FILES,
  AUTHKEY_SHELL,
  FIREWALL_SHELL,
  HA_SHELL,
  NODE_SHELL,
  STACK_SHELL,
  TIMER_FILES,
  TIMER_SERVICE_SHELL,
  TIMERS_SHELL,
  TRIAL_DIRECTORY,
} from '../../../node-scripts/scripts.ts';
import type { Member } from '../../../read-host/ask-members.ts';
import type { SshConnection } from '../../../ssh/connection.ts';
import { unlessSilent } from '../../../ssh/silence.ts';
import { formatNote } from '../../../task-log/change-notes.ts';
import { PACEMAKER_STOP_S } from '../../pacemaker/stop-shell.ts';
import type { Disarmed } from '../active-ha.ts';
import {
  describeHaCall,
  describeInstall,
  describeServices,
  describeTimerStart,
  INSTALL_KEY,
  KEEP,
  RELOAD,
  RELOAD_COMMAND,
  ROLL_BACK,
  type Service,
} from './native-changes.ts';
import { firewallSettingsFile, haSettingsFile, settingsFile, type TimerSettings } from './timer-settings.ts';

const ARM_SCRIPT = readScript('arm.sh', import.meta.url);
const SEE_FIREWALL_FILES_SCRIPT = readScript('see-firewall-files.sh', import.meta.url);
const WAIT_FOR_STACK_SCRIPT = readScript('wait-for-stack.sh', import.meta.url);
const CHECK_RING_SCRIPT = readScript('check-ring.sh', import.meta.url);
const AWAIT_ROLLBACK_SCRIPT = readScript('await-rollback.sh', import.meta.url);

export interface ArmRequest {
  readonly meta: TrialMeta;
  readonly settings: TimerSettings;
  readonly baseline: TrialBaseline;
  /** The file that a rollback restores. */
  readonly backText: string;
  /** Seconds from now until it rolls back, unless that is put off. */
  readonly withinS: number;
}

type TrialFiles = Readonly<Record<string, string | Buffer>>;

const dir = TRIAL_DIRECTORY;
/** A step that takes longer than this has failed, in milliseconds. */
const STEP_MS = 20_000;
const START_MS = 120_000;
const CHECK_MS = 60_000;

/** The name of the new authkey among the files on standard input. */
export const KEY_INPUT = 'authkey';

/** The form in which a node stores the reason of a rollback. */
export const oneLine = (words: string): string => words.replace(/\s+/g, ' ').trim().slice(0, 400).trimEnd();

const requestRollback = (reason: string): string =>
  `echo ${quote(oneLine(reason))} > ${dir}/revert.new && mv ${dir}/revert.new ${dir}/revert`;

/** Exit codes of the steps. */
const EXIT = { otherTrial: 72, rolledBack: 78, linkDown: 80 } as const;

const NOT_ROLLED_BACK = `[ ! -e ${dir}/decided ] || { echo 'it has already rolled back'; exit ${EXIT.rolledBack}; }`;

const NOTE_RING = `ring > ${dir}/ring
[ -s ${dir}/ring ] || give_up 77 'Corosync is not responding'`;

const ON_TRIAL = `echo 'another change is waiting for confirmation here'; exit 73`;

/**
 * Shell that fails as `arm` would while another trial is undecided, and writes nothing. Where that trial's rollback timer has ended it
 * only prints a word: `arm` starts the timer again, so the user must be able to apply.
 */
export const OTHER_TRIAL_CHECK = `${TIMER_SERVICE_SHELL}
[ -d ${dir} ] && [ ! -e ${dir}/decided ] || exit 0
if rollback_timer_runs; then ${ON_TRIAL}; fi
[ ! -s ${dir}/meta.json ] || echo left`;

/** The file by which a node checks that the files of a trial have arrived whole. */
export const formatSums = (files: TrialFiles): string =>
  Object.entries(files)
    .map(([name, text]) => `${createHash('sha256').update(text).digest('hex')}  ${name}\n`)
    .join('');

/** The node has rolled back already, or another trial has begun there: trying again does not help. */
export class TrialOver extends Error {
  override readonly name = 'TrialOver';
}

/** A link has not connected all nodes in time. */
export class LinkDown extends Error {
  override readonly name = 'LinkDown';
}

export class TrialHost {
  readonly name: string;
  readonly nodeId: number;
  readonly #ssh: SshConnection;
  readonly #seen: Observation | null;

  /** `seen` decides only how the steps are described. */
  constructor(name: string, nodeId: number, ssh: SshConnection, seen: Observation | null = null) {
    this.name = name;
    this.nodeId = nodeId;
    this.#ssh = ssh;
    this.#seen = seen;
  }

  /** For the questions of read-host/, which need the exit code of a command. */
  get member(): Member {
    return { name: this.name, ssh: this.#ssh };
  }

  /** Notes what runs on the node, and starts its rollback timer. Rejects with why not; nothing is left there then. */
  async arm({ meta, settings, baseline, backText, withinS }: ArmRequest): Promise<void> {
    const files = {
      settings: settingsFile(settings),
      'baseline.json': JSON.stringify(baseline),
      'after.conf': baseline.after,
      'back.conf': backText,
      ...(settings.disarmed !== null && { disarmed: '' }),
    };
    const conf = settings.proxmox ? TREE_CONF : LOCAL_CONF;
    const script = `[ "$(digest ${conf})" = ${quote(settings.original)} ] || give_up 75 'its corosync.conf has changed in the meantime'
running_stack > ${dir}/stack
pacemaker_nodes > ${dir}/pacemaker-nodes
! has_qdevice_vote || touch ${dir}/qdevice-vote
${NOTE_RING}`;
    await this.#arm({ 'meta.json': JSON.stringify(meta), ...files }, script, withinS);
  }

  /** Starts the rollback timer for a trial of the firewall. node-scripts/firewall.sh names the files. */
  async armForFirewall(
    meta: TrialMeta,
    files: TrialFiles,
    { graceS, withinS }: { readonly graceS: number; readonly withinS: number },
  ): Promise<void> {
    const settings = firewallSettingsFile(meta.id, graceS);
    await this.#arm({ 'meta.json': JSON.stringify(meta), ...files, settings }, NOTE_RING, withinS);
  }

  /** Starts a timer that only arms HA again. Without meta.json no app takes it for a change that awaits confirmation. */
  async startHaTimer(id: string, disarmed: Disarmed, withinS: number): Promise<void> {
    await this.#arm({ settings: haSettingsFile(id, disarmed), disarmed: '' }, ':', withinS);
  }

  /** Starts the timer of a change of addresses, which has no meta.json either. node-scripts/address-change.sh names the files. */
  async armForAddresses(files: TrialFiles, withinS: number): Promise<void> {
    const prepare = `fault=$(sh ${dir}/rollback-timer.sh ${dir} ask record_state) || give_up 75 "$fault"`;
    await this.#arm({ ...ADDRESS_TIMER_FILES, ...files }, prepare, withinS);
  }

  /** Calls a function of address-change.sh. A `step` is refused after a rollback has begun. */
  runAddresses(id: string, kind: 'step' | 'ask', call: string, withinMs: number, change: NativeChange | null = null) {
    return this.#step(id, `sh ${dir}/rollback-timer.sh ${dir} ${kind} ${call}`, withinMs, change);
  }

  /** Asks for the rollback, and does not wait for it. */
  async requestRollback(id: string, reason: string): Promise<void> {
    await this.#step(id, requestRollback(reason), STEP_MS, ROLL_BACK);
  }

  /** `prepare` is shell that runs once the files are there. It may call `give_up`. */
  async #arm(own: TrialFiles, prepare: string, withinS: number): Promise<void> {
    const all: TrialFiles = { ...TIMER_FILES, ...own };
    const files = { ...all, sums: formatSums(all) };
    const stdin = Object.entries(files)
      .map(([name, text]) => `${name} ${Buffer.from(text).toString('base64')}\n`)
      .join('');
    const script =
      defineFunctions({ prepare_trial: prepare, refuse_second_trial: ON_TRIAL }) +
      withValues(`${NODE_SHELL}${STACK_SHELL}${TIMER_SERVICE_SHELL}\n${ARM_SCRIPT}\n`, {
        trial: dir,
        within_s: Math.ceil(withinS),
      });
    await this.#must(formatNote(describeTimerStart(this.#seen)) + script, CHECK_MS, stdin);
  }

  /** `key`: in base64. The rollback timer may end the trial meanwhile. */
  async installKey(id: string, key: string): Promise<void> {
    const script = `${AUTHKEY_SHELL}\n${NOT_ROLLED_BACK}
install_key ${dir} || exit 74
[ ! -e ${dir}/decided ] || restore_key ${dir}
${NOT_ROLLED_BACK}`;
    await this.#step(id, script, STEP_MS, INSTALL_KEY, `${KEY_INPUT} ${key}\n`);
  }

  /** Puts the file on trial into its place. On Proxmox VE one node does it for all. */
  async install({ id, original, proxmox }: TimerSettings): Promise<void> {
    const { backUp, change, conf, next, replace } = describeInstall(proxmox);
    const script = `${NOT_ROLLED_BACK}
[ "$(digest ${conf})" = ${quote(original)} ] || { echo 'its corosync.conf was changed in the meantime'; exit 75; }
touch ${dir}/installed; durable ${dir}
${proxmox ? backUp : `${backUp} && cp -p ${conf} ${next}`} &&
  cat ${dir}/after.conf > ${next} && durable ${next} && ${replace} && exit 0
rm -f ${next}; exit 74`;
    await this.#step(id, script, STEP_MS, change);
  }

  /** From now on a rollback restores the files, although another node writes them. */
  async markInstalled(id: string): Promise<void> {
    await this.#step(id, `${NOT_ROLLED_BACK}\ntouch ${dir}/installed; durable ${dir}`, STEP_MS);
  }

  /** Rejects unless /etc/pve has the firewall files of the trial here. Notes when they were written. */
  async seeFirewallFiles(id: string): Promise<void> {
    const script = withValues(`${FIREWALL_SHELL}\n${NOT_ROLLED_BACK}\n${SEE_FIREWALL_FILES_SCRIPT}`, { trial: dir });
    await this.#step(id, script, STEP_MS);
  }

  /** On Proxmox VE: has pmxcfs put it into /etc/corosync here? */
  async hasLocal(digest: string): Promise<boolean> {
    const script = `${NODE_SHELL}\n[ "$(digest ${LOCAL_CONF})" = ${quote(digest)} ]`;
    return (await runReading(() => this.#run(script, STEP_MS))).code === 0;
  }

  /** Runs a function of ha.sh with the settings of this change. */
  async runHa(id: string, command: string, withinMs: number): Promise<void> {
    const script = `dir=${dir}\n. "$dir/settings"\n${HA_SHELL}\n${command}`;
    const guarded = command === 'arm_ha' ? script : `${NOT_ROLLED_BACK}\n${script}`;
    await this.#step(id, guarded, withinMs, describeHaCall(command));
  }

  /** Runs a function of timers.sh with the settings of this change. The rollback timer may have ended the trial meanwhile. */
  async runTimers(id: string, command: string, withinMs: number, change: NativeChange | null): Promise<void> {
    const script = `${NOT_ROLLED_BACK}\ndir=${dir}\n. "$dir/settings"\n${STACK_SHELL}${HA_SHELL}${TIMERS_SHELL}
${command} || exit
[ ! -e ${dir}/decided ] || { touch ${dir}/timeout-raised; restore_timers; }
${NOT_ROLLED_BACK}`;
    await this.#step(id, script, withinMs, change);
  }

  /** From now on a rollback restarts the services too. */
  async markLoaded(id: string): Promise<void> {
    await this.#step(id, `${NOT_ROLLED_BACK}\ntouch ${dir}/loaded`, STEP_MS);
  }

  /** Every Corosync of the cluster reads its file anew (corosync-cfgtool(8), -R). */
  async reload(id: string, change = RELOAD): Promise<void> {
    await this.#step(id, `limited 25 ${RELOAD_COMMAND} 2>&1`, 30_000, change);
  }

  /** Rejects unless Corosync could start now with the installed file. */
  async checkStart(id: string): Promise<void> {
    await this.#step(id, `${STACK_SHELL}\ncheck_file ${LOCAL_CONF}`, CHECK_MS);
  }

  async stop(id: string, ...services: readonly Service[]): Promise<void> {
    const script = `${STACK_SHELL}\n${NOT_ROLLED_BACK}\n${services.map((name) => `stop_service ${name} 2>&1`).join(' && ')}`;
    await this.#step(id, script, PACEMAKER_STOP_S * 1000 + STEP_MS, describeServices('stop', services, this.#seen));
  }

  /** Starts the service if it ran before the trial. */
  async start(id: string, service: Service): Promise<void> {
    const script = `${STACK_SHELL}\n${NOT_ROLLED_BACK}\n! grep -qx ${service} ${dir}/stack || start_service ${service} 2>&1`;
    const delayMs = service === 'pacemaker' ? await this.sbdStartDelayMs() : 0;
    await this.#step(id, script, START_MS + delayMs, describeServices('start', [service], this.#seen));
  }

  /** The time that every wait for a starting Pacemaker must add for SBD_DELAY_START. */
  async sbdStartDelayMs(): Promise<number> {
    return Number(await runReading(() => this.shell(`${STACK_SHELL}\nsbd_start_delay`, STEP_MS))) * 1000 || 0;
  }

  /** Waits until the node has the QDevice vote, and Pacemaker has taken it back, where that was so before the trial. */
  async waitForStack(id: string, withinMs: number): Promise<void> {
    const script =
      defineFunctions({ has_not_rolled_back: NOT_ROLLED_BACK }) +
      withValues(`${STACK_SHELL}\n${WAIT_FOR_STACK_SCRIPT}`, { within_s: Math.ceil(withinMs / 1000), trial: dir });
    await this.#step(id, script, withinMs + STEP_MS);
  }

  /** Puts the deadline off, to so many seconds from now. */
  async extend(id: string, withinS: number, phase: 'effect' | 'confirm'): Promise<void> {
    const script = `${NOT_ROLLED_BACK}
echo $(( $(now) + ${Math.ceil(withinS)} )) > ${dir}/deadline.new && mv ${dir}/deadline.new ${dir}/deadline && echo ${phase} > ${dir}/phase`;
    await this.#step(id, script, STEP_MS);
  }

  /** Leaves at least so many seconds until the deadline. */
  async postpone(id: string, withinS: number): Promise<void> {
    const script = `${NOT_ROLLED_BACK}
least=$(( $(now) + ${Math.ceil(withinS)} ))
[ "$(cat ${dir}/deadline)" -ge "$least" ] || { echo "$least" > ${dir}/deadline.$$ && mv ${dir}/deadline.$$ ${dir}/deadline; }`;
    await this.#step(id, script, STEP_MS);
  }

  /** Rejects while the ring lacks what it had before the trial. The rollback timer is patient with that, and a confirmation would end it. */
  async seeRingWhole(id: string): Promise<void> {
    const script = withValues(`${NOT_ROLLED_BACK}\n${CHECK_RING_SCRIPT}`, { trial: dir });
    await this.#step(id, script, 30_000);
  }

  /** The file that a rollback restores. */
  async oldFile(): Promise<string> {
    return this.#must(`cat ${dir}/back.conf`, STEP_MS);
  }

  /** Null for a trial that an earlier release has begun. */
  async baseline(id: string): Promise<TrialBaseline | null> {
    const text = await this.#step(id, `[ ! -e ${dir}/baseline.json ] || cat ${dir}/baseline.json`, STEP_MS);
    return text === '' ? null : trialBaseline.parse(JSON.parse(text));
  }

  /** The file stays. Rejects when the node has rolled back already, or cannot be reached. */
  async confirm(id: string): Promise<void> {
    // A timer that was down starts only after the decision, because it would roll back at once. It then arms HA and cleans up.
    const script = `${TIMER_SERVICE_SHELL}
was_down=$(! rollback_timer_is_down || echo yes)
decide ${dir} confirmed || [ "$(cat ${dir}/decided 2>/dev/null)" = confirmed ] || { echo 'it has already rolled back'; exit ${EXIT.rolledBack}; }
[ -z "$was_down" ] || restart_rollback_timer`;
    await this.#step(id, script, CHECK_MS, KEEP);
  }

  /** Replaces a timer that has stopped. The new one finishes a decided trial, and rolls an open one back for this reason. */
  async restartTimer(id: string, reason: string): Promise<void> {
    await this.#step(id, `${TIMER_SERVICE_SHELL}\n${requestRollback(reason)}\nrestart_rollback_timer`, CHECK_MS);
  }

  /** The rollback timer takes the file back now, for this reason. Resolves to what it did. */
  async rollBack(id: string, reason: string, withinMs: number): Promise<string> {
    const seconds = Math.ceil(withinMs / 1000);
    const script = withValues(`${TIMER_SERVICE_SHELL}\n${requestRollback(reason)}\n${AWAIT_ROLLBACK_SCRIPT}`, {
      trial: dir,
      within_s: seconds,
    });
    return this.#step(id, script, withinMs + 5000, ROLL_BACK);
  }

  /**
   * Tells the host that an app knows how the trial has ended. Its rollback timer then removes the trial's files; where the rollback timer
   * has ended, this function removes them.
   */
  async release(id: string): Promise<void> {
    const script = `${TIMER_SERVICE_SHELL}
[ -s ${dir}/outcome ] && ! grep -q '^waits ' ${dir}/outcome || exit 0
touch ${dir}/read
rollback_timer_runs || leave_no_trace`;
    await this.#step(id, script, STEP_MS);
  }

  /** Runs any other step of a procedure on this node. Rejects with its last words. */
  async shell(script: string, withinMs: number, stdin = ''): Promise<string> {
    return this.#must(`${NODE_SHELL}\n${script}`, withinMs, stdin);
  }

  /** Only while this trial is the one on the node. */
  #step(id: string, script: string, withinMs: number, change: NativeChange | null = null, stdin = ''): Promise<string> {
    const mine = `grep -qx id=${quote(id)} ${dir}/settings 2>/dev/null || { echo 'this change has already ended there'; exit ${EXIT.otherTrial}; }`;
    const step = this.#must(formatNote(change) + `${NODE_SHELL}\n${mine}\n${script}`, withinMs, stdin);
    // The rollback timers of the other nodes keep running, so a trial cannot wait for a silent node.
    return unlessSilent(this.#ssh.silence, step, `${this.name} is not responding.`);
  }

  async #must(script: string, withinMs: number, stdin = ''): Promise<string> {
    const { code, text } = await this.#run(script, withinMs, stdin);
    if (code === 0) return text;
    const reason = `${this.name}: ${text === '' ? `a step failed (exit code ${code})` : text}`;
    if (code === EXIT.linkDown) throw new LinkDown(reason);
    throw code === EXIT.otherTrial || code === EXIT.rolledBack ? new TrialOver(reason) : new Error(reason);
  }

  async #run(script: string, withinMs: number, stdin = ''): Promise<{ code: number; text: string }> {
    const running = this.#ssh.exec(script, Buffer.from(stdin, 'utf8'));
    const done = await within(running, withinMs, `${this.name} is not responding.`);
    return { code: done.code, text: `${done.stdout}${done.code === 0 ? '' : done.stderr}`.trim() };
  }
}
