/**
 * Creates the files of the pcs cluster "web": corosync.conf, the CIB, the keys and the pcsd tokens. The pcs commands take most of a
 * minute, so they run once on a machine. Later tests get a copy of the files, with the addresses of their own lab.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { copyFile, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { HostLab } from './lab/host-lab.ts';
import type { Host } from './lab/host.ts';

export const PASSWORD = 'only-for-tests';
export const FIRST_CIB = '/root/first-cib.xml';
export const FIRST_KEYS = '/root/first-keys.tar';
const NETWORK_MARK = '@NETWORK@';

const SAVE_KEYS = `cd / && tar -cf ${FIRST_KEYS} etc/corosync/authkey etc/pacemaker/authkey var/lib/pcsd/known-hosts var/lib/pcsd/pcs_users.conf`;

const listNames = (nodes: readonly Host[]): string => nodes.map(({ name }) => name).join(' ');

/** Of two nodes that lose each other, hp1 survives: its fencing waits this long. */
const PAIR_DELAY_S = 15;

/**
 * The CIB is written before the first start, so that the first DC is elected after 2 s instead of 20 s. Pacemaker sees the load of this
 * machine, and would run one action at a time without a high load-threshold.
 */
const setUp = (nodes: readonly Host[]): string => `set -e
pcs host auth ${listNames(nodes)} -u hacluster -p ${PASSWORD}
pcs cluster setup web ${nodes.map(({ name, address }) => `${name} addr=${address}`).join(' ')}
cibadmin --empty > ${FIRST_CIB}
pcs -f ${FIRST_CIB} property set dc-deadtime=2s
CIB_file=${FIRST_CIB} crm_attribute --name load-threshold --update 10000%
pcs -f ${FIRST_CIB} stonith create power fence_lab pcmk_host_list='${listNames(nodes)}' ${nodes.length === 2 ? `pcmk_delay_base=hp1:${PAIR_DELAY_S}s` : ''}
pcs -f ${FIRST_CIB} resource create address ocf:pacemaker:Dummy
pcs -f ${FIRST_CIB} resource create app ocf:pacemaker:Dummy
pcs -f ${FIRST_CIB} resource group add service address app
pcs -f ${FIRST_CIB} resource create db ocf:pacemaker:Stateful promotable`;

const networkOf = ({ address }: Host): string => address.replace(/\d+$/, '');

async function createCopy(copy: string, nodes: readonly [Host, ...Host[]]): Promise<void> {
  const [first] = nodes;
  await first.run(setUp(nodes));
  await Promise.all(nodes.map((host) => host.run(SAVE_KEYS)));
  const draft = await mkdtemp(`${copy}.`);
  const conf = await first.run('cat /etc/corosync/corosync.conf');
  await writeFile(join(draft, 'corosync.conf'), conf.replaceAll(networkOf(first), NETWORK_MARK));
  await copyFile(first.path(FIRST_CIB), join(draft, 'cib.xml'));
  for (const host of nodes) await copyFile(host.path(FIRST_KEYS), join(draft, host.name));
  await rename(draft, copy).catch(async (error: unknown) => {
    // Another test has made its copy first.
    if (!existsSync(copy)) throw error;
    await rm(draft, { recursive: true });
  });
}

/** Puts `FIRST_CIB` and `FIRST_KEYS` on these nodes, on which pcsd must run. Resolves to the text of corosync.conf. */
export async function provideClusterFiles(nodes: readonly [Host, ...Host[]]): Promise<string> {
  const [first] = nodes;
  const versions = await first.run('dpkg-query --show pcs pacemaker');
  const recipe = createHash('sha256')
    .update(await readFile(import.meta.filename))
    .update(versions)
    .update(listNames(nodes))
    .digest('hex');
  // The files are cached next to the hosts' Debian root, so that they are deleted when that is rebuilt.
  const copy = join(dirname(await HostLab.prepare(console.log, first.debian)), `pcs-${recipe.slice(0, 8)}`);
  if (!existsSync(copy)) await createCopy(copy, nodes);
  for (const host of nodes) {
    await copyFile(join(copy, 'cib.xml'), host.path(FIRST_CIB));
    await copyFile(join(copy, host.name), host.path(FIRST_KEYS));
  }
  return (await readFile(join(copy, 'corosync.conf'), 'utf8')).replaceAll(NETWORK_MARK, networkOf(first));
}
