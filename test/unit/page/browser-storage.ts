/** Makes a localStorage for tests, with these items and room for `room` characters in each. */
export function storageOf(present: Readonly<Record<string, string>> = {}, room = Infinity): Storage {
  const items = new Map(Object.entries(present));
  return {
    get length() {
      return items.size;
    },
    key: (index) => [...items.keys()][index] ?? null,
    getItem: (key) => items.get(key) ?? null,
    setItem: (key, value) => {
      if (value.length > room) throw new Error('QuotaExceededError');
      items.set(key, value);
    },
    removeItem: (key) => void items.delete(key),
    clear: () => items.clear(),
  };
}
