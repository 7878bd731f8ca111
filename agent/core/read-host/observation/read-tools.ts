/** Reads the output of corosync-quorumtool(8) and corosync-cfgtool(8) of Corosync 1, 2 and 3. Pure. */
import type { QDeviceContact } from '../../engine/engine.ts';
import type { QuorumFlag } from '../../quorum/quorum.ts';

export interface QuorumTool {
  readonly provider: string | null;
  readonly localNode: number | null;
  readonly ringId: { readonly representative: number | null; readonly sequence: number } | null;
  readonly quorate: boolean;
  /** Null where votes are not counted: there is a quorum provider only where the file names one. */
  readonly votes: {
    readonly expected: number;
    readonly highestExpected: number;
    readonly total: number;
    readonly quorum: number;
  } | null;
  readonly flags: readonly QuorumFlag[];
  readonly members: readonly {
    readonly nodeId: number;
    readonly votes: number;
    readonly name: string;
    readonly local: boolean;
    /** Null in a cluster without a quorum device. */
    readonly device: Omit<QDeviceContact, 'nodeId'> | null;
  }[];
}

const FLAGS: readonly QuorumFlag[] = [
  ...(['Quorate', '2Node', 'WaitForAll', 'LastManStanding', 'AutoTieBreaker', 'AllowDownscale', 'Qdevice'] as const),
];

/** `-s`; null when it is no such output. Node ids are decimal (3.x) or hexadecimal with `0x` (2.x, as the chapter shows). */
export function readQuorumTool(output: string): QuorumTool | null {
  const field = (name: string): string | null =>
    new RegExp(`^${name}:[ \\t]+(.*?)[ \\t]*$`, 'm').exec(output)?.[1] ?? null;
  const quorate = field('Quorate');
  if (quorate === null) return null;
  const number = (name: string): number | null => {
    // A cluster that expects more says so behind the number: `2 Activity blocked`.
    const found = /^-?\d+/.exec(field(name) ?? '');
    return found === null ? null : Number(found[0]);
  };
  const expected = number('Expected votes');
  const highest = number('Highest expected');
  const total = number('Total votes');
  const quorum = number('Quorum');
  const flags = new Set((field('Flags') ?? '').split(/\s+/));
  return {
    provider: field('Quorum provider') ?? field('Quorum type'),
    localNode: idOf(field('Node ID')),
    ringId: ringIdOf(field('Ring ID')),
    quorate: quorate === 'Yes',
    votes:
      expected === null || total === null || quorum === null
        ? null
        : { expected, highestExpected: highest ?? expected, total, quorum },
    flags: FLAGS.filter((flag) => flags.has(flag)),
    members: readMemberRows(output),
  };
}

function idOf(text: string | null): number | null {
  const value = Number(text ?? 'none');
  return Number.isInteger(value) && value > 0 && value <= 0xffffffff ? value : null;
}

/** `1.d` (3.x: the sequence in hexadecimal), `1/1928` (2.x), `1928` (older): the last two in decimal. */
function ringIdOf(text: string | null): QuorumTool['ringId'] {
  const dotted = /^([0-9a-f]+)\.([0-9a-f]+)$/.exec(text ?? '');
  if (dotted !== null) {
    return { representative: Number.parseInt(dotted[1] ?? '', 16), sequence: Number.parseInt(dotted[2] ?? '', 16) };
  }
  const older = /^(?:(\d+)\/)?(\d+)$/.exec(text ?? '');
  if (older === null) return null;
  return { representative: older[1] === undefined ? null : Number(older[1]), sequence: Number(older[2]) };
}

/** Rows below the heading that begins with Nodeid. With a device a column `Qdevice` stands between (3.x, 2.x). */
export function readMemberRows(output: string): QuorumTool['members'] {
  const lines = output.split('\n');
  const head = lines.findIndex((line) => /^\s*Nodeid\s+Votes\s/.test(line));
  if (head < 0) return [];
  const withDevice = /\sQdevice\s/.test(lines[head] ?? '');
  // A node without a name in the nodelist has none here.
  const row = withDevice
    ? /^\s*(0x[0-9a-f]+|\d+)\s+(\d+)\s+(\S+)\s*(.*?)\s*(\(local\))?\s*$/
    : /^\s*(0x[0-9a-f]+|\d+)\s+(\d+)(\s+|$)(.*?)\s*(\(local\))?\s*$/;
  return lines.slice(head + 1).flatMap((line) => {
    const found = row.exec(line);
    const nodeId = idOf(found?.[1] ?? null);
    // Row 0 is the device itself: no node.
    if (found === null || nodeId === null) return [];
    const device = withDevice ? deviceOf(found[3] ?? '') : null;
    return [{ nodeId, votes: Number(found[2]), name: found[4] ?? '', local: found[5] !== undefined, device }];
  });
}

/** `A,V,NMW`: it is alive, votes for the node's part, and does not decide alone. `NR`: not registered. corosync-quorumtool(8). */
function deviceOf(column: string): NonNullable<QuorumTool['members'][number]['device']> {
  const [alive, votes] = column.split(',');
  return { client: alive === 'A' ? 'answers' : alive === 'NA' ? 'silent' : 'none', votes: votes === 'V' };
}

/** A ring of Corosync 1 or 2, or a link of Corosync 3, as the local node sees it. */
export interface ToolLink {
  readonly link: number;
  readonly address: string;
  /** Corosync 1 and 2: what is wrong, in its words; null when nothing is, and on Corosync 3. */
  readonly fault: string | null;
  /** Corosync 3: whether each other node is connected. Only `-n` has their addresses. */
  readonly peers: readonly { readonly nodeId: number; readonly connected: boolean; readonly address?: string }[];
}

type OpenLink = { link: number; address: string; fault: string | null; peers: ToolLink['peers'][number][] };

/** `-sb` has a character for each node, in the order of their ids: `n` for the local node, and else a digit whose bit 1 means connected. */
function readBriefStatus(status: string, nodeIds: readonly number[], localNode: number): ToolLink['peers'] {
  const isAligned = status.length === nodeIds.length && status.indexOf('n') === nodeIds.indexOf(localNode);
  return (isAligned ? nodeIds : []).flatMap((nodeId, index) =>
    /\d/.test(status.charAt(index)) ? { nodeId, connected: (Number(status.charAt(index)) & 2) !== 0 } : [],
  );
}

/**
 * `-s` (`RING ID` of 1.x and 2.x, `LINK ID` of 3.x), `-sb` and `-n`. `nodeIds`: those of the whole nodelist in ascending order, which
 * `-sb` does not print.
 */
export function readCfgTool(output: string, nodeIds: readonly number[] = []): ToolLink[] {
  const links = new Map<number, OpenLink>();
  const open = (link: number): OpenLink => {
    const found = links.get(link) ?? { link, address: '', fault: null, peers: [] };
    links.set(link, found);
    return found;
  };
  const localNode = Number(/^Local node ID (\d+)/m.exec(output)?.[1]);
  let link: OpenLink | undefined;
  let isRing = false;
  let reachable = 0;
  for (const line of output.split('\n')) {
    const head = /^(RING|LINK) ID (\d+)/.exec(line);
    if (head !== null) {
      link = open(Number(head[2]));
      isRing = head[1] === 'RING';
    }
    reachable = Number(/^\s*nodeid: (\d+) reachable/.exec(line)?.[1] ?? reachable);
    const [, number, own = '', address = '', flags = ''] = /^\s*LINK: (\d+) \w* ?\((\S+)->(\S+)\)(.*)/.exec(line) ?? [];
    if (number !== undefined && reachable > 0) {
      const path = open(Number(number));
      path.address = own;
      // A post may have the output of -s before this one.
      path.peers = path.peers.filter(({ nodeId }) => nodeId !== reachable);
      path.peers.push({ nodeId: reachable, connected: flags.includes(' connected'), address });
    }
    if (link === undefined) continue;
    link.address = /^\s*(?:id|addr)\s*= (\S+)/.exec(line)?.[1] ?? link.address;
    const status = /^\s*status\s*= (.*)$/.exec(line)?.[1];
    // 2.x: "ring 0 active with no faults"; anything else is one ("Marking ringid 1 interface ... FAULTY"). 3.x says "OK" for udpu.
    if (status !== undefined && (isRing ? !/no faults/.test(status) : status.includes('FAULTY'))) link.fault = status;
    if (status !== undefined && /^[\dn?d]+$/.test(status))
      link.peers.push(...readBriefStatus(status, nodeIds, localNode));
    const [, peer, state = ''] = /^\s*nodeid:?\s+(\d+):\s*(.*)$/.exec(line) ?? [];
    // 3.1 says "connected", 3.0 "link enabled:1 link connected:1".
    if (peer !== undefined && !state.includes('localhost'))
      link.peers.push({ nodeId: Number(peer), connected: /connected:1|^connected/.test(state) });
  }
  return [...links.values()];
}
