/**
 * Tells the command log why a command is sent. A command counts as a change unless its sender has declared that it only reads, so
 * a forgotten declaration adds an entry and never loses one.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { isSecret as isSecretOption } from '../../agent/core/pacemaker/fencing/agent-parameters.ts';

export interface ChangeScope {
  /** The title of the operation, if there is one. */
  readonly title: string | null;
  /** Values that the user has entered, and that no entry may show. */
  readonly secrets: readonly string[];
}

const scopes = new AsyncLocalStorage<ChangeScope & { isReading: boolean }>();

/** Null while the current work only reads. */
export function currentChange(): ChangeScope | null {
  const scope = scopes.getStore() ?? { title: null, secrets: [], isReading: false };
  return scope.isReading ? null : scope;
}

export function runChange<T>({ secrets = [], title = null }: Partial<ChangeScope>, work: () => T): T {
  return scopes.run({ title, secrets: [...(scopes.getStore()?.secrets ?? []), ...secrets], isReading: false }, work);
}

/** The declaration ends with the work. Timers and loops that the work has started keep its context, and are logged again. */
export async function runReading<T>(work: () => T | Promise<T>): Promise<T> {
  const scope = { title: null, secrets: [], ...scopes.getStore(), isReading: true };
  try {
    return await scopes.run(scope, work);
  } finally {
    scope.isReading = false;
  }
}

/** Finds the passwords in the arguments of a call. */
export function findSecrets(value: unknown, isSecret = false): string[] {
  if (typeof value === 'string') return isSecret && value !== '' ? [value] : [];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, inner]) =>
    findSecrets(inner, isSecret || /passw|secret/i.test(name) || (typeof inner === 'string' && isSecretOption(name))),
  );
}
