/**
 * The rollback timer of a trial, for nodes that have no agent: a POSIX shell script on every node. It puts the old corosync.conf
 * back when the change costs the ring, when nobody confirms it in time, and after a reset. It needs neither this app nor
 * the network. It guards firewall files of Proxmox VE in the same way (firewall-shell.ts). Pure: texts only.
 *
 * Files in its directory: `settings` (shell words), `meta.json`, `back.conf`, `after.conf`, `ring` (as it was before),
 * `deadline` (seconds of uptime), `due` (the same, while the ring lacks something), `phase`,
 * marks `installed` and `loaded`, `revert` (why it is to roll back), `why`, `outcome`,
 * `read` (an app knows the outcome), and `decided`, which link(2) makes once and whole: a confirmation at the last moment and
 * the clock cannot both win.
 */
import { FENCING_SHELL, type Disarmed } from '../fencing-shell.ts';
import { FIREWALL_SHELL } from '../proxmox/firewall-shell.ts';
import { NODE_SHELL, TRIAL_PID } from '../../../inspect/node-shell.ts';
import { LOCAL_CONF, TREE_CONF } from '../../../inspect/questions.ts';
import type { TrialMeta } from '../../../inspect/trial-state.ts';
import { SERVICE_SHELL } from './rollback-timer-service.ts';

export type Method = TrialMeta['method'];

export interface RollbackTimerSettings {
  readonly id: string;
  readonly proxmox: boolean;
  readonly method: Method;
  /** SHA-256 of the file on trial, hexadecimal. */
  readonly after: string;
  /** config_version of the file that it rolls back to. */
  readonly backVersion: number;
  /** In a rolling restart the nodes roll back one after the other: so many seconds this one waits. */
  readonly staggerS: number;
  /** How long the ring may lack a node or quorum before this node rolls back. */
  readonly patienceS: number;
  /** A node that joins brings the votes that are missing until then. */
  readonly quorumComesLater: boolean;
  readonly disarmed: Disarmed | null;
}

/** How long the rollback timer tries to put the old file back and to arm high availability again. Seconds. */
const LINGER_S = 3600;
/**
 * How long the rollback timer keeps its report for an app that is gone. An app that comes later compares the files (note-ended.ts).
 * Seconds.
 */
const KEEP_S = 120;

export function settingsFile(settings: RollbackTimerSettings): string {
  const { id, proxmox, method, after, backVersion, staggerS, patienceS, quorumComesLater, disarmed } = settings;
  const lines = [
    `id=${id}`,
    'subject=corosync.conf',
    `manager=${proxmox ? 'proxmox' : 'plain'}`,
    `conf=${proxmox ? TREE_CONF : LOCAL_CONF}`,
    `local=${LOCAL_CONF}`,
    `method=${method}`,
    `after=${after}`,
    `back_version=${backVersion}`,
    `stagger=${staggerS}`,
    `patience=${patienceS}`,
    `quorum_later=${quorumComesLater ? 'yes' : 'no'}`,
    `linger=${LINGER_S}`,
    `keep=${KEEP_S}`,
    `ha=${disarmed?.by ?? ''}`,
    `ha_before=${disarmed?.by === 'pacemaker' ? disarmed.before : ''}`,
  ];
  return `${lines.join('\n')}\n`;
}

export const firewallSettingsFile = (id: string, patienceS: number): string =>
  `id=${id}\nsubject=firewall\npatience=${patienceS}\nlinger=${LINGER_S}\nkeep=${KEEP_S}\n`;

/** When a node rolls back: a function of its own, so that it can be tried without a node. */
export const VERDICT = `
# verdict NOW DEADLINE LACKS SINCE PATIENCE: why this node rolls back now; nothing while it waits. Times in seconds of
# uptime. LACKS: what the ring has lacked SINCE then; it may lack it while a ring forms.
verdict() {
  if [ -n "$3" ] && [ $(( $1 - $4 )) -ge "$5" ]; then echo "$3"
  elif [ "$1" -ge "$2" ]; then echo 'Nobody confirmed it in time.'; fi
}
`;

/** Tells whether the traces of a trial may be removed. A test runs this function alone. */
export const TRACES_MAY_GO = `
# traces_may_go NOW REPORTED READ KEEP: READ is when an app read the report, or empty. Other apps look every 3 s.
traces_may_go() {
  if [ -n "$3" ]; then [ $(( $1 - $3 )) -ge 8 ]; else [ $(( $1 - $2 )) -ge "$4" ]; fi
}
`;

// shellcheck allow SC2154 id subject manager conf local method after back_version: settingsFile() sets them.
// shellcheck allow SC2154 stagger patience quorum_later linger ha: settingsFile() sets them.
export const ROLLBACK_TIMER = `#!/bin/sh
# Puts the old corosync.conf, or firewall, back unless the new one is confirmed in time. Started by Ringmaster for one trial; it ends,
# and takes its files away, when the trial is over.
dir=$1
${NODE_SHELL}${FENCING_SHELL}${FIREWALL_SHELL}${SERVICE_SHELL}${VERDICT}${TRACES_MAY_GO}
. "$dir/settings" || exit 0
say() { command -v logger >/dev/null 2>&1 && logger -t ringmaster "$*"; return 0; }
mine() { grep -qx "id=$id" "$dir/settings" 2>/dev/null; }
is_over() { [ -s "$dir/outcome" ] && ! grep -q '^waits ' "$dir/outcome"; }
decided() { cat "$dir/decided" 2>/dev/null; }
replace() { cp -p "$2" "$2.back" && cat "$1" > "$2.back" && durable "$2.back" && mv -f "$2.back" "$2" && durable "\${2%/*}"; }
is_rejected() { ! limited 10 corosync -t -c "$dir/back.conf" >/dev/null 2>&1 && limited 10 corosync -t -c "$dir/after.conf" >/dev/null 2>&1; }

# At a boot, before Corosync starts.
if [ "$2" = boot ]; then
  [ ! -e ${TRIAL_PID} ] || exit 0
  [ -e "$dir/decided" ] || echo 'This node restarted during the trial.' > "$dir/why"
  decide "$dir" reverted
  if [ "$(decided)" = reverted ] && ! is_over; then
    touch "$dir/restarted"
    [ "$subject" = firewall ] || [ "$(digest "$local")" != "$after" ] || is_rejected || replace "$dir/back.conf" "$local"
  fi
  exit 0
fi

put_back_plain() {
  if [ "$(digest "$conf")" = "$after" ]; then
    replace "$dir/back.conf" "$conf" || { outcome='The old file could not be written.'; return 1; }
  elif ! cmp -s "$dir/back.conf" "$conf"; then
    outcome='Another corosync.conf is there by now; it stays.'
    return 1
  fi
}

# Through pmxcfs, which carries it to every node. Without quorum it takes nothing: every node then runs the old settings
# from its local file, and /etc/pve gets them with the quorum that comes back. pmxcfs leaves the local file alone meanwhile:
# it installs a higher config_version only.
put_back_proxmox() {
  gave_up=$(( $(now) + linger ))
  while [ "$(now)" -lt "$gave_up" ]; do
    # Empty when /etc/pve does not answer, which must not look like somebody else's file.
    seen=$(limited 5 sha256sum "$conf" 2>/dev/null | cut -c 1-64)
    if [ "$seen" = "$(digest "$dir/back.conf")" ]; then return 0; fi
    if [ "$seen" = "$after" ]; then
      limited 10 sh -c 'cat "$1" > "$3" && mv -f "$3" "$2"' sh "$dir/back.conf" "$conf" "$conf.rollback.$(uname -n)" 2>/dev/null && continue
      case $(ring) in yes*) ;; *) run_alone ;; esac
    elif [ -n "$seen" ] && limited 5 test -s "$conf"; then
      outcome='Another corosync.conf is there by now; it stays.'
      return 1
    fi
    echo 'waits until /etc/pve can be written' > "$dir/outcome"
    sleep 1
  done
  outcome='/etc/pve took no change: the cluster has no quorum. Put the old file back by hand.'
  return 1
}
run_alone() {
  cmp -s "$dir/back.conf" "$local" && return 0
  say 'There is no quorum: the old settings run from the local file until /etc/pve can be written.'
  replace "$dir/back.conf" "$local" && restart_engine
  touch "$dir/restarted"
}

bring_into_effect() {
  [ -e "$dir/loaded" ] && [ ! -e "$dir/restarted" ] || return 0
  if [ "$manager" = proxmox ]; then
    # pmxcfs installs the file and has it loaded.
    for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15; do cmp -s "$dir/back.conf" "$local" && break; sleep 1; done
  fi
  quorate=$(ring)
  if [ "\${quorate%% *}" != yes ] && [ "$quorum_later" != yes ]; then restart_engine; return; fi
  # In a rolling restart too: a node that joins with an older config_version than the others run is turned away.
  [ "$manager" = proxmox ] || [ "$method" = whole-restart ] || limited 20 corosync-cfgtool -R >/dev/null 2>&1
  if [ "$method" = reload ]; then
    for _ in 1 2 3 4 5; do runs_version "$back_version" && return; sleep 1; done
  else
    sleep "$stagger"
  fi
  restart_engine
}

starts_at_boot() {
  if [ -d /run/systemd/system ]; then systemctl --quiet is-enabled corosync 2>/dev/null || systemctl --quiet is-enabled pacemaker 2>/dev/null
  else ls /etc/rc2.d/S??corosync >/dev/null 2>&1; fi
}
report() { say "$why $*"; printf '%s %s\\n' "$why" "$*" > "$dir/outcome.new" && mv "$dir/outcome.new" "$dir/outcome"; }

# Waits until the ring is as it was, and reports what it sees. A node that is back before the others is turned away by
# them, and Corosync ends there: it is started again until all are back.
see_it_whole() {
  begun=$(now) told='' wanted='' next=$(( $(now) + 8 ))
  [ ! -e "$dir/loaded" ] || wanted=yes
  ! starts_at_boot || wanted=yes
  while [ "$(( $(now) - begun ))" -lt 300 ]; do
    lacks=$(ring_lacks "$before" "$(ring)" "$quorum_later")
    if [ -z "$lacks" ]; then report 'The old file is back, and the ring is whole.'; return; fi
    if [ "$wanted" = yes ] && [ "$(now)" -ge "$next" ] && ! pidof corosync >/dev/null; then
      restart_engine
      next=$(( $(now) + 8 ))
    fi
    if [ -z "$told" ] && [ "$(( $(now) - begun ))" -ge $(( patience * 2 )) ]; then
      told=yes
      report "The old file is back. $lacks"
    fi
    sleep 1
  done
}

echo $$ > ${TRIAL_PID}.new && mv ${TRIAL_PID}.new ${TRIAL_PID}
before=$(cat "$dir/ring" 2>/dev/null)
last=$(( $(now) + 600 ))
since=
while [ ! -e "$dir/decided" ]; do
  mine || exit 0
  deadline=$(cat "$dir/deadline" 2>/dev/null)
  case $deadline in '' | *[!0-9]*) deadline=$last ;; *) last=$deadline ;; esac
  lacks=$(ring_lacks "$before" "$(ring)" "$quorum_later")
  if [ -z "$lacks" ]; then since=; [ ! -e "$dir/due" ] || rm -f "$dir/due"
  elif [ -z "$since" ]; then since=$(now); echo $(( since + patience )) > "$dir/due"; fi
  if [ -s "$dir/revert" ]; then why=$(cat "$dir/revert"); else why=$(verdict "$(now)" "$deadline" "$lacks" "\${since:-0}" "$patience"); fi
  if [ -n "$why" ]; then echo "$why" > "$dir/why"; decide "$dir" reverted; else sleep 1; fi
done

if [ "$(decided)" = reverted ] && ! is_over; then
  why=$(cat "$dir/why" 2>/dev/null)
  outcome=
  if [ ! -e "$dir/installed" ] && [ ! -e "$dir/restarted" ]; then report 'The new file was not installed yet.'
  elif [ "$subject" = firewall ]; then put_back_firewall
  elif is_rejected; then keep=$linger; report 'Corosync rejects the old file, so the new one stays.'
  # Where it failed a person may need the old file.
  elif [ "$manager" = proxmox ] && ! put_back_proxmox; then keep=$linger; report "$outcome"
  elif [ "$manager" != proxmox ] && ! put_back_plain; then keep=$linger; report "$outcome"
  else bring_into_effect; see_it_whole; fi
fi

end=$(( $(now) + linger ))
until arm_ha || [ "$(now)" -ge "$end" ]; do sleep 5; done
if [ "$(decided)" = confirmed ]; then say "The new $subject was confirmed."
else
  reported=$(now) read=''
  while mine && ! traces_may_go "$(now)" "$reported" "$read" "$keep"; do
    [ ! -e "$dir/read" ] || read=\${read:-$(now)}
    sleep 1
  done
fi
! mine || leave_no_trace
exit 0
`;
