/** One writer among five nodes whose direct acks take a way beside the ring. A firewall blocks that way for a while. */
import { CALM, defaultTimeouts } from '../plan.ts';
import { Simulation } from '../simulation.ts';
import { ReplicaNodes } from './replica-nodes.ts';
import { replicaPlanOf } from './replica-storm.ts';

const PHASE_MS = 2_000;

/** The writes that were answered in each of three equal times, and the milliseconds of the slowest. */
interface BlockedRun {
  readonly open: number;
  readonly blocked: number;
  readonly reopened: number;
  readonly slowest: number;
}

export function writeThroughFirewall(): BlockedRun {
  const plan = { ...replicaPlanOf(3, 5), faults: CALM, timeouts: defaultTimeouts(5), window: 64, patient: false };
  const made: ReplicaNodes[] = [];
  const simulation = new Simulation(plan, null, (of) => (made[0] = new ReplicaNodes(of)));
  const [replicas] = made;
  const [writer] = simulation.nodes;
  if (replicas?.isBesideCorosync !== true || writer === undefined)
    throw new Error('this seed has no way beside the ring');
  for (const node of simulation.nodes) simulation.start(node);
  simulation.advance(5_000);
  let asked = 0;
  const writeFor = (ms: number): number => {
    const before = replicas.acknowledged;
    const end = simulation.now + ms;
    for (; simulation.now < end; simulation.advance(simulation.now + 1)) {
      if (replicas.answers < asked) continue;
      const name = `f${(asked += 1)}`;
      const operation = { kind: 'write', target: name, data: new Uint8Array(9), create: true } as const;
      replicas.ask(writer, operation, { node: writer.id, name, kind: 'file' });
    }
    return replicas.acknowledged - before;
  };
  const open = writeFor(PHASE_MS);
  replicas.firewalled.add(writer.id);
  writeFor(1_000);
  const blocked = writeFor(PHASE_MS);
  replicas.firewalled.clear();
  writeFor(4_000);
  const reopened = writeFor(PHASE_MS);
  if (replicas.breach !== null) throw new Error(replicas.breach.text);
  return { open, blocked, reopened, slowest: replicas.slowest };
}
