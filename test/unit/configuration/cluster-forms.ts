/** Seeded forms of the dialog for a new corosync.conf. */
import assert from 'node:assert/strict';
import { generateConf, type ClusterForm } from '../../../agent/core/conf/new-file.ts';
import { seeded } from '../../../electron/simulator/chance.ts';

export const UUID = '044456d89a574817a3b6989959d97409';

export function generateForm(seed: number): ClusterForm {
  const chance = seeded(seed);
  const target = (['proxmox', 'pacemaker', 'agent'] as const)[seed % 3] ?? 'agent';
  const subnets = Array.from({ length: 1 + chance.below(chance.happens(0.2) ? 8 : 3) }, (_, link) =>
    chance.happens(0.3) ? `fd00:${link + 1}::/64` : `10.${chance.below(200)}.${link}.${chance.below(2) * 128}/25`,
  );
  const nodes = Array.from({ length: 1 + chance.below(chance.happens(0.1) ? 32 : 6) }, (_, index) => ({
    name: `n${index + 1}`,
    addresses: [],
  }));
  return { name: `cluster-${seed}`, target, subnets, nodes };
}

export function generateText(form: ClusterForm): string {
  const generated = generateConf(form, UUID);
  assert.ok(generated.ok, generated.ok ? '' : [...generated.error].join('\n'));
  return generated.value;
}
