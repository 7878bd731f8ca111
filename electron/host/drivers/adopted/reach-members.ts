/**
 * Checks the network between joining hosts and the members. A ping does not tell which host answers at an address, so the SSH host keys
 * are compared too. Writes nothing anywhere.
 */
import { model, parse, type ConfNode } from '../../../../agent/conf/index.ts';
import { messageOf } from '../../../../agent/result.ts';
import type { LinkAddress } from '../../../../agent/rpc/api.ts';
import { quote } from '../../../../agent/shell-word.ts';
import type { Check } from '../../api.ts';
import { notConnected, type RemoteHost } from '../../fleet/remote-host.ts';
import { listSshHosts } from '../../network/ssh-probe/changed-links.ts';
import { checkLinksOverSsh } from '../../network/ssh-probe/short-test.ts';
import type { Survey } from './survey.ts';
import { TrialHost } from './trial/trial-host.ts';

export interface Expected {
  readonly address: string;
  /** The node that corosync.conf gives the address to. */
  readonly name: string;
  /** The host keys that this node offers; empty where it could not be asked. */
  readonly keys: readonly string[];
}

/** `refused`: a machine is there, and it refuses SSH. `other`: it has the host keys of another machine. */
type Answering = 'expected' | 'refused' | 'other' | 'nobody';

/** These options keep ssh(1) from adding a key or making a folder. */
const KNOCK =
  'ssh -F /dev/null -o BatchMode=yes -o ConnectTimeout=3 -o StrictHostKeyChecking=yes -o UserKnownHostsFile=/dev/null -o GlobalKnownHostsFile=/dev/null';

const KEYS = 'ssh-keyscan -T 3';

function knockScript(addresses: readonly string[]): string {
  const targets = addresses.map(quote).join(' ');
  return `for one in ${targets}; do (
  ! ping -c 1 -W 2 "$one" >/dev/null 2>&1 || echo "ping $one"
  said=$(limited 5 ${KNOCK} root@"$one" true 2>&1 </dev/null | tail -n 1)
  echo "ssh $one $said"
) & done
wait
limited 8 ${KEYS} ${targets} 2>/dev/null | sed 's/^/key /'
exit 0`;
}

/** Reads the output of knockScript. */
function whoAnswers(output: string, { address, keys }: Expected): Answering {
  const lines = output.split('\n');
  const after = (start: string): string[] =>
    lines.flatMap((line) =>
      line.startsWith(`${start} ${address} `) ? [line.slice(start.length + address.length + 2)] : [],
    );
  const seen = after('key').map(keyOf);
  if (seen.length > 0 && keys.length > 0 && !seen.some((key) => keys.includes(key))) return 'other';
  const said = after('ssh').join(' ');
  if (seen.length > 0 || lines.includes(`ping ${address}`) || /host key|denied/i.test(said)) return 'expected';
  return /refused/i.test(said) ? 'refused' : 'nobody';
}

/** `ssh-ed25519 AAAA...`, without a comment. */
const keyOf = (line: string): string => line.split(' ').slice(0, 2).join(' ');

async function keysOf(host: TrialHost): Promise<string[]> {
  const said = await host.shell(`limited 5 ${KEYS} 127.0.0.1 2>/dev/null; exit 0`, 10_000).catch(() => '');
  return said.split('\n').flatMap((line) => {
    const [, ...key] = line.split(' ');
    return key.length < 2 ? [] : [keyOf(key.join(' '))];
  });
}

/** Adds the host keys of each node that can be asked to its addresses. */
async function expectedAt({ nodes }: Pick<Survey, 'nodes'>, listed: readonly ConfNode[]): Promise<Expected[]> {
  const keys = new Map(await Promise.all(nodes.map(async (node) => [node.nodeId, await keysOf(node.host)] as const)));
  return listed.flatMap(({ nodeId, name, addresses }) =>
    addresses.map(({ address }) => {
      return { address, name: name ?? `node ${nodeId ?? 0}`, keys: keys.get(nodeId ?? 0) ?? [] };
    }),
  );
}

async function reachCheck(cluster: string, host: TrialHost, expected: readonly Expected[]): Promise<Check> {
  const addresses = expected.map(({ address }) => address);
  return reachResult(cluster, await host.shell(knockScript(addresses), 60_000), expected);
}

const nobodyAt = (address: string, name = ''): string =>
  `No response from ${address}${name === '' ? '' : `, the address of ${name}`}.`;

const otherHostAt = (address: string, name: string): string =>
  `A different host is responding at ${address}: it does not have the SSH host key of ${name}. Correct the address, or resolve the address conflict.`;

const refusesSsh = (address: string, name = ''): string =>
  `A host responds at ${address}${name === '' ? '' : `, the address of ${name},`} but refuses SSH.`;

export function reachResult(cluster: string, output: string, expected: readonly Expected[]): Check {
  const check = { id: 'network', title: 'The host can reach the cluster members' };
  const sentences = { expected: null, refused: refusesSsh, other: otherHostAt, nobody: nobodyAt };
  const found = expected.map((one) => ({ ...one, answering: whoAnswers(output, one) }));
  const faults = found.flatMap(({ address, answering, name }) => sentences[answering]?.(address, name) ?? []);
  if (faults.length === 0) return { ...check, state: 'pass', detail: `Every address of ${cluster} is reachable.` };
  const isWrong = found.some(({ answering }) => answering === 'other');
  return { ...check, state: isWrong ? 'fail' : 'warn', detail: faults.join(' ') };
}

export interface JoiningHost {
  readonly name: string;
  readonly link: RemoteHost;
  /** The IP address or the host name that it will have on each link. */
  readonly addresses: readonly LinkAddress[];
}

async function checkHostKeys(survey: Survey, joining: readonly JoiningHost[]): Promise<Check[]> {
  const expected = await expectedAt(survey, model(parse(survey.present)).nodelist);
  return Promise.all(
    joining.map(async ({ name, link: { ssh } }, index): Promise<Check> => {
      const id = index === 0 ? 'network' : `network-${index + 1}`;
      const title = `${joining.length === 1 ? 'It' : name} can reach the cluster members`;
      try {
        if (ssh === null) throw new Error(notConnected(name));
        return { ...(await reachCheck(survey.view.name, new TrialHost(name, 0, ssh), expected)), id, title };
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
  const checks = await Promise.all([
    checkHostKeys(survey, joining),
    checkLinksOverSsh({
      hosts: [...members, ...hosts],
      conf: survey.present,
      running: survey.running,
      isTested: ({ from, to }) => from >= firstId || to >= firstId,
      signal,
    }),
  ]);
  return checks.flat();
}
