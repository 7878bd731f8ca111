/**
 * Makes a host look as if sbd ran on it. The real daemon could reset the kernel that all test hosts share, so only its files are
 * there: the settings of Debian's sbd 1.5.2-1, and a pid file in sbd's format that names a living process.
 */
export const SEEMING_SBD = `mkdir -p /etc/default
printf 'SBD_PACEMAKER=yes\\nSBD_WATCHDOG_TIMEOUT=5\\nSBD_OPTS=\\n' > /etc/default/sbd
printf '%10s\\n' "$(pidof corosync)" > /run/sbd.pid`;

export const NO_SBD = 'rm -f /etc/default/sbd /run/sbd.pid';
