/**
 * Diffie-Hellman over a prime field, for a server that offers no elliptic curve. Electron's own tests the prime at every login, and the
 * whole app stands still meanwhile: 6 s for 4096 bits, 54 s for 8192. ssh(1) makes no such test either, since the host key signs
 * the group. BigInt does not compute in constant time, which is why an exponent serves one key exchange only.
 */
import { randomBytes } from 'node:crypto';

/** The calls that ssh2 makes (its kex.js). */
interface KeyExchange {
  generateKeys(): Buffer;
  computeSecret(otherPublicKey: Buffer): Buffer;
  getPrime(): Buffer;
  getGenerator(): Buffer;
}

/** DH_GRP_MIN and DH_GRP_MAX in OpenSSH's dh.h. */
const LEAST_BITS = 2048;
const MOST_BITS = 8192;
/** Twice the strength of the strongest cipher (RFC 4419, 6.2). */
const EXPONENT_BYTES = 64;

/** The bits of each prime of RFC 3526, and the number that its formula adds to the digits of pi. */
const GROUPS: Readonly<Record<string, readonly [bigint, bigint]>> = {
  modp14: [2048n, 124_476n],
  modp15: [3072n, 1_690_314n],
  modp16: [4096n, 240_904n],
  modp17: [6144n, 929_484n],
  modp18: [8192n, 4_743_158n],
};

export function createDiffieHellmanGroup(name: string): KeyExchange {
  const group = GROUPS[name];
  if (group === undefined) throw new Error(`The Diffie-Hellman group ${name} is unknown`);
  const [bits, added] = group;
  return exchange((1n << bits) - (1n << (bits - 64n)) - 1n + ((scaledPi(bits - 130n) + added) << 64n), 2n);
}

export const createDiffieHellman = (prime: Buffer, generator: Buffer): KeyExchange =>
  exchange(numberOf(prime), numberOf(generator));

/** ssh2 expects no error before `computeSecret`, so the group is checked there. */
function exchange(prime: bigint, generator: bigint): KeyExchange {
  const bits = prime.toString(2).length;
  const isInGroup = (value: bigint): boolean => value > 1n && value < prime - 1n;
  const isUsable = bits >= LEAST_BITS && bits <= MOST_BITS && isInGroup(generator);
  const exponent = numberOf(randomBytes(EXPONENT_BYTES)) | (1n << BigInt(8 * EXPONENT_BYTES));
  return {
    generateKeys: () => bytesOf(isUsable ? power(generator, exponent, prime) : 2n),
    computeSecret: (otherPublicKey) => {
      if (!isUsable) throw new Error(`The server's Diffie-Hellman group of ${bits} bits is not acceptable`);
      const other = numberOf(otherPublicKey);
      // RFC 8268, 4.
      if (!isInGroup(other)) throw new Error("The server's Diffie-Hellman key is outside its group");
      return bytesOf(power(other, exponent, prime));
    },
    getPrime: () => bytesOf(prime),
    getGenerator: () => bytesOf(generator),
  };
}

/** Montgomery's ladder: each bit of the exponent costs the same two multiplications. */
function power(base: bigint, exponent: bigint, modulus: bigint): bigint {
  let low = 1n;
  let high = base;
  for (const bit of exponent.toString(2)) {
    const product = (low * high) % modulus;
    [low, high] = bit === '1' ? [product, (high * high) % modulus] : [(low * low) % modulus, product];
  }
  return low;
}

/** The integer part of pi times 2 to the power of `bits`, by Machin's formula. */
function scaledPi(bits: bigint): bigint {
  const spare = 64n;
  const arctanOfInverse = (x: bigint): bigint => {
    let sum = 0n;
    for (let n = 1n, term = (1n << (bits + spare)) / x; term !== 0n; n += 2n, term /= -x * x) sum += term / n;
    return sum;
  };
  return (16n * arctanOfInverse(5n) - 4n * arctanOfInverse(239n)) >> spare;
}

const numberOf = (bytes: Buffer): bigint => BigInt(`0x0${bytes.toString('hex')}`);

function bytesOf(value: bigint): Buffer {
  const digits = value.toString(16);
  return Buffer.from(digits.length % 2 === 0 ? digits : `0${digits}`, 'hex');
}
