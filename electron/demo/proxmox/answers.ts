/** Answers the questions of the observation, the health check and the repair for a simulated server. The app's own readers take it from there. Pure. */
import { hash } from 'node:crypto';
import { NO_FILE, type Answer } from '../../../agent/core/tool-output/sections.ts';
import { NO_KEY } from '../../../agent/core/tool-output/machine-questions.ts';
import { printMark } from './operation-marks.ts';
import type { SimulatedCluster } from './cluster.ts';
import { answerForCorosync } from './corosync-answers.ts';
import { formatAddresses, formatCabling, formatHosts, formatNics, INTERFACES } from './network.ts';
import { answerForPve } from './pve-answers.ts';
import type { Server } from './servers.ts';

function formatTrial({ bootMs, trial }: Server): string | null {
  if (!trial?.meta) return null;
  const toUptime = (ms: number): number => Math.max(0, Math.ceil((ms - (bootMs ?? 0)) / 1000));
  const { brokenSinceMs, deadlineMs, end, graceMs, meta, phase } = trial;
  const due = brokenSinceMs === null ? [] : `due ${toUptime(brokenSinceMs + graceMs)}`;
  const report = end?.decided === 'reverted' ? [`why ${end.why}`, `${end.why} The old file is back.`] : [];
  return [JSON.stringify(meta), toUptime(deadlineMs), phase, end?.decided ?? 'open', due, report].flat().join('\n');
}

function formatResetLog({ name, resetsMs }: Server): string {
  const formatReset = (atMs: number): string =>
    `${(atMs / 1000).toFixed(6)} ${name} watchdog-mux[700]: client watchdog expired - disable watchdog updates\n-- Reboot --\n`;
  return `begin 0\n${resetsMs.map(formatReset).join('')}`;
}

const formatUnit = (name: string, isActive: boolean): string =>
  `Id=${name}.service\nLoadState=loaded\nActiveState=${isActive ? 'active' : 'inactive'}\nUnitFileState=enabled\n\n`;

const SOFTWARE = {
  os: 'Debian GNU/Linux 13 (trixie)',
  'corosync-version': "Corosync Cluster Engine, version '3.1.10'",
  'pve-version': 'pve-manager/9.1.6/simulated',
  packages: ['corosync 3.1.10-pve3', 'pve-cluster 9.1.6', 'pve-ha-manager 5.2.0', 'pve-manager 9.1.6']
    .map((line) => `${line} install ok installed\n`)
    .join(''),
  versions: 'kernel 6.17.2-1-pve\nsystem Debian GNU/Linux 13 (trixie)\ncorosync 3.1.10\n',
  'host-settings': 'architecture x86_64\nutc-offset +0000\nplatform metal\ntime-service chrony\n',
  forwarding: 'allowtcpforwarding yes\nallowstreamlocalforwarding yes\ndisableforwarding no\npermitopen any\n',
  disks: '1 4096 24000000 21000000 6000000 5900000 rw /var/lib/pve-cluster\n',
  'disk-times': '2\n',
};

/** These ask for files and programs that a plain Proxmox VE does not have. */
const ABSENT = [
  'installation',
  'cib',
  'sbd-details',
  'scheduler',
  'pcsd',
  'failure-log',
  'fencing-log',
  'backup',
  'certificates',
];
/** The model has no sockets, and an empty list would mean that Corosync does not listen. */
const NOT_MODELED = ['network-sockets'];
const OF_COROSYNC = [
  'quorum',
  'cmap',
  'stats',
  'links',
  'runs-for',
  'process-groups',
  'objects',
  'monitor',
  'crm-version',
];

function answerForHost(cluster: SimulatedCluster, server: Server): Record<string, string | null> {
  const { addresses, bootMs, diskConf, key, name, runningConf } = server;
  const uptime = `${((cluster.nowMs - (bootMs ?? 0)) / 1000).toFixed(2)} 0`;
  const digest = (text: string | null): string | null => text && `${hash('sha256', text)}  -\n`;
  const names = cluster.servers.map((other) => `${other.name} ${other.addresses[1]}\n`).join('');
  const reached = cluster.servers.flatMap((other) =>
    other.bootMs === null || other.isIsolated !== server.isIsolated
      ? []
      : other.addresses.filter((_, link) => !other.cutLinks.includes(link) && !server.cutLinks.includes(link)),
  );
  // An isolated node keeps its carrier, as behind a switch port in the wrong VLAN.
  const unanswered = cluster.servers.flatMap((other) =>
    other === server
      ? []
      : other.addresses.flatMap((address, link) =>
          reached.includes(address) ? [] : `${address} dev ${INTERFACES[link]} FAILED\n`,
        ),
  );
  const units = ['pve-cluster', 'pve-ha-crm', 'pve-ha-lrm', 'watchdog-mux'].map((unit) => formatUnit(unit, true));
  return {
    now: `${Math.floor(cluster.nowMs / 1000)}\n${uptime}`,
    uptime,
    system: `${name}\nsystemd\n`,
    running: `${runningConf === null ? '' : 'corosync\n'}pmxcfs\nwatchdog-mux\n`,
    units: formatUnit('corosync', runningConf !== null) + units.join(''),
    conf: diskConf,
    digest: digest(diskConf),
    staged: server.stagedConf,
    hold: server.hold,
    'kept-ring': server.keptRing,
    'operation-mark': printMark(server, cluster.nowMs),
    key: key === null ? NO_KEY : `${digest(key)}256\n`,
    'key-file': key && `256 ${Math.floor((bootMs ?? 0) / 1000)}\n${digest(key)}`,
    trial: formatTrial(server),
    'reset-log': formatResetLog(server),
    addresses: formatAddresses(server),
    'all-addresses': formatAddresses(server),
    cabling: formatCabling(server),
    'host-names': `/etc/hostname ${name}\n${name} ${addresses[1]}\n`,
    names,
    hosts: formatHosts(cluster),
    interfaces: INTERFACES.map((device, link) => `${link + 2}: ${device}: <UP> mtu 1500\n`).join(''),
    pings: reached.map((address) => `${address} 1500 all\n`).join(''),
    'network-nics': formatNics(server),
    'network-neighbors': unanswered.join(''),
    'ceph-flags': '\fdaemons 0\n\fend 0\n',
    responding: reached.join('\n'),
  };
}

/** Returns a function from the name of a question to its answer. A question without an entry prints nothing. */
export function prepareAnswers(
  cluster: SimulatedCluster,
  server: Server,
): (name: string) => Extract<Answer, { kind: 'said' }> {
  const texts: Readonly<Record<string, string | null>> = {
    ...SOFTWARE,
    ...answerForHost(cluster, server),
    ...answerForPve(cluster, server),
    ...answerForCorosync(cluster, server),
  };
  return (name) => {
    const text = texts[name];
    if (text === null || ABSENT.includes(name) || NOT_MODELED.includes(name))
      return { kind: 'said', code: NO_FILE, text: '' };
    return { kind: 'said', code: text === undefined && OF_COROSYNC.includes(name) ? 1 : 0, text: text ?? '' };
  };
}
