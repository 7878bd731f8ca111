/** The status of the bundled engine while it does not run: the nodes of corosync.conf, all absent. */
import { readFileSync } from 'node:fs';
import { BUNDLED } from '../../core/conf/engines.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { quorumSettingsOf, quorumStatus, startQuorum } from '../../core/quorum/quorum.ts';
import { nodeId } from '../../core/totem/ids.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { engineSettings, localNode, type EngineSettings } from '../../core/engine/settings.ts';
import { statusFrom } from './status.ts';

const NO_VOTES = quorumSettingsOf(new Map());

export function downStatus(
  { corosyncConf, hostname }: Pick<NodeLayout, 'corosyncConf' | 'hostname'>,
  reason: string,
): EngineStatus {
  const state = { kind: 'down', reason } as const;
  const nobody = { state, ringId: null, members: [], links: [] };
  const settings = readSettings(corosyncConf);
  if (settings === null) {
    const quorum = quorumStatus(startQuorum(NO_VOTES));
    const unknown = { clusterName: '', configVersion: 0, transport: '', localNode: nodeId(1) };
    return { engine: BUNDLED, ...unknown, ...nobody, quorum };
  }
  const self = localNode(settings.nodes, hostname, new Set())?.nodeId ?? nodeId(1);
  return statusFrom(settings, self, { ...nobody, quorum: quorumStatus(startQuorum(settings.quorum)) });
}

function readSettings(file: string): EngineSettings | null {
  try {
    const settings = engineSettings(readFileSync(file, 'utf8'));
    return settings.ok ? settings.value : null;
  } catch {
    return null;
  }
}
