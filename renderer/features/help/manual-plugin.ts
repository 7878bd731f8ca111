/** Turns the pages of agent/manual into HTML while the page is built, so that the app contains no Markdown library. */
import { lexer, parser, Renderer, type Token } from 'marked';
import type { Plugin } from 'vite';
import { anchorOf } from '../../../agent/cli/manual/links.ts';

const PRODUCTS = ['agent', 'proxmox', 'pacemaker'] as const;
export type Product = (typeof PRODUCTS)[number];

/** The comments below a heading. */
interface Annotations {
  /** The words of the comment `keywords:`, which only the search uses. */
  readonly keywords: string;
  /** The comment `applies to:`. Without it, a section applies where its page does, and a page to every cluster. */
  readonly products: readonly Product[];
}

export interface HtmlPage extends Annotations {
  readonly title: string;
  /** The text between the title and the first heading. */
  readonly lead: string;
  readonly sections: readonly (Annotations & {
    readonly title: string;
    readonly anchor: string;
    readonly heading: string;
    readonly body: string;
  })[];
}

export const manualAsHtml = (): Plugin => ({
  name: 'manual-as-html',
  transform: {
    filter: { id: /\/agent\/manual\/.*\.md$/ },
    handler: (markdown) => ({ code: toModule(htmlPage(markdown)), map: null }),
  },
});

/** Imports each picture, so that Vite bundles it and a missing one fails the build. */
function toModule(page: HtmlPage): string {
  const imports: string[] = [];
  const value = JSON.stringify(page).replace(/(?<=<img src=\\")[^\\]+/g, (path) => {
    const name = `picture${imports.length}`;
    imports.push(`import ${name} from '${path}';`);
    return `" + ${name} + "`;
  });
  return [...imports, `export default ${value};`].join('\n');
}

class ManualRenderer extends Renderer {
  // An id could collide with one of the app.
  override heading: Renderer['heading'] = ({ depth, text, tokens }) =>
    `<h${depth} data-anchor="${anchorOf(text)}">${this.parser.parseInline(tokens)}</h${depth}>`;

  // The manual's only HTML is its comments.
  override html: Renderer['html'] = () => '';
}

function readAnnotations(body: readonly Token[], inherited: readonly Product[]): Annotations {
  const comments = body.flatMap(({ raw, type }) => (type === 'html' ? raw : [])).join('');
  const names = /<!-- applies to: (.*?) -->/.exec(comments)?.[1]?.split(', ');
  const products = names?.map((name) => {
    const product = PRODUCTS.find((known) => known === name);
    if (product === undefined) throw new Error(`The manual has "applies to: ${name}". Use ${PRODUCTS.join(', ')}.`);
    return product;
  });
  return { keywords: /<!-- keywords: (.*?) -->/.exec(comments)?.[1] ?? '', products: products ?? inherited };
}

export function htmlPage(markdown: string): HtmlPage {
  const html = (tokens: Token[]): string => parser(tokens, { renderer: new ManualRenderer() });
  const parts: { title: string; heading: Token; body: Token[] }[] = [];
  for (const token of lexer(markdown)) {
    if (token.type === 'heading' && token.depth <= 3) parts.push({ title: token.text, heading: token, body: [] });
    else parts.at(-1)?.body.push(token);
  }
  const [top, ...rest] = parts;
  if (top === undefined) throw new Error('internal error: a page of the manual has no title');
  const annotations = readAnnotations(top.body, PRODUCTS);
  return {
    ...annotations,
    title: top.title,
    lead: html(top.body),
    sections: rest.map(({ body, heading, title }) => ({
      ...readAnnotations(body, annotations.products),
      title,
      anchor: anchorOf(title),
      heading: html([heading]),
      body: html(body),
    })),
  };
}
