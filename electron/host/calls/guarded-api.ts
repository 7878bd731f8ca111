/** The API as a page may use it: with valid arguments, and without changes to what is read-only. */
import type { BackendApi } from '../api.ts';
import { findSecrets, runChange, runReading } from '../command-scope.ts';
import { calls } from './all-calls.ts';
import type { CallContext, Permission } from './call.ts';

type Call = keyof BackendApi;
const NAMES = Object.keys(calls) as Call[];

const CHANGED_ARGUMENTS: Readonly<Record<Permission, number>> = { always: 0, changes: 1, 'changes-both': 2 };

/** The handlers of all calls, without any guard. */
export function unguardedApi(context: CallContext): BackendApi {
  const all = Object.create(null) as BackendApi;
  for (const name of NAMES) {
    // TypeScript cannot relate each call to its own arguments in this loop.
    const run = calls[name].run as (context: CallContext, ...args: readonly unknown[]) => unknown;
    const call = async (...args: unknown[]): Promise<unknown> => {
      const scope = context.captures.scopeOf(name, args);
      const work = (): unknown => run(scope === null ? context : { ...context, ...scope }, ...args);
      return calls[name].permission === 'always' ? runReading(work) : runChange({ secrets: findSecrets(args) }, work);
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

/** These end work that has already begun, for example under an earlier release. */
const ENDING_CALLS: ReadonlySet<Call> = new Set([
  'confirmConf',
  'revertConf',
  'confirmFirewall',
  'rollBackFirewall',
  'abortRolling',
] as const);

/** The API without changes to what `refusal` gives a reason for. It is called with the id of a cluster, a host or an operation. */
export const withoutChanges = (
  api: BackendApi,
  refusal: (id: string, endsWork: boolean) => string | null,
): BackendApi =>
  guarded(api, (name, given) => {
    for (const id of given.slice(0, CHANGED_ARGUMENTS[calls[name].permission]).flat()) {
      const reason = refusal(String(id), ENDING_CALLS.has(name));
      if (reason !== null) throw new Error(reason);
    }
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
