/** A text of shell that knows where each of its characters was written. */
import ts from 'typescript';
import { textOf, type Piece } from './render.ts';
import { lineOf } from './sources.ts';

export interface ScriptLocation {
  readonly file: string;
  readonly line: number;
  /** Null in a file that is not TypeScript. */
  readonly node: ts.Node | null;
}

/** A literal of TypeScript, or the path of a file. */
export type Part = ts.Node | string;

export interface Script {
  readonly text: string;
  /** The expression that builds it. */
  readonly built: ScriptLocation;
  readonly parts: readonly Part[];
  /** The offsets at which quote() has opened a quote. */
  readonly quoted: readonly number[];
  /** The place in the source of the character at this offset, and how the text there was made. */
  placeOf(offset: number): ScriptLocation & Pick<Piece, 'kind'>;
}

/** Stands for a node script in a text that ShellCheck gets. */
export const LEFT_OUT = ': node script\n';

export const formatPlace = ({ file, line }: Pick<ScriptLocation, 'file' | 'line'>): string => `${file}:${line}`;

export const placeOfNode = (node: ts.Node): ScriptLocation => ({
  file: node.getSourceFile().fileName,
  line: lineOf(node),
  node,
});

const lineAt = (text: string, offset: number): number => text.slice(0, offset).split('\n').length;

function literalOf(part: ts.Node): ts.Node {
  if (ts.isTemplateHead(part)) return part.parent;
  return ts.isTemplateMiddleOrTemplateTail(part) ? part.parent.parent : part;
}

function placeIn({ file, kind, node, text }: Piece, offset: number): ReturnType<Script['placeOf']> {
  if (file !== undefined) return { file, line: lineAt(text, offset), node: null, kind };
  const place = { ...placeOfNode(node), kind };
  if (kind !== 'written') return place;
  // A line of the script ends with a line of the source, or with the escape \n.
  const isRaw = ts.isTaggedTemplateExpression(literalOf(node).parent);
  const ends = node.getText().match(isRaw ? /\n/g : /\n|\\[\\n]/g) ?? [];
  const passed = ends.filter((end) => end !== '\\\\').slice(0, lineAt(text, offset) - 1);
  return { ...place, line: place.line + passed.filter((end) => end === '\n').length };
}

export function scriptOf(builder: ts.Node, pieces: readonly Piece[]): Script {
  let end = 0;
  const placed = pieces.map((piece) => ({ piece, start: end, end: (end += piece.text.length) }));
  const built = placeOfNode(builder);
  return {
    text: textOf(pieces),
    built,
    parts: [
      ...new Set(pieces.flatMap(({ file, kind, node }) => (kind === 'written' ? (file ?? literalOf(node)) : []))),
    ],
    quoted: placed.flatMap(({ piece, start }) => (piece.kind !== 'written' && piece.text.startsWith("'") ? start : [])),
    placeOf(offset) {
      const found = placed.find((candidate) => offset < candidate.end);
      return found === undefined ? { ...built, kind: 'written' } : placeIn(found.piece, offset - found.start);
    },
  };
}

/** The script that stands in a word of another, from this offset. */
export const innerScript = (outer: Script, start: number, text: string): Script => ({
  ...outer,
  text,
  quoted: [],
  placeOf: (offset) => outer.placeOf(start + offset),
});

/** A file of shell is one script. A unit of systemd has one in each line that calls `sh -c`. */
export function scriptsOfFile(file: string, whole: string): Script[] {
  const scriptAt = (start: number, text: string): Script => {
    const at = (offset: number): ScriptLocation => ({ file, line: lineAt(whole, start + offset), node: null });
    const parts = [start === 0 ? file : formatPlace(at(0))];
    return { text, built: at(0), parts, quoted: [], placeOf: (offset) => ({ ...at(offset), kind: 'written' }) };
  };
  const inUnits = [...whole.matchAll(/^Exec\w+=\S*sh -c '(.*)'$/gm)].map(({ 1: text = '', index }) =>
    scriptAt(index, text),
  );
  return /^#!.*sh\b/.test(whole) ? [scriptAt(0, whole), ...inUnits] : inUnits;
}

/** Leaves out each script whose parts are all in longer ones, or are `covered` already. Adds the parts of the others to `covered`. */
export const withNewParts = (scripts: readonly Script[], covered: Set<Part>): Script[] =>
  scripts
    .toSorted((a, b) => b.text.length - a.text.length)
    .filter(({ parts }) => {
      const isNew = parts.some((part) => !covered.has(part));
      for (const part of parts) covered.add(part);
      return isNew;
    });
