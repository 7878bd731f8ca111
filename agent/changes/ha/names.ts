/** Reads the names of guests and services that HA is to manage: 100, vm:100, ct:101, service:nginx. Pure. */
import { err, ok, type Result } from '../../core/result.ts';

export type HaName =
  | { readonly kind: 'guest'; readonly vmid: number; readonly type: 'vm' | 'ct' | null }
  | { readonly kind: 'service'; readonly unit: string };

export function readName(text: string): Result<HaName, string> {
  const [, type = null, digits] = /^(?:(vm|ct):)?([1-9][0-9]{2,8})$/.exec(text) ?? [];
  if (digits !== undefined)
    return ok({ kind: 'guest', vmid: Number(digits), type: type === 'vm' || type === 'ct' ? type : null });
  const [, unit] = /^service:([A-Za-z0-9_.@\\:-]+?)(?:\.service)?$/.exec(text) ?? [];
  if (unit !== undefined) return ok({ kind: 'service', unit });
  return err(`"${text}" is neither a guest, such as 100, vm:100 or ct:101, nor a service, such as service:nginx`);
}

/** Rejects with a sentence for the first name that is wrong or given twice. */
export function readNames(texts: readonly string[]): Result<readonly HaName[], string> {
  const names: HaName[] = [];
  for (const text of texts) {
    const read = readName(text);
    if (!read.ok) return read;
    if (names.some((one) => keyOf(one) === keyOf(read.value))) return err(`${text} is specified twice`);
    names.push(read.value);
  }
  return names.length === 0 ? err('specify a guest or a service') : ok(names);
}

const keyOf = (name: HaName): string => (name.kind === 'guest' ? String(name.vmid) : name.unit);
