/** The bundled engine's side of the QDevice: what a node asks it, and what the members of the ring are told of its answer. */
import { readFileOrNull } from '../../os/durable-file.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { sameRing, type NodeId, type RingId } from '../../core/totem/ids.ts';
import type { QDeviceContact, QDeviceStatus } from '../../core/engine/engine.ts';
import type { EngineSettings } from '../../core/engine/settings.ts';
import { QDeviceLink, type QDeviceTarget } from '../qdevice/link.ts';
import { qdeviceKeyFile, type RingAnswer } from '../qdevice/wire.ts';
import type { Votes } from './votes.ts';

interface QDevicePorts {
  readonly self: NodeId;
  readonly votes: Votes;
  settings(): EngineSettings;
  /** See QDeviceQuestion. */
  version(): number;
  /** Multicasts the payload in the ring. */
  tell(payload: Uint8Array): void;
  log(severity: 'notice' | 'warning', message: string): void;
}

/** Why a half does not go on: the end of a sentence. */
const REASONS: Readonly<Record<Exclude<RingAnswer, { votes: true }>['because'], string | null>> = {
  late: null,
  minority: null,
  outdated: 'other nodes have a newer corosync.conf',
  learning: 'after a QDevice is added, all nodes must be online together at least once',
  taken: 'it is voting for the other partition',
  behind: 'the other partition may have newer data',
};

export class EngineQDevice {
  readonly #ports: QDevicePorts;
  readonly #keyFile: string;
  readonly #link: QDeviceLink;
  /** The last ring in which this node's tree was in sync. */
  #synced: RingId | null = null;
  #said = '';

  constructor(layout: NodeLayout, ports: QDevicePorts) {
    this.#ports = ports;
    this.#keyFile = qdeviceKeyFile(layout);
    this.#link = new QDeviceLink({
      target: () => this.#target(),
      question: () => {
        const { self, settings, version, votes } = ports;
        const { matter } = votes;
        const nodes = settings().nodes.map(({ nodeId }) => nodeId);
        return matter === null ? null : { ...matter, node: self, synced: this.#synced, nodes, version: version() };
      },
      answered: (answer) => this.#answered(answer),
      lost: (reason) => this.#lost(reason),
    });
  }

  /** To be called when votes, ring or settings have changed. */
  look(): void {
    this.#link.look();
  }
  treeInSync(ring: RingId): void {
    this.#synced = ring;
    this.#link.look();
  }
  close(): void {
    this.#link.close();
  }

  /** Null without a QDevice. */
  status(members: readonly NodeId[]): QDeviceStatus | null {
    const { self, settings, votes } = this.#ports;
    const { restingQDevice: resting, qdevice } = settings();
    if (resting !== null) return { host: resting, votes: 0, members: [] };
    if (qdevice === null || !votes.status.flags.includes('Qdevice')) return null;
    const contact = (nodeId: NodeId): QDeviceContact => {
      const told = votes.contacts.get(nodeId);
      const answers = nodeId === self ? this.#link.answers : told !== undefined;
      return { nodeId, client: answers ? 'answers' : 'silent', votes: told === true };
    };
    return { host: qdevice.host, votes: 1, members: members.map(contact) };
  }

  #target(): QDeviceTarget | null {
    const { clusterName, qdevice } = this.#ports.settings();
    if (qdevice === null || !this.#ports.votes.status.flags.includes('Qdevice')) return null;
    const key = readFileOrNull(this.#keyFile)?.toString() ?? null;
    return key === null ? null : { ...qdevice, clusterName, key: Buffer.from(key, 'base64') };
  }

  #answered(answer: RingAnswer): void {
    const { log, self, tell, votes } = this.#ports;
    const { matter } = votes;
    // The ring has changed while the answer was on its way.
    if (matter === null || !sameRing(matter.ring, answer.ring)) return;
    const reason = answer.votes || matter.part !== 'half' ? null : REASONS[answer.because];
    if (reason !== null) this.#say(() => log('warning', `the QDevice is not voting for this node: ${reason}`), reason);
    else if (this.#said === 'away') this.#say(() => log('notice', 'the QDevice is reachable again'), 'back');
    if (votes.contacts.get(self) !== answer.votes) tell(votes.qdevice(answer.ring, answer.votes));
  }

  #lost(reason: string): void {
    const { log, self, settings, tell, votes } = this.#ports;
    const { matter } = votes;
    const host = settings().qdevice?.host ?? '';
    if (host !== '') this.#say(() => log('warning', `the QDevice ${host} is unreachable: ${reason}`), 'away');
    if (matter !== null && votes.contacts.get(self) === true) tell(votes.qdevice(matter.ring, false));
  }

  /** Logs a repeated fact only once. */
  #say(log: () => void, fact: string): void {
    if (this.#said !== fact) log();
    this.#said = fact;
  }
}
