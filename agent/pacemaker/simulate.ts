/** Predicts where Pacemaker would run each resource after a change, or without a node. crm_simulate(8) works on a copy, and changes nothing. */
import { XMLSerializer, type Element } from '@xmldom/xmldom';
import { HOLD, holdXml, type Hold } from './holds.ts';
import { CRM_MON, withPipedCib } from '../core/pacemaker/scheduler.ts';
import { listPossibleNodes, readSummary } from '../core/pacemaker/status.ts';
import { runToolWell } from './run-command.ts';
import { allIn, childOf, escaped, readXml, valueOf } from '../core/pacemaker/xml.ts';

export interface Imagined {
  readonly standby?: { readonly node: string; readonly isOn: boolean };
  /** XML of constraints. Each replaces the one with its id. */
  readonly added?: readonly string[];
  /** Ids of constraints. */
  readonly removed?: readonly string[];
  /** The present holds never count, because each ends by itself. */
  readonly holds?: readonly Hold[];
}

/** The nodes of each resource, by its id. */
export type Places = ReadonlyMap<string, readonly string[]>;

/** Pacemaker's configuration and status. */
export const presentCib = (): Promise<string> => runToolWell('cibadmin', ['--query']);

/** crm_simulate of Pacemaker 2.0 cannot print XML, so crm_mon reads the CIB that the simulation leaves. */
const SIMULATE =
  withPipedCib(`crm_simulate --xml-file "$CIB_file" --simulate --save-output "$CIB_file.next" >/dev/null || exit
mv "$CIB_file.next" "$CIB_file" && ${CRM_MON}`);

export async function placesAfter(cib: string, imagined: Imagined): Promise<Places> {
  const { resources } = readSummary(await runToolWell('sh', ['-c', SIMULATE], imaginedCib(cib, imagined)));
  return new Map(resources.map((resource) => [resource.id, listPossibleNodes(resource)]));
}

const constraintsOf = (cib: Element): Element | null => childOf(childOf(cib, 'configuration'), 'constraints');
const textOf = (element: Element): string => new XMLSerializer().serializeToString(element);

/** The XML of these constraints, to put them back later. Pure. */
export const constraintsIn = (cib: string, ids: readonly string[]): string[] =>
  allIn(constraintsOf(readXml(cib, "Pacemaker's configuration")) ?? readXml('<none/>', ''), '*')
    .filter((one) => ids.includes(valueOf(one, 'id')))
    .map(textOf);

/** Pure. */
function imaginedCib(text: string, { added = [], holds = [], removed = [], standby }: Imagined): string {
  const cib = readXml(text, "Pacemaker's configuration");
  const drop = (elements: readonly Element[]): void => elements.forEach((one) => one.parentNode?.removeChild(one));
  const append = (parent: Element | null | undefined, xml: string): void =>
    void parent?.appendChild(readXml(xml, 'a change'));
  drop(allIn(cib, 'meta_attributes').filter((one) => valueOf(one, 'id').startsWith(HOLD)));
  for (const hold of holds)
    append(
      allIn(cib, 'primitive').find((one) => valueOf(one, 'id') === hold.resource),
      holdXml(hold),
    );
  const constraints = constraintsOf(cib);
  const replaced = [...removed, ...added.map((xml) => valueOf(readXml(xml, 'a change'), 'id'))];
  if (constraints !== null) drop(allIn(constraints, '*').filter((one) => replaced.includes(valueOf(one, 'id'))));
  for (const xml of added) append(constraints, xml);
  if (standby === undefined) return textOf(cib);
  const entries = ['node', 'node_state'].map((tag) =>
    allIn(cib, tag).find((one) => valueOf(one, 'uname') === standby.node),
  );
  for (const entry of entries)
    drop(entry === undefined ? [] : allIn(entry, 'nvpair').filter((one) => valueOf(one, 'name') === 'standby'));
  const id = escaped(`${HOLD}-standby`);
  if (standby.isOn)
    append(
      entries[0],
      `<instance_attributes id="${id}"><nvpair id="${id}-on" name="standby" value="on"/></instance_attributes>`,
    );
  return textOf(cib);
}
