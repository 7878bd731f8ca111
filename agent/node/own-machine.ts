/** The facts of this machine that a corosync.conf is held against (conf/machines/). */
import {
  linksOf,
  linksOnNewPorts,
  machineScript,
  model,
  namesToResolve,
  parse,
  readMachine,
  readStorageServers,
  STORAGE_SCRIPT,
  type Machine,
} from '../core/conf/index.ts';
import { networkAddresses } from '../os/network-addresses.ts';
import { runProgram } from '../os/run-program.ts';

export type OwnMachine = Pick<
  Machine,
  'hostname' | 'addresses' | 'resolved' | 'ports' | 'onlyInDns' | 'transient' | 'storageServers'
>;

const ASK_MS = 6_000;

const linksTo = (conf: string, address: string): boolean =>
  model(parse(conf)).nodelist.some(({ addresses }) => addresses.some((one) => one.address === address));

const listPriorities = (conf: string): string => {
  const { interfaces, linkMode } = model(parse(conf)).totem;
  return JSON.stringify([linksOf(conf), linkMode, interfaces.map(({ priority }) => priority)]);
};

/** Starts a program only when the change has names, new ports, new addresses or another active link. They are missing when the machine does not tell them in time. */
export async function ownMachine(hostname: string, change: { before: string; after: string }): Promise<OwnMachine> {
  const document = parse(change.after);
  const names = namesToResolve(document);
  const isNew = ({ address }: { readonly address: string }): boolean =>
    linksTo(change.after, address) && !linksTo(change.before, address);
  const addresses = networkAddresses();
  const hasQuestions =
    addresses.some(isNew) ||
    listPriorities(change.before) !== listPriorities(change.after) ||
    names.length + linksOnNewPorts(document, parse(change.before), 'corosync3').length > 0;
  const options = { timeoutMs: ASK_MS, inheritsEnv: true };
  const output = hasQuestions
    ? await runProgram('sh', ['-c', `${machineScript(names)}\n${STORAGE_SCRIPT}\nexit 0`], options).catch(() => '')
    : '';
  const storageServers = readStorageServers(output);
  return { hostname, addresses, ...readMachine(output), ...(storageServers.length > 0 && { storageServers }) };
}
