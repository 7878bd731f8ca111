/** The fifth check where pcs manages the cluster: pcsd responds on each node, and the nodes are authenticated to each other. Pure. */
import { listed } from '../../conf/named-node.ts';
import type { Facts } from '../cluster/facts.ts';
import { namesOf } from '../cluster/hosts.ts';
import { onNodes, reportFault } from '../faults/fault.ts';
import { pacemakerFault } from '../faults/pacemaker.ts';
import { engineAgeOf } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import type { PcsdStates } from '../observation/pacemaker-facts.ts';
import { answerFor, type Probe } from './check.ts';

/** pcsd may start this long after Corosync, in seconds. */
const START_S = 30;

function listAnswers({ hosts, nodes }: Facts) {
  return hosts.flatMap(({ isLive, name: asker, observation: { atMs, pcsd, software } }) => {
    // crmsh manages such a cluster, and pcs is only installed.
    const usesCrm = valueOf(software)?.toolSigns.some((sign) => sign.startsWith('crm-')) === true;
    if (!isLive || pcsd?.state !== 'known' || usesCrm) return [];
    const ageS = (atMs - pcsd.atMs) / 1000;
    return nodes.flatMap(({ host, name, state }) => {
      const said = pcsd.value[name];
      const upS = host?.isLive === true ? engineAgeOf(host.observation) : null;
      // Ignore "offline" if the node has started since pcs was asked: it may really have been down then.
      const isOutdated = said === 'offline' && upS !== null && upS < ageS + START_S;
      return said === undefined || state !== 'member' || isOutdated ? [] : { asker, name, said };
    });
  });
}

export const probePcsd: Probe = (facts) => {
  const answers = listAnswers(facts);
  const saying = (state: PcsdStates[string]) => answers.filter(({ said }) => said === state);
  const nodesOf = (some: typeof answers) => facts.nodes.filter((node) => some.some(({ name }) => name === node.name));
  const quote = (some: typeof answers, words: string) =>
    some.map(({ asker, name }) => ({ node: asker, text: `pcsd on ${name} ${words}.` }));
  const offline = saying('offline');
  const refused = saying('unauthenticated');
  const askers = listed([...new Set(refused.map(({ asker }) => asker))]);
  return [
    ...answerFor('management', 'yes', namesOf(nodesOf(saying('online')))),
    ...onNodes(nodesOf(offline), (names) => ({
      message: `pcs cannot reach pcsd on ${names}, so it cannot change the cluster.`,
      summary: `pcsd is unreachable on ${names}`,
      evidence: quote(offline, 'does not respond'),
      remedy: `Run "systemctl enable --now pcsd" on ${names}, and open TCP port 2224. If the address of a node has changed, run "pcs host auth NAME addr=ADDRESS".`,
    })).map((found) => reportFault(pacemakerFault('pcsd-unreachable'), found)),
    ...onNodes(nodesOf(refused), (names) => ({
      message: `pcs on ${askers} is not authenticated to ${names}, so it cannot change the cluster.`,
      summary: `pcs is not authenticated to ${names}`,
      evidence: quote(refused, 'answers 401 Unauthorized'),
      remedy: `Run "pcs host auth ${namesOf(nodesOf(refused)).join(' ')}" on ${askers}, with the password of hacluster.`,
    })).map((found) => reportFault(pacemakerFault('pcsd-unauthenticated'), found)),
  ];
};
