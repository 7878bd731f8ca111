/** Pauses a run when a node dies or reboots without its order. Pure. */
import { nodeIn } from './facts.ts';
import { ledgerOf } from './ledger.ts';
import { pause, waitForGate, type TurnFacts, type Step } from './steps.ts';

/** The ring forms anew when the node in turn leaves or joins, and another node may miss one round of that. */
const AWAY_S = 10;
/** An update restarts Corosync or our agent, and with them the node's part in the ring. */
const UPDATE_AWAY_S = 120;

export function watchNodes(moment: TurnFacts): Step | null {
  const { run, seen, turn } = moment;
  if (run.abort?.givenUp) return null;
  const { boots } = ledgerOf(run);
  const watched = seen.cluster.nodes.filter(({ name }) => Object.hasOwn(boots, name));
  for (const { name } of watched) {
    const own = nodeIn(seen, name);
    if (own.ok && own.value.boot !== boots[name])
      return pause(moment, `${name} rebooted unexpectedly. Find the cause before you continue.`);
  }
  for (const { name } of watched.filter(({ state }) => state === 'absent')) {
    const own = nodeIn(seen, name);
    const isUpdated = name === turn.node && run.kind === 'update' && /^(update|reboot)$/.test(turn.phase);
    // It has not died: the update has stopped its services, which the run starts again.
    if (isUpdated && own.ok) continue;
    const reason = `${name} went offline unexpectedly.`;
    return waitForGate(moment, reason, { topic: 'crash', patienceS: isUpdated ? UPDATE_AWAY_S : AWAY_S });
  }
  return null;
}
