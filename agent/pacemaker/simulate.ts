/** Predicts where Pacemaker would run each resource after a change, or without a node. crm_simulate(8) works on a copy, and changes nothing. */
import { XMLSerializer, type Element } from '@xmldom/xmldom';
import type { Forecast } from '../may-stop/facts.ts';
import { quote } from '../shell-word.ts';
import { HOLD, holdXml, type Hold } from './holds.ts';
import { seenResources } from './monitor.ts';
import { runToolWell } from './run-command.ts';
import { resourcesIn } from './transition.ts';
import { allIn, childOf, escaped, readXml, valueOf } from './xml.ts';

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

const SIMULATE = ['--xml-pipe', '--simulate', '--output-as=xml'];
const NO_ANSWER = 'could not predict its actions: "crm_simulate" returned no result';

export const placesAfter = async (cib: string, imagined: Imagined): Promise<Places> =>
  placesIn(
    readAnswer(await runToolWell('crm_simulate', SIMULATE, imaginedCib(cib, imagined))),
    'revised_cluster_status',
  );

const readAnswer = (printed: string): Element => readXml(printed, 'the output of crm_simulate');

function placesIn(answer: Element, section: 'cluster_status' | 'revised_cluster_status'): Places {
  const status = childOf(answer, section);
  if (status === null) throw new Error(`Pacemaker ${NO_ANSWER}`);
  return new Map([...seenResources(childOf(status, 'resources'))].map(([id, { nodes }]) => [id, nodes]));
}

/**
 * The script for root's shell on a node, with or without our agent. It prints nothing where no Pacemaker runs. Pacemaker 3.0.0 prints
 * no result of a simulation with --node-down, so one call takes the node down, and a second one simulates. A form feed parts their answers.
 */
export const forecastScript = ({ name, nodeId }: { readonly name: string; readonly nodeId: number }): string =>
  `PATH=$PATH:/usr/sbin:/sbin
command -v crm_simulate >/dev/null || exit 0
if ! timeout -k 1 5 cibadmin --query --scope crm_config >/dev/null 2>&1; then
  systemctl is-active --quiet pacemaker 2>/dev/null && echo silent
  exit 0
fi
# Without a name in corosync.conf Pacemaker uses the host's.
node=$(timeout -k 1 5 crm_node --name-for-id ${nodeId} 2>/dev/null) || node=${quote(name)}
# The copy has the passwords of fence devices, so it gets a folder that only root can read.
(
  folder=$(mktemp -d -p /run) || exit
  trap 'rm -rf "$folder"' EXIT
  timeout -k 1 15 crm_simulate --live-check --node-down "$node" --save-input "$folder/cib" --output-as=xml || exit
  printf '\\f'
  timeout -k 1 15 crm_simulate ${SIMULATE.join(' ')} < "$folder/cib"
) 2>/dev/null || echo failed`;

/** `printed`: the output of the script. Returns a sentence when Pacemaker has not answered. Pure. */
export function readForecast(printed: string): Forecast | string | null {
  if (printed.trim() === '') return null;
  try {
    const [first = '', second = ''] = printed.split('\f');
    const present = readAnswer(first);
    const [down] = allIn(present, 'modify_node');
    const now = resourcesIn(present, 'cluster_status');
    const then = resourcesIn(readAnswer(second), 'revised_cluster_status');
    if (down !== undefined) return forecastOf(valueOf(down, 'node'), now, then);
  } catch {
    // Every unreadable answer gets the same sentence.
  }
  return `Pacemaker is running, but ${NO_ANSWER}.`;
}

type Resources = ReturnType<typeof resourcesIn>;

/** Pacemaker may also stop resources of other nodes: those that need one of this node, and those that make room for it. */
function forecastOf(node: string, now: Resources, then: Resources): Forecast {
  const running = [...now]
    .filter(([, { isWanted, nodes }]) => isWanted && nodes.length > 0)
    .map(([resource, before]) => ({
      resource,
      before,
      after: then.get(resource) ?? { ...before, nodes: [], promotedOn: [] },
    }));
  const demotes = running.flatMap(({ after, before, resource }) =>
    before.promotedOn.length > 0 && after.promotedOn.length === 0 && after.nodes.length > 0 ? resource : [],
  );
  return {
    moves: running.flatMap(({ after, before, resource }) => {
      // A clone does not move: its other copies run already.
      const to = after.nodes.find((one) => !before.nodes.includes(one));
      return to === undefined || !before.nodes.includes(node) ? [] : { resource, to };
    }),
    stops: running.flatMap(({ after, resource }) => (after.nodes.length === 0 ? resource : [])),
    ...(demotes.length > 0 && { demotes }),
  };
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
