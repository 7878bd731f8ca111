/** The programs around the engine of a real node: their state, their log, and how they pause for a restart of Corosync. */
import type { EngineKind } from '../../core/conf/engines.ts';
import { corosyncLogScript } from '../../core/health/baseline/rejections.ts';
import { listClusterServices, runsDlm } from '../../os/cluster-services.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { runProgram } from '../../os/run-program.ts';
import type { Services } from '../../os/services.ts';
import type { Stack } from './conf-ports.ts';
import { readHa } from './health/local-health.ts';
import { readSbdStart } from './sbd-start.ts';

const LOG_MS = 5_000;
const DC_MS = 5_000;

/** Each running controller is a member of the CPG group crmd. */
const DC_OF_OTHERS = String.raw`id=$(crm_node --cluster-id) &&
cibadmin --query --no-children --xpath "/cib[@dc-uuid='$id']" >/dev/null &&
corosync-cpgtool | awk -v id="$id" '/^[^ \t]/ { inside = /^crmd/; next } inside && $2 != id { found = 1 } END { exit !found }'`;

const HAS_IDLE_DC = `id=$(crm_node --cluster-id) &&
cibadmin --query --no-children --xpath "//node_state[@id='$id'][@join='member']" >/dev/null &&
dc=$(crmadmin --dc_lookup) && crmadmin --status "\${dc##* }" 2>&1 | grep -q S_IDLE`;

const succeeds = (script: string): Promise<boolean> =>
  runProgram('sh', ['-c', script], { timeoutMs: DC_MS }).then(
    () => true,
    () => false,
  );

export function openStack(layout: NodeLayout, services: Services, kind: () => EngineKind): Stack {
  const isCorosync = (): boolean => kind() === 'corosync';
  return {
    // The bundled engine runs inside pmxcfs, and nothing runs on top of it.
    list: async () => (isCorosync() ? listClusterServices(layout, services).catch(() => []) : []),
    runsDlm: async () => isCorosync() && runsDlm(),
    readSbdStart: async () => (isCorosync() ? readSbdStart() : undefined),
    isDcOfOthers: () => succeeds(DC_OF_OTHERS),
    hasIdleDc: () => succeeds(HAS_IDLE_DC),
    readHa: () => readHa({ engine: kind() }),
    readLog: (sinceMs) => {
      const options = { timeoutMs: LOG_MS, env: { RINGMASTER_ROOT: layout.root } };
      return runProgram('sh', ['-c', corosyncLogScript(sinceMs / 1000)], options).catch(() => '');
    },
    stop: (name) => services.stop(name, { keepsBootState: true }),
    start: (name) => services.start(name, { keepsBootState: true }),
  };
}
