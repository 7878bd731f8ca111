/** Describes a host as the node that it would be in an adopted cluster, with the checks that every kind of join needs. */
import { chooseAddresses, offer, type LinkAddress } from '../../../../agent/changes/join/new-node.ts';
import { model, parse } from '../../../../agent/conf/index.ts';
import { words } from '../../../words/index.ts';
import type { Check } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { newcomerFacts } from '../../fleet/newcomer-facts.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import { askHost } from '../../inspect/ask.ts';
import { isConfigured, type AdoptedFacts } from '../../inspect/facts.ts';
import { expectedAt, reachCheck } from './reach-members.ts';
import { surveyCluster, whyNotChanged, type Survey } from './survey.ts';
import { TrialHost } from './trial/trial-host.ts';
import type { Watch } from './watch.ts';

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
  if (link.ssh === null) throw new Error(words.notConnected(link.entry.name));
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
      : [{ id: 'address', title: words.addressOnEveryLink, state: 'fail' as const, detail: addresses.error }]),
  ];
  const chosen = addresses.ok ? addresses.value : [{ link: 0, address: link.entry.address }];
  const host = new TrialHost(newcomer.name, nodeId, link.ssh);
  return { survey, name: newcomer.name, nodeId, addresses: chosen, facts, host, checks };
}

export const reachesMembers = async ({ survey, host }: NewNode): Promise<Check> =>
  reachCheck(survey.view.name, host, await expectedAt(survey, model(parse(survey.present)).nodelist));

function membersCheck(survey: Survey, why: string | null): Check {
  const check = { id: 'members', title: words.canBeChanged(survey.view.name) };
  return why === null
    ? { ...check, state: 'pass', detail: words.nodesAnswer(survey.nodes.length) }
    : { ...check, state: 'fail', detail: why };
}

function corosyncCheck({ nodes, manager }: Survey, facts: AdoptedFacts | null, name: string): Check {
  const check = { id: 'corosync', title: words.corosyncInstalled };
  if (facts === null || (facts.versions.corosync === null && !facts.versions.packages.has('corosync'))) {
    const what = manager === 'pacemaker' ? 'corosync pacemaker' : 'corosync';
    return {
      ...check,
      state: 'fail',
      detail: words.installFirst(name, what),
    };
  }
  const here = nodes[0]?.facts;
  const versions = words.versionsThereAndHere(
    facts.versions.corosync ?? 'unknown',
    here?.versions.corosync ?? 'unknown',
  );
  if (here !== undefined && here.major !== facts.major) {
    return { ...check, state: 'fail', detail: words.releasesApart(versions) };
  }
  return facts.versions.corosync !== null && facts.versions.corosync === here?.versions.corosync
    ? { ...check, state: 'pass', detail: words.sameCorosync(facts.versions.corosync) }
    : { ...check, state: 'warn', detail: words.releasesNear(versions) };
}

function freeCheck(facts: AdoptedFacts | null, name: string): Check {
  const check = { id: 'free', title: words.inNoCluster };
  return facts !== null && isConfigured(facts)
    ? { ...check, state: 'fail', detail: words.hasClusterConf(name) }
    : { ...check, state: 'pass', detail: words.hasNoClusterConf };
}
