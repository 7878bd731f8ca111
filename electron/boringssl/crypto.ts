/**
 * node:crypto as ssh2 gets it in the window (build/electron-shell.ts). Electron has BoringSSL in place of OpenSSL, and this file adds
 * what a login to an sshd misses there.
 */
import * as own from 'node:crypto';
import { ChaCha20 } from './chacha20.ts';

export * from 'node:crypto';
export { createDiffieHellman, createDiffieHellmanGroup } from './diffie-hellman.ts';

export const getCiphers = (): string[] => [...own.getCiphers(), 'chacha20'];

export const createCipheriv = (name: string, key: Buffer, iv: Buffer, options?: object): own.Cipheriv | ChaCha20 =>
  name === 'chacha20' ? new ChaCha20(key, iv) : own.createCipheriv(name, key, iv, options);

export const createDecipheriv = (name: string, key: Buffer, iv: Buffer, options?: object): own.Decipheriv | ChaCha20 =>
  name === 'chacha20' ? new ChaCha20(key, iv) : own.createDecipheriv(name, key, iv, options);
