/** The two membership engines, and the dialect of corosync.conf that each one reads. */
import type { Dialect } from './rules/report.ts';

/** Files, packets and `--json` of all releases call the bundled engine after its protocol, so this value stays. */
export const BUNDLED = 'totem';

export const ENGINES = [BUNDLED, 'corosync'] as const;

export type EngineKind = (typeof ENGINES)[number];

export const ENGINE_NAMES: Readonly<Record<EngineKind, string>> = {
  [BUNDLED]: 'the bundled engine',
  corosync: 'Corosync',
};

/** Reads the name of an engine as a person types it. Null for any other text. */
export const engineNamed = (name: string): EngineKind | null =>
  name === 'bundled' ? BUNDLED : (ENGINES.find((engine) => engine === name) ?? null);

export const dialectOfEngine = (engine: EngineKind): Dialect => (engine === BUNDLED ? 'bundled' : 'corosync3');
