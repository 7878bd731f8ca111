/** Writes text into XML. Pure. */
const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  "'": '&apos;',
  '"': '&quot;',
};

/** Control characters become spaces, because XML does not allow them. */
export const escaped = (text: string): string =>
  // eslint-disable-next-line no-control-regex -- they are what is removed
  text.replace(/[\u0000-\u001f\u007f]/g, ' ').replace(/[&<>'"]/g, (one) => ENTITIES[one] ?? one);
