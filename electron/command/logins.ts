/** Answers a login that waits for the user, and says why a host cannot be read. */
import { createInterface } from 'node:readline/promises';
import { visibleText } from '../../agent/core/visible-text.ts';
import { askPassword } from '../../agent/os/ask-password.ts';
import type { BackendApi, ConnectionState, HostView, SecretQuestion } from '../host/api.ts';

export const hasTerminal = (): boolean => process.stdin.isTTY && process.stderr.isTTY;

/** The host has been read, or cannot be. An agent that has failed leaves the reading to the shell. */
export const hasSettled = ({ agent, clusterId, connection }: HostView): boolean =>
  connection.kind === 'connected'
    ? agent.kind !== 'unknown' && (agent.kind !== 'failed' || clusterId !== null)
    : connection.kind !== 'connecting';

const ADVICE: Partial<Record<ConnectionState['kind'], string>> = {
  'unknown-key':
    'Add that option only after you have compared the fingerprint with the output of "ssh-keygen -lf" for the key in /etc/ssh on the host.',
  'changed-key': 'A host with another key may have been reinstalled, or someone may be intercepting the connection.',
  'needs-credentials':
    'Without a terminal, the login needs a key that is unlocked or in the SSH agent, and sudo without a password.',
};

/** The advice that follows the reasons of `whyNotRead()`, once for all these hosts. */
export const adviseOnLogins = (hosts: readonly HostView[]): string[] => [
  ...new Set(hosts.flatMap(({ connection }) => ADVICE[connection.kind] ?? [])),
];

function nameSecret(question: SecretQuestion): string {
  if (question.kind === 'code') return `${question.prompt.trim().replace(/:$/, '')} (${question.target})`;
  const names = { password: 'Password of', passphrase: 'Passphrase of', sudo: 'Password for sudo of' };
  return `${names[question.kind]} ${question.target}`;
}

/** Null for a host that has been read. */
export function whyNotRead(view: HostView): string | null {
  const { agent, connection, host } = view;
  switch (connection.kind) {
    case 'connecting':
      return `${host.name} has not answered in time.`;
    case 'connected':
      if (hasSettled(view)) return agent.kind === 'refused' ? `${host.name}: ${agent.reason}` : null;
      return `${host.name} has accepted the login, but has not reported its state in time.`;
    case 'unknown-key':
      return `The host key of ${connection.server} is unknown (${connection.keyType}), and needs the option --host-key ${connection.fingerprint} to be trusted.`;
    case 'changed-key':
      return `The host key of ${connection.server} differs from ${connection.knownHostsLine}.`;
    case 'needs-credentials':
      return `${host.name}: ${connection.reason}`;
    default:
      return connection.reason;
  }
}

async function agreed(question: string): Promise<boolean> {
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await lines.question(visibleText(`${question} [yes/no] `)).catch(() => '');
  lines.close();
  return answer.trim() === 'yes';
}

/** Resolves to true when the login goes on. `fingerprints`: the keys that the command line trusts. */
export async function answerLogin(
  api: BackendApi,
  { connection, id }: HostView,
  fingerprints: readonly string[],
  mayAsk: boolean,
): Promise<boolean> {
  if (connection.kind === 'unknown-key') {
    const { fingerprint, keyType, server } = connection;
    const question = `The host key of ${server} is unknown: ${keyType} ${fingerprint}\nTrust and save it?`;
    if (!fingerprints.includes(fingerprint) && !(mayAsk && (await agreed(question)))) return false;
    await api.approveKey(id, fingerprint);
    return true;
  }
  if (connection.kind !== 'needs-credentials' || !mayAsk) return false;
  const secret = await askPassword(visibleText(`${nameSecret(connection.question)}: `));
  if (secret === null || secret === '') return false;
  await api.giveSecret(id, connection.question, secret, false);
  return true;
}
