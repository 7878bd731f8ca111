/** Reads the last log lines of the cluster services that are stopped, and of those that a node which is out depends on. Pure. */
import { withoutSecrets } from '../../tool-output/secrets.ts';
import { SECRET_LINES } from '../../tool-output/secret-lines.ts';
import { NO_FILE } from '../../tool-output/sections.ts';

const UNITS =
  'corosync corosync-qdevice pacemaker pve-cluster pve-ha-crm pve-ha-lrm watchdog-mux pvedaemon pveproxy pvestatd ringmaster-pmxcfs';

/** Fence agents and resource agents log below pacemaker.service, and their output may have passwords. */
const PACEMAKER_PROGRAMS = '-t systemd -t pacemakerd';
/** These lines of systemd would displace the error of a service that it has restarted several times. */
const NOISE = ': (Scheduled restart job|Consumed .* CPU time)';

/** systemd keeps the link while a unit is active. corosync-quorumtool exits with 2 without quorum. Of equal lines, the newest stays. */
export const UNIT_LOGS_SHELL = String.raw`[ -d /run/systemd/system ] || exit ${NO_FILE}
troubled=
timeout -k 1 2 corosync-quorumtool -s >/dev/null 2>&1
[ $? != 2 ] || troubled=corosync
if read -r pid 2>/dev/null < /run/pve-cluster.pid; then
  timeout -k 1 2 corosync-cpgtool 2>/dev/null | awk -v pid="$pid" '/^[^ \t]/ { inside = /^pve_dcdb_v1/ } inside && $1 == pid { found = 1 } END { exit !found }' &&
    timeout -k 1 1 cat /etc/pve/.members >/dev/null 2>&1 || troubled="$troubled pve-cluster"
  ! timeout -k 1 1 grep -qs '"state": *"error"' /etc/pve/ha/manager_status || troubled="$troubled pve-ha-lrm"
  [ -z "$(timeout -k 1 1 find /etc/pve/ha/manager_status -mmin +0.4 2>/dev/null)" ] || troubled="$troubled pve-ha-crm"
fi
for unit in ${UNITS}; do
  [ -e "/usr/lib/systemd/system/$unit.service" ] || [ -e "/etc/systemd/system/$unit.service" ] || continue
  case " $troubled " in *" $unit "*) ;; *) [ ! -L "/run/systemd/units/invocation:$unit.service" ] || continue ;; esac
  if [ "$unit" = pacemaker ]; then set -- ${PACEMAKER_PROGRAMS}; else set --; fi
  timeout -k 1 2 journalctl -q -b -u "$unit" "$@" -n 40 -o cat | grep -aviE '${SECRET_LINES}|${NOISE}' | tac | awk '!seen[$0]++ && ++n <= 8' | tac | cut -c 1-240 | sed "s/^/$unit /"
done 2>/dev/null
exit 0`;

export function readUnitLogs(text: string): Record<string, string[]> {
  const byUnit = Map.groupBy(text.matchAll(/^([a-z-]+) (.*\S)/gm), ([, unit = '']) => unit);
  return Object.fromEntries(
    [...byUnit].map(([unit, lines]) => [unit, lines.map(([, , line = '']) => withoutSecrets(line))]),
  );
}
