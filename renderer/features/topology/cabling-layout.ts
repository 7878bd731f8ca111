/**
 * Lays out the physical paths from left to right: the addresses of each node, the devices under them, and the switches. A device that
 * two links share is drawn once. Pure: all lengths are CSS pixels.
 */
import {
  flattenDevices,
  formatSpeed,
  listSwitches,
  nicKey,
  switchKey,
  type Device,
  type Neighbor,
} from '../../../agent/core/health/topology/cabling.ts';
import { portStateOf } from '../../../agent/core/health/cluster/port-state.ts';
import type { ClusterView } from '../../../electron/host/api.ts';

interface CablingBox {
  readonly key: string;
  readonly kind: Device['kind'] | 'address' | 'unknown';
  readonly name: string;
  readonly detail: string;
  /** The links that use it. Empty on the route to the QDevice alone. */
  readonly links: readonly number[];
  readonly hasCarrier: boolean;
  readonly x: number;
  /** Its middle. */
  readonly y: number;
  readonly width: number;
}

interface Wire {
  readonly path: string;
  readonly links: readonly number[];
  /** The key of the NIC at one of its ends, and that of its switch. */
  readonly parts: readonly string[];
  readonly state: 'up' | 'down' | 'unknown';
}

interface CablingLayout {
  readonly width: number;
  readonly height: number;
  readonly nodes: readonly {
    readonly nodeId: number;
    readonly name: string;
    readonly top: number;
    readonly height: number;
  }[];
  readonly boxes: readonly CablingBox[];
  readonly wires: readonly Wire[];
  readonly switches: readonly { readonly key: string; readonly name: string; readonly x: number }[];
  /** The end of each cable. `x` is null where the switch is unknown, and `label` is then the reason. */
  readonly ports: readonly {
    readonly labelX: number;
    readonly x: number | null;
    readonly y: number;
    readonly label: string;
    readonly links: readonly number[];
  }[];
}

const ROW = 46;
const GAP = 18;
const NODE_WIDTH = 76;
const SWITCH_WIDTH = 96;
const UNKNOWN_WIDTH = 116;
const NODE_PADDING = 8;

function describeDevice({ bond, hasCarrier, kind, speedMbit, vlanId }: Device, isBackup: boolean): string {
  if (!hasCarrier) return 'no carrier';
  if (kind === 'mesh') return 'routed mesh';
  if (kind === 'vlan') return `VLAN ${vlanId ?? ''}`;
  if (bond !== undefined) return bond.lacpRate === null ? bond.mode : `LACP ${bond.lacpRate}`;
  if (kind === 'nic')
    return `${speedMbit === undefined ? 'carrier' : formatSpeed(speedMbit)}${isBackup ? ', backup' : ''}`;
  return kind === 'bridge' ? 'bridge' : 'virtual device';
}

/** The number of columns between a device and the NICs. */
const measureDepth = ({ below }: Device): number => (below.length === 0 ? 0 : 1 + Math.max(...below.map(measureDepth)));

const curve = (from: CablingBox, to: CablingBox): string => {
  const start = from.x + from.width;
  const bend = to.x - GAP / 2;
  return `M ${start} ${from.y} H ${to.x - GAP} C ${bend} ${from.y} ${bend} ${to.y} ${to.x} ${to.y}`;
};

/** The width of a box for these texts, in a wide font. */
const measureTexts = (texts: readonly string[]): number =>
  Math.min(230, Math.ceil(22 + Math.max(0, ...texts.map(({ length }) => length * (length < 14 ? 7 : 6.4)))));

const labelDirect = ({ name }: Neighbor): string => `direct to ${name}`;

const average = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;

export function layOutCabling({
  members,
  quorum,
  topology,
}: Pick<ClusterView, 'members' | 'quorum' | 'topology'>): CablingLayout {
  const nodes = members.map((member, place) => {
    const { addresses, name, nodeId } = member;
    const cabling = topology.nodes[place]?.cabling ?? null;
    const ofLinks = addresses.map(({ address, link }) => {
      const { device, isDynamic } = cabling?.links.find((own) => own.link === link) ?? {};
      const isDown = portStateOf(member, link) === 'down';
      return {
        name: address,
        detail: `Link ${link}${isDown ? ', down' : ''}${isDynamic ? ', dynamic' : ''}`,
        hasCarrier: !isDown,
        links: [link],
        device,
      };
    });
    const gateway = cabling?.qdevice?.gateway;
    const route = {
      name: quorum.witness?.host ?? '',
      detail: `QDevice${gateway ? ` via ${gateway}` : ''}`,
      hasCarrier: true,
      links: [],
      device: cabling?.qdevice?.device,
    };
    return { name, nodeId, cabling, starts: quorum.witness === undefined ? ofLinks : [...ofLinks, route] };
  });
  const tops = nodes.flatMap(({ starts }) => starts.flatMap(({ device }) => device ?? []));
  const addressWidth = measureTexts(
    nodes.flatMap(({ starts }) => starts.flatMap(({ detail, name }) => [name, detail])),
  );
  const byDepth = Map.groupBy(tops.flatMap(flattenDevices), measureDepth);
  const hasBackup = tops.flatMap(flattenDevices).some(({ bond }) => bond?.activeMember);
  const widths = Array.from({ length: Math.max(1, byDepth.size) }, (_, depth) => {
    const texts = (byDepth.get(depth) ?? []).flatMap((device) => [device.name, describeDevice(device, hasBackup)]);
    return Math.max(depth === 0 ? UNKNOWN_WIDTH : 0, measureTexts(texts));
  });
  const widthOf = (depth: number): number => widths[depth] ?? 0;
  const xOf = (depth: number): number =>
    widths.slice(depth + 1).reduce((x, width) => x + width + GAP, NODE_WIDTH + addressWidth + GAP);
  const portX = xOf(0) + widthOf(0);
  // A cable between two nodes has a longer label than a switch port, so the layout reserves more width for it.
  const directLabels = tops
    .flatMap(flattenDevices)
    .flatMap(({ neighbor }) => (neighbor?.isNode ? labelDirect(neighbor) : []));
  const switchesX = portX + Math.max(0, GAP + measureTexts(directLabels) - SWITCH_WIDTH);
  const switches = listSwitches(tops)
    .sort((a, b) => a.name.localeCompare(b.name))
    .map((own, index) => ({ key: switchKey(own), name: own.name, x: switchesX + (index + 1) * SWITCH_WIDTH }));

  const boxes: CablingBox[] = [];
  const wires: Wire[] = [];
  const ports: CablingLayout['ports'][number][] = [];
  let top = 0;
  const bands = nodes.map(({ cabling, name, nodeId, starts }) => {
    const devices = [
      ...new Map(
        starts.flatMap(({ device }) => (device ? flattenDevices(device) : [])).map((own) => [own.name, own]),
      ).values(),
    ];
    const usersOf = ({ name: wanted }: Device): number[] =>
      starts.flatMap(({ device, links }) =>
        device && flattenDevices(device).some((own) => own.name === wanted) ? links : [],
      );
    const placed = new Map<string, CablingBox>();
    const lastRow = new Map<number, number>();
    const first = top + NODE_PADDING + ROW / 2;
    /** A box stands as close to `wanted` as those above it in its column allow. */
    const takeRow = (column: number, wanted: number): number => {
      const y = Math.max(wanted, (lastRow.get(column) ?? first - ROW) + ROW);
      lastRow.set(column, y);
      return y;
    };
    const connect = (from: CablingBox, below: readonly Device[]): void => {
      for (const to of below.flatMap((lower) => placed.get(lower.name) ?? []))
        wires.push({ path: curve(from, to), links: from.links, parts: [to.key], state: to.hasCarrier ? 'up' : 'down' });
    };
    for (const device of devices.toSorted((a, b) => measureDepth(a) - measureDepth(b))) {
      const { below, hasCarrier, kind, neighbor } = device;
      const depth = measureDepth(device);
      const y = takeRow(depth, depth === 0 ? first : average(below.map((lower) => placed.get(lower.name)?.y ?? first)));
      const isBackup = devices.some(
        ({ bond, below: own }) =>
          bond?.activeMember && bond.activeMember !== device.name && own.some((member) => member.name === device.name),
      );
      const links = usersOf(device);
      const box = {
        key: nicKey(nodeId, device),
        kind,
        name: device.name,
        detail: describeDevice(device, isBackup),
        links,
        hasCarrier,
        x: xOf(depth),
        y,
        width: widthOf(depth),
      };
      placed.set(device.name, box);
      connect(box, below);
      if (depth > 0) continue;
      const own = neighbor && switches.find(({ key }) => key === switchKey(neighbor));
      const reason = kind !== 'nic' ? 'cable unknown' : cabling?.hasLldp ? 'no LLDP neighbor' : 'switch unknown';
      wires.push({
        path: `M ${portX} ${y} H ${own?.x ?? portX + GAP}`,
        links,
        parts: [box.key, own?.key ?? ''],
        state: own === undefined ? 'unknown' : hasCarrier ? 'up' : 'down',
      });
      const label = neighbor?.isNode ? labelDirect(neighbor) : (neighbor?.port ?? reason);
      ports.push({ labelX: portX + (own ? 8 : GAP + 4), x: own?.x ?? null, y, label, links });
    }
    for (const [index, { device, ...start }] of starts.entries()) {
      const y =
        device === undefined
          ? takeRow(-1, takeRow(0, Math.max(first, (lastRow.get(-1) ?? 0) + ROW)))
          : takeRow(-1, placed.get(device.name)?.y ?? first);
      const box = {
        ...start,
        key: `address ${nodeId} ${index}`,
        kind: 'address',
        x: NODE_WIDTH,
        y,
        width: addressWidth,
      } as const;
      boxes.push(box);
      if (device !== undefined) connect(box, [device]);
      else {
        const detail = cabling === null ? 'not reported' : start.links.length === 0 ? 'no route' : 'no such address';
        const unknown = {
          ...box,
          key: `${box.key} unknown`,
          kind: 'unknown',
          hasCarrier: true,
          name: 'Unknown',
          detail,
          x: xOf(0),
          width: widthOf(0),
        } as const;
        boxes.push(unknown);
        wires.push({ path: curve(box, unknown), links: start.links, parts: [], state: 'unknown' });
      }
    }
    boxes.push(...placed.values());
    const band = { nodeId, name, top, height: Math.max(first, ...lastRow.values()) + ROW / 2 + NODE_PADDING - top };
    top += band.height;
    return band;
  });
  return {
    width: switchesX + Math.max(1.4, switches.length + 0.5) * SWITCH_WIDTH,
    height: top,
    nodes: bands,
    boxes,
    wires,
    switches,
    ports,
  };
}
