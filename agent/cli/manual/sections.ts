/** Reads a page of the manual into the few kinds of blocks that a terminal can show. It refuses all other Markdown. */
import { lexer, type MarkedToken, type Token } from 'marked';
import { placeOf, type LinkTarget } from './links.ts';

export type Span =
  | { readonly kind: 'text' | 'code' | 'strong' | 'em'; readonly text: string }
  | { readonly kind: 'link'; readonly text: string; readonly href: string; readonly place: LinkTarget | null };
export type Line = readonly Span[];

/** A row of a table: its first cell, and a line for each other cell. */
interface Term {
  readonly term: Line;
  readonly meaning: readonly Line[];
}

export type Block =
  | { readonly kind: 'paragraph'; readonly line: Line }
  | { readonly kind: 'code'; readonly text: string }
  | { readonly kind: 'list'; readonly items: readonly { readonly mark: string; readonly line: Line }[] }
  | { readonly kind: 'terms'; readonly terms: readonly Term[] };

export interface Section {
  readonly title: string;
  readonly blocks: Block[];
  readonly sections: Section[];
}

export const plain = (line: Line): string => line.map(({ text }) => text).join('');

export function readPage(page: string, markdown: string): Section {
  const open: Section[] = [];
  for (const token of known(lexer(markdown))) {
    if (token.type === 'heading') {
      if (token.depth > open.length + 1 || (token.depth === 1 && open.length > 0))
        throw new Error(`${page}: the heading "${token.text}" has the wrong level`);
      const section: Section = { title: plain(lineOf(token.tokens, page)), blocks: [], sections: [] };
      open.length = token.depth - 1;
      open.at(-1)?.sections.push(section);
      open.push(section);
    } else if (!isPicture(token)) {
      open.at(-1)?.blocks.push(blockOf(token, page));
    }
  }
  if (open[0] === undefined) throw new Error(`${page} has no title`);
  return open[0];
}

/** Without empty lines and comments. No extension of the lexer is in use, so all tokens are its own. */
const known = (tokens: readonly Token[]): MarkedToken[] =>
  (tokens as MarkedToken[]).filter(({ raw, type }) => type !== 'space' && !(type === 'html' && raw.startsWith('<!--')));

/** A terminal leaves a picture out, so the text around it must be complete. */
const isPicture = (token: MarkedToken): boolean =>
  token.type === 'paragraph' && token.tokens.every(({ type }) => type === 'image');

function blockOf(token: MarkedToken, page: string): Block {
  switch (token.type) {
    case 'paragraph':
      return { kind: 'paragraph', line: lineOf(token.tokens, page) };
    case 'code':
      return { kind: 'code', text: token.text };
    case 'list': {
      const markOf = (index: number): string => (token.ordered ? `${index + 1}.` : '-');
      return {
        kind: 'list',
        items: token.items.map(({ tokens }, index) => ({ mark: markOf(index), line: lineOf(tokens, page) })),
      };
    }
    case 'table': {
      const [, ...heads] = token.header.map(({ tokens }) => plain(lineOf(tokens, page)));
      const named = (line: Line, index: number): Line[] => {
        if (line.length === 0) return [];
        return [heads.length === 1 ? line : [{ kind: 'text', text: `${heads[index] ?? ''}: ` }, ...line]];
      };
      const rows = token.rows.map((row) => row.map(({ tokens }) => lineOf(tokens, page)));
      return { kind: 'terms', terms: rows.map(([term = [], ...cells]) => ({ term, meaning: cells.flatMap(named) })) };
    }
    default:
      throw unsupported(token, page);
  }
}

const lineOf = (tokens: readonly Token[], page: string): Line => known(tokens).flatMap((one) => spansOf(one, page));

function spansOf(token: MarkedToken, page: string): Line {
  switch (token.type) {
    case 'text':
      // The text of a list's item has tokens of its own.
      return token.tokens === undefined
        ? [{ kind: 'text', text: token.text.replace(/\s*\n\s*/g, ' ') }]
        : lineOf(token.tokens, page);
    case 'escape':
      return [{ kind: 'text', text: token.text }];
    case 'codespan':
      return [{ kind: 'code', text: token.text }];
    case 'strong':
    case 'em':
      return [{ kind: token.type, text: plain(lineOf(token.tokens, page)) }];
    case 'link':
      return [
        { kind: 'link', text: plain(lineOf(token.tokens, page)), href: token.href, place: placeOf(token.href, page) },
      ];
    default:
      throw unsupported(token, page);
  }
}

const unsupported = ({ raw, type }: MarkedToken, page: string): Error =>
  new Error(`internal error: ${page}: a manual page cannot show this ${type}: ${raw.slice(0, 60)}`);
