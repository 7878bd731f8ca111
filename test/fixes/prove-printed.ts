/** Proves the fixes of findings that the status of the app does not show: those of `pvecm doctor` and of the network test. */
import assert from 'node:assert/strict';
import { entryOf } from '../../agent/core/health/faults/catalogue.ts';
import type { Checkup } from '../../agent/core/health/full-check/checkup.ts';
import type { Finding } from '../../agent/core/health/finding.ts';
import { until } from '../../agent/os/wait.ts';
import type { Proof } from './proof.ts';
import type { ProofRig } from './prove.ts';

export type PrintedRig = Pick<ProofRig, 'nodes'>;

export const askDoctor = async ({ nodes: [first] }: PrintedRig): Promise<readonly Finding[]> =>
  (JSON.parse((await first?.attempt('pvecm doctor --json'))?.stdout ?? '') as Checkup).findings;

/** Proves these at once, so they must be independent. */
export async function provePrinted<Rig extends PrintedRig>(
  rig: Rig,
  read: (rig: Rig) => Promise<readonly Finding[]>,
  proofs: readonly Proof<Rig>[],
): Promise<void> {
  const faults = proofs.flatMap((proof) => proof.faults);
  let shown: readonly Finding[] = [];
  const select = (ids: readonly string[]): Finding[] => shown.filter((found) => ids.includes(entryOf(found).id));
  async function expect(isReported: boolean): Promise<void> {
    const listWrong = (): string[] => faults.filter((id) => select([id]).length > 0 !== isReported);
    const isRight = async (): Promise<boolean> => {
      shown = await read(rig);
      return listWrong().length === 0;
    };
    if (!(await until(isRight, 90_000, 2000)))
      assert.fail(`${listWrong().join()} ${isReported ? 'is missing' : 'remains'}: ${JSON.stringify(shown, null, 1)}`);
  }
  try {
    for (const proof of proofs) await proof.provoke(rig);
    await expect(true);
    for (const proof of proofs)
      await assert.rejects(proof.verify(rig), `verify passes before the fix of ${proof.faults.join()}`);
    for (const proof of proofs) {
      const found = select(proof.faults);
      await proof.byHand?.(rig, found[0] ?? assert.fail());
      for (const { command, node } of found.flatMap(({ remedy }) => remedy?.steps ?? [])) {
        const ran = await rig.nodes.find(({ name }) => name === node)?.attempt(command);
        assert.equal(ran?.code, 0, `${node}# ${command}\n${JSON.stringify(ran)}`);
      }
    }
    await expect(false);
    for (const proof of proofs) await proof.verify(rig);
  } finally {
    for (const proof of proofs.toReversed()) await proof.restore?.(rig);
  }
}
