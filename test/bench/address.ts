/** Measures the change of one node's address, from the plan to the end of the operation. `proxmox`, `pcs` or `agent` selects the cluster. */
import { parseCase } from '../apply-matrix/addresses/cases.ts';
import { AddressMatrix } from '../apply-matrix/addresses/run-case.ts';
import { openAgent, openPcs, openProxmox } from '../hosts/addresses/targets.ts';

const TARGETS = { proxmox: openProxmox, pcs: openPcs, agent: openAgent };
const RUNS = 2;

export async function benchAddress([name = 'proxmox']: readonly string[]): Promise<void> {
  const open = Object.entries(TARGETS).find(([key]) => key === name)?.[1];
  if (open === undefined) throw new Error(`Select one of ${Object.keys(TARGETS).join(', ')}.`);
  const target = await open();
  try {
    const matrix = await AddressMatrix.connect(target, () => undefined);
    try {
      for (let run = 0; run < RUNS; run += 1)
        console.log(
          `${name}: one node's address changed in ${(await matrix.run(parseCase('node'))).seconds.toFixed(0)} s`,
        );
    } finally {
      await matrix.close();
    }
  } finally {
    await target.close();
  }
}
