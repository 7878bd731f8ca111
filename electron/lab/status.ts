/** Reads the status of a lab: its nodes, and which of them run and are members of its cluster. */
import { readFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { model, parse } from '../../agent/core/conf/index.ts';
import type { LabBackend, LabStatus } from './lab.ts';
import type { LabPaths, LabState } from './state.ts';

/** The text of each node's corosync.conf; null where it has none. */
type ConfTexts = ReadonlyMap<string, string | null>;

/**
 * The nodes that are members: their own file lists them, and so does the newest file of that cluster. A node that was
 * removed while it was down still has the old file. Pure.
 */
function membersOf(texts: ConfTexts): Set<string> {
  const confs = [...texts].flatMap(([name, text]) => (text === null ? [] : [{ name, conf: model(parse(text)) }]));
  const members = new Set<string>();
  for (const { name, conf } of confs) {
    const newest = confs
      .map((other) => other.conf)
      .filter((other) => other.totem.clusterName === conf.totem.clusterName)
      .reduce((one, other) => ((other.totem.configVersion ?? 0) > (one.totem.configVersion ?? 0) ? other : one), conf);
    const lists = (list: typeof conf): boolean => list.nodelist.some((node) => node.name === name);
    if (lists(conf) && lists(newest)) members.add(name);
  }
  return members;
}

function readOrNull(file: string): string | null {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return null;
  }
}

export function statusOf(paths: LabPaths, state: LabState, backend: LabBackend, starting: boolean): LabStatus {
  const texts = new Map(
    state.nodes.map(({ name }) => [name, readOrNull(join(paths.node(name), 'etc/corosync/corosync.conf'))]),
  );
  const members = membersOf(texts);
  return {
    directory: paths.directory,
    kind: state.kind,
    engine: state.engine,
    user: state.kind === 'namespaces' ? 'root' : userInfo().username,
    identityFile: paths.clientKey,
    knownHostsFile: paths.knownHosts,
    starting,
    nodes: state.nodes.map((node) => ({
      name: node.name,
      address: node.address,
      port: state.port,
      state: backend.isRunning(paths, node) ? 'running' : 'stopped',
      member: members.has(node.name),
      cut: node.group !== 0,
    })),
  };
}
