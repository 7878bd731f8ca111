/** The API as a page may use it: with valid arguments, and only for actions that the guard allows. */
import type { Attempt, Refusal, RefusalCode } from '../../../agent/core/guard/guard.ts';
import type { BackendApi } from '../api.ts';
import { findSecrets, runChange, runReading } from '../command-scope.ts';
import { calls } from './all-calls.ts';
import type { CallContext, Permission } from './call.ts';

type Call = keyof BackendApi;
const NAMES = Object.keys(calls) as Call[];

/** Returns null for a call that changes no node. */
function findAttempt(name: Call, args: readonly unknown[]): Attempt | null {
  // TypeScript cannot relate a call to its own arguments here.
  const permission = calls[name].permission as Permission<readonly unknown[]>;
  if (permission === 'always') return null;
  const chosen = typeof permission === 'function' ? permission(...args) : { action: permission };
  return chosen && { ...chosen, id: String(args[0]) };
}

class ActionRefused extends Error {
  readonly code: RefusalCode;

  constructor({ code, message }: Refusal) {
    super(message);
    this.code = code;
  }
}

/** The handlers of all calls, without any guard. */
export function unguardedApi(context: CallContext): BackendApi {
  const all = Object.create(null) as BackendApi;
  for (const name of NAMES) {
    // TypeScript cannot relate each call to its own arguments in this loop.
    const run = calls[name].run as (context: CallContext, ...args: readonly unknown[]) => unknown;
    const call = async (...args: unknown[]): Promise<unknown> => {
      const scope = context.captures.scopeOf(name, args);
      const work = (): unknown => run(scope === null ? context : { ...context, ...scope }, ...args);
      return findAttempt(name, args) === null ? runReading(work) : runChange({ secrets: findSecrets(args) }, work);
    };
    Object.assign(all, { [name]: call });
  }
  return all;
}

/** The validated arguments. Throws an Error with a message for the user when they are invalid. */
export function checkedArguments(name: Call, given: unknown): readonly unknown[] {
  const parsed = calls[name].input.safeParse(given);
  if (parsed.success) return parsed.data;
  const first = parsed.error.issues[0];
  const at = first === undefined ? [] : first.path.slice(1);
  const where = at.length === 0 ? '' : ` (${at.join('.')})`;
  throw new Error(`${first?.message ?? 'The input is not valid.'}${where}`);
}

/** The API with validated arguments. */
export const checkedApi = (api: BackendApi): BackendApi => guarded(api, checkedArguments);

/** The API without the actions that `whyRefused` gives a reason against. */
export const permittedApi = (api: BackendApi, whyRefused: (attempt: Attempt) => Refusal | null): BackendApi =>
  guarded(api, (name, given) => {
    const attempt = findAttempt(name, given);
    const refusal = attempt && whyRefused(attempt);
    if (refusal !== null) throw new ActionRefused(refusal);
    return given;
  });

/** `guard` returns the arguments of a call, or throws. The object has no prototype, so that a call to `constructor` finds nothing. */
function guarded(api: BackendApi, guard: (name: Call, given: unknown[]) => readonly unknown[]): BackendApi {
  const all = Object.create(null) as BackendApi;
  for (const name of NAMES) {
    // TypeScript cannot relate each call to its own arguments in this loop.
    const call = api[name] as (...args: readonly unknown[]) => Promise<unknown>;
    Object.assign(all, { [name]: async (...given: unknown[]) => call.apply(api, [...guard(name, given)]) });
  }
  return all;
}
