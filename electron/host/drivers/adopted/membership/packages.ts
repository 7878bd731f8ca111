/** Finds the distribution packages that a procedure needs on a host, and installs them once the administrator has agreed. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import type { Check, Confirmation } from '../../../api.ts';
import type { TrialHost } from '../trial/trial-host.ts';
import { commandStep, type HostStep } from './procedure.ts';

export interface Requirement {
  /** The package counts as installed when this program is on the path. */
  readonly program: string;
  readonly package: string;
}

/** All three are empty when nothing is missing. */
export interface Installation {
  readonly checks: readonly Check[];
  readonly confirmations: readonly Confirmation[];
  readonly steps: readonly HostStep[];
}

/**
 * apt-get must not remove a package to resolve a conflict: on Proxmox VE that could be pve-manager. Its lists may be missing or old, and
 * their update fails for a repository without a subscription. unattended-upgrades, or the installation of a killed app, may hold the lock.
 */
const INSTALLERS = {
  'apt-get':
    'apt-get -qq update; DEBIAN_FRONTEND=noninteractive apt-get install -y --no-remove -o DPkg::Lock::Timeout=300',
  dnf: 'dnf install -y',
  zypper: 'zypper --non-interactive install',
} as const;

const INSTALL_MS = 600_000;

export async function planInstallation(host: TrialHost, requirements: readonly Requirement[]): Promise<Installation> {
  const programs = [...requirements.map(({ program }) => program), ...Object.keys(INSTALLERS)];
  const script = `for program in ${programs.map(quote).join(' ')}; do
  ! command -v "$program" >/dev/null 2>&1 || echo "$program"
done`;
  const found = (await host.shell(script, 20_000)).split('\n');
  const names = [...new Set(requirements.flatMap((needed) => (found.includes(needed.program) ? [] : needed.package)))];
  if (names.length === 0) return { checks: [], confirmations: [], steps: [] };
  const id = `install-${host.name}-${names.join('-')}`;
  const installer = Object.entries(INSTALLERS).find(([program]) => found.includes(program))?.[1];
  if (installer === undefined) {
    const detail = `Install ${listed(names)} on ${host.name} manually: apt-get, dnf and zypper were not found there.`;
    return { checks: [{ id, title: 'Required packages', state: 'fail', detail }], confirmations: [], steps: [] };
  }
  const title = `Install ${listed(names)}`;
  const command = `${installer} ${names.map(quote).join(' ')}`;
  return {
    checks: [],
    confirmations: [{ id, text: `${title} on ${host.name}` }],
    steps: [commandStep(host, { id, title, command, timeoutMs: INSTALL_MS })],
  };
}

/** Plans the same installation on several hosts, or different ones, as one. */
export const mergeInstallations = (installations: readonly Installation[]): Installation => ({
  checks: installations.flatMap(({ checks }) => checks),
  confirmations: installations.flatMap(({ confirmations }) => confirmations),
  steps: installations.flatMap(({ steps }) => steps),
});
