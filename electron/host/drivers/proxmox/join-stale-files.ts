/** Plans the deletion of the stale guest files and of the HA configuration on a host that is about to join. Never touches a disk. */
import { describeGuests } from '../../../../agent/core/changes/join/guest-import.ts';
import { readSections } from '../../../../agent/core/guests/conf/sections.ts';
import { quoteAll } from '../../../../agent/core/shell-word.ts';
import type { Check, Confirmation } from '../../api.ts';
import { STANDALONE_SHELL } from '../../node-scripts/scripts.ts';
import type { HostStep } from '../adopted/membership/procedure.ts';
import type { TrialHost } from '../adopted/trial/trial-host.ts';
import type { GuestFile, PveContents } from './pve-contents.ts';

type Host = Pick<TrialHost, 'name' | 'shell'>;

interface StaleFiles {
  readonly confirmations: readonly Confirmation[];
  readonly losses: readonly string[];
  /** They have no undo: with these files back, the host would start the cluster's guests. */
  readonly steps: readonly HostStep[];
}

const DELETE_MS = 120_000;
const RESTART_MS = 480_000;
const HA_FILES = ['ha/resources.cfg', 'ha/manager_status'];

const listHaResources = ({ texts }: Pick<PveContents, 'texts'>): string[] =>
  readSections(texts.get('ha/resources.cfg') ?? '').sections.map(({ id }) => id);

/** Also shown when the join is refused, because the danger does not wait for the join. */
export function checkStaleHa(name: string, host: Pick<PveContents, 'texts'>, cluster: PveContents): Check[] {
  if (!listHaResources(host).some((id) => listHaResources(cluster).includes(id))) return [];
  const detail = `The HA configuration on ${name} lists guests that the cluster's HA manages too. If it is a copy, ${name} starts these guests a second time within minutes. The join deletes it. If you do not join now, run on ${name}: mv /etc/pve/ha/resources.cfg /root/`;
  return [{ id: 'stale-ha', title: 'Stale HA configuration', state: 'warn', detail }];
}

/** An HA manager that is active during the join would lose its lock, and the watchdog would then reset the new node. */
const resetHaStep = (host: Host): HostStep => ({
  id: `reset-ha-${host.name}`,
  title: 'Delete the local HA configuration, and restart the HA services',
  where: host.name,
  command: `systemctl stop pve-ha-lrm; systemctl stop pve-ha-crm
(cd /etc/pve/ha && rm -f resources.cfg manager_status groups.cfg rules.cfg crm_commands)
systemctl start pve-ha-crm pve-ha-lrm`,
  run: () => host.shell(`${STANDALONE_SHELL}\nreset_ha 2>&1`, RESTART_MS),
});

const deleteCopiesStep = (host: Host, stale: readonly GuestFile[]): HostStep => ({
  id: `stale-guests-${host.name}`,
  title: 'Delete the stale guest configuration files, but no disks',
  where: host.name,
  command: `(cd /etc/pve && rm ${quoteAll(stale.map(({ path }) => path))})`,
  async run({ log }) {
    const input = stale.map(({ digest, path }) => `${digest}  ${path}\n`).join('');
    await host.shell(`${STANDALONE_SHELL}\ndelete_stale_guests 2>&1`, DELETE_MS, input);
    for (const { path } of stale) log(`Deleted /etc/pve/${path}`);
  },
});

export function planStaleFiles(
  host: Host,
  { paths }: Pick<PveContents, 'paths'>,
  stale: readonly GuestFile[],
): StaleFiles {
  const hasHa = HA_FILES.some((path) => paths.includes(path));
  const vmids = stale.map(({ vmid }) => vmid);
  const text = `Delete the stale configuration files of ${describeGuests(vmids)} on ${host.name}. They are backed up first. No disk is deleted, and the guests in the cluster are not affected`;
  return {
    confirmations:
      stale.length === 0 ? [] : [{ id: `stale-guests-${host.name}-${vmids.join('-')}`.slice(0, 1000), text }],
    losses: hasHa
      ? [`The HA configuration on ${host.name} is backed up and deleted. It is not restored if the join fails.`]
      : [],
    steps: [...(hasHa ? [resetHaStep(host)] : []), ...(stale.length === 0 ? [] : [deleteCopiesStep(host, stale)])],
  };
}
