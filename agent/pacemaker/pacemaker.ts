/** Controls Pacemaker through its own tools on this node. Their changes apply to the whole cluster. */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readFileOrNull } from '../os/durable-file.ts';
import type { Services } from '../os/services.ts';
import { messageOf } from '../core/result.ts';
import { isDevice, readConfiguration, removalWord, type Configuration } from '../core/pacemaker/configuration.ts';
import { editCibWith } from '../core/pacemaker/edit-cib.ts';
import { readMonitor, type SeenState } from '../core/pacemaker/monitor.ts';
import { CONFIGURATION_FILE } from '../core/pacemaker/read-cib.ts';
import { runTool, runToolWell } from './run-command.ts';
import { allIn, escaped, readXml, valueOf } from '../core/pacemaker/xml.ts';

const PACEMAKERD = '/usr/sbin/pacemakerd';
export const isInstalled = (): boolean => existsSync(PACEMAKERD) && existsSync('/usr/sbin/crm_resource');
/** Pacemaker writes the file at its first start. */
export const hasConfiguration = (): boolean => existsSync(CONFIGURATION_FILE);

/** Includes the backups, which Pacemaker loads when cib.xml is missing. */
export function hasCibFiles(): boolean {
  const folder = dirname(CONFIGURATION_FILE);
  try {
    return readdirSync(folder).some((name) => /^cib(\.xml$|-)/.test(name));
  } catch (error) {
    // Only root and Pacemaker may list the folder, and a node without root never starts Pacemaker.
    if (!existsSync(folder) || process.getuid?.() !== 0) return false;
    throw error;
  }
}

/** The configuration on this node's disk, also while Pacemaker does not run. Null without one. */
export function storedConfiguration(): Configuration | null {
  const text = isInstalled() ? readFileOrNull(CONFIGURATION_FILE)?.toString('utf8') : undefined;
  try {
    return text === undefined ? null : readConfiguration(text);
  } catch {
    // Pacemaker replaces a damaged file by an older one, or by that of another node.
    return null;
  }
}

export interface SeenPacemaker extends SeenState {
  readonly configuration: Configuration;
}

/** Rejects with a sentence while Pacemaker does not answer. */
export async function lookAtPacemaker(): Promise<SeenPacemaker> {
  const configuration = await presentConfiguration();
  const { code, stderr, stdout } = await runTool('crm_mon', ['--one-shot', '--output-as=xml']);
  if (code !== 0) throw new Error(`Pacemaker is not responding: ${stderr.trim() || `crm_mon exited with ${code}`}`);
  return { ...readMonitor(stdout, configuration), configuration };
}

export async function presentConfiguration(): Promise<Configuration> {
  const { code, stderr, stdout } = await runTool('cibadmin', ['--query'], { timeoutMs: 20_000 }).catch(
    (error: unknown) => ({
      code: null,
      stdout: '',
      stderr: messageOf(error),
    }),
  );
  if (code !== 0) throw new Error(`Pacemaker is not responding on this node: ${stderr.trim()}`);
  return readConfiguration(stdout);
}

export const { putIntoConfiguration, removeFromConfiguration, setProperty } = editCibWith(runToolWell);

/** Sets a meta attribute of a resource, such as target-role or is-managed. Null removes it. */
export const setMeta = async (id: string, name: string, value: string | null): Promise<void> =>
  void (await runToolWell('crm_resource', [
    '--resource',
    id,
    '--meta',
    ...(value === null ? ['--delete-parameter', name] : ['--set-parameter', name, '--parameter-value', value]),
  ]));

/** Forgets the failures of a resource, and checks again where it runs. */
export const refreshResource = async (id: string): Promise<void> =>
  void (await runToolWell('crm_resource', ['--refresh', '--resource', id]));

/** Pacemaker moves everything that a node in standby runs to other nodes. */
export const setStandby = async (node: string, isOn: boolean, how: 'for good' | 'until it restarts'): Promise<void> =>
  void (await runToolWell('crm_attribute', [
    '--node',
    node,
    '--name',
    'standby',
    '--lifetime',
    how === 'for good' ? 'forever' : 'reboot',
    ...(isOn ? ['--update', 'on'] : ['--delete']),
  ]));

/**
 * Moves a resource. This adds a constraint, which expires after an hour even if this process dies before it can remove it.
 */
export const moveResource = async (id: string, node: string): Promise<void> =>
  void (await runToolWell('crm_resource', ['--move', '--resource', id, '--node', node, '--lifetime', 'PT1H']));

/**
 * Returns the ids of the constraints that `moveResource` has added and `clearMove` has not removed yet. An administrator's
 * `crm_resource --move` without a lifetime has the kind `prefer`, and is not among them.
 */
export const temporaryMoves = ({ rules }: SeenPacemaker): string[] =>
  rules.flatMap(({ id, kind }) => (kind === 'other' && id.startsWith('cli-prefer-') ? id : []));

export const clearMove = async (id: string): Promise<void> =>
  void (await runToolWell('crm_resource', ['--clear', '--resource', id]));

/** Ids of all resources that a node has run or checked, as far as Pacemaker remembers. */
export async function storedHistory(): Promise<ReadonlySet<string>> {
  const status = readXml(await runToolWell('cibadmin', ['--query', '--scope', 'status']), "Pacemaker's history");
  return new Set(allIn(status, 'lrm_resource').map((one) => valueOf(one, 'id')));
}

/** Has all constraints that name a node use its new name. */
export async function renameInRules(from: string, to: string): Promise<void> {
  const rules = readXml(await runToolWell('cibadmin', ['--query', '--scope', 'constraints']), "Pacemaker's rules");
  const named = [
    ...allIn(rules, 'rsc_location').map((element) => ({ element, attribute: 'node' })),
    ...allIn(rules, 'expression')
      .filter((element) => valueOf(element, 'attribute') === '#uname')
      .map((element) => ({ element, attribute: 'value' })),
  ];
  for (const { attribute, element } of named) {
    if (valueOf(element, attribute) !== from) continue;
    const xml = `<${element.tagName} id="${escaped(valueOf(element, 'id'))}" ${attribute}="${escaped(to)}"/>`;
    await runToolWell('cibadmin', ['--modify', '--scope', 'constraints', '--xml-pipe', '--sync-call'], xml);
  }
}

/** Removes the fence device that was for this node alone. */
export async function removeDeviceOf(name: string, { primitives }: Configuration): Promise<void> {
  for (const { id, options } of primitives.filter(isDevice))
    if (options.get('pcmk_host_list') === name) {
      await removeFromConfiguration('constraints', 'rsc_location', `${id}-elsewhere`);
      await removeFromConfiguration('resources', 'primitive', id);
    }
}

/** Removes a node that has left the cluster, its fence device, and the rules that prefer it. */
export async function forgetNode(name: string, configuration: Configuration): Promise<void> {
  for (const { id, kind, nodes } of configuration.rules)
    if (kind === 'prefer' && nodes.includes(name)) await removeFromConfiguration('constraints', 'rsc_location', id);
  await removeDeviceOf(name, configuration);
  const nodes = readXml(await runToolWell('cibadmin', ['--query', '--scope', 'nodes']), "Pacemaker's nodes");
  const known = allIn(nodes, 'node').find((one) => valueOf(one, 'uname') === name);
  const word = removalWord(name, known === undefined ? null : valueOf(known, 'id'));
  if (word !== null) await runToolWell('crm_node', ['--force', '--remove', word]);
}

/**
 * Stops Pacemaker, and removes this node's copies of its configuration, as ClusterLabs describes it for a node that leaves. With
 * them the node would fence the members of its former cluster from its next one.
 */
export async function leavePacemaker(services: Pick<Services, 'stop'>): Promise<void> {
  await services.stop('pacemaker');
  const folder = dirname(CONFIGURATION_FILE);
  for (const name of existsSync(folder) ? readdirSync(folder) : []) rmSync(join(folder, name), { force: true });
}
