/** The node that this process runs on. */
import { createHash } from 'node:crypto';
import { eventLog } from '../os/event-log.ts';
import type { NodeLayout } from '../os/layout.ts';
import { loginOf } from '../os/login.ts';
import { whyForeign } from '../os/check-owner.ts';
import { openServices } from '../os/services.ts';
import { nodeClock } from './clock.ts';
import { newAuthkey } from '../os/authkey.ts';
import { readConfRecord } from './conf-record.ts';
import { localNetwork } from './network.ts';
import type { NodeEngine } from './node-engine.ts';
import { nodeFiles } from './node-files.ts';
import type { Node } from './node.ts';
import { nodePackages } from './packages/node-packages.ts';
import { readLeftCluster } from './left-cluster/left-cluster.ts';
import { ownTaskLog } from './task-log/record-task.ts';
import type { TreeClient } from './tree/tree-client.ts';
import { copyKeys, ownSshKeys } from './ssh/own-ssh.ts';

export function thisNode(
  layout: NodeLayout,
  engine: NodeEngine,
  tree: TreeClient,
  { isQuiet = false, onTrial }: Pick<Node, 'onTrial'> & { readonly isQuiet?: boolean },
): Node {
  const log = eventLog(layout, 'cluster', isQuiet);
  const login = loginOf(process.pid);
  let name = layout.hostname;
  return {
    // A host name that the cluster does not know, for instance one from DHCP, would hide this node's guests from its services.
    get hostname() {
      const { hostname } = layout;
      if (hostname !== name && (engine.status()?.members.find(({ local }) => local)?.name ?? hostname) === hostname)
        name = hostname;
      return name;
    },
    rootless: layout.root !== '',
    paths: {
      conf: layout.corosyncConf,
      authkey: layout.authkey,
      tree: layout.treeState,
      mount: layout.mountPoint,
    },
    clock: nodeClock,
    files: nodeFiles(layout),
    services: openServices(layout, () => engine.choice()),
    packages: nodePackages(layout),
    engine,
    tree,
    network: localNetwork(layout.root !== ''),
    whyForeign: () => whyForeign(layout),
    pid: process.pid,
    onTrial,
    leftCluster: () => readLeftCluster(layout),
    rejectedConf: () => readConfRecord(layout).refused,
    newAuthkey,
    ssh:
      layout.root === ''
        ? { ownKeys: () => ownSshKeys(layout), copyKeys: async () => void (await copyKeys(layout, tree)) }
        : null,
    digest: (text) => createHash('sha256').update(text, 'utf8').digest('hex'),
    log,
    login,
    tasks: ownTaskLog(layout, (message) => log('warning', message), login),
  };
}
