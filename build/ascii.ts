/**
 * V8 keeps the text of a program in memory, and one character beyond Latin-1 makes it store two bytes for each. esbuild escapes such
 * characters everywhere except in regular expressions, comments and tagged templates.
 */
import type { CommonOptions } from 'esbuild';

/** An escape would change the value of a `String.raw` template, so esbuild must turn templates into strings first. */
export const WITHOUT_TEMPLATES = { supported: { 'template-literal': false } } satisfies CommonOptions;

/** Replaces each non-ASCII character with its escape. That is safe only for code that was built with `WITHOUT_TEMPLATES`. */
export const asAscii = (code: string): string =>
  // A single backslash before such a character means nothing, and would escape the new backslash.
  code.replaceAll(/\\\\|\\?([\u0080-\uffff])/g, (whole, wide: string | undefined) =>
    wide === undefined ? whole : `\\u${wide.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
