/** Generates the key with which a cluster encrypts its traffic. */
import { randomBytes } from 'node:crypto';

/** corosync-keygen(8) makes 2048 bits; corosync takes 128 to 4096 bytes. */
const KEY_BYTES = 256;

/** A fresh authkey in base64. */
export const newAuthkey = (): string => randomBytes(KEY_BYTES).toString('base64');
