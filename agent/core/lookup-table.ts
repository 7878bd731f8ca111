/** A table for keys that users choose. A plain object would return an inherited function for a key such as `constructor`. */
export const lookupTable = <T>(entries: Readonly<Record<string, T>>): Readonly<Record<string, T>> =>
  Object.assign(Object.create(null) as Record<string, T>, entries);
