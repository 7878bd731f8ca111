/**
 * Gives a Corosync node its config_version back. It joined without one, because another node had a newer file (outdated-conf.ts).
 * Usually pmxcfs then installs the tree's file. When no node can use that one, this node would stay without a version, and could not
 * prove its file.
 */
import { versionOf } from '../../core/conf/read-model.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import type { EventSeverity } from '../../os/event-log.ts';
import type { NodeFacts } from '../../core/rollout/record.ts';
import type { ConfRecord } from '../../node/conf-record.ts';
import { withoutVersion } from './outdated-conf.ts';

/** pmxcfs has installed the file of the tree by then, if it can be used. */
const PATIENCE_MS = 15_000;

export interface RegainPorts {
  /** This node's corosync.conf; null when it is in no cluster. */
  conf(): string | null;
  record(): ConfRecord;
  status(): EngineStatus;
  /** The facts that each node publishes about itself in the tree. */
  facts(): Promise<ReadonlyMap<number, Pick<NodeFacts, 'running'>>>;
  /** Writes the file, and has the engine load it. */
  install(text: string): Promise<void>;
  /** Milliseconds of a clock that never goes back. */
  monotonic(): number;
  log(severity: EventSeverity, message: string): void;
}

export class RegainVersion {
  readonly #ports: RegainPorts;
  /** Since when this node has had quorum without a version. */
  #since: number | null = null;

  constructor(ports: RegainPorts) {
    this.#ports = ports;
  }

  async look(): Promise<void> {
    const { conf, facts, install, log, monotonic, record, status } = this.#ports;
    const text = conf();
    const { members, quorum, state } = status();
    if (text === null || versionOf(text) !== null || state.kind !== 'operational' || !quorum.quorate) {
      this.#since = null;
      return;
    }
    this.#since ??= monotonic();
    if (monotonic() - this.#since < PATIENCE_MS) return;
    const own = record().proven.find((one) => withoutVersion(one.text) === text)?.text;
    const version = own === undefined ? null : versionOf(own);
    if (own === undefined || version === null) return;
    const told = await facts();
    const running = members.flatMap(({ nodeId, state }) => (state === 'member' ? (told.get(nodeId)?.running ?? 0) : 0));
    // Corosync would end again beside a node with a newer version.
    if (Math.max(...running) > version) return;
    this.#since = null;
    await install(own);
    log('notice', `the config_version of this node's corosync.conf was restored to ${version}`);
  }
}
