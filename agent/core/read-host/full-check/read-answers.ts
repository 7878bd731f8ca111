/** Turns the answers of one node to a health check into facts of its observation. Pure. */
import { readLeftFlags } from '../../ceph/noout.ts';
import { readCephConf } from '../../conf/ceph.ts';
import { readMigration } from '../../conf/datacenter.ts';
import { cmapOf } from '../../conf/index.ts';
import { differingSettings, readBackBundled } from '../../engine/read-back.ts';
import { storageServers } from '../../firewall/rules/service-flows.ts';
import { readGuest } from '../../guests/conf/guest-conf.ts';
import { findIgnoredLines } from '../../guests/conf/proxmox-sections.ts';
import { readStorages } from '../../guests/conf/storage-conf.ts';
import { faultsOfFile, fileBehind } from '../../guests/conf/unreadable-files.ts';
import { needsOfFile, vmSettings } from '../../guests/conf/vm-settings.ts';
import { addressesOf, corosyncMajorOf, runningKeysOf, usesBundledEngine } from '../../health/observation/host-state.ts';
import {
  known,
  knownOrAbsent,
  unreadable,
  valueOf,
  type Fact,
  type Observation,
} from '../../health/observation/observation.ts';
import type { OnDemandValues, VmFacts } from '../../health/observation/on-demand.ts';
import { readLookups } from '../../tool-output/machine-questions.ts';
import { textOf, type Answer, type Answers } from '../../tool-output/sections.ts';
import { forbiddingSetting } from '../../tool-output/ssh-forwarding.ts';
import { readVmSupport } from '../../tool-output/vm-support.ts';
import { messageOf } from '../../result.ts';
import { lowerFirst } from '../../typography.ts';
import { readPending } from '../../updates/corosync-builds.ts';
import { readVersions } from '../../updates/versions.ts';
import { readNetwork } from './network-questions.ts';
import { readBackups, readReplication } from './proxmox-jobs.ts';
import { pingedAddresses, QUESTION_S, listLinkAddresses, type Subject, type NodeAnswers } from './questions.ts';
import { readDisks, readDiskWait, readInterfaces, readLoggedPauses, readPings } from './read-machine.ts';

function whyMissing(answer: Answer | undefined, program: string): string | null {
  if (answer === undefined || answer.kind === 'cut') return 'the output ended before this check';
  if (answer.kind === 'missing') return `${program} is not installed`;
  if (answer.kind === 'late') return `no response within ${QUESTION_S} s`;
  return answer.code === 0 ? null : answer.text.trim().split('\n').at(-1)?.slice(0, 200) || `${program} failed`;
}

export function withOnDemandFacts(observation: Observation, subject: Subject, told: NodeAnswers): Observation {
  const { answers, clock, whyNoClock = 'the date command does not report fractions of a second' } = told;
  const { atMs } = observation;
  const text = (name: string): string => textOf(answers, name) ?? '';
  /** `program` is the one that the question needs. `parse` returns null for a fact that is absent. */
  function read<T>(name: string, program: string, parse: (answer: string) => T | null): Fact<T> {
    const reason = whyMissing(answers.get(name), program);
    try {
      return reason === null ? knownOrAbsent(parse(text(name)), atMs) : unreadable(reason, atMs);
    } catch (error) {
      return unreadable(lowerFirst(messageOf(error)), atMs);
    }
  }
  const readWait = (flushes: string | null) =>
    readDiskWait(text('disk-before'), text('disk-after'), flushes, QUESTION_S * 1000);
  const readLog = (log: string) => ({
    pauses: readLoggedPauses(log),
    ageS: Number.parseInt(text('pmxcfs-runs-for'), 10) || null,
  });
  // A capture of an earlier release lacks this part.
  const layouts = text('tree').split('\f')[4];
  return {
    ...observation,
    clockOffset: clock === null ? unreadable(whyNoClock, atMs) : known(clock, atMs),
    lookups: read('names', 'getent', (all) => [...readLookups(all)].map(([name, addresses]) => ({ name, addresses }))),
    interfaces: read('interfaces', 'ip', (links) =>
      readInterfaces(addressesOf(observation), links, text('connections')),
    ),
    pings: read('pings', 'ping', (results) => readPings(results, pingedAddresses(subject))),
    network: knownOrAbsent(readNetwork(answers, listLinkAddresses(subject).flat()), atMs),
    unloadedSettings: knownOrAbsent(compareSettings(observation), atMs),
    disks: read('disks', 'stat', readDisks),
    diskWait:
      answers.get('disk-times')?.kind === 'late'
        ? knownOrAbsent(readWait(null), atMs)
        : read('disk-times', 'sync', readWait),
    programs: read('versions', 'sh', readVersions),
    ...(answers.has('pending-corosync') && { pendingCorosync: read('pending-corosync', 'sh', readPending) }),
    treeHang: knownOrAbsent(treeHangOf(answers), atMs),
    treeSettings: read('tree', 'stat', readTreeSettings),
    forwardingBan: read('forwarding', 'sshd', forbiddingSetting),
    cephFlags: read('ceph', 'sh', (dump) => (dump === '' ? null : readLeftFlags(dump))),
    ...(subject.usesCorosync
      ? { retransmits: read('retransmits', 'corosync-cmapctl', readCounts) }
      : { engineLog: known(readLog(text('pauses')), atMs) }),
    ...(subject.hasAgent
      ? {
          treeFiles: read('files', 'grep', (lines) => readTreeFiles(readFiles(lines, subject.node.name))),
          vmSupport: read('vm-support', 'sh', readVmSupport),
        }
      : {
          ...(layouts !== undefined && { treeFiles: known(readLayouts(layouts), atMs) }),
          backups: read('proxmox-backups', 'grep', readBackups),
          failedReplication: read('proxmox-replication', 'cat', readReplication),
        }),
  };
}

/** Corosync has these keys only from its file, so one that the file lacks was deleted there. */
const ONLY_FROM_FILE =
  /^(totem\.(token|token_coefficient|consensus)|quorum\.two_node|nodelist\.node\.\d+\.ring\d_addr)$/;

function compareSettings(host: Observation): string[] | null {
  const conf = valueOf(host.diskConf);
  const engine = valueOf(host.engine);
  const running = runningKeysOf(host);
  if (conf === null || engine?.state.kind !== 'operational' || corosyncMajorOf(host) === 3) return null;
  if (usesBundledEngine(host)) return readBackBundled(conf, engine);
  if (running.size === 0) return null;
  const written = cmapOf(conf);
  const deleted = [...running].filter(([key]) => ONLY_FROM_FILE.test(key) && !written.has(key));
  return [
    ...differingSettings(written, (key) => running.get(key) ?? null),
    ...deleted.map(([key, value]) => `${key} is ${value} instead of its default`),
  ];
}

const readCounts = (text: string): OnDemandValues['retransmits'] =>
  [...text.matchAll(/= (\d+)$/gm)].map(([, count], atS) => ({ atS, count: Number(count) }));

function readTreeSettings(text: string): OnDemandValues['treeSettings'] {
  const [guests = '', storage = '', ceph = '', datacenter = ''] = text.split('\f');
  const { cluster, public: front } = readCephConf(ceph);
  // A backup server is left out, because guests do not keep their disks there.
  const servers = readStorages(storage)
    .filter(({ abilities, isDisabled }) => !isDisabled && !abilities.isForBackupsOnly)
    .flatMap((own) => storageServers(own).map(({ host }) => ({ name: `the storage ${own.id}`, address: host })));
  const networks = [...front.networks, ...cluster.networks].map((address) => ({ name: 'Ceph', address }));
  return {
    guests: Number(guests.trim()) || 0,
    migration: readMigration(datacenter),
    storages: [...servers, ...networks],
  };
}

/** Each line of the answer begins with the path of its file and a colon. `local` is the link to the node's folder. */
function readFiles(answer: string, node: string): ReadonlyMap<string, string> {
  const texts = new Map<string, string>();
  for (const [, typed = '', line] of answer.matchAll(/(?<=^|\n)([\w./-]+):([^\n]*)/g)) {
    const path = typed.replace(/^local\//, `nodes/${node}/`);
    texts.set(path, `${texts.get(path) ?? ''}${line}\n`);
  }
  return texts;
}

const readVms = (files: ReadonlyMap<string, string>): VmFacts[] =>
  [...files].flatMap(([path, text]) => {
    const [, vmid] = /\/qemu-server\/(\d+)\.conf$/.exec(path) ?? [];
    if (vmid === undefined) return [];
    const conf = readGuest(text);
    const read = vmSettings(conf);
    if (!read.ok) return [];
    const { isQ35, isWindows } = read.value;
    return { vmid: Number(vmid), needs: needsOfFile(conf, read.value), isQ35, isWindows };
  });

function readTreeFiles(texts: ReadonlyMap<string, string>): OnDemandValues['treeFiles'] {
  const faulty = [...texts]
    .map(([path, text]) => ({ path, faults: faultsOfFile(path, text, texts.get(fileBehind(path) ?? '') ?? '') }))
    .filter(({ faults }) => faults.length > 0);
  return { faulty, vms: readVms(texts) };
}

function readLayouts(answer: string): OnDemandValues['treeFiles'] {
  const all = [...readFiles(answer, '')].map(([path, layout]) => ({ path, faults: findIgnoredLines(path, layout) }));
  return { faulty: all.filter(({ faults }) => faults.length > 0), vms: [] };
}

function treeHangOf(answers: Answers): string | null {
  if (answers.get('tree')?.kind === 'late') return `Access to /etc/pve timed out after ${QUESTION_S} s.`;
  if (textOf(answers, 'tree-waits')?.trim() !== 'yes') return null;
  return 'Kernel requests to pmxcfs were pending for two seconds, and the pmxcfs database did not change in that time.';
}
