/**
 * Plans the steps that let pcs on every node reach the pcsd of every other host. Pure.
 *
 * pcs 0.10.8 and later accept a token from root, so no password is needed (its capabilities "pcs.auth.server.token" and
 * "pcs.auth.client.token"). Older releases need the password of hacluster. Both reach pcs on standard input only.
 */
import { randomBytes } from 'node:crypto';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { quote, quoteAll } from '../../../../../agent/core/shell-word.ts';
import type { Check, PasswordRequest } from '../../../api.ts';
import { commandStep, type HostAction, type HostStep, type StepContext } from '../../adopted/membership/procedure.ts';
import { isAtLeast, statusOf, type PcsHost } from './facts.ts';
import { commandOnEach, PCS_MS, scriptOnEach, withAdvice } from './steps.ts';

const DEFAULT_PORT = 2224;

interface TrustRequest {
  /** The reachable nodes that stay. The first one runs the commands of the procedure. */
  readonly members: readonly [PcsHost, ...PcsHost[]];
  readonly joining?: readonly PcsHost[];
  /** Hosts that the members contact, but that need no tokens themselves, such as a leaving node. */
  readonly others?: readonly PcsHost[];
  /** The only member is the first node of a new cluster. */
  readonly isFounding?: boolean;
}

export interface Trust {
  readonly checks: readonly Check[];
  readonly passwords: readonly PasswordRequest[];
  readonly losses: readonly string[];
  /** These change neither Corosync nor Pacemaker, and end with a test of the connections. */
  readonly steps: readonly HostStep[];
  /** These run once the joining hosts have lost their old tokens. `pcs cluster node add` gives them only those of the nodes so far. */
  readonly stepsOnJoining: readonly HostStep[];
}

/** The steps for one host that pcs is to be authorized on. */
interface Authorization extends Pick<Trust, 'checks' | 'passwords'> {
  readonly prepare: readonly HostStep[];
  authorize(sources: readonly PcsHost[], id: string): HostAction;
}

export function planTrust({ isFounding = false, joining = [], members, others = [] }: TrustRequest): Trust {
  const all = [...members, ...joining, ...others];
  // A pcs that is yet to be installed is taken to be as new as that of the others.
  const usesTokens = all.every(({ facts }) => facts.version === null || isAtLeast(facts.version, '0.10.8'));
  const isUntrusted = (target: PcsHost): boolean =>
    members.some((member) => {
      const status = statusOf(member, target.name);
      // A host that joins again may have been reinstalled, or have another address.
      return status === 'offline' ? joining.includes(target) : status !== 'online';
    });
  const isNeededByJoining = (target: PcsHost): boolean =>
    usesTokens && !members.includes(target) && joining.some((host) => host !== target);
  const targets = all.filter((target) => isUntrusted(target) || isNeededByJoining(target));
  const planned = targets.map((target) => {
    const named = isResolved(target, isFounding ? all : members) ? { ...target, address: target.name } : target;
    return { target, ...(usesTokens ? byToken(named) : byPassword(named)) };
  });
  // With a password, pcs copies the token to the other nodes itself.
  const sources = usesTokens ? members : [members[0]];
  const withoutPassword = all.filter(
    (host) => usesTokens && lacksPassword(host) && (joining.includes(host) || isUntrusted(host)),
  );
  const stopped = all.filter(({ facts }) => !facts.pcsd.isActive);
  const steps = [
    ...stopped.map((host) =>
      startPcsd(host, isFounding || !members.includes(host), isFounding || joining.includes(host)),
    ),
    ...planned.flatMap(({ authorize, prepare, target }): HostStep[] => {
      const step = authorize(sources, `auth-${target.name}`);
      const isNew = joining.includes(target) && statusOf(members[0], target.name) === 'unknown';
      return [...prepare, isNew ? { ...step, undo: deauthorize(members[0], target) } : step];
    }),
  ];
  return {
    checks: [...planned.flatMap(({ checks }) => checks), ...checkReach(members[0], all, targets)],
    passwords: planned.flatMap(({ passwords }) => passwords),
    losses: withoutPassword.map(describeMissingPassword),
    steps: steps.length === 0 ? [] : [...steps, testConnections(members[0], all)],
    stepsOnJoining: planned.flatMap(({ authorize, target }) => {
      const hosts = members.includes(target) ? [] : joining.filter((host) => host !== target);
      return hosts.length === 0 ? [] : authorize(hosts, `auth-${target.name}-on-joining`);
    }),
  };
}

/** pcs stores the address that it was given. The name stays valid when a ring address changes, so it is preferred. */
const isResolved = (target: PcsHost, members: readonly PcsHost[]): boolean =>
  members.some((member) => member !== target) &&
  members.every(({ facts, name }) => {
    const address = facts.resolved.get(target.name) ?? '';
    return name === target.name ? address !== '' : target.facts.addresses.includes(address);
  });

const lacksPassword = ({ facts }: PcsHost): boolean => facts.account === 'missing' || facts.account === 'no-password';

const describeMissingPassword = ({ host }: PcsHost): string =>
  `No password is set for hacluster on ${host.name}. pcs works without one; the pcsd web UI and a manual "pcs host auth" need "passwd hacluster" there first.`;

function checkReach(source: PcsHost, all: readonly PcsHost[], targets: readonly PcsHost[]): Check[] {
  const blocked = all.filter(
    (host) => host.facts.pcsd.isActive && !targets.includes(host) && statusOf(source, host.name) === 'offline',
  );
  if (blocked.length === 0) return [];
  const detail = `pcsd is running on ${listed(blocked.map(({ name }) => name))}, but ${source.name} cannot reach it. ${describePorts(blocked)}`;
  return [{ id: 'pcsd', title: 'pcsd is reachable', state: 'fail', detail }];
}

const describePorts = (hosts: readonly PcsHost[]): string =>
  `Check that the firewall allows TCP port ${listed([...new Set(hosts.map(({ facts }) => String(facts.pcsd.port)))])}.`;

function startPcsd({ facts, host }: PcsHost, enables: boolean, isUndone: boolean): HostStep {
  const command = enables ? 'systemctl enable --now pcsd' : 'systemctl start pcsd';
  const id = `pcsd-${host.name}`;
  const script = `${command} && wait_for_pcsd`;
  const step = scriptOnEach([host], { id, title: 'Start pcsd', command, script, timeoutMs: PCS_MS });
  const stop = facts.pcsd.isEnabled ? 'systemctl stop pcsd' : 'systemctl disable --now pcsd';
  return isUndone
    ? { ...step, undo: commandStep(host, { id: `undo-${id}`, title: 'Stop pcsd', command: stop }) }
    : step;
}

function authCommand({ address, facts, name }: PcsHost): string {
  const { port } = facts.pcsd;
  const destination = port === DEFAULT_PORT ? address : `${address.includes(':') ? `[${address}]` : address}:${port}`;
  return `pcs host auth ${quoteAll(destination === name ? [name] : [name, `addr=${destination}`])}`;
}

const authorizeWith =
  (target: PcsHost, options: string, input: (context: StepContext) => string): Authorization['authorize'] =>
  (sources, id) =>
    commandOnEach(
      sources.map(({ host }) => host),
      { id, title: `Authenticate pcs to ${target.host.name}`, command: `${authCommand(target)} ${options}`, input },
    );

function byToken(target: PcsHost): Authorization {
  const { host } = target;
  const token = randomBytes(24).toString('hex');
  const input = (): string => token;
  const accept = { id: `token-${host.name}`, title: 'Register a new random token with pcsd', input };
  return {
    checks: [],
    passwords: [],
    prepare: [commandStep(host, { ...accept, command: 'pcs pcsd accept_token /dev/stdin' })],
    authorize: authorizeWith(target, '--token /dev/stdin', input),
  };
}

function byPassword(target: PcsHost): Authorization {
  const { facts, host } = target;
  const id = `hacluster-${host.name}`;
  const isNew = lacksPassword(target);
  const readPassword = ({ passwords }: StepContext): string => {
    const password = passwords[id] ?? '';
    // chpasswd would take a second line as the password of another user.
    if (/\p{Cc}/u.test(password)) throw new Error('The password contains a line break or another control character.');
    return password;
  };
  const setPassword = commandStep(host, {
    id: `password-${host.name}`,
    title: 'Set the password of hacluster',
    command: 'chpasswd',
    input: (context) => `hacluster:${readPassword(context)}\n`,
  });
  const undo = commandStep(host, {
    id: `undo-password-${host.name}`,
    title: 'Remove the password of hacluster',
    command: "usermod --password '!' hacluster",
  });
  const locked = `The account is locked on ${host.name}, and pcs before 0.10.8 needs its password. Unlock it there: passwd --unlock hacluster`;
  const reason = 'pcs before 0.10.8 needs the password for "pcs host auth". The app does not store it.';
  return {
    checks: facts.account === 'locked' ? [{ id, title: 'hacluster can log in', state: 'fail', detail: locked }] : [],
    passwords: [
      isNew
        ? {
            id,
            label: `New password for hacluster on ${host.name}`,
            hint: `The account has no password yet. ${reason}`,
          }
        : { id, label: `Password of hacluster on ${host.name}`, hint: reason },
    ],
    prepare: isNew ? [{ ...setPassword, undo }] : [],
    authorize: authorizeWith(target, '-u hacluster', (context) => `${readPassword(context)}\n`),
  };
}

/** pcs copies the change to the other nodes. It fails when one is offline, whose pcsd fetches the file later. */
function deauthorize({ host }: PcsHost, { name }: PcsHost): HostAction {
  const command = `pcs host deauth ${quote(name)}`;
  const script = `pcs_knows ${quote(name)} || exit 0\n${command} || ! pcs_knows ${quote(name)}`;
  return scriptOnEach([host], { id: `undo-auth-${name}`, title: `Remove the token for ${name}`, command, script });
}

const testConnections = ({ host }: PcsHost, all: readonly PcsHost[]): HostAction =>
  withAdvice(
    commandStep(host, {
      id: 'pcsd-status',
      title: 'Check that pcs reaches every pcsd',
      command: `pcs status pcsd ${quoteAll(all.map(({ name }) => name))} --request-timeout=20`,
    }),
    describePorts(all),
  );
