/** The two membership engines. They count votes differently. */

/** Files, packets and `--json` of all releases call the bundled engine after its protocol, so this value stays. */
export const BUNDLED = 'totem';

export const ENGINES = [BUNDLED, 'corosync'] as const;

export type EngineKind = (typeof ENGINES)[number];
