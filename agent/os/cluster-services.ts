/** Reads the state of the services that run on top of Corosync, from systemd or from the agent's supervisor. */
import type { NodeLayout } from './layout.ts';
import { hasPacemakerNote } from './pacemaker-note.ts';
import { runProgram } from './run-program.ts';
import { systemctl, type Services } from './services.ts';

export interface ClusterService {
  /** The name of its unit, without `.service`. */
  readonly name: string;
  readonly running: boolean;
  /** Null without systemd. */
  readonly enabled: boolean | null;
  readonly masked: boolean;
}

const UNITS = ['corosync', 'corosync-qdevice', 'pacemaker', 'sbd'];

export async function listClusterServices(layout: NodeLayout, services: Services): Promise<ClusterService[]> {
  if (services.supervision === 'systemd') {
    const units = UNITS.map((name) => `${name}.service`);
    return parseUnits(await systemctl('show', '--property=Id,LoadState,ActiveState,UnitFileState', ...units));
  }
  const states = await services.list();
  const runs = (service: string): boolean => states.some(({ name, state }) => name === service && state === 'running');
  // The supervisor does not list Pacemaker, and keeps it running for as long as the note exists.
  const running = {
    corosync: runs('engine'),
    'corosync-qdevice': runs('qdevice'),
    pacemaker: hasPacemakerNote(layout),
  };
  return Object.entries(running).map(([name, isUp]) => ({ name, running: isUp, enabled: null, masked: false }));
}

/** `systemctl show` separates its units by an empty line. */
export function parseUnits(shown: string): ClusterService[] {
  return shown.split('\n\n').flatMap((block) => {
    const read = (property: string): string => new RegExp(`^${property}=(.*)$`, 'm').exec(block)?.[1] ?? '';
    const name = read('Id').replace(/\.service$/, '');
    if (!UNITS.includes(name) || read('LoadState') === 'not-found') return [];
    return {
      name,
      running: ['active', 'reloading'].includes(read('ActiveState')),
      enabled: read('UnitFileState') === 'enabled',
      masked: read('LoadState') === 'masked' || read('UnitFileState').startsWith('masked'),
    };
  });
}

export const runsDlm = (): Promise<boolean> =>
  runProgram('pidof', ['dlm_controld'], { timeoutMs: 5_000 }).then(
    () => true,
    () => false,
  );
