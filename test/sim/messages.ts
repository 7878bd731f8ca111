/** The messages of simulated nodes: from the application, or about a node's votes. */
import { nodeId, type NodeId } from '../../agent/core/totem/ids.ts';

const HEAD_BYTES = 16;
export const MIN_MESSAGE_SIZE = HEAD_BYTES;

export interface Message {
  /** Identifies sender, life and number. */
  readonly id: number;
  readonly sender: NodeId;
  /** Counts the starts of the sender. */
  readonly life: number;
  /** Counts the messages within a life. */
  readonly number: number;
  readonly safe: boolean;
  /** The index of a message about votes, or null for one of the application. */
  readonly word: number | null;
}

export type Draft = Omit<Message, 'id'>;

const idOf = (sender: number, life: number, number: number): number => (sender * 4096 + life) * 2 ** 26 + number;

/** A payload of `bytes` bytes, at least MIN_MESSAGE_SIZE, with a pattern that shows lost and repeated pieces. */
export function writeMessage(draft: Draft, bytes: number): { readonly message: Message; readonly payload: Uint8Array } {
  const payload = new Uint8Array(Math.max(bytes, HEAD_BYTES));
  const view = new DataView(payload.buffer);
  view.setUint16(0, draft.sender);
  view.setUint16(2, draft.life);
  view.setUint32(4, draft.number);
  view.setUint8(8, draft.safe ? 1 : 0);
  view.setUint32(12, draft.word === null ? 0 : draft.word + 1);
  for (let at = HEAD_BYTES; at < payload.length; at += 1) payload[at] = (at * 31 + (at >> 8) + draft.number) & 0xff;
  return { message: { ...draft, id: idOf(draft.sender, draft.life, draft.number) }, payload };
}

/** Null for any other payload. */
export function readMessage(payload: Uint8Array): Message | null {
  if (payload.length < HEAD_BYTES) return null;
  const view = new DataView(payload.buffer, payload.byteOffset, payload.byteLength);
  const sender = view.getUint16(0);
  const life = view.getUint16(2);
  const number = view.getUint32(4);
  if (sender === 0) return null;
  const word = view.getUint32(12);
  return {
    id: idOf(sender, life, number),
    sender: nodeId(sender),
    life,
    number,
    safe: view.getUint8(8) === 1,
    word: word === 0 ? null : word - 1,
  };
}

/** `2/1/17s`: the 17th message of node 2 since its first start, with safe delivery. */
export const showMessage = ({ sender, life, number, safe }: Message): string =>
  `${sender}/${life}/${number}${safe ? 's' : ''}`;
