/** Decides what the test of a resource on another node says about its start there (read-host/observation/start-checks.ts). Pure. */
import { listed } from '../../conf/named-node.ts';
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import { valueOf } from '../observation/observation.ts';
import { listNeeds } from '../pacemaker/why-stopped.ts';
import type { Workload } from '../pacemaker/workloads.ts';
import type { Lack } from './lack.ts';

/** The resources that start before this one, directly or through others. */
export function listPrerequisites({ cib, workloads }: PacemakerCluster, workload: Workload): Workload[] {
  const scene = { constraints: cib?.constraints, workloads };
  const needed = new Set([workload]);
  for (const own of needed)
    for (const { kind, other } of listNeeds(scene, own, true)) if (kind !== 'apart') needed.add(other);
  return [...needed].slice(1);
}

/** These agents give their node no file, device or service. */
const PROVIDES_NOTHING =
  /^ocf:(heartbeat|pacemaker):(IPaddr2?|IPsrcaddr|Route|portblock|Dummy|Stateful|Delay|MailTo|pingd?)$/;

/** A test binds the addresses of its service, and a floating one is still on the active node. */
function namesFloatingAddress({ cib }: PacemakerCluster, said: string): boolean {
  const words = said.split(/[\s[\]]|:\d+\b(?![:\]])/);
  const choices = Object.values(cib?.options.floating ?? {}).flat();
  return choices.some(({ addresses }) => addresses.some((address) => words.includes(address)));
}

/** `node`: Pacemaker's name of the node that would take the workload over. */
export function judgeStart(cluster: PacemakerCluster, workload: Workload, node: string): Lack | 'passed' | 'untested' {
  const { cibId, id, nodes } = workload;
  const readChecks = (own: string) => valueOf(cluster.observationOf(own)?.startChecks);
  const checks = readChecks(node);
  const check = checks?.[cibId];
  if (check === undefined) return 'untested';
  const { command, isCustom, isHindered, said = '', state } = check;
  if (state === 'passed') return state;
  const name = cluster.nameOf(node);
  const unknown = (reason: string): Lack => ({ isKnown: false, reason, needsStart: true });
  if (state === 'late') return isCustom ? 'untested' : unknown(`The test of ${id} on ${name} has timed out.`);
  if ((isHindered && !isCustom) || namesFloatingAddress(cluster, said)) return 'untested';
  const failure = `The test of ${id} fails on ${name}${said === '' ? '.' : `: "${said}"`}`;
  // A packaged service that has a test of its own is a daemon, and no storage. The test sees only the file systems of clones.
  const isDaemon = (other: Workload): boolean => checks?.[other.cibId] !== undefined && !checks[other.cibId]?.isCustom;
  const mayProvide = (other: Workload): boolean =>
    !PROVIDES_NOTHING.test(other.agent ?? '') && !isDaemon(other) && !(other.isClone && other.nodes.includes(node));
  const providers = listPrerequisites(cluster, workload).flatMap((other) => (mayProvide(other) ? other.id : []));
  if (providers.length > 0) return unknown(`${failure} The cause may be that it ran without ${listed(providers)}.`);
  // The resource runs on its own node, so a test that fails there too may prove nothing.
  const [home = ''] = nodes;
  const atHome = readChecks(home)?.[cibId]?.state;
  if (atHome === 'failed')
    return isCustom
      ? 'untested'
      : unknown(`${failure} It also fails on ${cluster.nameOf(home)}, where ${id} is running.`);
  if (isCustom && (atHome !== 'passed' || isHindered)) return unknown(failure);
  const remedy = {
    text: `Fix the cause on ${name}, or ban ${id} from that node.`,
    command,
  };
  return { isKnown: true, reason: failure, remedy };
}
