/** Shell scripts that make Pacemaker's test resources write the run log of a lab (run-log.ts). */
import { RUN_LOG } from './lab/host-lab.ts';

const AGENTS = '/usr/lib/ocf/resource.d/pacemaker';

/** A start is logged before the action and a stop after it, so that no overlap is missed. */
const wrapAgent = (agent: string, starts: string, stops: string): string => `
mv ${AGENTS}/${agent} ${AGENTS}/.${agent}
cat > ${AGENTS}/${agent} <<'END'
#!/bin/sh
log() { echo "$(date +%s%3N) $1 \${OCF_RESOURCE_INSTANCE%:*} $(uname -n)" >> ${RUN_LOG}; }
case $1 in ${starts}) log start ;; esac
${AGENTS}/.${agent} "$@" || exit
case $1 in ${stops}) log stop ;; esac
END
chmod 755 ${AGENTS}/${agent}`;

/** A Stateful resource counts as running while it is promoted. */
export const LOG_RESOURCES =
  wrapAgent('Dummy', 'start | migrate_from', 'stop | migrate_to') + wrapAgent('Stateful', 'promote', 'demote | stop');

/** For resources that have ended without their agent. */
export const LOG_ALL_STOPPED = `echo "$(date +%s%3N) off - $(uname -n)" >> ${RUN_LOG}`;
