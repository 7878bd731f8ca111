/** Reads the XML that Pacemaker's tools print. Pure. */
import { DOMParser, type Element, type Node as XmlNode } from '@xmldom/xmldom';

/** Throws a sentence when the text is no XML. `what`: the name of the text in that sentence. */
export function readXml(text: string, what: string): Element {
  try {
    const root = new DOMParser({ onError: stop }).parseFromString(text, 'text/xml').documentElement;
    if (root !== null) return root;
  } catch {
    // Leave out the parser's reason: it names a line of a text that no person has written.
  }
  throw new Error(`${what} is not valid XML: ${text.trim().slice(0, 200)}`);
}

function stop(_level: string, message: string): void {
  throw new Error(message);
}

const ELEMENT_NODE = 1;
const isElement = (node: XmlNode): node is Element => node.nodeType === ELEMENT_NODE;

/** `names`: the elements to return; without names, all children. */
export const childrenOf = (parent: Element | null | undefined, ...names: readonly string[]): Element[] =>
  [...(parent?.childNodes ?? [])]
    .filter(isElement)
    .filter(({ tagName }) => names.length === 0 || names.includes(tagName));

export const childOf = (parent: Element | null | undefined, name: string): Element | null =>
  childrenOf(parent, name)[0] ?? null;

export const allIn = (parent: Element, name: string): Element[] => [...parent.getElementsByTagName(name)];

/** Returns '' for a missing attribute. */
export const valueOf = (element: Element, name: string): string => element.getAttribute(name) ?? '';

/** Escapes text for an attribute in quotation marks. */
export { escapeUTF8 as escaped } from 'entities/escape';
