/** Reads the rules of Proxmox VE's HA and its older groups from its API. Pure. */
import * as z from 'zod';
import type { AffinityRule } from '../../../../agent/core/health/observation/ha-rules.ts';
import { readGroups, toAffinityRule } from '../../../../agent/core/read-host/observation/proxmox-rules.ts';
import { sanitized } from '../../agent/received.ts';
import { flag, type HaStatus, type Service } from './ha-status.ts';

/** GET /cluster/ha/rules: src/PVE/API2/HA/Rules.pm. The manager drops each rule that has `errors`: transform in Rules.pm. */
const listedRule = z.looseObject({
  rule: z.string(),
  type: z.string(),
  resources: z.string().default(''),
  nodes: z.string().default(''),
  affinity: z.string().optional(),
  strict: flag.optional(),
  disable: flag.optional(),
  errors: z.record(z.string(), z.union([z.string(), z.array(z.string())])).optional(),
});

/** `listed`: the rules as JSON, or '' where there is no ha/rules.cfg. `groupsCfg`: the text of ha/groups.cfg. */
export function readHaRules(listed: string, groupsCfg: string, services: readonly Service[]): AffinityRule[] {
  const groups = sanitized(readGroups(groupsCfg, services));
  const rules = z
    .array(listedRule)
    .parse(sanitized(JSON.parse(listed.trim() || '[]')))
    // The list repeats each group under this name: migrate_groups_to_rules in Groups.pm.
    .filter(({ rule }) => !groups.some(({ id }) => rule === `ha-group-${id}`))
    .map(toAffinityRule);
  return [...rules, ...groups];
}

export interface RuledHa extends HaStatus {
  readonly rules: readonly AffinityRule[];
}
