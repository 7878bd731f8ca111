/** Shell scripts that make Pacemaker's test resources write the run log of a lab (run-log.ts). */
import { RUN_LOG } from './lab/host-lab.ts';

const AGENTS = '/usr/lib/ocf/resource.d';

/** A start is logged before the action and a stop after it, so that no overlap is missed. */
const wrapAgent = (provider: string, agent: string, starts: string, stops: string): string => `
mv ${AGENTS}/${provider}/${agent} ${AGENTS}/${provider}/.${agent}
cat > ${AGENTS}/${provider}/${agent} <<'END'
#!/bin/sh
log() { echo "$(date +%s%3N) $1 \${OCF_RESOURCE_INSTANCE%:*} $(uname -n)" >> ${RUN_LOG}; }
case $1 in ${starts}) log start ;; esac
${AGENTS}/${provider}/.${agent} "$@" || exit
case $1 in ${stops}) log stop ;; esac
END
chmod 755 ${AGENTS}/${provider}/${agent}`;

/** A Stateful resource counts as running while it is promoted. */
export const LOG_RESOURCES =
  wrapAgent('pacemaker', 'Dummy', 'start | migrate_from', 'stop | migrate_to') +
  wrapAgent('pacemaker', 'Stateful', 'promote', 'demote | stop');

export const LOG_ADDRESSES = wrapAgent('heartbeat', 'IPaddr2', 'start', 'stop');

/** For resources that have ended without their agent. */
export const LOG_ALL_STOPPED = `echo "$(date +%s%3N) off - $(uname -n)" >> ${RUN_LOG}`;
