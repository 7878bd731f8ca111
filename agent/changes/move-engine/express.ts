/** Rewrites corosync.conf for the other engine. Pure. */
import { isDeepStrictEqual } from 'node:util';
import type { Builds } from '../../core/conf/builds.ts';
import { ENGINE_NAMES, BUNDLED, dialectOfEngine, type EngineKind } from '../../core/conf/engines.ts';
import {
  bundledTransport,
  diagnose,
  encryptionOf,
  findEngineErrors,
  fitExpectedVotes,
  hasRingKeys,
  model,
  parse,
  rrpToKnet,
  setValue,
} from '../../core/conf/index.ts';
import { twoQuorumsOf } from '../../core/conf/two-quorums.ts';
import { err, ok, type Result } from '../../core/result.ts';
import { isEncrypted } from '../../node/conf-write.ts';

export interface Expressed {
  readonly text: string;
  /** A sentence for each setting that had to change. */
  readonly notes: readonly string[];
}

/**
 * Converts the file for the engine `to`, with the same config_version. Fails with the line that this engine cannot use. `builds` is the
 * Corosync that reads the file now.
 */
export function expressFor(text: string, to: EngineKind, builds: Builds = []): Result<Expressed, string> {
  const made = to === 'corosync' ? forCorosync(text) : ok(forBundled(text, builds));
  if (!made.ok) return made;
  // Both engines must accept the file: the old one still runs while it is in the tree.
  for (const engine of [to, to === 'corosync' ? BUNDLED : 'corosync'] as const) {
    const dialect = dialectOfEngine(engine);
    // A QDevice that does not work with Corosync must not prevent the move away from it.
    const validate = engine === to ? diagnose : findEngineErrors;
    const [fault] = validate(made.value.text, { dialect }).filter(({ severity }) => severity === 'error');
    if (fault !== undefined) {
      return err(
        `${ENGINE_NAMES[engine]} does not accept this corosync.conf: line ${fault.line}: ${fault.message} ${fault.why}`,
      );
    }
  }
  return made;
}

/** Corosync 3.2 encrypts by default, and the bundled engine does not. */
function forBundled(text: string, builds: Builds): Expressed {
  const { totem } = model(parse(text));
  return isDeepStrictEqual(encryptionOf(totem, 'corosync3', builds), encryptionOf(totem))
    ? { text, notes: [] }
    : {
        text: setValue(text, 'totem', 'secauth', 'on'),
        notes: ['secauth is set to on, which is the default of Corosync 3.2 but not of the bundled engine.'],
      };
}

function forCorosync(text: string): Result<Expressed, string> {
  const notes: string[] = [];
  let made = text;
  if (hasRingKeys(made)) {
    const converted = rrpToKnet(made, 'bundled');
    if (!converted.ok) return converted;
    made = converted.value.text;
    notes.push(...converted.value.notes);
  }
  // The bundled engine expects all votes whatever the file says.
  if (twoQuorumsOf(model(parse(made)), 'corosync3')?.key === 'expected_votes') {
    made = fitExpectedVotes(made);
    notes.push(
      'expected_votes is raised to the sum of all votes, because a lower value could cause split brain with Corosync.',
    );
  }
  const encrypted = isEncrypted(made, 'totem');
  const transport = bundledTransport(parse(made));
  if (encrypted && transport !== 'knet') {
    made = setValue(made, 'totem', 'transport', 'knet');
    notes.push(`transport changes from ${transport ?? 'none'} to knet: Corosync supports encryption only with knet.`);
  }
  const { cryptoCipher, cryptoHash } = model(parse(made)).totem;
  if ((cryptoCipher ?? 'none') !== 'none' && (cryptoHash ?? 'none') === 'none') {
    made = setValue(made, 'totem', 'crypto_hash', 'sha256');
    notes.push(
      'crypto_hash is set to sha256, because Corosync requires a hash for encrypted traffic. The bundled engine authenticates encrypted traffic without this option.',
    );
  }
  return ok({ text: made, notes });
}

/** Bytes of a key that Corosync takes (totemconfig.c, TOTEM_PRIVATE_KEY_LEN_MIN and _MAX). */
const KEY_BYTES = [128, 4096] as const;

/** Why the engine `to` would not take the cluster's key, or null. `key` in base64. */
export function whyNotKey(text: string, to: EngineKind, key: string | null): string | null {
  if (!isEncrypted(text, to)) return null;
  if (key === null)
    return 'the cluster is encrypted, but this node has no key: put the same authkey on every node first';
  const bytes = Buffer.from(key, 'base64').length;
  if (to === BUNDLED || (bytes >= KEY_BYTES[0] && bytes <= KEY_BYTES[1])) return null;
  return `the cluster's key has ${bytes} bytes, but Corosync requires ${KEY_BYTES[0]} to ${KEY_BYTES[1]}: replace it first ("pvecm rekey")`;
}

/**
 * How long writes wait, in milliseconds: one engine ends, the other starts, and the ring forms. Corosync needs 2.7 s
 * for three nodes from a cold start, 4.7 for five and 7.5 for nine (measured), the bundled engine a second.
 */
export const pauseMs = (to: EngineKind, nodes: number): number =>
  to === 'corosync' ? 2_000 + 800 * nodes : 2_000 + 100 * nodes;
