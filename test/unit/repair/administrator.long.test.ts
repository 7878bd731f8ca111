/** The advice of the page leads to a healthy cluster, on both demos. ADMINISTRATOR_SEEDS chooses other seeds: `proxmox:1-250,agent:7`. */
import assert from 'node:assert/strict';
import { testSeeds } from '../../administrator/seeds.ts';
import { seedsInTurn } from '../../turns.ts';

const chosen = process.env['ADMINISTRATOR_SEEDS'];

if (chosen === undefined) {
  testSeeds('proxmox', seedsInTurn('the administrator on Proxmox VE', 40));
  testSeeds('agent', seedsInTurn('the administrator on the agent', 8));
}

for (const range of chosen?.split(',') ?? []) {
  const [, kind, first, last = first] = /^(agent|proxmox):(\d+)(?:-(\d+))?$/.exec(range) ?? assert.fail(range);
  testSeeds(
    kind === 'agent' ? 'agent' : 'proxmox',
    Array.from({ length: Number(last) - Number(first) + 1 }, (_, index) => Number(first) + index),
  );
}
