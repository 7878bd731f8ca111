/** A daemon asks for the same few files every second. */
const MAX_REMEMBERED = 4;

/** Returns a function like `read` that keeps its results for the last texts. `read` must depend on the text only. */
export function remembered<T>(read: (text: string) => T, most = MAX_REMEMBERED): (text: string) => T {
  const known = new Map<string, { readonly result: T; isUsed: boolean }>();
  return (text) => {
    const found = known.get(text);
    if (found !== undefined) {
      found.isUsed = true;
      return found.result;
    }
    const result = read(text);
    // The oldest text goes. One that was asked for again gets a second chance, so that it outlasts those that are read once.
    for (const [old, kept] of known) {
      if (known.size < most) break;
      known.delete(old);
      if (kept.isUsed) known.set(old, { ...kept, isUsed: false });
    }
    known.set(text, { result, isUsed: false });
    return result;
  };
}

/** Returns a function like `read` that keeps its result for as long as the parsed file exists. */
export function perDocument<Document extends object, T extends object>(
  read: (document: Document) => T,
): (document: Document) => T {
  const known = new WeakMap<Document, T>();
  return (document) => {
    return known.getOrInsertComputed(document, () => read(document));
  };
}
