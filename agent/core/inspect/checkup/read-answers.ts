/** Turns the answers of one node into the facts of a check-up, and names each check whose answer is missing. Pure. */
import { readLeftFlags } from '../../ceph/noout.ts';
import { BUNDLED } from '../../conf/engines.ts';
import { readMigration } from '../../conf/datacenter.ts';
import { bundledTimers, cmapOf, effectiveTimers, model, parse } from '../../conf/index.ts';
import type { EngineStatus } from '../../engine/engine.ts';
import { differingSettings, readBackBundled } from '../../engine/read-back.ts';
import { readGuest } from '../../guests/conf/guest-conf.ts';
import { faultsOfFile, fileBehind } from '../../guests/conf/unreadable-files.ts';
import { needsOfFile, vmSettings } from '../../guests/conf/vm-settings.ts';
import type { Examination, Unchecked } from '../../health/checkup/facts.ts';
import { inspectionOf, type Inspection } from '../../health/observation/inspection.ts';
import { valueOf } from '../../health/observation/observation.ts';
import { readLookups } from '../../health/readers/machine-questions.ts';
import { textOf, type Answer } from '../../health/readers/sections.ts';
import { forbiddingSetting } from '../../health/readers/ssh-forwarding.ts';
import { readVmSupport } from '../../health/readers/vm-support.ts';
import { messageOf } from '../../result.ts';
import { readVersions } from '../../updates/versions.ts';
import { readObservation } from '../observation/read-observation.ts';
import { readBackups, readReplication } from './proxmox-jobs.ts';
import { pingedAddresses, questionsFor, QUESTION_S, type Subject, type NodeAnswers } from './questions.ts';
import { readProxmox, summarizeFencing, watchdogOf } from './read-ha.ts';
import { readDisks, readDiskWait, readInterfaces, readLoggedPauses, readPings } from './read-machine.ts';

/** The check that needs each question, and the program that it runs. */
const CHECKS: Readonly<Record<string, readonly [check: string, program: string]>> = {
  names: ['names', 'getent'],
  interfaces: ['MTU and shared NICs', 'ip'],
  pings: ['large packets', 'ping'],
  disks: ['free space', 'stat'],
  'disk-times': ['disk speed', 'sync'],
  versions: ['versions', 'sh'],
  tree: ['the files in /etc/pve', 'stat'],
  files: ['errors in files in /etc/pve', 'grep'],
  'vm-support': ['machine types, processors and firmware', 'sh'],
  ceph: ['Ceph flags', 'sh'],
  'proxmox-backups': ['backups', 'grep'],
  'proxmox-replication': ['replication', 'cat'],
};

/** The check that needs each fact of the observation. */
const OBSERVED = {
  diskConf: 'corosync.conf',
  keyDigest: 'the key',
  runningConf: "Corosync's runtime settings and its record of scheduling pauses",
} as const;

function whyMissing(answer: Answer | undefined, program: string): string | null {
  if (answer === undefined || answer.kind === 'cut') return 'the output ended before this check';
  if (answer.kind === 'missing') return `${program} is not installed`;
  if (answer.kind === 'late') return `no response within ${QUESTION_S} s`;
  return answer.code === 0 ? null : answer.text.trim().split('\n').at(-1)?.slice(0, 200) || `${program} failed`;
}

/**
 * `status`: what the node's engine reports of itself; null when it does not. `facts`: the observation of a host without our agent.
 * With the agent it is among the answers.
 */
export function readExamination(
  subject: Subject,
  told: NodeAnswers,
  status: EngineStatus | null,
  facts: Inspection = inspectionOf(readObservation(told.answers, told.nowMs)),
): Examination {
  const { observation } = facts;
  const { hasAgent, node, usesCorosync } = subject;
  const { answers, clock, nowMs } = told;
  const text = (name: string): string => textOf(answers, name) ?? '';
  const unchecked: Unchecked[] = [];
  const note = (check: string, reason: string | null): void =>
    void (reason !== null && unchecked.push({ check, node: node.name, reason }));
  for (const [name, check] of Object.entries(OBSERVED)) {
    const fact = observation[name as keyof typeof OBSERVED];
    if (fact.state === 'unreadable' && (usesCorosync || name !== 'runningConf')) note(check, fact.reason);
  }
  for (const { name } of questionsFor(subject)) {
    const [check, program = ''] = CHECKS[name] ?? [];
    if (check !== undefined) note(check, whyMissing(answers.get(name), program));
  }
  if (clock === null) note('the clock', told.whyNoClock ?? 'the date command does not report fractions of a second');
  if (status === null) note('links and votes', 'its cluster engine has not reported its status');

  const conf = valueOf(observation.diskConf);
  const cmap = new Map(Object.entries(valueOf(observation.runningConf) ?? {}));
  if (usesCorosync && observation.runningConf.state !== 'unreadable' && facts.statistics === null)
    note(
      'pauses',
      cmap.size === 0 ? 'Corosync is not running' : 'this Corosync version does not record scheduling pauses',
    );
  const paths = readPings(text('pings'));
  const unanswered = pingedAddresses(subject).filter(
    (one) => !paths.some(({ address, passes }) => address === one && passes !== 'none'),
  );
  if (textOf(answers, 'pings') !== null && unanswered.length > 0)
    note('large packets', `pings to ${unanswered.join(', ')} returned no result`);
  const pacemaker = summarizeFencing(observation);
  if (facts.running.pacemaker && pacemaker === null) note('fencing', 'Pacemaker is not responding');
  else if (usesCorosync && facts.isRunningUnknown && pacemaker === null && facts.manager !== 'proxmox')
    note('fencing', 'it is not known whether Pacemaker is running');
  let failedReplication: Examination['failedReplication'] = [];
  try {
    failedReplication = readReplication(text('proxmox-replication'));
  } catch {
    note('replication', 'pve-replication-state.json cannot be read');
  }
  let cephFlags: Examination['cephFlags'] = [];
  try {
    if (text('ceph') !== '') cephFlags = readLeftFlags(text('ceph'));
  } catch (error) {
    note('Ceph flags', messageOf(error).replace(/^The /, 'the '));
  }
  const [guests = '', ...tree] = text('tree').split('\f');
  const proxmox = hasAgent || facts.manager !== 'proxmox' ? null : readProxmox(facts, tree);
  const { sbd } = facts;
  const flushes = answers.get('disk-times')?.kind === 'late' ? null : text('disk-times');
  const retransmits = [...text('retransmits').matchAll(/= (\d+)$/gm)].map(([, count], atS) => ({
    atS,
    count: Number(count),
  }));
  const runsForS = usesCorosync ? facts.runsForS : Number.parseInt(text('pmxcfs-runs-for'), 10) || null;
  const files = readFiles(text('files'), node.name);
  return {
    name: node.name,
    nodeId: node.nodeId,
    hasAgent,
    observation,
    clock,
    nowMs,
    conf,
    treeConf: valueOf(observation.sharedConf) || null,
    keyDigest: facts.keyDigest,
    notRunning: conf === null ? [] : notRunning(conf, cmap, status),
    timers: timersOf(conf ?? '', cmap, usesCorosync),
    runsForS,
    resolved: readLookups(text('names')),
    interfaces: readInterfaces(facts.addresses, text('interfaces'), text('connections')),
    paths,
    links: usesCorosync
      ? facts.links
      : (status?.links ?? []).map(({ connected, failures, link, mtu, peer }) => ({
          link,
          peer,
          connected,
          mtu,
          downs: failures,
        })),
    retransmits,
    pauses: usesCorosync ? facts.pauses : readLoggedPauses(text('pauses')),
    disks: readDisks(text('disks')),
    diskWait: readDiskWait(text('disk-before'), text('disk-after'), flushes, QUESTION_S * 1000),
    treeHang: treeHangOf(answers),
    guests: Number(guests.trim()) || 0,
    unreadable: readUnreadable(files),
    vms: readVms(files),
    vmSupport: readVmSupport(text('vm-support')),
    migration: readMigration(tree[2] ?? ''),
    noForwarding: forbiddingSetting(text('forwarding')),
    proxmox,
    backups: readBackups(text('proxmox-backups')),
    failedReplication,
    cephFlags,
    pacemaker,
    versions: { ...readVersions(text('versions')), ...(!usesCorosync && { corosync: null }) },
    runsSbd: sbd?.runs === true,
    watchdog: watchdogOf(proxmox),
    unchecked,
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

const readVms = (files: ReadonlyMap<string, string>): Examination['vms'] =>
  [...files].flatMap(([path, text]) => {
    const [, vmid] = /\/qemu-server\/(\d+)\.conf$/.exec(path) ?? [];
    if (vmid === undefined) return [];
    const conf = readGuest(text);
    const read = vmSettings(conf);
    if (!read.ok) return [];
    const { isQ35, isWindows } = read.value;
    return { vmid: Number(vmid), needs: needsOfFile(conf, read.value), isQ35, isWindows };
  });

function readUnreadable(texts: ReadonlyMap<string, string>): Examination['unreadable'] {
  return [...texts]
    .map(([path, text]) => ({ path, faults: faultsOfFile(path, text, texts.get(fileBehind(path) ?? '') ?? '') }))
    .filter(({ faults }) => faults.length > 0);
}

function treeHangOf(answers: NodeAnswers['answers']): string | null {
  if (answers.get('tree')?.kind === 'late') return `Access to /etc/pve timed out after ${QUESTION_S} s.`;
  if (textOf(answers, 'tree-waits')?.trim() !== 'yes') return null;
  return 'Kernel requests to pmxcfs were pending for two seconds, and the pmxcfs database did not change in that time.';
}

function timersOf(conf: string, cmap: ReadonlyMap<string, string>, usesCorosync: boolean): Examination['timers'] {
  const written = usesCorosync ? effectiveTimers(parse(conf)) : bundledTimers(model(parse(conf)));
  const running = (name: 'token' | 'consensus'): number =>
    Number(cmap.get(`runtime.config.totem.${name}`) ?? written[name]);
  return { token: running('token'), consensus: running('consensus') };
}

/** Corosync has these keys only from its file, so one that the file lacks was deleted there. */
const ONLY_FROM_FILE =
  /^(totem\.(token|token_coefficient|consensus)|quorum\.two_node|nodelist\.node\.\d+\.ring\d_addr)$/;

function notRunning(conf: string, cmap: ReadonlyMap<string, string>, status: EngineStatus | null): string[] {
  if (status?.engine === BUNDLED) return status.state.kind === 'operational' ? readBackBundled(conf, status) : [];
  if (cmap.size === 0) return [];
  const written = cmapOf(conf);
  const deleted = [...cmap].filter(([key]) => ONLY_FROM_FILE.test(key) && !written.has(key));
  return [
    ...differingSettings(written, (key) => cmap.get(key) ?? null),
    ...deleted.map(([key, value]) => `${key} is ${value} at runtime but is not in the file`),
  ];
}
