/** The releases that Ringmaster is tested with, and the note for a node that has a newer one. */
import type { HostFacts } from '../cluster/facts.ts';
import {
  corosyncVersionOf,
  packageOf,
  proxmoxVersionOf,
  usesBundledEngine,
  usesPacemaker,
} from '../observation/host-state.ts';
import type { Observation } from '../observation/observation.ts';
import type { Fault } from './fault.ts';
import { withEvidence } from './on-demand.ts';

interface Software {
  readonly name: string;
  /** Each is MAJOR.MINOR, the newest last. */
  readonly tested: readonly string[];
  /** The text of the manual's column for the other supported releases. */
  readonly untested: string;
  /** Null on a host whose cluster does not use this software. */
  readonly readVersion: (host: Observation) => string | null;
}

const withPacemaker =
  (name: string): Software['readVersion'] =>
  (host) =>
    usesPacemaker(host) ? packageOf(host, name) : null;

/** The table *Supported versions* of the manual is generated from this list. */
export const SUPPORTED_SOFTWARE: readonly Software[] = [
  {
    name: 'Proxmox VE',
    tested: ['9.2', '9.3'],
    untested: '9.0 and 9.1; 8, of which only the HA manager is tested',
    readVersion: proxmoxVersionOf,
  },
  {
    name: 'Corosync',
    tested: ['3.1', '3.2'],
    untested: '3.0; 1 and 2 read-only',
    readVersion: (host) => (usesBundledEngine(host) ? null : corosyncVersionOf(host)),
  },
  { name: 'Pacemaker', tested: ['2.1', '3.0'], untested: '2.0', readVersion: withPacemaker('pacemaker') },
  { name: 'pcs', tested: ['0.11', '0.12'], untested: '0.10', readVersion: withPacemaker('pcs') },
  { name: 'crmsh', tested: ['5.0', '5.1'], untested: '4', readVersion: withPacemaker('crmsh') },
];

/** Only major and minor numbers are compared, because distributions ship patch releases all the time. */
function describeNewer({ observation }: HostFacts): string {
  return SUPPORTED_SOFTWARE.flatMap(({ name, readVersion, tested }) => {
    const release = /^(?:\d+:)?(\d+\.\d+)/.exec(readVersion(observation) ?? '')?.[1];
    const newest = tested.at(-1) ?? '';
    return release !== undefined && release.localeCompare(newest, 'en', { numeric: true }) > 0
      ? `${name} ${release} is installed. The newest tested release is ${newest}.`
      : [];
  }).join(' ');
}

const ADVICE =
  'The cluster needs no change. Look for an update of Ringmaster, and read each plan before you confirm it: new options and states may be shown as unknown.';

export const NEWER_VERSION: Fault = {
  id: 'newer-version',
  check: 'reboot',
  needs: ['software'],
  severity: 'info',
  impact: 'advice',
  explanation:
    'A node has a newer release of Proxmox VE, Corosync, Pacemaker, pcs or crmsh than this version of Ringmaster is tested with.',
  fixSummary: ADVICE,
  find: (hosts) =>
    withEvidence(hosts, describeNewer, (names) => ({
      message: `The cluster software on ${names} is newer than this version of Ringmaster is tested with.`,
      remedy: ADVICE,
    })),
};
