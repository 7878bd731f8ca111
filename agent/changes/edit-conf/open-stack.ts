/** The programs around the engine of a real node: their state, their log, and how they pause for a restart of Corosync. */
import type { EngineKind } from '../../conf/engines.ts';
import { corosyncLogScript } from '../../health/baseline/rejections.ts';
import { listClusterServices, runsDlm } from '../../os/cluster-services.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { runProgram } from '../../os/run-program.ts';
import type { Services } from '../../os/services.ts';
import type { Stack } from './conf-ports.ts';
import { readHa } from './health/local-health.ts';

const LOG_MS = 5_000;

export function openStack(layout: NodeLayout, services: Services, kind: () => EngineKind): Stack {
  const isCorosync = (): boolean => kind() === 'corosync';
  return {
    // The bundled engine runs inside pmxcfs, and nothing runs on top of it.
    list: async () => (isCorosync() ? listClusterServices(layout, services).catch(() => []) : []),
    runsDlm: async () => isCorosync() && runsDlm(),
    readHa: () => readHa({ engine: kind() }),
    readLog: (sinceMs) => {
      const options = { timeoutMs: LOG_MS, env: { RINGMASTER_ROOT: layout.root } };
      return runProgram('sh', ['-c', corosyncLogScript(sinceMs / 1000)], options).catch(() => '');
    },
    stop: (name) => services.stop(name, { keepsBootState: true }),
    start: (name) => services.start(name, { keepsBootState: true }),
  };
}
