/** Stores which engine this node uses, as one word in a file, which services read when they start. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { BUNDLED, type EngineKind } from '../core/conf/engines.ts';
import { replaceFile } from './durable-file.ts';
import type { NodeLayout } from './layout.ts';

/** The agent's program on every node. It is on no PATH. */
export const AGENT_PROGRAM = '/var/lib/ringmaster/current/ringmaster-agent';

/** The shell command by which the engine of a node reads its file again, or starts anew. */
export function engineCommand(engine: EngineKind, verb: 'reload' | 'restart'): string {
  if (engine === BUNDLED) return `${AGENT_PROGRAM} service ${verb} engine`;
  return verb === 'reload' ? 'corosync-cfgtool -R' : 'systemctl restart corosync';
}

const choiceFile = (layout: NodeLayout): string => join(layout.home, 'engine');

/** The bundled engine unless another one was chosen. */
export function preferredEngine(layout: NodeLayout): EngineKind {
  try {
    return readFileSync(choiceFile(layout), 'utf8').trim() === 'corosync' ? 'corosync' : BUNDLED;
  } catch {
    return BUNDLED;
  }
}

/** Was an engine chosen? Creating or joining a cluster does so. */
export const hasEnginePreference = (layout: NodeLayout): boolean => existsSync(choiceFile(layout));

/** Durable: a node that loses power must not come back on the other engine. */
export const preferEngine = (layout: NodeLayout, kind: EngineKind): void =>
  replaceFile(choiceFile(layout), `${kind}\n`);
