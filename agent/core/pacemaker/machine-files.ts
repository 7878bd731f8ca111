/**
 * Checks whether a machine of the agent VirtualDomain finds its files and bridges on each node on which Pacemaker would start it. The
 * simulation takes every start for a success, and a running machine does not notice that its disc was deleted. It changes nothing.
 */
import type { HaEffect } from '../rolling/ha-forecast.ts';
import { quote } from '../shell-word.ts';
import { readConfiguration } from './configuration.ts';
import { allIn, readXml, valueOf } from './xml.ts';

/** Runs a script on a node, and resolves to what it has printed. */
type Shell = (node: string, script: string) => Promise<string>;

interface Cluster {
  readonly nodes: readonly string[];
  readonly run: Shell;
  /** Pacemaker mounts these folders itself, so only the nodes that have them mounted now see their files. */
  readonly mounted: readonly string[];
  readonly makesBridges: boolean;
}

const startsOn = ({ kind, node, to }: HaEffect): string | undefined =>
  /^(starts|restarts)$/.test(kind) ? node : /^(moves|migrates)$/.test(kind) ? to : undefined;

/** Returns the effects, of which those that would fail have an obstacle. */
export async function withMachineObstacles(
  effects: readonly HaEffect[],
  nodes: readonly string[],
  run: Shell,
): Promise<HaEffect[]> {
  const [anyNode] = nodes;
  if (anyNode === undefined || !effects.some(({ isMachine }) => isMachine === true)) return [...effects];
  const { primitives } = readConfiguration(await run(anyNode, 'timeout -k 1 15 cibadmin --query'));
  const ofAgent = (type: string) => primitives.filter(({ agent }) => agent.endsWith(`:${type}`));
  const mounted = ofAgent('Filesystem').flatMap(({ options }) => options.get('directory')?.replace(/\/*$/, '/') ?? []);
  const cluster = { nodes, run, mounted, makesBridges: ofAgent('iface-bridge').length > 0 };
  const checked: HaEffect[] = [];
  for (const effect of effects) {
    const config = ofAgent('VirtualDomain')
      .find(({ id }) => id === effect.resource)
      ?.options.get('config');
    const node = startsOn(effect);
    const obstacle = config === undefined || node === undefined ? null : await whyNoStart(cluster, node, config);
    checked.push(obstacle === null ? effect : { ...effect, obstacle });
  }
  return checked;
}

async function whyNoStart(cluster: Cluster, node: string, config: string): Promise<string | null> {
  /** Resolves to what the command has printed on the first node that has the path, or to null. */
  async function onHolder(path: string, command: string): Promise<string | null> {
    for (const one of cluster.mounted.some((folder) => path.startsWith(folder)) ? cluster.nodes : [node]) {
      const printed = await cluster.run(one, `if timeout 10 test -e ${quote(path)}; then echo there; ${command}; fi`);
      if (printed.startsWith('there\n')) return printed.slice('there\n'.length);
    }
    return null;
  }
  const definition = await onHolder(config, `timeout 10 cat ${quote(config)}`);
  if (definition === null) return `${node} does not have the VM definition ${config}.`;
  // A block device may appear only when another resource has activated it.
  const sources = allIn(readXml(definition, config), 'source').filter(
    (one) => valueOf(one, 'startupPolicy') !== 'optional',
  );
  const named = (attribute: string): string[] => sources.map((one) => valueOf(one, attribute)).filter(Boolean);
  for (const file of named('file')) if ((await onHolder(file, ':')) === null) return `${node} does not have ${file}.`;
  for (const bridge of cluster.makesBridges ? [] : named('bridge'))
    if ((await onHolder(`/sys/class/net/${bridge}`, ':')) === null) return `${node} has no bridge ${bridge}.`;
  return null;
}
