/** The parts of a target that Pacemaker decides, with and without our agent. */
import assert from 'node:assert/strict';
import { until } from '../../../../agent/os/wait.ts';
import type { HostLab } from '../../lab/host-lab.ts';
import type { Host } from '../../lab/host.ts';
import type { PowerSwitch } from '../../power-switch.ts';
import type { SplitTarget } from './target.ts';

/** `ids`: the workloads in the run log. */
export function describePacemakerSides(
  lab: HostLab,
  nodes: readonly [Host, Host, Host],
  power: PowerSwitch,
  ids: readonly string[],
): Omit<SplitTarget, 'close' | 'data' | 'forceQuorum' | 'prepare'> {
  const [hp1, , hp3] = nodes;
  const countCopies = async (id: string): Promise<number> =>
    (await lab.readRuns()).filter((run) => run.id === id && run.endMs === null).length;
  const runAll = async (copies: number): Promise<boolean> =>
    (await Promise.all(ids.map(countCopies))).every((count) => count === copies);
  return {
    lab,
    nodes,
    haIds: ids,
    listResets: () => power.fenced,
    setFencing: (works) => void (power.isEnabled = works),
    // The administrator of each side believes that the other is off.
    async startTwice() {
      const confirm = async (): Promise<boolean> => {
        await hp1.attemptOnConsole('timeout 20 stonith_admin --confirm hp3');
        await hp3.attemptOnConsole('for node in hp1 hp2; do timeout 20 stonith_admin --confirm $node; done');
        return until(() => runAll(2), 15_000, 500);
      };
      assert.ok(await until(confirm, 90_000, 0), JSON.stringify(await lab.readRuns()));
    },
    async findProblem() {
      const { stdout } = await hp1.attemptOnConsole('timeout 10 crm_mon -1; cibadmin --query --scope crm_config');
      const isWhole =
        /Online: \[ hp1 hp2 hp3 \]/.test(stdout) && !/stop-all-resources|-enabled" value="false/.test(stdout);
      return isWhole && (await runAll(1)) ? null : stdout;
    },
    waitForBoots: () => power.waitForBoots(),
  };
}
