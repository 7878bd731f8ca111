/** The checks and the losses of "Separate a Node Without Reinstalling" in pvecm(1). Pure. */
import { readScript } from '../../../../agent/os/read-script.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { readSections } from '../../../../agent/core/guests/conf/sections.ts';
import { readStorages } from '../../../../agent/core/guests/conf/storage-conf.ts';
import type { Check, Confirmation } from '../../api.ts';
import { failIf, passOrFail } from './checks.ts';

export interface SeparationFacts {
  /** The name of the node's directory in /etc/pve/nodes. */
  readonly name: string;
  /** The nodes that stay in the cluster. */
  readonly others: readonly string[];
  /** From the copy of /etc/pve on the node. */
  readonly guests: readonly { readonly id: string; readonly node: string }[];
  /** From the cluster's /etc/pve. The copy on a node that is offline or removed may be older. */
  readonly clusterGuests: SeparationFacts['guests'];
  readonly storageCfg: string;
  readonly replicationCfg: string;
  readonly haResourcesCfg: string;
  /** The Ceph services that have their data on the node, such as `osd.3`. */
  readonly cephServices: readonly string[];
}

export const SEPARATION_QUESTIONS = readScript('separation-facts.sh', import.meta.url);

export function readSeparationAnswers(output: string): Omit<SeparationFacts, 'name' | 'others' | 'clusterGuests'> {
  const [files = '', storageCfg = '', replicationCfg = '', haResourcesCfg = '', ceph = ''] = output.split('\f');
  const guests = [...files.matchAll(/^\/etc\/pve\/nodes\/([^/]+)\/[^/]+\/(\d+)\.conf$/gm)];
  return {
    guests: guests.map(([, node = '', id = '']) => ({ id, node })),
    storageCfg,
    replicationCfg,
    haResourcesCfg,
    cephServices: ceph.split('\n').filter((line) => line !== ''),
  };
}

const listGuests = ({ guests, name }: SeparationFacts, isOwn: boolean): string[] =>
  guests
    .filter(({ node }) => (node === name) === isOwn)
    .map(({ id }) => id)
    .sort((a, b) => Number(a) - Number(b));

const listHaResources = ({ haResourcesCfg }: SeparationFacts): string[] =>
  readSections(haResourcesCfg).sections.map(({ id }) => id);

/** The node's own watchdog is no reason: the script stops its HA services first, and goes on only when the watchdog is closed. */
function whyNotWithHa(facts: SeparationFacts): string | null {
  const own = listGuests(facts, true).filter((id) => listHaResources(facts).includes(id));
  return own.length === 0
    ? null
    : `HA manages ${describeGuests(own)} on ${facts.name}, so the cluster would start a duplicate on another node. Migrate each guest, or remove it from HA.`;
}

const describeGuests = (ids: readonly string[]): string => `${ids.length === 1 ? 'guest' : 'guests'} ${listed(ids)}`;

export function checkSeparation(facts: SeparationFacts): Check[] {
  const { cephServices, clusterGuests, name, replicationCfg } = facts;
  const own = listGuests(facts, true);
  const moved = own.filter((id) => clusterGuests.some((guest) => guest.id === id && guest.node !== name));
  const jobs = readSections(replicationCfg)
    .sections.filter(({ id, options }) => options.get('target') === name || own.includes(id.split('-')[0] ?? ''))
    .map(({ id }) => id);
  return [
    passOrFail(
      'ha',
      'High availability',
      whyNotWithHa(facts),
      `HA manages no guest on ${name}. Its HA services are stopped first, which closes its watchdog.`,
    ),
    ...failIf(
      'moved-guests',
      'Guests',
      moved.length === 0
        ? null
        : `The cluster has moved ${describeGuests(moved)} to another node. ${name} has no record of this, and may start a second copy as soon as it is standalone. Bring ${name} back into the cluster first, or reinstall it.`,
    ),
    ...failIf(
      'ceph',
      'Ceph',
      cephServices.length === 0
        ? null
        : `${name} hosts the Ceph services ${listed(cephServices)}, which would remain in the Ceph cluster. Destroy them first, as pveceph(1) describes.`,
    ),
    ...failIf(
      'replication',
      'Replication',
      jobs.length === 0
        ? null
        : `These replication jobs copy from or to ${name}: ${listed(jobs)}. Remove them first, and wait until they are gone.`,
    ),
  ];
}

/** The node keeps its copy of storage.cfg. */
function listSharedStorages({ name, others, storageCfg }: SeparationFacts): string[] {
  return readStorages(storageCfg)
    .filter(({ isDisabled, isShared, nodes }) => {
      const has = (node: string): boolean => nodes.length === 0 || nodes.includes(node);
      return isShared && !isDisabled && has(name) && others.some(has);
    })
    .map(({ id }) => id);
}

export function confirmSharedStorages(facts: SeparationFacts): Confirmation[] {
  const storages = listSharedStorages(facts);
  const text = `Separate ${facts.name} although it shares ${listed(storages)} with the cluster. Storage locks do not work between the node and the cluster, and guests with the same VMID overwrite each other's disks and backups`;
  return storages.length === 0 ? [] : [{ id: `shared-storages-${storages.join('-')}`.slice(0, 1000), text }];
}

export function describeSeparationLosses(facts: SeparationFacts): string[] {
  const { name, others } = facts;
  const own = listGuests(facts, true);
  const foreign = listGuests(facts, false);
  const storages = listSharedStorages(facts);
  const removal =
    'Delete only those configuration files. Do not destroy the guests, because that would also delete their disks.';
  const when = (condition: boolean, sentence: string): string[] => (condition ? [sentence] : []);
  const files = `The Corosync configuration and key on ${name} are backed up and deleted.`;
  if (others.length === 0) return [`${name} is the last node, so the cluster will cease to exist.`, files];
  return [
    ...when(
      storages.length > 0,
      `${name} and the cluster can both still write to ${listed(storages)}. First make sure that each storage is used either by ${name} or by the cluster, not by both.`,
    ),
    ...when(
      own.length > 0,
      `${name} keeps ${describeGuests(own)}, which the cluster still lists in /etc/pve/nodes/${name}. ${removal}`,
    ),
    ...when(
      foreign.length > 0,
      `${name} keeps copies of the configuration files of the cluster's ${describeGuests(foreign)} in /etc/pve/nodes. Do not destroy these guests on ${name}, because that would delete the cluster's disks. Joining this cluster again deletes the copies.`,
    ),
    `Root SSH logins still work in both directions between ${name} and ${listed(others)}. Edit /etc/pve/priv/authorized_keys on both sides: on the separated node, remove the cluster's keys; on the cluster, remove that node's keys.`,
    `${name} keeps a copy of the cluster's users, API tokens, backup jobs, storage passwords and CA key.`,
    ...when(
      listHaResources(facts).length > 0,
      `The local HA configuration on ${name} is backed up and deleted, because ${name} would otherwise start the cluster's HA guests.`,
    ),
    files,
  ];
}
