/** A node of a lab whose supervisor is stopped, so that a test starts and stops pmxcfs itself. */
import type { LabNodes, Outcome } from './lab-nodes.ts';

export const PMXCFS = 'pgrep -f "agent.mjs pmxcf[s]"';
export const SUPERVISOR = 'pgrep -f "agent.mjs supervis[e]"';
/** Waits until no pmxcfs runs. */
export const GONE = `for i in $(seq 100); do ${PMXCFS} > /dev/null || break; sleep 0.1; done`;
export const NODE = 'pve3';

export function pmxcfsAlone(nodes: LabNodes) {
  const on = (script: string): Outcome => nodes.on(NODE, script);
  const run = (script: string): string => nodes.run(NODE, script);
  return {
    on,
    run,
    isMounted: (): boolean => on('mountpoint -q /etc/pve').code === 0,
    isRunning: (): boolean => on(PMXCFS).code === 0,
    stop: (): void => void run(`kill $(${PMXCFS}); ${GONE}`),
    begin: async (): Promise<void> => {
      await nodes.formed();
      run(`kill -STOP $(${SUPERVISOR}); kill $(${PMXCFS}); ${GONE}`);
    },
  };
}
