/**
 * The beginning of a packet of the network test (probe/packet.ts). Tests of a running cluster send to the port of the
 * engine, which refuses such packets like all strange ones. It needs no message about them.
 */

export const TEST_VERSION = 1;
/** The head follows an authentication code that only the hosts of the test can check. */
export const TEST_MAC_BYTES = 16;
export const TEST_HEAD_BYTES = 72;

const MAX_LINKS = 8;
const ALL_FLAGS = 15;
/** Offset of the time at which it was sent, in the head. Milliseconds since 1970. */
const SENT_AT = 48;
/** Packets with a time outside of these years are no packets of the network test. Even a wrong clock is hardly outside of them. */
const EARLIEST = 0;
const LATEST = Date.UTC(2200, 0);

/** Recognizes several packets too that the kernel has joined into one, and the empty ones that try the engine's port. */
export function isTestPacket(bytes: Uint8Array): boolean {
  if (bytes.length < TEST_MAC_BYTES + TEST_HEAD_BYTES) return bytes.length === 0;
  const head = new DataView(bytes.buffer, bytes.byteOffset + TEST_MAC_BYTES, TEST_HEAD_BYTES);
  const sentAt = head.getFloat64(SENT_AT);
  return (
    head.getUint32(0) <= bytes.length - TEST_MAC_BYTES - TEST_HEAD_BYTES &&
    head.getUint8(4) === TEST_VERSION &&
    head.getUint8(5) < MAX_LINKS &&
    head.getUint8(6) <= ALL_FLAGS &&
    head.getUint8(7) === 0 &&
    sentAt > EARLIEST &&
    sentAt < LATEST
  );
}
