/** The topics of the network: the links that may fail, and who can read or forge the packets. */
import { counted } from '../../counted.ts';
import { transportOf } from '../defaults.ts';
import { isKeyOf } from '../difference.ts';
import { encryptionOf } from '../encryption.ts';
import { linksOf, model } from '../model.ts';
import { listed } from '../named-node.ts';
import type { Dialect } from '../rules/report.ts';
import { entryAt, sectionsAt, type ConfDocument } from '../syntax.ts';
import { applyLinkFaults } from './link-faults.ts';
import type { Judgement, Topic } from './topic.ts';

interface Links extends Judgement {
  /** The number of links that reach every node. */
  readonly whole: number;
  /** The number of them that work now between the worst connected nodes. */
  readonly working: number;
}

/** Corosync 3 has several links only with knet, and Corosync 2 has two with rrp_mode (corosync.conf(5) of each). */
function mostLinks(document: ConfDocument, dialect: Dialect): number {
  if (dialect === 'corosync2') return (model(document).totem.rrpMode ?? 'none') === 'none' ? 1 : 2;
  return dialect === 'bundled' || transportOf({ document, dialect }) === 'knet' ? Infinity : 1;
}

/** The links that Corosync uses and that reach every node. */
export function findUsableLinks(document: ConfDocument, dialect: Dialect): number[] {
  return findCompleteLinks(document).slice(0, mostLinks(document, dialect));
}

function findCompleteLinks(document: ConfDocument): number[] {
  const { nodelist, totem } = model(document);
  // Corosync 2 needs no nodelist, and then has a ring for each interface section.
  if (nodelist.length === 0) return totem.interfaces.map((_, index) => index);
  return linksOf(document).filter((link) =>
    nodelist.every(({ addresses }) => addresses.some((address) => address.link === link)),
  );
}

/** `link 1 is`, `links 0 and 1 are`. */
const nameLinks = (links: readonly number[], singular: string, plural: string): string =>
  links.length === 1 ? `link ${links.join()} ${singular}` : `links ${listed(links.map(String))} ${plural}`;

export const LINKS: Topic<Links> = {
  topic: 'links',
  title: 'Link failures tolerated',
  concerns: (change) =>
    change.kind === 'node-added' || change.kind === 'address' || isKeyOf(change, 'totem', 'transport', 'rrp_mode'),
  judge(document, facts) {
    const complete = findCompleteLinks(document);
    const usable = findUsableLinks(document, facts.dialect);
    const whole = usable.length;
    const partial = linksOf(document).find((link) => !complete.includes(link));
    const last = sectionsAt(document, 'nodelist.node')[0]?.entries.findLast(({ name }) => name.endsWith('_addr'));
    const detail =
      partial !== undefined
        ? `Link ${partial} does not reach every node.`
        : whole < complete.length
          ? `Corosync uses only ${whole === 1 ? 'the first link' : 'two links'} with these settings.`
          : null;
    const { working, down, untested } = applyLinkFaults(document, usable, facts);
    // A link in the file is no redundancy before it has connected.
    const condition = whole > 1 && untested.length > 0 ? `, if ${nameLinks(untested, 'connects', 'connect')}` : '';
    const now = {
      words: working === 0 ? 'no working link' : String(working - 1),
      cause: `${nameLinks(down, 'is', 'are')} down`,
    };
    return {
      words: `${Math.max(0, whole - 1)}${condition}`,
      now: down.length === 0 ? undefined : now,
      isSinglePointOfFailure: working < 2 && model(document).nodelist.length !== 1,
      isUnsafe: condition !== '',
      detail,
      line: last?.line ?? null,
      whole,
      working,
    };
  },
  harm(before, after) {
    if (after.now !== undefined && after.working < before.working) {
      const result =
        after.working === 0
          ? 'Some nodes would have no working link'
          : `Only ${counted(after.working, 'link')} would remain operational`;
      return {
        message: `${result}, because ${after.now.cause}.`,
        why: 'Repair the failed link before you change a working one.',
      };
    }
    if (before.whole < 2 || after.whole >= before.whole) return null;
    return {
      message:
        after.whole < 2 ? 'The cluster would depend on one link.' : `Only ${after.whole} links would reach every node.`,
      why: `Without this change, the cluster tolerates ${counted(before.whole - 1, 'link failure')}.`,
    };
  },
};

interface Exposure extends Judgement {
  /** 0: strangers can do nothing; 1: they can read; 2: they can forge too. */
  readonly level: 0 | 1 | 2;
}

export const SECURITY: Topic<Exposure> = {
  topic: 'security',
  title: 'Cluster traffic',
  concerns: (change) => isKeyOf(change, 'totem', 'secauth', 'crypto_cipher', 'crypto_hash'),
  judge(document, { builds, dialect }) {
    const { cipher, hash } = encryptionOf(model(document).totem, dialect, builds);
    const [place = sectionsAt(document, 'totem')[0]] = ['crypto_cipher', 'crypto_hash', 'secauth'].flatMap(
      (name) => entryAt(document, 'totem', name) ?? [],
    );
    const line = place?.line ?? null;
    if (hash === 'none')
      return {
        level: 2,
        words: 'unencrypted',
        detail: 'Anyone on the network can read and forge cluster traffic.',
        line,
      };
    return cipher === 'none'
      ? { level: 1, words: 'signed only', detail: 'Anyone on the network can read cluster traffic.', line }
      : { level: 0, words: 'encrypted', detail: null, line };
  },
  harm: (before, after) =>
    after.level <= before.level
      ? null
      : {
          message: `Anyone on the network could ${after.level === 2 ? 'read and forge' : 'read'} the cluster traffic.`,
          why: `Without this change, the traffic is ${before.level === 0 ? 'encrypted and signed' : 'signed'}.`,
        },
};
