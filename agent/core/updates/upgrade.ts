/**
 * Runs `apt-get dist-upgrade` in a transient unit of systemd. The unit outlives the connection that starts it, and the services that
 * the update restarts. Its folder keeps its state across a reboot:
 *
 * - `run` is the script of the unit, and `check` the hook that apt calls. `agreed` has the packages that may be removed.
 * - `begun` has the boot id and the process id. It is made once, so an id never runs twice.
 * - `output` has all that was printed, `refusal` the lines of `judge`, and `ended` the exit code.
 */
import { readScript } from '../../os/read-script.ts';
import type { Question, Answers } from '../tool-output/sections.ts';
import { err, ok, type Result } from '../result.ts';
import { defineFunctions, quote, withValues } from '../shell-word.ts';
import {
  answersOf,
  APT_SHELL,
  APT_TROUBLES,
  BOOT_ID_SCRIPT,
  errorsIn,
  MANAGER_SHELL,
  readRefusal,
  saidTo,
  scriptOf,
} from './node-shell.ts';

/** It is outside the agent's own folder, because hosts without the agent have it too. */
const FOLDER = '"$RINGMASTER_ROOT"/var/lib/ringmaster-updates';
const KEPT_UPDATES = 20;
/** unattended-upgrades may install a kernel and build its modules. */
const LOCK_WAIT_S = 900;
/** One answer has at most so many lines of so many bytes, which keeps it below the app's limit for received data. */
const MOST_LINES = 1500;
const QUESTION_S = 60;

/** `by_hand` prints a word for the reason why no update can be started here. It needs MANAGER_SHELL. */
export const BY_HAND_SHELL = `by_hand() {
  if [ "$manager" != apt ]; then echo "\${manager:-none}"
  elif [ -n "$RINGMASTER_ROOT" ] || [ ! -d /run/systemd/system ]; then echo no-systemd; fi
}`;

export function readByHand(word: string): string | null {
  if (word === '') return null;
  if (word === 'none') return 'This node does not use apt, dnf or zypper.';
  if (word === 'no-systemd') return 'This node does not run systemd, so it must be updated manually.';
  return `This node uses ${word}, so it must be updated manually.`;
}

/**
 * apt calls this hook with its lock held, just before dpkg, so no other program can change the steps after the check. Version 2 of the
 * protocol has the settings, an empty line, and then `NAME OLD < NEW ACTION` for each step (apt.conf(5), Pre-Install-Pkgs).
 */
const CHECK = `${APT_SHELL}
awk 'steps && $5 == "**REMOVE**" { print "Remv", $1 }
  steps && $5 !~ /^[*][*]/ { print "Inst", $1, ($2 == "-" ? "" : "[" $2 "]"), "(" $4 }
  $0 == "" { steps = 1 }' | judge "$(cat "$RINGMASTER_UPDATE/agreed")" > "$RINGMASTER_UPDATE/refusal" || exit
[ ! -s "$RINGMASTER_UPDATE/refusal" ]`;

const RUN =
  defineFunctions({ print_boot_id: BOOT_ID_SCRIPT, find_manager: MANAGER_SHELL }) +
  withValues(`${APT_SHELL}\n${readScript('run-upgrade.sh', import.meta.url)}`, { lock_tries: LOCK_WAIT_S / 5 });

const STATE_SHELL =
  defineFunctions({ print_boot_id: BOOT_ID_SCRIPT }) +
  withValues(readScript('upgrade-state.sh', import.meta.url), { most_lines: MOST_LINES });

function folderOf(id: string): string {
  if (!/^[A-Za-z0-9][\w.-]{0,63}$/.test(id)) throw new Error(`"${id}" is not a valid update ID.`);
  return `dir=${FOLDER}/${quote(id)}`;
}

const START_UPGRADE_SCRIPT = readScript('start-upgrade.sh', import.meta.url);

/**
 * Starts the update unless this id has begun, and answers as `stateScript()` does. KillMode and TimeoutStopSec are those of Debian's
 * apt-daily-upgrade.service. systemd refuses a second unit of the same name. `corosync`: the only version of that package which
 * may be installed; null for none.
 */
export function startScript(id: string, mayRemove: readonly string[] = [], corosync?: string | null): string {
  const agreed = ['-', ...mayRemove.map((name) => name.replace(/:.*/, ''))];
  if (corosync !== undefined) agreed.push(`corosync=${corosync ?? ''}`);
  const command = withValues(
    `${folderOf(id)}\n${MANAGER_SHELL}\n${BY_HAND_SHELL}\n${STATE_SHELL}\n${START_UPGRADE_SCRIPT}`,
    { agreed_packages: agreed.join(' '), check_script: CHECK, run_script: RUN, first_removed: KEPT_UPDATES + 1 },
  );
  return scriptOf([{ name: 'upgrade', command }], QUESTION_S);
}

/** Changes nothing. The answer leaves out the first `fromLine` lines of the output. */
export function stateScript(id: string, fromLine = 0): string {
  const from = Math.max(0, Math.trunc(fromLine));
  const command = `${folderOf(id)}\n${STATE_SHELL}\necho from ${from}\ntell ${from}`;
  return scriptOf([{ name: 'upgrade', command }], QUESTION_S);
}

/** Changes nothing. The answer has the last lines of the output. */
export const lastLinesScript = (id: string, count: number): string =>
  scriptOf([{ name: 'upgrade', command: `${folderOf(id)}\n${STATE_SHELL}\ntell_last ${count}` }], QUESTION_S);

export interface Upgrade {
  /** `refused`: the update has changed no package. `interrupted`: the node has rebooted in the middle of it. */
  readonly state: 'not-begun' | 'running' | 'done' | 'refused' | 'failed' | 'interrupted';
  /** Sentences, for the last three states. */
  readonly reason: string | null;
  readonly lines: readonly string[];
  /** The `fromLine` of the next question. */
  readonly nextLine: number;
}

/** An error means that the state is unknown: the update may run. */
export const readUpgrade = (stdout: string): Result<Upgrade, string> => upgradeIn(answersOf(stdout), 'upgrade');

function upgradeIn(answers: Answers, name: string): Result<Upgrade, string> {
  const unknown = (why: string) => err(`The state of the update is unknown: ${why}.`);
  const said = saidTo(answers, name);
  if (!said.ok) return unknown(said.error);
  const { code, text } = said.value;
  // Only a start ends with an error, and only when no unit has begun.
  if (code !== 0)
    return ok({ state: 'failed', reason: `The update did not start: ${errorsIn(text)}.`, lines: [], nextLine: 0 });
  const [head = '', end = '', ...output] = text.split('\f');
  const ending = endingOf(head, end);
  if (ending === null) return unknown(errorsIn(head));
  const lines = output.join('\f').split('\n');
  // A running update may still add to its last line.
  if (lines.at(-1) === '' || ending.state === 'running') lines.pop();
  const from = Number(/^from (\d+)$/m.exec(head)?.[1] ?? 0);
  return ok({ ...ending, lines: lines.map((line) => line.trimEnd()), nextLine: from + lines.length });
}

function endingOf(head: string, end: string): Pick<Upgrade, 'state' | 'reason'> | null {
  const [, word, detail = ''] = /^(not-begun|running|interrupted|killed|ended|by-hand)(?: (\S+))?$/m.exec(head) ?? [];
  const again = 'Packages may be half installed; the next update completes their installation first.';
  switch (word) {
    case 'not-begun':
    case 'running':
      return { state: word, reason: null };
    case 'by-hand':
      return { state: 'refused', reason: readByHand(detail) };
    case 'interrupted':
      return { state: word, reason: `The node rebooted in the middle of the update. ${again}` };
    case 'killed':
      return { state: 'failed', reason: `The update was killed, or could not write its result. ${again}` };
    case 'ended': {
      if (detail === '0') return { state: 'done', reason: null };
      const refusal = readRefusal(head);
      if (refusal !== null) return { state: 'refused', reason: refusal };
      return { state: 'failed', reason: `The update failed: ${causeOf(end)}` };
    }
    default:
      return null;
  }
}

function causeOf(end: string): string {
  // The output also has the tries that met the lock, so only those lines count that follow the last of them.
  const lastTry = end.split(/^E: Unable to (?:acquire|lock) .*\n/m).at(-1) ?? '';
  if (lastTry.trim() === '' && APT_TROUBLES.locked[0].test(end)) return APT_TROUBLES.locked[1];
  if (APT_TROUBLES.full[0].test(lastTry)) return APT_TROUBLES.full[1];
  const [, address, why = ''] = /^E: Failed to fetch (\S+) +(.*?)(?: \[IP: .*)?$/m.exec(lastTry) ?? [];
  if (address === undefined) return `${errorsIn(lastTry)}.`;
  const reason = why.replace(/\s+/g, ' ');
  return `${address} could not be fetched (${reason}). Refresh the package lists, and check that all repositories are reachable.`;
}

export interface LastUpgrade extends Upgrade {
  /** By the node's clock, in milliseconds since 1970. */
  readonly begunMs: number;
}

// shellcheck allow SC2012: It sorts by time, and folderOf() allows only plain names.
export const LAST_UPGRADE: Question = {
  name: 'last-upgrade',
  command: `begun=$(ls -t ${FOLDER}/*/begun 2>/dev/null | head -n 1)
[ -n "$begun" ] || exit 0
dir=\${begun%/*}
${STATE_SHELL}
echo begun "$(stat -c %Y "$begun")"
tell_last ${MOST_LINES}`,
};

export function readLastUpgrade(answers: Answers): LastUpgrade | null {
  const said = saidTo(answers, LAST_UPGRADE.name);
  const begunS = said.ok ? /^begun (\d+)\n/.exec(said.value.text)?.[1] : undefined;
  const upgrade = upgradeIn(answers, LAST_UPGRADE.name);
  return begunS !== undefined && upgrade.ok ? { ...upgrade.value, begunMs: Number(begunS) * 1000 } : null;
}
