/** Makes the facts about HA, guests and storages from the text that their tools print. A capture reads files and XML instead. Pure. */
import { readStorages } from '../../guests/conf/storage-conf.ts';
import type { PartialFacts } from '../../health/observation/partial-facts.ts';
import type { StorageStatus } from '../../health/observation/proxmox-status.ts';
import { readUnitStatus } from '../../tool-output/unit-status.ts';
import { hasSharedDisks } from '../observation/proxmox-status.ts';
import { findStopped } from './host-timeline.ts';
import type { PlacedHost } from './memberships.ts';
import { lastTextOf, outputsOf } from './report-answers.ts';
import { findNode, type Node, type ReadHost } from './sent-nodes.ts';
import { notShown, shown, shownAbsent, type ShownObservation } from './shown-facts.ts';

type Facts = Partial<Pick<ShownObservation, 'guests' | 'pacemaker' | 'pmxcfs' | 'proxmoxHa' | 'standby'>>;

const toStandby = (nodes: readonly Node[], names: readonly string[]) =>
  names.flatMap((name) => findNode(nodes, { name }) ?? []).map(({ nodeId }) => ({ nodeId, sinceMs: null, by: null }));

/** `qm list` lacks the containers, and `pct list` the VMs. A guest of HA that neither has would seem to be down. */
function listGuests(host: PlacedHost, name: string, all: readonly ReadHost[]): string[] | null {
  const rows = outputsOf(host, 'guests').flatMap(({ text }) =>
    [...text.matchAll(/^(\d+)\s.*/gm)].map(([line, id]) => {
      const type = /^VMID\s+NAME/.test(text) ? 'vm' : 'ct';
      const isStopped = (type === 'vm' ? /\sstopped\s+\d/ : /^\d+\s+stopped\b/).test(line);
      return [`${type}:${id}`, !isStopped] as const;
    }),
  );
  const listed = new Map<string, boolean>(rows);
  const services = all.flatMap(({ ha }) => ha?.ha.manager.services ?? []);
  if (listed.size === 0 || services.some(({ node, sid }) => node === name && !listed.has(sid))) return null;
  return [...listed].flatMap(([sid, isRunning]) => (isRunning ? sid : []));
}

export function readProxmoxFacts(
  host: PlacedHost,
  name: string,
  nodes: readonly Node[],
  all: readonly ReadHost[],
  nowMs: number,
): Facts {
  const { ha, isProxy } = host;
  const noTree = listDaemons(host)['pmxcfs']?.sign;
  const unknown = notShown(nowMs);
  const running = isProxy ? null : listGuests(host, name, all);
  const lrm = outputsOf(host, 'unit')
    .map(({ text }) => readUnitStatus(text))
    .findLast((unit) => unit.name === 'pve-ha-lrm');
  const own = {
    isWatchdogArmed: ha?.isQuorate === true && ha.armed.includes(name),
    runsLrm: isProxy || !/^(?:inactive|failed)$/.test(lrm?.state ?? ''),
    hasTimer: false,
    isArmPending: false,
  };
  return {
    pacemaker: shownAbsent('The outputs are those of Proxmox VE, which has its own HA manager.', nowMs),
    ...(noTree !== undefined && { pmxcfs: shownAbsent(noTree, nowMs) }),
    proxmoxHa: ha === null ? unknown : shown({ ...own, ...ha.ha }, nowMs),
    standby: ha === null ? unknown : shown(toStandby(nodes, ha.ha.manager.maintained ?? []), nowMs),
    guests: running === null ? unknown : shown({ running, leaving: [] }, nowMs),
  };
}

export function readPacemakerFacts(
  host: PlacedHost,
  read: ShownObservation,
  nodes: readonly Node[],
  nowMs: number,
): Facts {
  const sign = listDaemons(host)['pacemakerd']?.sign;
  if (host.pacemaker === null) return sign === undefined ? {} : { pacemaker: shownAbsent(sign, nowMs) };
  const { output: _output, ...status } = host.pacemaker;
  const withIds = status.nodes.map((node) => ({
    ...node,
    nodeId: node.nodeId === null ? null : (findNode(nodes, node)?.nodeId ?? node.nodeId),
  }));
  const standby = toStandby(
    nodes,
    status.nodes.flatMap(({ name, state }) => (state === 'standby' ? name : [])),
  );
  return {
    pacemaker: shown({ ...status, nodes: withIds }, nowMs),
    ...(read.standby.state !== 'known' && {
      standby: shown(
        standby.map((own) => ({ ...own, isForeign: true })),
        nowMs,
      ),
    }),
  };
}

/** Only storage.cfg says which storages are shared and have disks. */
export function listStorages(host: ReadHost, all: readonly ReadHost[]): StorageStatus[] {
  const conf = [host, ...all].map((other) => lastTextOf(other, 'storage-conf')).find(Boolean) ?? '';
  const rows = [...lastTextOf(host, 'storages').matchAll(/^(\S+)\s+\S+\s+(active|inactive)\s/gm)];
  // The copy may have lost its indentation and its empty lines.
  const indented = conf.replace(/^(?![a-z]+: |$)/gm, '\t').replace(/^[a-z]+: /gm, '\n$&');
  return (conf === '' ? [] : readStorages(indented)).flatMap((storage) => {
    const state = rows.find(([, id]) => id === storage.id)?.[2];
    return state === undefined
      ? []
      : { id: storage.id, isActive: state === 'active', hasSharedDisks: hasSharedDisks(storage) };
  });
}

export function listDaemons(host: ReadHost): PartialFacts['daemons'] {
  const stopped = host.outputs.flatMap((output) => {
    const { command, kind, text } = output;
    const sign =
      kind === 'unit'
        ? `"systemctl status" prints: ${/^Active: .*/m.exec(text)?.[0]}`
        : `${command === '' ? 'A command' : `"${command}"`} prints: ${text.split('\n')[0]}`;
    const daemon = findStopped(output);
    return daemon === null ? [] : [[daemon, { runs: false, sign }] as const];
  });
  return Object.fromEntries([
    ...stopped,
    ...(host.pacemaker === null ? [] : [['pacemakerd', { runs: true }] as const]),
  ]);
}
