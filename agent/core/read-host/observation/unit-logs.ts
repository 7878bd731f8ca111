/** Reads the last log lines of the cluster services that are stopped, and of those that a node which is out depends on. Pure. */
import { readScript } from '../../../os/read-script.ts';
import { withValues } from '../../shell-word.ts';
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
export const UNIT_LOGS_SHELL = withValues(readScript('unit-logs.sh', import.meta.url), {
  no_file: NO_FILE,
  units: UNITS,
  pacemaker_programs: PACEMAKER_PROGRAMS,
  secret_lines: SECRET_LINES,
  noise: NOISE,
});

export function readUnitLogs(text: string): Record<string, string[]> {
  const byUnit = Map.groupBy(text.matchAll(/^([a-z-]+) (.*\S)/gm), ([, unit = '']) => unit);
  return Object.fromEntries(
    [...byUnit].map(([unit, lines]) => [unit, lines.map(([, , line = '']) => withoutSecrets(line))]),
  );
}
