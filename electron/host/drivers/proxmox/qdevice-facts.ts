/** Asks the nodes and the QDevice host what qdevice-rules.ts needs. Changes nothing. */
import { familyOf } from '../../../../agent/core/conf/address.ts';
import { describeBan } from '../../../../agent/os/ssh-ban.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { Check } from '../../api.ts';
import { QDEVICE_SHELL, STACK_SHELL } from '../../node-scripts/scripts.ts';
import { penalties, PENALTY_MS } from '../../ssh/penalties.ts';
import { mayLogIn, tryLogin } from '../adopted/membership/ssh-trust.ts';
import type { TrialHost } from '../adopted/trial/trial-host.ts';
import { withoutDomain } from './former-nodes.ts';
import { checkMemberLogins, QNETD_PORT, readQnetd, type ProbeResult, type Qnetd } from './qdevice-rules.ts';

export const NODE_CERTIFICATES = '/etc/corosync/qdevice/net/nssdb';

const ASK_MS = 60_000;

export const runQDeviceShell = (host: TrialHost, script: string): Promise<string> =>
  host.shell(`${STACK_SHELL}${QDEVICE_SHELL}\n${script}`, ASK_MS);

const askEach = (hosts: readonly TrialHost[], script: string): Promise<ProbeResult[]> =>
  Promise.all(hosts.map(async (host) => ({ node: host.name, result: await runQDeviceShell(host, script) })));

export const askQnetd = async (server: TrialHost): Promise<Qnetd> =>
  readQnetd(await runQDeviceShell(server, 'describe_qnetd'));

export const probeQnetdPort = (hosts: readonly TrialHost[], address: string): Promise<ProbeResult[]> =>
  askEach(hosts, `probe_tcp ${quote(address)} ${QNETD_PORT}`);

export async function tryMemberLogins(from: TrialHost, nodes: readonly TrialHost[]): Promise<Check> {
  const route = `${from.name} to the members`;
  await penalties.wait(route);
  const names = nodes.map(({ name }) => withoutDomain(name));
  const check = checkMemberLogins(from.name, names, await runQDeviceShell(from, 'try_member_logins'));
  if (check.state === 'fail') penalties.add(route, PENALTY_MS.authfail);
  return check;
}

/** Finds a node whose root can log in to this address with the key that pvecm uses. `server`: null unless the app has that host. */
export async function findTrustedNode(
  hosts: readonly TrialHost[],
  address: string,
  server: TrialHost | null,
): Promise<TrialHost | null> {
  for (const host of hosts) {
    if (!(await mayLogIn(host, address, server))) continue;
    const result = await tryLogin(host, address, '-i /root/.ssh/id_rsa');
    if (result === 'banned') throw new Error(describeBan(address, host.name));
    if (result === 'ok') return host;
  }
  return null;
}

export async function findHostsWithCertificates(hosts: readonly TrialHost[]): Promise<TrialHost[]> {
  const answers = await askEach(hosts, `[ ! -e ${NODE_CERTIFICATES} ] || echo yes`);
  return hosts.filter((_host, index) => answers[index]?.result === 'yes');
}

/** pvecm takes only an IP address. Null when the node cannot resolve the name. */
export async function resolveOn(host: TrialHost, name: string): Promise<string | null> {
  if (familyOf(name) !== null) return name;
  const output = await host.shell(`limited 10 getent ahosts -- ${quote(name)}; exit 0`, ASK_MS);
  const [address = ''] = output.split(/\s/);
  return familyOf(address) === null ? null : address;
}
