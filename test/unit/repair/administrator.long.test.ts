/** The advice of the page leads to a healthy cluster, on both demos. ADMINISTRATOR_SEEDS chooses other seeds: `proxmox:1-250,agent:7`. */
import assert from 'node:assert/strict';
import { testSeeds } from '../../administrator/seeds.ts';
import { inTurn } from '../../turns.ts';

const chosen = process.env['ADMINISTRATOR_SEEDS'];

if (chosen === undefined) {
  const ofProxmox = [5, 7, 6, 12, 13, 14, 18, 21, 25, 26, 28, 31, 32, 33, 34, 35, 36, 38, 39, 78];
  testSeeds('proxmox', inTurn('seeds of the administrator on Proxmox VE', ofProxmox, 2));
  testSeeds('agent', inTurn('seeds of the administrator on the agent', [11, 7, 6, 8, 24], 1));
}

for (const range of chosen?.split(',') ?? []) {
  const [, kind, first, last = first] = /^(agent|proxmox):(\d+)(?:-(\d+))?$/.exec(range) ?? assert.fail(range);
  testSeeds(
    kind === 'agent' ? 'agent' : 'proxmox',
    Array.from({ length: Number(last) - Number(first) + 1 }, (_, index) => Number(first) + index),
  );
}
