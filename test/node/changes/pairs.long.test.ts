/** Makes two changes on a cluster that has everything switched on. The commit chooses them; `npm run soak -- --all` makes all. */
import { createHash } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { COMMIT } from '../../../build/test-run/environment.ts';
import { seeded } from '../../../electron/simulator/chance.ts';
import { CHANGE_NAMES, makeChange } from '../../soak/changes.ts';
import { FullCluster } from '../../soak/full-cluster.ts';
import { whyNoFencedLab } from '../fenced-nodes.ts';

const seed = createHash('sha256')
  .update(process.env[COMMIT] ?? '')
  .digest()
  .readUInt16BE();
const left = [...CHANGE_NAMES];
const choice = seeded(seed);
const names = [0, 1].flatMap(() => left.splice(choice.below(left.length), 1));

void describe(`npm run soak -- --seed ${seed} ${names.join(' ')}:down`, { skip: whyNoFencedLab }, () => {
  const cluster = new FullCluster(console.log);
  const chance = seeded(seed);
  before(() => cluster.build());
  after(() => cluster.remove());

  for (const [index, name] of names.entries())
    void test(`${name}${index === 0 ? '' : ', with link 0 down,'} harms nothing`, () =>
      makeChange(cluster, name, index > 0, chance));
});
