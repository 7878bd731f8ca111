/** Stops Pacemaker and Corosync on a node for good. Pure: text only. */

/** Pacemaker moves or stops all resources of the node first. Its unit allows 30 minutes for that (TimeoutStopSec). */
export const PACEMAKER_STOP_S = 30 * 60 + 30;

/** Corosync stops only after Pacemaker has ended: the others would fence a node that leaves with its resources. */
export const STOP_SHELL = `if pidof pacemakerd >/dev/null; then
  if [ -d /run/systemd/system ]; then limited ${PACEMAKER_STOP_S} systemctl stop pacemaker
  else limited ${PACEMAKER_STOP_S} service pacemaker stop; fi >/dev/null 2>&1
  if pidof pacemakerd >/dev/null; then echo 'Pacemaker does not stop'; exit 81; fi
fi
if [ -d /run/systemd/system ]; then
  limited 60 systemctl stop corosync && { systemctl disable pacemaker corosync 2>/dev/null || :; }
else
  limited 60 service corosync stop >/dev/null 2>&1
fi
for _ in 1 2 3 4 5 6 7 8 9 10; do pidof corosync >/dev/null || exit 0; sleep 1; done
echo 'Corosync does not stop'; exit 81`;
