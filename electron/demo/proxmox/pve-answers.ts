/** The files of /etc/pve and the output of pvesh on a simulated server, as far as the app reads them. Pure. */
import { hash } from 'node:crypto';
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import type { SimulatedCluster } from './cluster.ts';
import { clusterNameOf, listNodes } from './membership.ts';
import { SHARED_STORAGE, type Guest, type Server } from './servers.ts';

const MB = 2 ** 20;
const SERVER_MEMORY_MB = 128 * 1024;
const toSeconds = (ms: number): number => Math.floor(ms / 1000);
const typeOf = ({ sid }: Guest): string => (sid.startsWith('vm') ? 'qemu' : 'lxc');

const listGuests = ({ guests }: SimulatedCluster, { hasGuests }: Server): readonly Guest[] => (hasGuests ? guests : []);

const listServers = (cluster: SimulatedCluster, { sharedConf }: Server): Server[] =>
  cluster.servers.filter((server) => listNodes(sharedConf).some(({ name }) => name === server.name));

const findMaster = (cluster: SimulatedCluster, server: Server): string =>
  (cluster.isQuorate(server) ? cluster.partitionOf(server)?.members[0]?.name : undefined) ?? 'pve1';

const modeOf = (cluster: SimulatedCluster, { isInMaintenance }: Server): string =>
  cluster.isDisarmed ? 'disarm' : isInMaintenance ? 'maintenance' : 'active';

function formatMembers(cluster: SimulatedCluster, server: Server): string {
  const nodes = listNodes(server.sharedConf);
  const present = cluster.partitionOf(server)?.members ?? [];
  const nodelist = nodes.map(({ name, nodeId }) => {
    const member = present.find((other) => other.name === name);
    return [name, { id: nodeId, online: Number(member !== undefined), ip: member?.addresses[1] }];
  });
  const summary = {
    name: clusterNameOf(server),
    version: versionOf(server.sharedConf ?? ''),
    nodes: nodes.length,
    quorate: Number(cluster.isQuorate(server)),
  };
  const ofCluster = nodes.length > 0 && { cluster: summary, nodelist: Object.fromEntries(nodelist) as unknown };
  return JSON.stringify({ nodename: server.name, version: cluster.ringSequence, ...ofCluster });
}

function formatManager(cluster: SimulatedCluster, server: Server): string {
  if (!server.hasGuests) return '';
  const services = cluster.guests
    .filter(({ isHa }) => isHa)
    .map(
      (guest) =>
        [guest.sid, { node: guest.node, state: cluster.haStateOf(guest), running: Number(!guest.isStopped) }] as const,
    );
  const requests = cluster.servers.map(
    ({ isInMaintenance, name }) => [name, { maintenance: Number(isInMaintenance) }] as const,
  );
  return JSON.stringify({
    timestamp: toSeconds(server.lastQuorateMs),
    master_node: findMaster(cluster, server),
    service_status: Object.fromEntries(services),
    node_request: Object.fromEntries(requests),
    ...(cluster.isDisarmed && { disarm: { mode: 'freeze', state: 'disarmed' } }),
  });
}

const prefixLines = (path: string, text: string): string => text.replace(/^(?=.)/gm, `${path}:`);

/** The text files of /etc/pve, by their paths. */
export function listFiles(cluster: SimulatedCluster, server: Server): Map<string, string> {
  const guests = listGuests(cluster, server);
  const files = new Map([
    ['storage.cfg', `dir: local\n\tpath /var/lib/vz\n\nrbd: ${SHARED_STORAGE}\n\tcontent images,rootdir\n\tpool vm\n`],
    [
      'ha/resources.cfg',
      guests
        .filter(({ isHa }) => isHa)
        .map(({ isStopped, sid }) => `${sid.replace(':', ': ')}\n\tstate ${isStopped ? 'stopped' : 'started'}\n\n`)
        .join(''),
    ],
    ['ha/manager_status', formatManager(cluster, server)],
  ]);
  if (server.sharedConf !== null) files.set('corosync.conf', server.sharedConf);
  for (const guest of guests) {
    const { memoryMb, name, node, vmid } = guest;
    const disk = `${SHARED_STORAGE}:vm-${vmid}-disk-0,size=32G`;
    const mac = `BC:24:11:00:00:${vmid.toString(16).toUpperCase()}`;
    const [folder, own] =
      typeOf(guest) === 'qemu'
        ? ['qemu-server', `name: ${name}\nnet0: virtio=${mac},bridge=vmbr0\nscsi0: ${disk}`]
        : ['lxc', `hostname: ${name}\nnet0: name=eth0,bridge=vmbr0,hwaddr=${mac},ip=dhcp\nrootfs: ${disk}`];
    files.set(`nodes/${node}/${folder}/${vmid}.conf`, `cores: 2\nmemory: ${memoryMb}\nonboot: 1\n${own}\n`);
  }
  return files;
}

/** pmxcfs repeats the last report of a node that has left. */
function isListedAsRunning(cluster: SimulatedCluster, server: Server, { isLost, isRunning, node }: Guest): boolean {
  const isReporting = cluster.partitionOf(server)?.members.some(({ name }) => name === node) === true;
  return isRunning || (isLost === true && !isReporting);
}

/** `pvesh get /cluster/resources` */
export const formatResources = (cluster: SimulatedCluster, server: Server): string =>
  JSON.stringify(
    listGuests(cluster, server).map((guest) => ({
      vmid: guest.vmid,
      type: typeOf(guest),
      node: guest.node,
      name: guest.name,
      status: isListedAsRunning(cluster, server, guest) ? 'running' : 'stopped',
      cpu: (guest.vmid % 7) / 40 + 0.02,
      maxcpu: 2,
      mem: Math.floor(guest.memoryMb * MB * 0.6),
      maxmem: guest.memoryMb * MB,
      ...(guest.isHa && { hastate: cluster.haStateOf(guest) }),
    })),
  );

/** `pvesh get /cluster/ha/status/current` */
export const formatHaStatus = (cluster: SimulatedCluster, server: Server): string =>
  JSON.stringify([
    { type: 'quorum', quorate: Number(cluster.isQuorate(server)) },
    { type: 'fencing', status: cluster.isDisarmed ? 'disarmed' : 'armed' },
    ...listServers(cluster, server).map((node) => ({
      type: 'lrm',
      node: node.name,
      status: `${node.name} (${modeOf(cluster, node)} mode)`,
    })),
    ...listGuests(cluster, server).flatMap((guest) =>
      guest.isHa ? { type: 'service', sid: guest.sid, node: guest.node, crm_state: cluster.haStateOf(guest) } : [],
    ),
  ]);

function formatStore(files: ReadonlyMap<string, string>, { lastQuorateMs }: Server): string {
  const sums = [...files].map(([path, text]) => `${hash('sha256', text)}  ./${path}\n`);
  const texts = ['corosync.conf', 'ha/resources.cfg', 'ha/manager_status'].map(
    (path) => `file ${path}\n${`${files.get(path) ?? ''}\n`.replace(/^(?=[^])/gm, ' ')}`,
  );
  return `counter ${toSeconds(lastQuorateMs) % 1e8}\n${sums.join('')}${texts.join('')}`;
}

function formatNodeStatus(cluster: SimulatedCluster, server: Server, storages: string): string {
  const { name } = server;
  const nowS = toSeconds(cluster.nowMs);
  const usedMb = listGuests(cluster, server).reduce(
    (sum, { isRunning, memoryMb, node }) => sum + (isRunning && node === name ? memoryMb : 0),
    0,
  );
  return `node ${name}
now ${nowS}
changed ${nowS} .rrd
changed ${toSeconds(server.bootMs ?? 0)} invocation:pvestatd.service
pve-node-9.0/${name}:0::${nowS}:
pve-storage-9.0/${name}/local:${nowS}:
pve-storage-9.0/${name}/${SHARED_STORAGE}:${nowS}:
${prefixLines('storage.cfg', storages)}interface vmbr0
MemTotal: ${SERVER_MEMORY_MB * 1024}
MemAvailable: ${(SERVER_MEMORY_MB - usedMb) * 1024}
SwapTotal: 0
processors: 32
`;
}

/** By the name of the question. */
export function answerForPve(cluster: SimulatedCluster, server: Server): Record<string, string | null> {
  const files = listFiles(cluster, server);
  const guests = listGuests(cluster, server);
  const resources = prefixLines('ha/resources.cfg', files.get('ha/resources.cfg') ?? '').replaceAll('\n\n', '\n');
  const lrms = listServers(cluster, server).map((node) => {
    const timestamp = toSeconds(Math.min(node.lastQuorateMs, server.lastQuorateMs));
    return prefixLines(`nodes/${node.name}/lrm_status`, `"timestamp":${timestamp}\n"mode":"${modeOf(cluster, node)}\n`);
  });
  const peers = (cluster.partitionOf(server)?.members ?? []).filter((member) => member !== server);
  const tied = [...files].filter(([path]) => path === 'storage.cfg' || path.startsWith('nodes/'));
  const hasTimer = server.trial?.end === null && 'disarmed' in server.trial.files;
  return {
    'tree-mount': '/dev/fuse /etc/pve fuse rw 0 0',
    'tree-conf': server.sharedConf,
    'tree-members': formatMembers(cluster, server),
    guests: guests.map(({ isRunning, node, sid }) => (isRunning && node === server.name ? `${sid}\n` : '')).join(''),
    'guest-owners': JSON.stringify(
      Object.fromEntries(guests.map((guest) => [guest.vmid, { node: guest.node, type: typeOf(guest) }])),
    ),
    'ha-node': `watchdog ${server.isWatchdogArmed ? 'armed' : 'closed'}\nlrm running\n${hasTimer ? 'timer pending\n' : ''}`,
    'ha-files': lrms.join('') + resources,
    'ha-rules': resources,
    'ha-ties': `node ${server.name}\n${tied.map(([path, text]) => prefixLines(path, text)).join('')}`,
    'node-status': formatNodeStatus(cluster, server, files.get('storage.cfg') ?? ''),
    'ha-manager': files.get('ha/manager_status') ?? '',
    'peer-logins': peers.map(({ addresses, name }) => `${name} ${addresses[1]} 0\n`).join(''),
    tree: `${guests.length}\f${files.get('storage.cfg')}\f\f`,
    store: formatStore(files, server),
  };
}
