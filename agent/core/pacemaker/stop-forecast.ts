/** Asks crm_simulate(8) what Pacemaker would do if a node shut down. */
import type { Element } from '@xmldom/xmldom';
import type { Forecast } from '../may-stop/facts.ts';
import { quote } from '../shell-word.ts';
import { resourcesIn } from './transition.ts';
import { allIn, readXml, valueOf } from './xml.ts';

export const SIMULATE = ['--xml-pipe', '--simulate', '--output-as=xml'];

export const NO_ANSWER = 'could not predict its actions: "crm_simulate" returned no result';

export const readAnswer = (printed: string): Element => readXml(printed, 'the output of crm_simulate');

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

/** `printed`: the output of the script. Returns a sentence when Pacemaker has not answered. */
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
