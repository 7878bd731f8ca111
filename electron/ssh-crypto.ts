/**
 * node:crypto as ssh2 gets it in the window (build/electron-shell.ts). Electron has BoringSSL in place of OpenSSL, which lacks the
 * plain ChaCha20 on which ssh2 builds chacha20-poly1305@openssh.com.
 */
import * as own from 'node:crypto';
import { chacha20 } from '@noble/ciphers/chacha.js';

export * from 'node:crypto';

interface Stream {
  update(data: Uint8Array): Buffer;
}

/** As in OpenSSL, `iv` is the counter of 4 bytes and then the nonce. ssh2 makes a new one for each piece of a packet. */
function chachaOnce(key: Buffer, iv: Buffer): Stream {
  let isUsed = false;
  return {
    update: (data) => {
      if (isUsed) throw new Error('internal error: a second cipher update would reuse the same key stream');
      isUsed = true;
      return Buffer.from(chacha20(key, iv.subarray(4), data, undefined, iv.readUInt32LE(0)).buffer);
    },
  };
}

export const getCiphers = (): string[] => [...own.getCiphers(), 'chacha20'];

export const createCipheriv = (name: string, key: Buffer, iv: Buffer, options?: object): Stream =>
  name === 'chacha20' ? chachaOnce(key, iv) : own.createCipheriv(name, key, iv, options);

export const createDecipheriv = (name: string, key: Buffer, iv: Buffer, options?: object): Stream =>
  name === 'chacha20' ? chachaOnce(key, iv) : own.createDecipheriv(name, key, iv, options);
