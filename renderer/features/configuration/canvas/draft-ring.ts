/** The ring that a draft of corosync.conf would make, with what differs from the file that it was made from. Pure. */
import { editOf, type Change } from '../../../../agent/core/conf/difference.ts';
import {
  linksOf,
  model,
  parse,
  type ConfNode,
  type CorosyncConf,
  type Diagnostic,
} from '../../../../agent/core/conf/index.ts';
import type { ChangeMark } from '../../../../agent/core/conf/line-changes.ts';
import { linkOfKey } from '../../../../agent/core/conf/model.ts';
import { placesOf } from '../../../../agent/core/conf/setting-edits.ts';
import { sectionsAt, type Section } from '../../../../agent/core/conf/syntax.ts';

/** Both lines are included. */
interface Block {
  readonly from: number;
  readonly to: number;
}

/** A node, a link, the quorum or the QDevice. */
export interface RingPart {
  /** Stays the same while the part is edited. */
  readonly key: string;
  readonly mark: ChangeMark | null;
  /** Its lines in the draft; none once it is removed. A click selects the first block. */
  readonly blocks: readonly Block[];
}

export interface DraftNode extends RingPart, ConfNode {
  readonly label: string;
  /** Its place in the nodelist; null once it is removed. */
  readonly index: number | null;
  /** The value as it is written, which may be no number; '' without the line. */
  readonly writtenVotes: string;
  /** Null unless the draft changes them. */
  readonly votesBefore: number | null;
  /** The links on which the draft changes its address. */
  readonly changedLinks: readonly number[];
}

interface DraftLink extends RingPart {
  readonly link: number;
  /** As it is written; '' without the line. */
  readonly priority: string;
}

interface DraftQDevice extends RingPart {
  readonly host: string;
}

export interface DraftRing {
  readonly text: string;
  readonly conf: CorosyncConf;
  /** By nodeid, as the token visits them. */
  readonly nodes: readonly DraftNode[];
  readonly links: readonly DraftLink[];
  readonly quorum: RingPart;
  readonly qdevice: DraftQDevice | null;
}

const blockOf = ({ line, closeLine }: Section): Block => ({ from: line, to: closeLine ?? line });
const holdsLine = ({ blocks }: Pick<RingPart, 'blocks'>, line: number): boolean =>
  blocks.some(({ from, to }) => from <= line && line <= to);
const written = (sections: readonly Section[], name: string): string =>
  sections.flatMap(({ entries }) => entries).findLast((entry) => entry.name === name)?.value ?? '';
const labelOf = ({ name, nodeId, addresses }: ConfNode): string =>
  name || addresses[0]?.address || `node ${nodeId ?? '?'}`;

export function draftRing(origin: string, text: string): DraftRing {
  const before = parse(origin);
  const after = parse(text);
  const conf = model(after);
  const changes = editOf(before, after).changes;
  const oldLinks = linksOf(before);
  const newLinks = linksOf(after);
  const isKept = (link: number): boolean => oldLinks.includes(link) && newLinks.includes(link);
  const sections = sectionsAt(after, 'nodelist.node');
  const places = placesOf(after);

  // A whole link that comes or goes is marked on the link, and not on every node.
  const ofNodes = changes.filter((change) => change.kind !== 'address' || isKept(change.link));
  const present = conf.nodelist.map((node, index): DraftNode => {
    const own = sections.slice(index, index + 1);
    const blocks = own.map(blockOf);
    const found = ofNodes.filter((change) => change.kind !== 'node-removed' && holdsLine({ blocks }, change.at.line));
    const [votesBefore = null] = found.flatMap((change) => (change.kind === 'votes' ? change.before.votes : []));
    const mark = found.some(({ kind }) => kind === 'node-added') ? 'added' : found.length > 0 ? 'changed' : null;
    const writtenVotes = written(own, 'quorum_votes');
    const changedLinks = found.flatMap((change) => (change.kind === 'address' ? change.link : []));
    const key = `node ${index}`;
    return { ...node, key, label: labelOf(node), index, mark, blocks, writtenVotes, votesBefore, changedLinks };
  });
  const removed = changes
    .flatMap((change) => (change.kind === 'node-removed' ? change.node : []))
    .map((node, number): DraftNode => ({
      ...node,
      key: `removed ${number}`,
      label: labelOf(node),
      index: null,
      mark: 'removed',
      blocks: [],
      writtenVotes: '',
      votesBefore: null,
      changedLinks: [],
    }));

  const addressLines = sections.flatMap(({ entries }) =>
    entries.map(({ name, line }) => ({ link: linkOfKey(name), line })),
  );
  const links = [...new Set([...oldLinks, ...newLinks])]
    .sort((a, b) => a - b)
    .map((link): DraftLink => {
      const own = places.filter((place) => place.link === link).flatMap((place) => place.sections);
      const addresses = addressLines.filter((one) => one.link === link).map(({ line }) => ({ from: line, to: line }));
      const isChanged = changes.some((change) => 'link' in change && change.link === link);
      return {
        key: `link ${link}`,
        link,
        mark: markOf(oldLinks.includes(link), newLinks.includes(link), isChanged),
        blocks: [...own.map(blockOf), ...addresses],
        priority: written(own, 'knet_link_priority'),
      };
    });

  const isIn = (change: Change, path: RegExp): boolean => change.kind === 'value' && path.test(change.section);
  const oldDevice = model(before).quorum.device;
  const device = conf.quorum.device ?? oldDevice;
  return {
    text,
    conf,
    nodes: [...present, ...removed].sort((a, b) => (a.nodeId ?? Infinity) - (b.nodeId ?? Infinity) || 0),
    links,
    quorum: {
      key: 'quorum',
      mark: changes.some((change) => isIn(change, /^quorum$/)) ? 'changed' : null,
      blocks: sectionsAt(after, 'quorum').map(blockOf),
    },
    qdevice:
      device === null
        ? null
        : {
            key: 'qdevice',
            host: device.host,

            mark: markOf(
              oldDevice !== null,
              conf.quorum.device !== null,
              changes.some((change) => isIn(change, /^quorum\.device/)),
            ),
            blocks: sectionsAt(after, 'quorum.device').map(blockOf),
          },
  };
}

const markOf = (was: boolean, is: boolean, isChanged: boolean): ChangeMark | null =>
  !was ? 'added' : !is ? 'removed' : isChanged ? 'changed' : null;

/** The keys of the parts that a line belongs to. An address belongs to its node and to its link. */
export function partsAt({ nodes, links, quorum, qdevice }: DraftRing, line: number): string[] {
  const votes = qdevice !== null && holdsLine(qdevice, line) ? qdevice : quorum;
  return [...nodes, ...links, votes].filter((part) => holdsLine(part, line)).map(({ key }) => key);
}

/** The most severe error or warning on the lines of a part. */
export function problemOf(part: RingPart, problems: readonly Diagnostic[]): Diagnostic | null {
  const own = problems.filter(({ line, severity }) => severity !== 'info' && holdsLine(part, line));
  return own.find(({ severity }) => severity === 'error') ?? own[0] ?? null;
}
