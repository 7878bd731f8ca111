/** The names of the two membership engines, and the dialect of corosync.conf that each one reads. */
import { BUNDLED, ENGINES, type EngineKind } from '../quorum/engine-kind.ts';
import type { Dialect } from './rules/report.ts';

export { BUNDLED, ENGINES, type EngineKind };

export const ENGINE_NAMES: Readonly<Record<EngineKind, string>> = {
  [BUNDLED]: 'the bundled engine',
  corosync: 'Corosync',
};

/** Reads the name of an engine as a person types it. Null for any other text. */
export const engineNamed = (name: string): EngineKind | null =>
  name === 'bundled' ? BUNDLED : (ENGINES.find((engine) => engine === name) ?? null);

export const dialectOfEngine = (engine: EngineKind): Dialect => (engine === BUNDLED ? 'bundled' : 'corosync3');
