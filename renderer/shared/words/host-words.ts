/** The label and colour of a host's state. Pure. */
import type { HostView, SecretQuestion, SudoRefusal } from '../../../electron/host/api.ts';

/** The name of one host, or how many there are. */
export const namesOrCount = (hosts: readonly HostView[]): string =>
  hosts.length === 1 ? (hosts[0]?.host.name ?? '') : `${hosts.length} hosts`;

export type Tone = 'good' | 'warn' | 'bad' | 'quiet' | 'accent';

interface HostWords {
  readonly tone: Tone;
  /** Two or three words. */
  readonly label: string;
}

const NEEDED: Record<SecretQuestion['kind'], string> = {
  password: 'Password needed',
  passphrase: 'Passphrase needed',
  sudo: 'sudo password needed',
  code: 'Code needed',
};

const REFUSED: Record<SudoRefusal, string> = {
  'no-sudo': 'sudo not installed',
  'not-allowed': 'sudo not permitted',
  'needs-terminal': 'sudo requires a terminal',
  failed: 'sudo failed',
};

/** The most important fact about a host's state. */
export function hostWords({ connection, agent, report, adopted, clusterId, foreign, listedIn }: HostView): HostWords {
  switch (connection.kind) {
    case 'connecting':
      if (connection.hardwareKey !== undefined) return { tone: 'warn', label: 'Touch hardware key' };
      return { tone: 'quiet', label: 'Connecting' };
    case 'unreachable':
      return { tone: 'bad', label: 'Unreachable' };
    case 'unknown-key':
      return { tone: 'warn', label: 'Key not verified' };
    case 'changed-key':
      return { tone: 'bad', label: 'Host key changed' };
    case 'needs-credentials':
      return { tone: 'warn', label: NEEDED[connection.question.kind] };
    case 'login-refused':
      return { tone: 'bad', label: 'Login refused' };
    case 'sudo-refused':
      return { tone: 'bad', label: REFUSED[connection.why] };
    case 'connected':
      break;
  }
  switch (agent.kind) {
    case 'unknown':
      return { tone: 'quiet', label: 'Checking for the agent' };
    case 'absent':
      if (listedIn !== undefined && clusterId === null) return { tone: 'bad', label: 'Listed, but not a member' };
      if (adopted === null || clusterId === null) {
        if (foreign !== null) return { tone: 'quiet', label: `Managed by ${foreign.owner}` };
        // A host with Corosync may be meant for a cluster that never gets our agent.
        return { tone: 'quiet', label: adopted === null ? 'Agent not installed' : 'Standalone' };
      }
      return adopted.running
        ? { tone: 'good', label: 'Managed over SSH' }
        : { tone: 'bad', label: 'Corosync is stopped' };
    case 'installing':
      return { tone: 'accent', label: 'Installing the agent' };
    case 'failed':
      return { tone: 'bad', label: 'Agent failed' };
    case 'refused':
      return { tone: 'bad', label: 'Report rejected' };
    case 'running': {
      const failed = report?.services.some(({ state }) => state === 'failed') === true;
      return failed ? { tone: 'warn', label: 'Service failed' } : { tone: 'good', label: 'Connected' };
    }
  }
}

/** `root@10.0.0.5`, with the port where it is not 22. */
export function hostAddress({ host }: HostView): string {
  const user = host.user === '' ? '' : `${host.user}@`;
  const address = host.address.includes(':') ? `[${host.address}]` : host.address;
  return `${user}${address}${host.port === 22 ? '' : `:${host.port}`}`;
}
