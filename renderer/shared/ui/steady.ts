import { computed, type ComputedRef } from 'vue';

/** A computed value that keeps its identity while its JSON stays the same, so that Vue leaves its readers alone. */
export const steady = <T>(get: () => T): ComputedRef<T> =>
  computed<T>((old) => {
    const fresh = get();
    return old !== undefined && JSON.stringify(old) === JSON.stringify(fresh) ? old : fresh;
  });
