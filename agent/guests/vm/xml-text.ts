/** Writes text into XML. Pure. */
import { escapeUTF8 } from 'entities/escape';

/** Control characters become spaces, because XML does not allow them. */
// eslint-disable-next-line no-control-regex -- they are what is removed
export const escaped = (text: string): string => escapeUTF8(text.replace(/[\u0000-\u001f\u007f]/g, ' '));
