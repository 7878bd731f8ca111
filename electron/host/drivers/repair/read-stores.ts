/** Reads config.db and the CIB for a repair. Both may hold passwords, so only names and digests leave this file. Pure. */
import { hash } from 'node:crypto';
import type { Element } from '@xmldom/xmldom';
import * as z from 'zod';
import { damageIn } from '../../../../agent/core/health/older-findings.ts';
import type { Answer } from '../../../../agent/core/tool-output/sections.ts';
import { readManager } from '../../../../agent/core/tool-output/proxmox-ha.ts';
import { isFencingEnabled } from '../../../../agent/core/conf/watchdogs/fencing-properties.ts';
import { configurationIn } from '../../../../agent/core/pacemaker/configuration.ts';
import { childOf, childrenOf, readXml, valueOf } from '../../../../agent/core/pacemaker/xml.ts';
import type { StoredHa, StoreEntry, StoreEvidence } from '../../../../agent/core/repair/evidence.ts';
import type { CopyReport } from '../../../../agent/core/replica/copy-report.ts';
import { visibleText } from '../../../../agent/core/visible-text.ts';

interface ReadStore {
  readonly store: StoreEvidence;
  readonly ha: StoredHa;
}

export function readPveStore(
  output: string,
): (ReadStore & { readonly sharedConf: string | null; readonly isLocalMode: boolean }) | null {
  const counter = /^counter (\d+)$/m.exec(output)?.[1];
  if (counter === undefined) return null;
  const pairs = (pattern: RegExp): [string, string][] =>
    [...output.matchAll(pattern)].map(({ groups = {} }) => [groups['path'] ?? '', groups['value'] ?? '']);
  const times = new Map(pairs(/^time (?<value>\d+)\S* \.\/(?<path>.*)$/gm));
  const texts = new Map([
    // Only a capture of format 1 has encoded texts.
    ...pairs(/^text (?<path>\S+) ?(?<value>\S*)$/gm).map(
      ([path, data]) => [path, Buffer.from(data, 'base64').toString()] as const,
    ),
    ...pairs(/^file (?<path>\S+)\n(?<value>(?:(?: [^\n]*)?\n)*)/gm).map(
      ([path, lines]) => [path, lines.replace(/(^|\n) /g, '$1').slice(0, -1)] as const,
    ),
  ]);
  const entries = pairs(/^(?<value>[0-9a-f]{64}) {2}\.\/(?<path>.*)$/gm).map(([path, stamp]): [string, StoreEntry] => [
    path,
    { stamp, changedAt: Number(times.get(path) ?? 0) },
  ]);
  const assigned = readManager(texts.get('ha/manager_status') ?? '')?.services ?? [];
  const resources = (texts.get('ha/resources.cfg') ?? '').split(/^(?=\S)/m).flatMap((section) => {
    const [, type, number] = /^(vm|ct):\s*(\d+)/.exec(section) ?? [];
    if (type === undefined || /^\s+state\s+(stopped|disabled|ignored)/m.test(section)) return [];
    const id = `${type}:${number}`;
    return { id, nodes: assigned.flatMap(({ node, sid }) => (sid === id && node !== '' ? node : [])) };
  });
  return {
    store: { generation: 0, counter: Number(counter), entries: new Map(entries) },
    ha: { resources, hasFencing: true },
    sharedConf: texts.get('corosync.conf') ?? null,
    isLocalMode: /^local-mode$/m.test(output),
  };
}

const version = z.object({ epoch: z.number(), index: z.number() });
const progress = { version, confirmed: z.number() };
const operations = z.array(z.object({ node: z.number(), session: z.number(), counter: z.number() }));
const votes = z.object({ nodes: z.array(z.object({ node: z.number(), votes: z.number() })), device: z.number() });
const copyReport: z.ZodType<CopyReport> = z.object({
  ...progress,
  mayHaveLostWrites: z.boolean(),
  files: z.array(z.tuple([z.string(), z.number()])).nullable(),
  provenance: z.object({
    files: z.object({ digest: z.number(), version, operations }),
    forced: z.object({ ...progress, digest: z.number(), votes, wasRestored: z.boolean() }).nullable(),
    forks: z.array(z.object({ digest: z.number(), operations })),
    choice: z.number(),
    isChoiceBinding: z.boolean(),
  }),
});

/** Reads the output of `pmxcfs describe --json`; null if the copy is unknown. */
export function readCopy(answer: Answer | undefined): CopyReport | null {
  if (answer?.kind !== 'said') return null;
  try {
    return copyReport.parse(JSON.parse(answer.text.split('\n').find((line) => line.startsWith('{')) ?? ''));
  } catch {
    return null;
  }
}

/** Reads the error of `pmxcfs describe` for a damaged database. */
export function readDamage(answer: Answer | undefined): string | undefined {
  if (answer?.kind !== 'said' || answer.code === 0) return undefined;
  const damage = damageIn(answer.text.slice(answer.text.indexOf('config.db ')));
  return damage === undefined ? undefined : `${visibleText(damage)}.`;
}

/** Pacemaker writes these by itself. */
const AUTOMATIC = /^property (dc-version|have-watchdog|cluster-infrastructure|cluster-name|last-lrm-refresh)$/;

/** The name under which an element and its children are compared; null for an element that belongs to its parent. */
function nameElement(element: Element, parent: string): string | null {
  const id = valueOf(element, 'id');
  if (/^(primitive|group|clone|master|bundle)$/.test(element.tagName)) return `resource ${id}`;
  if (parent === 'constraints') return `constraint ${id}`;
  if (parent === 'cluster_property_set' && element.tagName === 'nvpair') return `property ${valueOf(element, 'name')}`;
  if (parent === 'node') return `node attributes ${id}`;
  return /^(fencing-topology|alerts|acls|tags|rsc_defaults|op_defaults)$/.test(parent) ? `${parent} ${id}` : null;
}

/** Lists every element below `parent` with the name that it is compared under. */
const listElements = (parent: Element, inherited: string | null): { name: string | null; element: Element }[] =>
  childrenOf(parent).flatMap((element) => {
    const name = nameElement(element, parent.tagName) ?? inherited;
    return [{ name, element }, ...listElements(element, name)];
  });

const describeElement = ({ attributes, tagName }: Element): string =>
  JSON.stringify([tagName, [...attributes].map(({ name, value }) => `${name}=${value}`).sort()]);

function parseCib(xml: string): Element | null {
  try {
    return readXml(xml, 'the CIB');
  } catch {
    // Pacemaker does not load a damaged file either, so it has no data that could win a merge.
    return null;
  }
}

export function readCib(xml: string): ReadStore | null {
  const root = parseCib(xml);
  const section = childOf(root, 'configuration');
  if (root === null || section === null) return null;
  const elements = listElements(section, null);
  const entries = [...Map.groupBy(elements, ({ name }) => name)].flatMap(([name, some]): [string, StoreEntry][] => {
    const stamp = hash('sha256', some.map(({ element }) => describeElement(element)).join());
    return name === null || AUTOMATIC.test(name) ? [] : [[name, { stamp, changedAt: null }]];
  });
  const ids = elements.flatMap(({ element }) =>
    element.tagName === 'bundle' || (element.tagName === 'primitive' && valueOf(element, 'class') !== 'stonith')
      ? valueOf(element, 'id')
      : [],
  );
  return {
    store: {
      generation: Number(valueOf(root, 'admin_epoch')),
      counter: Number(valueOf(root, 'epoch')),
      entries: new Map(entries),
    },
    ha: {
      resources: ids.map((id) => ({ id, nodes: [] })),
      hasFencing: isFencingEnabled(configurationIn(root)),
    },
  };
}
