/** Adds the hosts that have joined already to the error of a join. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { hasOrHave } from '../../../../agent/core/counted.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import type { HostStep, PreparedProcedure } from '../adopted/membership/procedure.ts';

/** A host that has joined stays, and the QDevice then stays removed. A later failure or a cancellation must say so. */
export function reportProgress(
  parts: readonly { readonly name: string; readonly steps: readonly HostStep[] }[],
  hadQDevice: boolean,
) {
  const joined: string[] = [];
  const verified: string[] = [];
  const steps = parts.flatMap(({ name, steps: own }) =>
    own.map((step): HostStep => ({
      ...step,
      async run(context) {
        await step.run(context);
        if (step.commits === true) joined.push(name);
        if (step === own.at(-1)) verified.push(name);
      },
    })),
  );
  const explain = (error: unknown): never => {
    const isObvious = parts.length === 1 && !hadQDevice;
    if (isObvious || joined.length === 0 || verified.length === parts.length) throw error;
    const qdevice = hadQDevice ? ' The QDevice was removed for the join and has not been set up again.' : '';
    throw new Error(`${fullSentence(error)} ${listed(joined)} ${hasOrHave(joined)} joined the cluster.${qdevice}`, {
      cause: error,
    });
  };
  const wrap = ({ plan, run }: PreparedProcedure): PreparedProcedure => ({
    plan,
    run: (watch, answers) => run(watch, answers).catch(explain),
  });
  return { steps, wrap };
}
