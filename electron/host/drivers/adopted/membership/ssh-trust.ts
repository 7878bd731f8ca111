/**
 * Plans the steps that let root of one host log in at another by key, as pvecm and crm need it. The app is root on both hosts,
 * so it needs no password, and it reads the host keys over its own authenticated connection.
 */
import { describeBan } from '../../../../../agent/os/ssh-ban.ts';
import { messageOf } from '../../../../../agent/core/result.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import type { Check } from '../../../api.ts';
import { PROBE_TCP_SHELL, SSH_TRUST_SHELL } from '../../../node-scripts/scripts.ts';
import { penalties, PENALTY_MS } from '../../../ssh/penalties.ts';
import type { TrialHost } from '../trial/trial-host.ts';
import type { HostAction, HostStep } from './procedure.ts';

export interface Login {
  readonly from: TrialHost;
  readonly to: TrialHost;
  /** The address or name of `to`, exactly as the tool passes it to ssh. */
  readonly address: string;
  /** An existing key of `from` that ssh tries by default. Without it, id_rsa is used or created. */
  readonly keyFile?: string | undefined;
}

interface SshTrust {
  /** Failed checks only. */
  readonly checks: readonly Check[];
  /** Only the missing parts, and then a test of each login. An undo removes only what its step has added. */
  readonly steps: readonly HostStep[];
  /** For temporary trust: these remove the keys that `steps` have authorized. A key that was authorized before stays. */
  readonly revocations: readonly HostStep[];
}

/** pvecm uses this key, and ssh tries it without being told to. */
const KEY_FILE = '/root/.ssh/id_rsa';
const AUTHORIZED_KEYS = '/root/.ssh/authorized_keys';
const KNOWN_HOSTS = '/root/.ssh/known_hosts';
const STEP_MS = 60_000;

const splitLines = (text: string): string[] => text.split('\n').filter((line) => line.trim() !== '');
const joinLines = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');

/** Every public key in base64 begins with the length of its type's name (RFC 4253, 6.6). */
const findKey = (line: string): string => /(?<=\s)AAAA[\w+/=]{20,}/.exec(line)?.[0] ?? '';

const runScript = (host: TrialHost, script: string, input: readonly string[] = []): Promise<string> =>
  host.shell(`${SSH_TRUST_SHELL}\n${script}`, STEP_MS, joinLines(input));

/** Null when root has no key yet. */
async function readPublicKey(host: TrialHost, keyFile = KEY_FILE): Promise<string | null> {
  const unusable = `${keyFile} has a passphrase or is damaged, so it cannot be used unattended. Move the file elsewhere, or remove its passphrase.`;
  const script = `[ -e ${quote(keyFile)} ] || exit 0\nread_public_key ${quote(keyFile)} || { echo ${quote(unusable)}; exit 1; }`;
  return (await runScript(host, script)) || null;
}

async function isAuthorized(host: TrialHost, publicKey: string): Promise<boolean> {
  const lines = splitLines(await runScript(host, 'list_authorized_keys'));
  return lines.map(findKey).includes(findKey(publicKey));
}

function createKeyStep(host: TrialHost): HostStep {
  const command = `ssh-keygen -q -t rsa -b 4096 -N '' -f ${KEY_FILE}`;
  const removal = `rm -f ${KEY_FILE} ${KEY_FILE}.pub`;
  const where = host.name;
  let isCreated = false;
  return {
    id: `ssh-key-${where}`,
    title: 'Create an SSH key for root',
    where,
    command,
    async run() {
      if ((await readPublicKey(host)) !== null) return;
      isCreated = true;
      await host.shell(`(umask 077 && mkdir -p /root/.ssh) && ${command} 2>&1 </dev/null`, 2 * STEP_MS);
    },
    undo: {
      id: `undo-ssh-key-${where}`,
      title: 'Remove the new SSH key',
      where,
      command: removal,
      run: async () => isCreated && host.shell(removal, STEP_MS),
    },
  };
}

function authorizeKeyStep({ from, keyFile = KEY_FILE, to }: Login): HostStep & { readonly undo: HostAction } {
  const id = `authorize-${from.name}-${to.name}`;
  let added: string[] = [];
  return {
    id,
    title: `Authorize the SSH key of root@${from.name}`,
    where: to.name,
    command: `cat >> ${AUTHORIZED_KEYS}  # ${keyFile}.pub of ${from.name}`,
    async run({ log }) {
      const publicKey = await readPublicKey(from, keyFile);
      if (publicKey === null) throw new Error(`${from.name} has no ${keyFile}.`);
      // The nodes of a Proxmox VE cluster share the file.
      if (await isAuthorized(to, publicKey)) return log('The key is already authorized.');
      added = [publicKey];
      await runScript(to, `append_lines ${AUTHORIZED_KEYS}`, added);
    },
    undo: {
      id: `undo-${id}`,
      title: `Remove the SSH key of root@${from.name} from ${AUTHORIZED_KEYS}`,
      where: to.name,
      command: null,
      async run() {
        if (added.length > 0) await runScript(to, `remove_lines ${AUTHORIZED_KEYS}`, added);
        added = [];
      },
    },
  };
}

/** Null when known_hosts of `from` has every host key of `to` under this address, and no other key. */
async function planHostKeys({ address, from, to }: Login, onlyIfStale = false): Promise<HostStep | null> {
  const lookUp = `name=$(known_hosts_name ${quote(address)})
[ -n "$name" ] || { echo 'ssh is not installed, or it rejects its configuration.'; exit 1; }
echo "$name"; find_known_host "$name"`;
  const [[name = address, ...known], hostKeys] = await Promise.all([
    runScript(from, lookUp).then(splitLines),
    runScript(to, 'list_host_keys').then(splitLines),
  ]);
  if (hostKeys.length === 0) throw new Error(`${to.name} has no public host key in /etc/ssh.`);
  const stale = known.filter((line) => !hostKeys.map(findKey).includes(findKey(line)));
  const missing = hostKeys.filter((key) => !known.map(findKey).includes(findKey(key))).map((key) => `${name} ${key}`);
  if (stale.length === 0 && (onlyIfStale || missing.length === 0)) return null;
  const replace = async (removed: readonly string[], added: readonly string[]): Promise<void> => {
    if (removed.length > 0) await runScript(from, `remove_lines ${KNOWN_HOSTS}`, removed);
    if (added.length > 0) await runScript(from, `append_lines ${KNOWN_HOSTS}`, added);
  };
  const id = `host-key-${from.name}-${address}`;
  const append = `cat >> ${KNOWN_HOSTS}  # /etc/ssh/ssh_host_*_key.pub of ${to.name}`;
  return {
    id,
    title: `${stale.length > 0 ? 'Replace the outdated' : 'Add the'} SSH host key of ${to.name} in known_hosts`,
    where: from.name,
    command: stale.length > 0 ? `ssh-keygen -R ${quote(name)}; ${append}` : append,
    async run({ log }) {
      for (const line of stale) log(`Removing: ${line}`);
      await replace(stale, missing);
    },
    undo: {
      id: `undo-${id}`,
      title: `Restore the entries for ${address} in known_hosts`,
      where: from.name,
      command: null,
      run: () => replace([...missing, ...stale], stale),
    },
  };
}

/** Resolves to the output of try_login in ssh-trust.sh. */
export async function tryLogin(from: TrialHost, address: string): Promise<string> {
  const route = `${from.name} to ${address}`;
  await penalties.wait(route);
  const result = await runScript(from, `try_login ${quote(`root@${address}`)}`);
  if (result !== 'ok' && result !== 'banned')
    penalties.add(route, /denied|authentication/i.test(result) ? PENALTY_MS.authfail : PENALTY_MS.noauth);
  return result;
}

function testLoginStep({ address, from, to }: Login): HostStep {
  return {
    id: `test-login-${from.name}-${address}`,
    title: `Test the SSH login to ${to.name}`,
    where: from.name,
    command: `ssh -o BatchMode=yes -o StrictHostKeyChecking=yes ${quote(`root@${address}`)} true`,
    async run() {
      const result = await tryLogin(from, address);
      if (result === 'ok') return;
      if (result === 'banned') throw new Error(describeBan(to.name, from.name));
      const advice = `Check that sshd on ${to.name} is reachable at that address, and allows root to log in by key.`;
      throw new Error(`root@${from.name} cannot log in to ${address} (${result}). ${advice}`);
    },
  };
}

async function planLogin(login: Login): Promise<SshTrust> {
  const { address, from, to } = login;
  try {
    const [publicKey, hostKeys] = await Promise.all([readPublicKey(from, login.keyFile), planHostKeys(login)]);
    const authorize = publicKey !== null && (await isAuthorized(to, publicKey)) ? null : authorizeKeyStep(login);
    const steps = [publicKey === null ? createKeyStep(from) : null, authorize, hostKeys, testLoginStep(login)];
    return {
      checks: [],
      steps: steps.filter((step) => step !== null),
      revocations: authorize === null ? [] : [{ ...authorize.undo, id: `revoke-${from.name}-${to.name}` }],
    };
  } catch (error) {
    const title = `root@${from.name} can log in to ${to.name}`;
    const check = { id: `ssh-${from.name}-${address}`, title, state: 'fail', detail: messageOf(error) } as const;
    return { checks: [check], steps: [], revocations: [] };
  }
}

const dropDuplicates = <Item extends { readonly id: string }>(items: readonly Item[]): Item[] =>
  items.filter((item, index) => items.findIndex(({ id }) => id === item.id) === index);

/** Changes nothing. Pass all logins of a procedure in one call, so that a step that they share appears once. */
export async function planSshTrust(logins: readonly Login[]): Promise<SshTrust> {
  // One after the other, because sshd allows only ten commands at a time on a connection (MaxSessions).
  const plans: SshTrust[] = [];
  for (const login of logins) plans.push(await planLogin(login));
  return {
    checks: dropDuplicates(plans.flatMap(({ checks }) => checks)),
    steps: dropDuplicates(plans.flatMap(({ steps }) => steps)),
    revocations: dropDuplicates(plans.flatMap(({ revocations }) => revocations)),
  };
}

/** For a reinstalled host: replaces its former host keys wherever `from` has them, and adds none elsewhere. */
export async function planHostKeyRenewal(logins: readonly Login[]): Promise<HostStep[]> {
  const steps = await Promise.all(logins.map((login) => planHostKeys(login, true)));
  return dropDuplicates(steps.filter((step) => step !== null));
}

/**
 * Resolves to the first of these addresses that belongs to `to`, and at which `from` reaches port 22, or null. The address that
 * the app uses may be an alias, or lie behind a jump host. The login test checks the host key later: ssh-keyscan would get `from` banned.
 */
export async function findSshAddress(
  from: TrialHost,
  to: TrialHost,
  addresses: readonly string[],
): Promise<string | null> {
  const own = splitLines(await runScript(to, 'list_own_addresses'));
  for (const address of new Set(addresses)) {
    const script = `${PROBE_TCP_SHELL}
address=$(limited 10 getent ahosts -- ${quote(address)} | awk '{ print $1; exit }')
case $address in '' | 127.* | ::1) exit 0 ;; esac
! grep -qxF -e "$address" || probe_tcp "$address" 22`;
    if ((await runScript(from, script, own)) === 'open') return address;
  }
  return null;
}
