import type { output } from 'zod/mini';

type DeepReadonly<T> = T extends string | number | boolean ? T : { readonly [K in keyof T]: DeepReadonly<T[K]> };

/**
 * The type of the values that a schema gives, read-only at every depth. A pure folder imports no zod and declares its types
 * itself: a schema for such a type says `satisfies z.ZodMiniType<Type>`.
 */
export type Inferred<Schema> = DeepReadonly<output<Schema>>;
