/** Reads config.db and the CIB for a repair. Both may hold passwords, so only names and digests leave this file. Pure. */
import { readWatchdog } from '../../../../agent/health/readers/proxmox-ha.ts';
import { hash } from 'node:crypto';
import * as z from 'zod';
import type { HaEvidence, StoreEntry, StoreEvidence } from '../../../../agent/repair/evidence.ts';

interface ReadStore {
  readonly store: StoreEvidence;
  readonly ha: HaEvidence;
}

const managerStatus = z.looseObject({
  service_status: z.record(z.string(), z.looseObject({ node: z.string().nullish() })),
});

function readAssignments(text: string): z.infer<typeof managerStatus>['service_status'] {
  try {
    return managerStatus.parse(JSON.parse(text)).service_status;
  } catch {
    // The file does not exist until HA has had a resource.
    return {};
  }
}

export function readPveStore(
  output: string,
): (ReadStore & { readonly sharedConf: string | null; readonly isLocalMode: boolean }) | null {
  const counter = /^counter (\d+)$/m.exec(output)?.[1];
  if (counter === undefined) return null;
  const pairs = (pattern: RegExp): [string, string][] =>
    [...output.matchAll(pattern)].map(({ groups = {} }) => [groups['path'] ?? '', groups['value'] ?? '']);
  const times = new Map(pairs(/^time (?<value>\d+)\S* \.\/(?<path>.*)$/gm));
  const texts = new Map(
    pairs(/^text (?<path>\S+) (?<value>\S*)$/gm).map(([path, data]) => [path, Buffer.from(data, 'base64').toString()]),
  );
  const entries = pairs(/^(?<value>[0-9a-f]{64}) {2}\.\/(?<path>.*)$/gm).map(([path, stamp]): [string, StoreEntry] => [
    path,
    { stamp, changedAt: Number(times.get(path) ?? 0) },
  ]);
  const status = texts.get('ha/manager_status') ?? '';
  const assigned = readAssignments(status);
  const resources = (texts.get('ha/resources.cfg') ?? '').split(/^(?=\S)/m).flatMap((section) => {
    const [, type, number] = /^(vm|ct):\s*(\d+)/.exec(section) ?? [];
    if (type === undefined || /^\s+state\s+(stopped|disabled|ignored)/m.test(section)) return [];
    const id = `${type}:${number}`;
    return { id, nodes: [assigned[id]?.node ?? []].flat() };
  });
  return {
    store: { generation: 0, counter: Number(counter), entries: new Map(entries) },
    ha: { resources, hasFencing: true, isWatchdogArmed: readWatchdog(output) !== false },
    sharedConf: texts.get('corosync.conf') ?? null,
    isLocalMode: /^local-mode$/m.test(output),
  };
}

const TAG = /<(\/?)([\w-]+)((?:\s+[\w:-]+="[^"]*")*)\s*(\/?)>/g;
const readAttribute = (attributes: string, name: string): string | undefined =>
  new RegExp(`\\s${name}="([^"]*)"`).exec(attributes)?.[1];

/** Pacemaker writes these by itself. */
const AUTOMATIC = /^(dc-version|have-watchdog|cluster-infrastructure|cluster-name|last-lrm-refresh)$/;

/** The name under which an element and its children are compared; null for an element that belongs to its parent. */
function nameElement(tag: string, attributes: string, parent: string): string | null {
  const id = readAttribute(attributes, 'id');
  if (/^(primitive|group|clone|master|bundle)$/.test(tag)) return `resource ${id}`;
  if (parent === 'constraints') return `constraint ${id}`;
  if (parent === 'cluster_property_set' && tag === 'nvpair') return `property ${readAttribute(attributes, 'name')}`;
  if (parent === 'node') return `node attributes ${id}`;
  return /^(fencing-topology|alerts|acls|tags|rsc_defaults|op_defaults)$/.test(parent) ? `${parent} ${id}` : null;
}

const listPlacements = (monitorXml: string): { id: string; node: string }[] =>
  [...monitorXml.matchAll(/<resource id="([^":]*)[^>]* active="true"[^>]*>\s*<node name="([^"]*)"/g)].map(
    ([, id = '', node = '']) => ({ id, node }),
  );

export function readCib(xml: string, monitorXml: string): ReadStore | null {
  const root = /<cib(\s[^>]*)>/.exec(xml)?.[1];
  if (root === undefined) return null;
  const configuration = /<configuration>(.*)<\/configuration>/s.exec(xml)?.[1] ?? '';
  const contents = new Map<string, string>();
  const resourceIds: string[] = [];
  const open: { tag: string; name: string | null }[] = [];
  for (const [, closes, tag = '', attributes = '', isEmpty] of configuration.matchAll(TAG)) {
    if (closes === '/') {
      open.pop();
      continue;
    }
    const parent = open.at(-1);
    const name = nameElement(tag, attributes, parent?.tag ?? '') ?? parent?.name ?? null;
    const sorted = (attributes.match(/[\w:-]+="[^"]*"/g) ?? []).sort().join(' ');
    if (name !== null && !AUTOMATIC.test(name.replace('property ', '')))
      contents.set(name, `${contents.get(name) ?? ''}<${tag} ${sorted}>`);
    if (tag === 'bundle' || (tag === 'primitive' && readAttribute(attributes, 'class') !== 'stonith'))
      resourceIds.push(readAttribute(attributes, 'id') ?? '');
    if (isEmpty !== '/') open.push({ tag, name });
  }
  // A bundle runs where its containers do, which have no primitive in the CIB.
  const placed = [
    ...listPlacements(monitorXml),
    ...[...monitorXml.matchAll(/<bundle id="([^"]*)".*?<\/bundle>/gs)].flatMap(([replicas, id = '']) =>
      listPlacements(replicas).map(({ node }) => ({ id, node })),
    ),
  ];
  return {
    store: {
      generation: Number(readAttribute(root, 'admin_epoch') ?? 0),
      counter: Number(readAttribute(root, 'epoch') ?? 0),
      entries: new Map([...contents].map(([name, text]) => [name, { stamp: hash('sha256', text), changedAt: null }])),
    },
    ha: {
      resources: resourceIds.map((id) => ({
        id,
        nodes: [...new Set(placed.flatMap((place) => (place.id === id ? place.node : [])))],
      })),
      hasFencing: !['stonith-enabled', 'fencing-enabled'].some((name) =>
        /value="(false|no|off|n|0)"/i.test(contents.get(`property ${name}`) ?? ''),
      ),
      isWatchdogArmed: false,
    },
  };
}
