/** Rules that say why the engine of a node does not meet the others. */
import { plannedChanges } from '../../conf/index.ts';
import { quote } from '../../shell-word.ts';
import { withoutFullStop } from '../../typography.ts';
import type { EndpointFacts, PeerAnswer, PeerFacts } from './facts.ts';
import { fault, type NodeFinding } from './fault.ts';

/** The names of the processes that have the port by right. */
const ENGINES = new Set(['corosync', 'pmxcfs']);

/** The engine cannot hear anybody: its address is gone, another program has its port, or it runs without one. */
export function endpointFault(facts: EndpointFacts): NodeFinding | null {
  const { confPath, engineRuns, lostAddresses, port, portOwner, restart } = facts;
  if (lostAddresses.length > 0) {
    const cause = `no active interface has ${lostAddresses.join(' or ')}, the address of this node in ${confPath}`;
    return fault('ring', 'address-lost', cause, 'see "ip address"');
  }
  if (portOwner === 'unknown' || (portOwner !== null && ENGINES.has(portOwner.program))) return null;
  const restarting = { title: 'Restart the cluster engine', command: restart };
  if (portOwner !== null) {
    const cause = `the program ${portOwner.program} (process ${portOwner.pid}) is using UDP port ${port}, which the cluster needs`;
    // The command may be run much later, when the process ID belongs to another program.
    const stop = `start-stop-daemon --stop --retry 30 --pid ${portOwner.pid} --name ${quote(portOwner.program)}`;
    return fault('ring', 'port-taken', cause, `stop it, then run "${restart}"`, {
      localFix: {
        text: `If ${portOwner.program} is a service, also give it another port or disable it, so that it does not take this one again.`,
        steps: [{ title: `Stop ${portOwner.program}`, command: stop }, restarting],
        confirmation: `The program ${portOwner.program} (process ${portOwner.pid}) may be stopped.`,
      },
    });
  }
  if (!engineRuns) return null;
  return fault(
    'ring',
    'port-closed',
    `the cluster engine is not listening on its UDP port ${port}`,
    `run "${restart}"`,
    { localFix: { text: 'The engine opens its port when it starts.', steps: [restarting] } },
  );
}

/** Compares the answers of the absent nodes with the files of this one. */
export function peerFault(facts: PeerFacts): NodeFinding | null {
  const { answers } = facts;
  for (const answer of answers) {
    const found = faultIn(answer, facts);
    if (found !== null) return found;
  }
  if (answers.some(({ kind }) => kind !== 'silent')) return null;
  const names = answers.map(({ name }) => name).join(', ');
  return fault('ring', 'no-answer', `no response from ${names}: either they are powered off or the network is down`);
}

function faultIn({ conf: theirs, kind, linksAreDown, name }: PeerAnswer, facts: PeerFacts): NodeFinding | null {
  const { conf, confPath, keyPath, port, restart } = facts;
  if (kind === 'other-key') {
    const step = `copy ${keyPath} from that node, then run "${restart}"`;
    return fault('ring', 'wrong-key', `the cluster key on this node differs from the one on ${name}`, step);
  }
  if (theirs === null) return null;
  const [difference] = plannedChanges(theirs, conf).filter(({ effect }) => effect !== 'none');
  if (difference !== undefined) {
    const cause = `${confPath} on this node differs from the one on ${name} (${withoutFullStop(difference.sentence)})`;
    return fault('ring', 'conf-differs', cause, `copy the file from that node, then run "${restart}"`);
  }
  if (!linksAreDown) return null;
  const cause = `this node can reach ${name}, but not on UDP port ${port}, which the cluster uses`;
  return fault('ring', 'port-blocked', cause, 'run "pvecm probe" to see where packets are lost');
}
