/**
 * Gives long lists of addresses and ports a name, so that the text for nft(8) and the kernel hold each of them once, however
 * many rules use it. Reference: SETS in nft(8).
 */
import type { AddressMatch, PortRange } from '../conf/index.ts';
import { addressElements, portElements } from './ranges.ts';

/** A list up to this many characters stays in its rule, where people who read `nft list ruleset` look for it. */
const MAX_INLINE = 200;

export class NamedSets {
  readonly #declarations: string[] = [];
  readonly #addresses = { 4: new Map<AddressMatch, string | null>(), 6: new Map<AddressMatch, string | null>() };
  readonly #ports = new Map<readonly PortRange[], string>();

  readonly #digest: ((text: string) => string) | undefined;

  /** `digest` names each set after its elements, so that several texts for one table can share it. */
  constructor(digest?: (text: string) => string) {
    this.#digest = digest;
  }

  /** Returns `{ ELEMENTS }` or `@NAME`; null when the match has no address of this family. */
  addresses(match: AddressMatch, family: 4 | 6): string | null {
    const known = this.#addresses[family];
    if (!known.has(match)) {
      const elements = addressElements(match, family);
      known.set(match, elements === null ? null : this.#refer(`ipv${family}_addr`, elements));
    }
    return known.get(match) ?? null;
  }

  /** Returns `{ ELEMENTS }` or `@NAME`. */
  ports(ranges: readonly PortRange[]): string {
    return this.#ports.getOrInsertComputed(ranges, () => this.#refer('inet_service', portElements(ranges)));
  }

  /** The lines that declare the sets. They must stand in the table before the rules. */
  declarations(): readonly string[] {
    return this.#declarations;
  }

  #refer(type: string, elements: string): string {
    if (elements.length <= MAX_INLINE) return `{ ${elements} }`;
    const name = `list-${this.#digest?.(elements) ?? this.#declarations.length + 1}`;
    // Without ranges the kernel can use a hash table, which it fills and searches faster.
    const flags = elements.includes('-') ? ' flags interval;' : '';
    this.#declarations.push(`  set ${name} {\n    type ${type};${flags} elements = { ${elements} }\n  }`);
    return `@${name}`;
  }
}
