/** A node's connection to the QDevice: asks again whenever the matter changes, and connects again after each loss. */
import { connect, type TLSSocket } from 'node:tls';
import { jsonLines } from '../../os/json-lines.ts';
import { regularly } from '../../os/regularly.ts';
import type { QDeviceQuestion } from '../../core/quorum/qdevice.ts';
import { readAnswer, TLS, type RingAnswer } from './wire.ts';

/** Milliseconds. The question is repeated, so that a lost QDevice is noticed. */
const POLL_MS = 1_000;
const REPEAT_MS = 2_000;
const SILENT_MS = 6_000;
const RETRY_MS = 1_000;

export interface QDeviceTarget {
  readonly host: string;
  readonly port: number;
  readonly clusterName: string;
  readonly key: Buffer;
}

export interface QDeviceLinkPorts {
  /** Null without a QDevice, or without its key. */
  target(): QDeviceTarget | null;
  /** Null while there is nothing to ask. */
  question(): QDeviceQuestion | null;
  answered(answer: RingAnswer): void;
  lost(reason: string): void;
}

export class QDeviceLink {
  readonly #ports: QDeviceLinkPorts;
  readonly #end: () => void;
  #socket: TLSSocket | null = null;
  #send: ((line: string) => void) | null = null;
  #towards = '';
  #asked = { text: '', at: -Infinity };
  /** When the QDevice has answered last, or the connection began. */
  #heard = 0;
  #answers = false;
  #retryAt = 0;

  constructor(ports: QDeviceLinkPorts) {
    this.#ports = ports;
    this.#end = regularly(POLL_MS, () => this.look());
  }

  /** The QDevice answers this node. */
  get answers(): boolean {
    return this.#answers;
  }

  /** To be called when the matter may have changed. */
  look(): void {
    const target = this.#ports.target();
    const towards = target === null ? '' : [target.host, target.port, target.key.toString('hex')].join(' ');
    const now = performance.now();
    if (towards !== this.#towards) {
      this.#towards = towards;
      this.#retryAt = 0;
      this.#socket?.destroy();
    }
    if (target === null) return;
    if (this.#socket === null) {
      if (now >= this.#retryAt) this.#open(target, now);
      return;
    }
    if (now - this.#heard > SILENT_MS) return void this.#socket.destroy(new Error('it is not responding'));
    const question = this.#send === null ? null : this.#ports.question();
    if (question === null) return;
    const text = JSON.stringify(question);
    if (text === this.#asked.text && now - this.#asked.at < REPEAT_MS) return;
    this.#asked = { text, at: now };
    this.#send?.(text);
  }

  close(): void {
    this.#end();
    this.#towards = '';
    this.#socket?.destroy();
  }

  #open({ host, port, key, clusterName }: QDeviceTarget, now: number): void {
    const socket = connect({
      host,
      port,
      ...TLS,
      pskCallback: () => ({ psk: key, identity: clusterName }),
      // The shared key proves the identity; there is no certificate.
      checkServerIdentity: () => undefined,
    });
    let reason = 'it closed the connection';
    this.#socket = socket;
    this.#heard = now;
    const channel = jsonLines(socket, socket, (error) => {
      if (error !== null) reason = error.message;
      socket.destroy();
    });
    socket.once('secureConnect', () => {
      this.#asked = { text: '', at: -Infinity };
      this.#send = (line) => channel.post(line);
      this.look();
    });
    channel.on((line: string) => this.#take(line, socket));
    socket.once('close', () => {
      this.#socket = null;
      this.#send = null;
      this.#answers = false;
      this.#retryAt = performance.now() + RETRY_MS;
      this.#ports.lost(reason);
    });
  }

  #take(line: string, socket: TLSSocket): void {
    try {
      const answer = readAnswer(line);
      this.#heard = performance.now();
      this.#answers = true;
      this.#ports.answered(answer);
    } catch (error) {
      socket.destroy(new Error('it sent a response that this version does not understand', { cause: error }));
    }
  }
}
