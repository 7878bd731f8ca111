/** The fifth check where pcs manages the cluster: pcsd responds on each node, and the nodes are authenticated to each other. Pure. */
import { listed } from '../../conf/named-node.ts';
import type { Facts } from '../cluster/facts.ts';
import { namesOf } from '../cluster/hosts.ts';
import { listLiveNodes } from '../cluster/live-nodes.ts';
import { onNodes, reportFault } from '../faults/fault.ts';
import { pacemakerFault } from '../faults/pacemaker.ts';
import { quoteAll } from '../../shell-word.ts';
import type { FixStep, Remedy } from '../finding.ts';
import { engineAgeOf } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import type { PcsdState } from '../observation/pacemaker-settings.ts';
import { answerFor, type Probe } from './answers.ts';

/** pcsd may start this many seconds after Corosync. */
const START_S = 30;
/** The nodes answer the same round of questions within this time. */
const SAME_ROUND_MS = 10_000;

function listAnswers({ nodes }: Facts) {
  return listLiveNodes({ nodes }).flatMap(({ name: asker, observation: { atMs, pcsd, software } }) => {
    // If crmsh has left its traces, it manages the cluster, and pcs is merely installed.
    const usesCrm = valueOf(software)?.toolSigns.some((sign) => sign.startsWith('crm-')) === true;
    if (pcsd?.state !== 'known' || usesCrm) return [];
    const ageS = (atMs - pcsd.atMs) / 1000;
    return nodes.flatMap(({ host, name, state }) => {
      const { respondsAt, state: said } = pcsd.value[name] ?? {};
      const upS = host?.isLive === true ? engineAgeOf(host.observation) : null;
      // Ignore "offline" if the node has started since pcs was asked: it may really have been down then.
      // The app reads a node that has just booted only some seconds after it has joined.
      const isOutdated = said === 'offline' && (host?.isLive === false || (upS !== null && upS < ageS + START_S));
      const times = { readMs: pcsd.atMs, sinceMs: pcsd.sinceMs };
      return said === undefined || state !== 'member' || isOutdated ? [] : { asker, name, said, respondsAt, ...times };
    });
  });
}

type Answer = ReturnType<typeof listAnswers>[number];

/** pcs asks for a password, so Repair cannot run these steps. */
function authenticate(answers: readonly Answer[], reason: string): Remedy {
  const steps = [...Map.groupBy(answers, ({ asker }) => asker)].map(([node, some]): FixStep => {
    const words = some.flatMap(({ name, respondsAt }) =>
      respondsAt === undefined || respondsAt === `${name}:2224` ? name : [name, `addr=${respondsAt}`],
    );
    const title = `Authenticate pcs to ${listed(some.map(({ name }) => name))}`;
    return { node, title, command: `pcs host auth ${quoteAll(words)} -u hacluster` };
  });
  const text = `${reason} pcs asks for the password of hacluster, which "passwd hacluster" sets on each node.`;
  return { text, steps, isManual: true };
}

/** Only an answer from after the fault shows that pcsd is still running. A node that sees no fault is asked rarely, so its answer may be older. */
function findCause({ name, respondsAt, sinceMs }: Answer, all: readonly Answer[]): 'blocked' | 'moved' | 'stopped' {
  if (respondsAt !== undefined) return 'moved';
  const responds = (other: Answer): boolean => other.said !== 'offline' || other.respondsAt !== undefined;
  const recent = all.filter((other) => other.name === name && other.readMs >= sinceMs - SAME_ROUND_MS);
  return recent.some(responds) ? 'blocked' : 'stopped';
}

function reach(cause: ReturnType<typeof findCause>, offline: readonly Answer[]): Remedy {
  if (cause === 'moved') return authenticate(offline, 'pcs has stored an address at which pcsd no longer responds.');
  const open = 'The firewall must allow TCP port 2224 between the nodes.';
  if (cause === 'blocked') return { text: `pcsd is running, but not all nodes can reach it. ${open}` };
  const stopped = [...new Set(offline.map(({ name }) => name))];
  return {
    text: `pcsd must run on each node. ${open}`,
    // A restart also ends a pcsd that hangs.
    steps: stopped.map((node) => ({
      node,
      title: 'Start pcsd, now and at boot',
      command: 'systemctl unmask pcsd && systemctl enable pcsd && systemctl restart pcsd',
    })),
  };
}

/** Each node has its own tokens, so each may be refused by a different set of nodes. */
function describeRefusals(refused: readonly Answer[]): string {
  const targetsOf = (node: string): string =>
    listed(refused.flatMap(({ asker, name }) => (asker === node ? name : [])));
  const groups = Map.groupBy(new Set(refused.map(({ asker }) => asker)), targetsOf);
  return [...groups]
    .map(([targets, askers]) => `pcs on ${listed(askers)} is not authenticated to ${targets}`)
    .join(', and ');
}

export const probePcsd: Probe = (facts) => {
  const answers = listAnswers(facts);
  const saying = (state: PcsdState['state']) => answers.filter(({ said }) => said === state);
  const nodesOf = (some: typeof answers) => facts.nodes.filter((node) => some.some(({ name }) => name === node.name));
  const quote = (some: typeof answers, words: string) =>
    some.map(({ asker, name }) => ({ node: asker, text: `pcsd on ${name} ${words}.` }));
  const offline = saying('offline');
  const causeOf = (target: string) => {
    const causes = offline.flatMap((answer) => (answer.name === target ? findCause(answer, answers) : []));
    return (['moved', 'stopped'] as const).find((cause) => causes.includes(cause)) ?? 'blocked';
  };
  const refused = saying('unauthenticated');
  return [
    ...answerFor('management', 'yes', namesOf(nodesOf(saying('online')))),
    ...[...Map.groupBy(offline, ({ name }) => causeOf(name))]
      .flatMap(([cause, some]) =>
        onNodes(nodesOf(some), (names) => ({
          message: `pcs cannot reach pcsd on ${names}, so it cannot change the cluster.`,
          summary: `pcsd is unreachable on ${names}`,
          evidence: quote(some, 'does not respond'),
          remedy: reach(cause, some),
        })),
      )
      .map((found) => reportFault(pacemakerFault('pcsd-unreachable'), found)),
    ...onNodes(nodesOf(refused), (names) => ({
      message: `${describeRefusals(refused)}, so it cannot change the cluster.`,
      summary: `pcs is not authenticated to ${names}`,
      evidence: quote(refused, 'answers 401 Unauthorized'),
      remedy: authenticate(refused, 'Authenticate pcs again.'),
    })).map((found) => reportFault(pacemakerFault('pcsd-unauthenticated'), found)),
  ];
};
