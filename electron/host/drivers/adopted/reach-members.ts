/**
 * Checks the network between joining hosts and the members. It opens no connection to sshd, which would ban a host that does not
 * log in. Writes nothing anywhere.
 */
import { readScript } from '../../../../agent/os/read-script.ts';
import { model, parse, type ConfNode } from '../../../../agent/core/conf/index.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { LinkAddress } from '../../../../agent/rpc/api.ts';
import { withValues } from '../../../../agent/core/shell-word.ts';
import type { Check } from '../../api.ts';
import { notConnected, type RemoteHost } from '../../fleet/remote-host.ts';
import { listSshHosts } from '../../network/ssh-probe/changed-links.ts';
import { testLinksOverSsh } from '../../network/ssh-probe/short-test.ts';
import { PROBE_TCP_SHELL } from '../../node-scripts/scripts.ts';
import type { Survey } from './survey.ts';
import { TrialHost } from './trial/trial-host.ts';

export interface Expected {
  readonly address: string;
  /** The node that corosync.conf gives the address to. */
  readonly name: string;
  /** The MAC addresses of this node; empty where it could not be asked. */
  readonly macs: readonly string[];
}

/** `other`: a host with another MAC address responds. */
type Responder = 'expected' | 'other' | 'nobody';

const REACH_MEMBERS_SCRIPT = readScript('reach-members.sh', import.meta.url);

/** Prints "up ADDRESS" for each address that responds, and "mac ADDRESS MAC" for those on a local network. */
const formatReachScript = (addresses: readonly string[]): string =>
  withValues(`${PROBE_TCP_SHELL}\n${REACH_MEMBERS_SCRIPT}`, {}, addresses);

function findResponder(output: string, { address, macs }: Expected): Responder {
  const lines = output.split('\n').map((line) => line.split(' '));
  const find = (kind: string) => lines.filter((words) => words[0] === kind && words[1] === address);
  if (find('up').length === 0) return 'nobody';
  const seen = find('mac').map(([, , mac = '']) => mac);
  return seen.length > 0 && macs.length > 0 && !seen.some((mac) => macs.includes(mac)) ? 'other' : 'expected';
}

const readMacs = (host: TrialHost): Promise<string[]> =>
  host.shell('ip -o link show', 10_000).then(
    (output) => output.match(/(?<=link\/\w+ )[\da-f:]+/g) ?? [],
    () => [],
  );

async function listExpected({ nodes }: Pick<Survey, 'nodes'>, listed: readonly ConfNode[]): Promise<Expected[]> {
  const macs = new Map(await Promise.all(nodes.map(async (node) => [node.nodeId, await readMacs(node.host)] as const)));
  return listed.flatMap(({ nodeId, name, addresses }) =>
    addresses.map(({ address }) => {
      return { address, name: name ?? `node ${nodeId ?? 0}`, macs: macs.get(nodeId ?? 0) ?? [] };
    }),
  );
}

/** `hasPassedLinkTest`: the members themselves have received the host's packets, so another MAC address is that of a proxy. */
export function reachResult(
  cluster: string,
  output: string,
  expected: readonly Expected[],
  hasPassedLinkTest: boolean,
): Check {
  const check = { id: 'network', title: 'The host can reach the cluster members' };
  const faults = expected.flatMap((member) => {
    const { address, name } = member;
    const responder = findResponder(output, member);
    if (responder === 'nobody') return `No response from ${address}, the address of ${name}.`;
    return responder === 'other' && !hasPassedLinkTest
      ? `A different host may be responding at ${address}: its MAC address does not belong to ${name}. Check for an address conflict.`
      : [];
  });
  return faults.length === 0
    ? { ...check, state: 'pass', detail: `Every address of ${cluster} is reachable.` }
    : { ...check, state: 'warn', detail: faults.join(' ') };
}

export interface JoiningHost {
  readonly name: string;
  readonly link: RemoteHost;
  /** The IP address or the host name that it will have on each link. */
  readonly addresses: readonly LinkAddress[];
}

async function checkReach(survey: Survey, joining: readonly JoiningHost[], links: Promise<Check[]>): Promise<Check[]> {
  const expected = await listExpected(survey, model(parse(survey.present)).nodelist);
  const script = formatReachScript(expected.map(({ address }) => address));
  return Promise.all(
    joining.map(async ({ name, link: { ssh } }, index): Promise<Check> => {
      const id = index === 0 ? 'network' : `network-${index + 1}`;
      const title = `${joining.length === 1 ? 'It' : name} can reach the cluster members`;
      try {
        if (ssh === null) throw new Error(notConnected(name));
        const output = await new TrialHost(name, 0, ssh).shell(script, 60_000);
        const hasPassed = (await links).every(({ state }) => state === 'pass');
        return { ...reachResult(survey.view.name, output, expected, hasPassed), id, title };
      } catch (error) {
        return { id, title, state: 'warn', detail: `This could not be tested: ${messageOf(error)}` };
      }
    }),
  );
}

/** Tests each link from and to the joining hosts, in about two seconds. Never rejects. */
export async function checkJoinNetwork(
  survey: Survey,
  joining: readonly JoiningHost[],
  signal?: AbortSignal,
): Promise<Check[]> {
  const members = listSshHosts(survey.present, survey.nodes);
  const firstId = Math.max(0, ...members.map(({ id }) => id)) + 1;
  const hosts = joining.map(({ name, link, addresses }, at) => ({ id: firstId + at, name, ssh: link.ssh, addresses }));
  const links = testLinksOverSsh({
    hosts: [...members, ...hosts],
    conf: survey.present,
    running: survey.running,
    isTested: ({ from, to }) => from >= firstId || to >= firstId,
    signal,
  }).then(({ checks }) => checks);
  return [...(await checkReach(survey, joining, links)), ...(await links)];
}
