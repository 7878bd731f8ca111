/**
 * Makes a host of its own of a machine that cannot tell its cluster: a node that will not meet the others again, or a copy of a node's
 * disk. It sends nothing to the cluster, which may have a node of the same name.
 */
import { sectionIn, withChangedSection } from '../../core/guests/conf/edit-sections.ts';
import { storagesOf } from '../../guests/guest-files.ts';
import { listedNodes } from '../../core/engine/settings.ts';
import { writeLeftCluster } from '../../node/left-cluster/left-cluster.ts';
import { authorOf, type Node, type TreeAccess } from '../../node/node.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { isInstalled, leavePacemaker } from '../../pacemaker/pacemaker.ts';
import type { Watcher } from '../../core/procedure.ts';
import { planLeavingAlone, standAlone } from './remove-node.ts';

export async function leaveAlone(
  self: Node,
  layout: NodeLayout,
  as: 'member' | 'stranger',
  watcher: Watcher,
): Promise<void> {
  const { clock, engine, files, services } = self;
  await planLeavingAlone(self, as);
  const usesCorosync = engine.choice() === 'corosync';
  if (usesCorosync && isInstalled()) await leavePacemaker(services);
  const { clusterName } = listedNodes(files.readConf() ?? '');
  const by = authorOf(self);
  const atMs = clock.now();
  writeLeftCluster(layout, { state: 'separating', clusterName, by, atMs, isDissolution: false, isAlone: true });
  if (usesCorosync) await services.stop('engine');
  await standAlone(self, watcher);
}

/** The cluster still takes the guests on these storages, and their backups, for its own. Resolves to the storages' names. */
export async function disableSharedStorages(tree: TreeAccess): Promise<string[]> {
  const ids = (await storagesOf(tree)).flatMap(({ id, isDisabled, isShared }) => (isShared && !isDisabled ? id : []));
  if (ids.length === 0) return [];
  let file: Buffer = Buffer.from(await tree.read('storage.cfg'), 'base64');
  for (const id of ids) {
    const section = sectionIn(file, id);
    if (section !== undefined) file = withChangedSection(file, section, new Map([['disable', '1']]));
  }
  await tree.write('storage.cfg', file.toString('base64'));
  return ids;
}
