/** The topics of the network: the links that may fail, and who can read or forge the packets. */
import { transportOf } from '../defaults.ts';
import { isKeyOf } from '../difference.ts';
import { encryptionOf } from '../encryption.ts';
import { linksOf, model } from '../model.ts';
import type { Dialect } from '../rules/report.ts';
import { entryAt, sectionsAt, type ConfDocument } from '../syntax.ts';
import type { Judgement, Topic } from './topic.ts';

interface Links extends Judgement {
  /** The number of links that reach every node. */
  readonly whole: number;
}

/** Corosync 3 has several links only with knet, and Corosync 2 has two with rrp_mode (corosync.conf(5) of each). */
function mostLinks(document: ConfDocument, dialect: Dialect): number {
  if (dialect === 'corosync2') return (model(document).totem.rrpMode ?? 'none') === 'none' ? 1 : 2;
  return dialect === 'bundled' || transportOf({ document, dialect }) === 'knet' ? Infinity : 1;
}

export const LINKS: Topic<Links> = {
  topic: 'links',
  title: 'Survives losing',
  concerns: (change) =>
    change.kind === 'node-added' ||
    (change.kind === 'address' && (change.before === null || change.after === null)) ||
    isKeyOf(change, 'totem', 'transport', 'rrp_mode'),
  judge(document, { dialect }) {
    const { nodelist, totem } = model(document);
    const links = linksOf(document);
    const everywhere = links.filter((link) =>
      nodelist.every(({ addresses }) => addresses.some((one) => one.link === link)),
    );
    // Corosync 2 needs no nodelist, and then has a ring for each interface section.
    const given = nodelist.length === 0 ? totem.interfaces.length : everywhere.length;
    const whole = Math.min(given, mostLinks(document, dialect));
    const partial = links.find((link) => !everywhere.includes(link));
    const last = sectionsAt(document, 'nodelist.node')[0]?.entries.findLast(({ name }) => name.endsWith('_addr'));
    const detail =
      partial !== undefined
        ? `Link ${partial} does not reach every node.`
        : whole < given
          ? `Corosync uses only ${whole === 1 ? 'the first link' : 'two links'} with these settings.`
          : null;
    const words = whole < 2 ? 'no link' : whole === 2 ? 'either link' : `any ${whole - 1} of ${whole} links`;
    return { words, detail, line: last?.line ?? null, whole };
  },
  harm: (before, after) =>
    before.whole < 2 || after.whole >= before.whole
      ? null
      : {
          message:
            after.whole < 2
              ? 'The ring would depend on one link.'
              : `Only ${after.whole} links would reach every node.`,
          why: `Until now it survives losing ${before.words}.`,
        },
};

interface Exposure extends Judgement {
  /** 0: strangers can do nothing; 1: they can read; 2: they can forge too. */
  readonly level: 0 | 1 | 2;
}

export const SECURITY: Topic<Exposure> = {
  topic: 'security',
  title: 'Packets',
  concerns: (change) => isKeyOf(change, 'totem', 'secauth', 'crypto_cipher', 'crypto_hash'),
  judge(document, { dialect }) {
    const { cipher, hash } = encryptionOf(model(document).totem, dialect);
    const [place = sectionsAt(document, 'totem')[0]] = ['crypto_cipher', 'crypto_hash', 'secauth'].flatMap(
      (name) => entryAt(document, 'totem', name) ?? [],
    );
    const line = place?.line ?? null;
    if (hash === 'none')
      return { level: 2, words: 'unprotected', detail: 'Anyone on the network can read and forge them.', line };
    return cipher === 'none'
      ? { level: 1, words: 'only signed', detail: 'Anyone on the network can read them.', line }
      : { level: 0, words: 'encrypted', detail: 'Only holders of the key can read or forge them.', line };
  },
  harm: (before, after) =>
    after.level <= before.level
      ? null
      : {
          message: `Anyone on the network could ${after.level === 2 ? 'read and forge' : 'read'} the cluster's packets.`,
          why: `Until now they are ${before.level === 0 ? 'encrypted and signed' : 'signed'}.`,
        },
};
