/**
 * `pvecm create` and `pvecm add` take a minute, so they form a cluster of each shape only once on a machine. Its keys and its
 * /etc/pve are kept, and each test gets them with the addresses of its own lab. Only the TLS certificates keep the old addresses.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { knownHostsLine } from '../../../electron/lab/keys.ts';
import { withLock } from '../../../electron/lab/lock.ts';
import { must } from '../../../electron/lab/run.ts';
import { HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { PRIVATE_NETWORKS } from '../lab/rack.ts';
import { installPrograms, installProxmox, RSA_KEYS, START_SERVICES } from './installation.ts';
import { waitUntilWritable } from './node-state.ts';
import type { Programs } from './programs.ts';

const CLUSTER_NAME = 'virt';
const ARCHIVE = '/root/formed.tar';
/** On a node: a copy of /etc/pve. */
const SHARED = '/root/etc-pve';
const LOCAL_CONF = '/etc/corosync/corosync.conf';
const NETWORK_MARK = '@NETWORK@';

const networkOf = ({ address }: Host): string => address.replace(/\d+$/, '');

/** Leaves out what pmxcfs and HA create by themselves, and the key of the lab. */
const save = (host: Host): string => `set -e
mkdir ${SHARED}
cd /etc/pve
find . -mindepth 1 \\( -name '.*' -o -name lock -o -name ha -o -name 'lrm_status*' -o -name corosync.conf -o -name cluster-id \\) -prune -o \\
  -type d -exec mkdir ${SHARED}/{} \\; -o -type f -exec cp {} ${SHARED}/{} \\;
sed -i '/^ssh-ed25519 /d' ${SHARED}/priv/authorized_keys
grep -rlF ${networkOf(host)} ${SHARED} ${LOCAL_CONF} | xargs sed -i 's/\\b${networkOf(host).replaceAll('.', '\\.')}/${NETWORK_MARK}/g'
tar -cPf ${ARCHIVE} --ignore-failed-read ${SHARED} ${LOCAL_CONF} /etc/corosync/authkey /etc/ssh/ssh_known_hosts \\
  ${RSA_KEYS.map((key) => `${key}*`).join(' ')}`;

const unpack = (host: Host): string => `
tar -xPf ${ARCHIVE}
rm ${ARCHIVE}
grep -rlF ${NETWORK_MARK} ${SHARED} ${LOCAL_CONF} | xargs sed -i 's/${NETWORK_MARK}/${networkOf(host)}/g'
cat /root/.ssh/authorized_keys >> ${SHARED}/priv/authorized_keys`;

/** `cp -R` would set permissions, which pmxcfs refuses. */
const RESTORE = `set -e
cd ${SHARED}
find . -type d -printf '/etc/pve/%P\\n' | xargs mkdir -p
for file in $(find . -type f); do cat "$file" > "/etc/pve/$file"; done`;

/** Resolves to the directory of the copy. */
export async function ensureFormedCopy(programs: Programs, nodeCount: number, hasSecondLink: boolean): Promise<string> {
  const sources = [import.meta.filename, join(import.meta.dirname, 'installation.ts'), programs.pvecmDirectory];
  const list = 'find "$@" -type f ! -name "*.pyc" -exec sha256sum {} + | cut -d " " -f 1 | sort';
  const contents = await must('sh', ['-c', list, 'sh', ...sources]);
  const recipe = createHash('sha256').update([contents, nodeCount, hasSecondLink].join()).digest('hex').slice(0, 8);
  // The copy is in the same directory as its base system, so that both are deleted together.
  const copy = join(dirname(await HostLab.prepare(console.log, programs.debian)), `proxmox-${recipe}`);
  const waiting = (holder: string): void => console.log(`waiting for ${holder}`);
  await withLock(`hosts-proxmox-${recipe}`, 'forms a Proxmox VE cluster', waiting, async () => {
    if (existsSync(copy)) return;
    console.log('forming a Proxmox VE cluster with pvecm (a minute, once)');
    await rm(`${copy}.new`, { recursive: true, force: true });
    await mkdir(`${copy}.new`);
    const releases = Array.from({ length: nodeCount }, () => programs.debian);
    const lab = await HostLab.install(releases, programs.packages, () => programs.overlays);
    try {
      await Promise.all(lab.hosts.map((host) => installProxmox(host, programs)));
      await form(lab.hosts, hasSecondLink);
      for (const host of lab.hosts) {
        await host.runOnConsole(save(host));
        await writeFile(join(`${copy}.new`, host.name), await readFile(host.path(ARCHIVE)));
      }
    } finally {
      await lab.down();
    }
    await rename(`${copy}.new`, copy);
  });
  return copy;
}

async function form(nodes: readonly Host[], hasSecondLink: boolean): Promise<void> {
  const [first, ...others] = nodes;
  if (first === undefined) return;
  const links = ({ address, number }: Host): string =>
    `--link0 ${address}${hasSecondLink ? ` --link1 ${PRIVATE_NETWORKS.net10}.${number}` : ''}`;
  await first.runOnConsole(`pvecm create ${CLUSTER_NAME} ${links(first)}`);
  const hostKey = await readFile(first.path('/etc/ssh/ssh_host_ed25519_key.pub'), 'utf8');
  for (const [index, node] of others.entries()) {
    await waitUntilWritable(nodes.slice(0, index + 1));
    const key = await readFile(node.path('/root/.ssh/id_rsa.pub'), 'utf8');
    await first.runOnConsole(`echo '${key.trim()}' >> /etc/pve/priv/authorized_keys`);
    await writeFile(node.path('/root/.ssh/known_hosts'), knownHostsLine([first.address], 22, hostKey));
    await node.runOnConsole(`timeout 180 pvecm add ${first.address} ${links(node)} --use_ssh 1`);
  }
  await waitUntilWritable(nodes);
}

/** The nodes must be off and have fresh disks. Each begins with an empty database, which imports the local corosync.conf. */
export async function bootCopy(copy: string, nodes: readonly Host[], programs: Programs): Promise<void> {
  await Promise.all(
    nodes.map(async (node) => {
      await installPrograms(node, programs);
      await writeFile(node.path(ARCHIVE), await readFile(join(copy, node.name)));
      await must('chroot', [node.path('/'), 'sh', '-ec', unpack(node)]);
      node.powerOn();
    }),
  );
  await waitUntilWritable(nodes);
  await nodes[0]?.runOnConsole(RESTORE);
  await Promise.all(nodes.map((node) => node.runOnConsole(`rm -r ${SHARED}\n${START_SERVICES}`)));
}
