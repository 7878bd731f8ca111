/** A daemon asks for the same few files every second. */
const MAX_REMEMBERED = 4;

/** Returns a function like `read` that keeps its results for the last texts. `read` must depend on the text only. */
export function remembered<T>(read: (text: string) => T, most = MAX_REMEMBERED): (text: string) => T {
  const known = new Map<string, { readonly result: T }>();
  return (text) => {
    const found = known.get(text);
    if (found !== undefined) {
      // A text that is still in use must outlast those that are read once.
      known.delete(text);
      known.set(text, found);
      return found.result;
    }
    const result = read(text);
    if (known.size >= most) known.delete(known.keys().next().value ?? '');
    known.set(text, { result });
    return result;
  };
}

/** Returns a function like `read` that keeps its result for as long as the parsed file exists. */
export function perDocument<Document extends object, T extends object>(
  read: (document: Document) => T,
): (document: Document) => T {
  const known = new WeakMap<Document, T>();
  return (document) => {
    const result = known.get(document) ?? read(document);
    known.set(document, result);
    return result;
  };
}
