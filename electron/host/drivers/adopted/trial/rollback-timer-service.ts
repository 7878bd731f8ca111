/**
 * How a trial's rollback timer is started, now and at the next boot, and how every trace of it is taken away: a unit of systemd,
 * or an init script where there is no systemd. Pure: texts only.
 */
import { TRIAL_DIRECTORY, TRIAL_PID } from '../../../inspect/node-shell.ts';

const NAME = 'ringmaster-trial';
const UNIT_FILE = `/etc/systemd/system/${NAME}.service`;
const INIT_SCRIPT = `/etc/init.d/${NAME}`;
/** The script keeps the name that earlier releases gave it, because their apps start it too. */
const RUN = `/bin/sh ${TRIAL_DIRECTORY}/watchdog ${TRIAL_DIRECTORY}`;

/** The old file is back before Corosync and pmxcfs read it. */
export const UNIT = `[Unit]
Description=Puts the old corosync.conf, or firewall, back unless the new one is confirmed (Ringmaster)
Before=corosync.service pve-cluster.service
RequiresMountsFor=${TRIAL_DIRECTORY}

[Service]
ExecStartPre=-${RUN} boot
ExecStart=${RUN}
Restart=on-failure
TimeoutStopSec=5

[Install]
WantedBy=multi-user.target
`;

export const INIT = `#!/bin/sh
### BEGIN INIT INFO
# Provides: ${NAME}
# Required-Start: $local_fs
# Required-Stop:
# X-Start-Before: corosync
# Default-Start: 2 3 4 5
# Default-Stop:
# Short-Description: Puts the old corosync.conf, or firewall, back unless the new one is confirmed (Ringmaster)
### END INIT INFO
[ "$1" = start ] || exit 0
${RUN} boot
setsid ${RUN} </dev/null >/dev/null 2>&1 &
`;

export const SERVICE_SHELL = `
# Starts the rollback timer now and at every boot. Files unit and init lie in the trial's directory.
start_rollback_timer() {
  if [ -d /run/systemd/system ]; then
    cp ${TRIAL_DIRECTORY}/unit ${UNIT_FILE} && chmod 644 ${UNIT_FILE} &&
      systemctl --quiet enable ${NAME}.service && systemctl restart --no-block ${NAME}.service
  else
    cp ${TRIAL_DIRECTORY}/init ${INIT_SCRIPT} && chmod 755 ${INIT_SCRIPT} || return 1
    for level in 2 3 4 5; do [ ! -d "/etc/rc$level.d" ] || ln -sf ../init.d/${NAME} "/etc/rc$level.d/S01${NAME}"; done
    setsid ${RUN} </dev/null >/dev/null 2>&1 &
  fi
}
rollback_timer_runs() { kill -0 "$(cat ${TRIAL_PID} 2>/dev/null || echo none)" 2>/dev/null; }
# Nothing of a trial is left. The rollback timer calls it last: systemd does not end it for that.
leave_no_trace() {
  if [ -e ${UNIT_FILE} ]; then
    systemctl --quiet disable ${NAME}.service 2>/dev/null
    rm -f ${UNIT_FILE}
    systemctl daemon-reload 2>/dev/null
  fi
  rm -f ${INIT_SCRIPT} /etc/rc[2-5].d/S01${NAME}
  rm -rf ${TRIAL_DIRECTORY} ${TRIAL_PID}
}
`;
