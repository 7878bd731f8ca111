/**
 * The scripts that dpkg runs for the package ringmaster-agent (deb-maintscripts(7)). They treat services as the scripts of debhelper
 * do (dh_installsystemd(1)): deb-systemd-invoke asks policy-rc.d before it starts one, and deb-systemd-helper leaves disabled what an
 * administrator has disabled.
 */
import { readScript } from '../agent/os/read-script.ts';
import { quote, withValues } from '../agent/core/shell-word.ts';

const PREINST_SCRIPT = readScript('preinst.sh', import.meta.url);
const POSTINST_SCRIPT = readScript('postinst.sh', import.meta.url);
const POSTRM_SCRIPT = readScript('postrm.sh', import.meta.url);

/** Started and stopped by the package. */
const SERVICES =
  'ringmaster-pmxcfs.service ringmaster-witness.service ringmaster-guests.service ringmaster-metrics.service';
/**
 * Enabled by the package. systemd starts the others at boot: the mount point before anything can write below it, and the firewall
 * before there is a network.
 */
const UNITS = `${SERVICES} ringmaster-mountpoint.service ringmaster-firewall.service`;

const asProgram = (script: string): string => `#!/bin/sh\n${script}\n`;

export interface PackagedAgent {
  /** The folder of all versions and runtimes. */
  readonly home: string;
  /** The folder of this version's program. */
  readonly program: string;
  /** The version as dpkg knows it. */
  readonly version: string;
  /** A folder whose `systemctl` does nothing. */
  readonly withoutServices: string;
}

export const maintainerScripts = ({
  home,
  program,
  version,
  withoutServices,
}: PackagedAgent): Readonly<Record<string, string>> => ({
  preinst: asProgram(withValues(PREINST_SCRIPT, { units: UNITS, home })),
  postinst: asProgram(
    withValues(POSTINST_SCRIPT, {
      without_services: withoutServices,
      program,
      units: UNITS,
      version,
      services: SERVICES,
    }),
  ),
  prerm: `#!/bin/sh
set -e
# An upgrade changes nothing until the new version is configured.
[ "$1" = remove ] || exit 0
[ ! -d /run/systemd/system ] || deb-systemd-invoke stop ${UNITS} > /dev/null || true
PATH=${quote(withoutServices)}:$PATH ${quote(program)}/ringmaster-agent uninstall --keep-data
`,
  postrm: asProgram(withValues(POSTRM_SCRIPT, { units: UNITS })),
});
