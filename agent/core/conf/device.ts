/**
 * The quorum device of a corosync.conf (votequorum(5), corosync-qdevice(8)): the cluster's QDevice, a host outside of it whose
 * vote decides which half of a divided cluster goes on. With an odd number of votes there are no halves, and a lost QDevice
 * would only cost votes: the QDevice then rests, and its section stays in the file as a comment.
 */
import { applyKeepingComments } from './comments.ts';
import { deletionOfLines, insertAtEnd, mustBeValue, removeKey, setValue, type TextEdit } from './edits.ts';
import { model, type QuorumDevice } from './model.ts';
import { remembered } from './remembered.ts';
import { withQuorumFlag } from './setting-edits.ts';
import { parse, sectionsAt, type ConfDocument, type Line, type Section } from './syntax.ts';

/** The QDevice that votes; null when there is none, or it rests. */
export const deviceOf = remembered((text): QuorumDevice | null => model(parse(text)).quorum.device);

/** Can the nodes divide into halves? Only then a QDevice makes the cluster safer. */
export function hasHalves(text: string): boolean {
  const total = model(parse(text)).nodelist.reduce((sum, { votes }) => sum + votes, 0);
  return total > 0 && total % 2 === 0;
}

/**
 * Adds the QDevice in place of an earlier one. With halves it gives one vote (ffsplit); otherwise as many as the last node
 * needs (lms), as Proxmox VE sets it up. two_node, which excludes a device, is removed.
 */
export function withDevice(text: string, host: string): string {
  const halves = hasHalves(text);
  const counted = setValue(withoutDevice(text), 'quorum', 'provider', 'corosync_votequorum');
  const bare = removeKey(counted, 'quorum', 'two_node');
  const [section] = sectionsAt(parse(bare), 'quorum');
  if (section === undefined) throw new Error('the file has no quorum section');
  return insertAtEnd(bare, section, [
    'device {',
    '  model: net',
    ...(halves ? ['  votes: 1'] : []),
    '  net {',
    `    algorithm: ${halves ? 'ffsplit' : 'lms'}`,
    `    host: ${mustBeValue(host)}`,
    '    tls: on',
    '  }',
    '}',
  ]);
}

/** Removes the QDevice, whether it votes or rests. The comments in its section stay. */
export function withoutDevice(text: string): string {
  const active = awake(text);
  return applyKeepingComments(active, deletionOfDevice(active));
}

/** Deletes the section of a QDevice that votes, with its comments. */
export const deletionOfDevice = (text: string): TextEdit[] =>
  sectionsAt(parse(text), 'quorum.device').map(({ line, closeLine }) => deletionOfLines(line, closeLine ?? line));

/** The host of a QDevice that rests, or null. */
export function restingHost(text: string): string | null {
  const lines = restingLines(parse(text));
  if (lines.length === 0) return null;
  return deviceOf(`quorum {\n${textOf(lines.slice(1).map(uncommented))}\n}`)?.host ?? null;
}

/** The file after nodes were added or removed, with a QDevice, a two_node and an expected_votes that fit them. */
export function fitVotes(text: string): string {
  const { nodelist, quorum } = model(parse(text));
  // Beside a third node, two_node would give quorum to each node alone.
  const fitted = fitDevice(quorum.twoNode && nodelist.length > 2 ? removeKey(text, 'quorum', 'two_node') : text);
  return fitExpectedVotes(dropTieBreaker(fitted));
}

/** Corosync ignores auto_tie_breaker beside a QDevice while the votes are odd, and does not start once they are even. */
export const dropTieBreaker = (text: string): string =>
  deviceOf(text) !== null && model(parse(text)).quorum.autoTieBreaker
    ? withQuorumFlag(text, 'auto_tie_breaker', false)
    : text;

/**
 * expected_votes overrides the nodelist (votequorum(5)). When it stays behind, two halves can both have quorum after a restart.
 * With allow_downscale it is a floor, and may be lower.
 */
export function fitExpectedVotes(text: string): string {
  const { nodelist, quorum } = model(parse(text));
  const { allowDownscale, device, expectedVotes } = quorum;
  const all = nodelist.reduce((sum, { votes }) => sum + votes, device?.votes ?? 0);
  const fits = expectedVotes === null || expectedVotes === all || (allowDownscale && expectedVotes < all);
  return fits || nodelist.length === 0 || all === 0 ? text : setValue(text, 'quorum', 'expected_votes', String(all));
}

/**
 * The QDevice votes or rests as the votes now need it. One with the algorithm lms
 * was wanted for an odd number of votes, and keeps voting.
 */
function fitDevice(text: string): string {
  const device = deviceOf(text);
  const halves = hasHalves(text);
  if (device === null) {
    const host = restingHost(text);
    return host !== null && halves ? awake(text) : text;
  }
  if (halves && device.algorithm !== 'ffsplit') {
    // The other settings of the QDevice stay: port, tls, tie_breaker, heuristics.
    const split = setValue(text, 'quorum.device.net', 'algorithm', 'ffsplit');
    return setValue(split, 'quorum.device', 'votes', '1');
  }
  if (halves) return text;
  return device.algorithm === 'lms' ? text : asleep(text);
}

const MARK = '# The witness rests: with an odd number of votes the nodes decide without it.';

function asleep(text: string): string {
  const document = parse(text);
  const [section] = sectionsAt(document, 'quorum.device');
  if (section === undefined) return text;
  const indent = indentOf(document.lines[section.line - 1]);
  const inside = new Set(linesOf(document, section).map(({ line }) => line));
  return textOf(
    document.lines.flatMap((line) => {
      if (!inside.has(line.line)) return [line];
      const commented = { text: `${indent}# ${line.text.slice(indent.length)}` };
      return line.line === section.line ? [{ text: indent + MARK }, commented] : [commented];
    }),
  );
}

function awake(text: string): string {
  const document = parse(text);
  const [mark, ...resting] = restingLines(document).map(({ line }) => line);
  return textOf(
    document.lines.flatMap((line) =>
      line.line === mark ? [] : resting.includes(line.line) ? [uncommented(line)] : [line],
    ),
  );
}

/** The mark and the commented section after it; empty when no QDevice rests. */
function restingLines({ lines }: ConfDocument): readonly Line[] {
  const start = lines.findIndex((line) => line.text.trim() === MARK);
  if (start < 0) return [];
  const close = `${indentOf(lines[start])}# }`;
  const end = lines.findIndex(({ text }, index) => index > start && text.trimEnd() === close);
  const found = lines.slice(start, end + 1);
  return end > start && found.every(({ kind }) => kind === 'comment') ? found : [];
}

const uncommented = ({ text }: Pick<Line, 'text'>): { text: string } => ({ text: text.replace(/^([ \t]*)# /, '$1') });
const indentOf = (line: Pick<Line, 'text'> | undefined): string => /^[ \t]*/.exec(line?.text ?? '')?.[0] ?? '';
const textOf = (lines: readonly { readonly text: string }[]): string => lines.map(({ text }) => text).join('\n');
const linesOf = ({ lines }: ConfDocument, { line, closeLine }: Section): readonly Line[] =>
  lines.slice(line - 1, closeLine ?? line);
