/** Describes a host as the node that it would be in an adopted cluster, with the checks that every kind of join needs. */
import { chooseAddresses, offer, type LinkAddress } from '../../../../agent/changes/join/new-node.ts';
import { model, parse } from '../../../../agent/conf/index.ts';
import type { Check } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { newcomerFacts } from '../../fleet/newcomer-facts.ts';
import { notConnected, type RemoteHost } from '../../fleet/remote-host.ts';
import { askHost } from '../../inspect/ask.ts';
import { isConfigured, type AdoptedFacts } from '../../inspect/facts.ts';
import { expectedAt, reachCheck } from './reach-members.ts';
import { surveyCluster, whyNotChanged, type Survey } from './survey.ts';
import { TrialHost } from './trial/trial-host.ts';
import type { Watch } from './wait.ts';

export interface NewNode {
  readonly survey: Survey;
  readonly name: string;
  readonly nodeId: number;
  readonly addresses: readonly LinkAddress[];
  readonly facts: AdoptedFacts | null;
  readonly host: TrialHost;
  readonly checks: readonly Check[];
}

export interface PreparedJoin extends Pick<NewNode, 'addresses' | 'checks' | 'nodeId'> {
  /** Only when no check has failed. Rejects with a sentence; the members and the newcomer are then as they were, or it says what is not. */
  run(watch: Watch): Promise<void>;
}

/** Changes nothing. `whyNotNow`: a further reason why the members cannot take a node, or null. */
export async function describeNewNode(
  fleet: Fleet,
  clusterId: string,
  link: RemoteHost,
  whyNotNow: (survey: Survey) => string | null = () => null,
): Promise<NewNode> {
  if (link.ssh === null) throw new Error(notConnected(link.entry.name));
  const survey = await surveyCluster(fleet, clusterId);
  const [newcomer, facts] = await Promise.all([newcomerFacts(link), askHost(link.ssh, null)]);
  const conf = model(parse(survey.present));
  const nodeId = Math.max(0, ...conf.nodelist.map((node) => node.nodeId ?? 0)) + 1;
  const offered = offer(link.entry.address, newcomer.addresses);
  const addresses = chooseAddresses(conf, { name: newcomer.name, addresses: [], offered }, new Map());
  const checks: Check[] = [
    membersCheck(survey, whyNotChanged(survey) ?? whyNotNow(survey)),
    corosyncCheck(survey, facts, newcomer.name),
    freeCheck(facts, newcomer.name),
    ...(addresses.ok
      ? []
      : [{ id: 'address', title: 'It has an address on every link', state: 'fail' as const, detail: addresses.error }]),
  ];
  const chosen = addresses.ok ? addresses.value : [{ link: 0, address: link.entry.address }];
  const host = new TrialHost(newcomer.name, nodeId, link.ssh);
  return { survey, name: newcomer.name, nodeId, addresses: chosen, facts, host, checks };
}

export const reachesMembers = async ({ survey, host }: NewNode): Promise<Check> =>
  reachCheck(survey.view.name, host, await expectedAt(survey, model(parse(survey.present)).nodelist));

function membersCheck(survey: Survey, why: string | null): Check {
  const check = { id: 'members', title: `${survey.view.name} can be changed` };
  return why === null
    ? { ...check, state: 'pass', detail: `${survey.nodes.length} nodes answer; the cluster is quorate.` }
    : { ...check, state: 'fail', detail: why };
}

function corosyncCheck({ nodes, manager }: Survey, facts: AdoptedFacts | null, name: string): Check {
  const check = { id: 'corosync', title: 'Corosync is installed there' };
  if (facts === null || (facts.versions.corosync === null && !facts.versions.packages.has('corosync'))) {
    const what = manager === 'pacemaker' ? 'corosync pacemaker' : 'corosync';
    return {
      ...check,
      state: 'fail',
      detail: `Install it on ${name} first: apt-get install ${what} (or dnf, zypper).`,
    };
  }
  const here = nodes[0]?.facts;
  const versions = `${facts.versions.corosync ?? 'unknown'} there, ${here?.versions.corosync ?? 'unknown'} in the cluster`;
  if (here !== undefined && here.major !== facts.major) {
    return { ...check, state: 'fail', detail: `These releases are incompatible: Corosync ${versions}.` };
  }
  return facts.versions.corosync !== null && facts.versions.corosync === here?.versions.corosync
    ? { ...check, state: 'pass', detail: `Corosync ${facts.versions.corosync}, as in the cluster.` }
    : { ...check, state: 'warn', detail: `Corosync ${versions}: bring both to the same version soon.` };
}

function freeCheck(facts: AdoptedFacts | null, name: string): Check {
  const check = { id: 'free', title: 'It belongs to no other cluster' };
  return facts !== null && isConfigured(facts)
    ? {
        ...check,
        state: 'fail',
        detail: `${name} has the corosync.conf of another cluster. Remove it from that cluster first.`,
      }
    : { ...check, state: 'pass', detail: 'It has no corosync.conf of a cluster.' };
}
