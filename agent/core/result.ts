/** An expected outcome: a value, or a failure the caller must handle. Bugs are exceptions, not this. */
export type Result<T, E> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: E };

export const ok = <T>(value: T): { readonly ok: true; readonly value: T } => ({ ok: true, value });
export const err = <E>(error: E): { readonly ok: false; readonly error: E } => ({ ok: false, error });

/** The text of an error or a string, or null. An error that has crossed a socket is a plain object with a message. */
export function carriedMessage(error: unknown): string | null {
  const text = typeof error === 'object' && error !== null && 'message' in error ? error.message : error;
  return typeof text === 'string' ? text : null;
}

/** The text of anything that was thrown. */
export const messageOf = (error: unknown): string => carriedMessage(error) ?? String(error);
