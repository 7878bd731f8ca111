/** `npm run bench -- NAME`: measures a part of Ringmaster and a comparable program in the same run. Prints figures only: no figure makes it fail. */
import { benchEditor } from './editor.ts';
import { benchEngines } from './engines.ts';
import { benchFirstPicture } from './first-picture.ts';
import { benchFrames } from './frames.ts';
import { benchFs } from './fs.ts';
import { benchNodes } from './nodes.ts';
import { benchRing } from './ring.ts';
import { benchSizes } from './sizes.ts';

const benches: Readonly<Record<string, (args: readonly string[]) => Promise<void>>> = {
  editor: benchEditor,
  engines: benchEngines,
  'first-picture': benchFirstPicture,
  frames: benchFrames,
  fs: benchFs,
  nodes: benchNodes,
  ring: benchRing,
  sizes: benchSizes,
};

const [name, ...args] = process.argv.slice(2);
const bench = name === undefined ? undefined : benches[name];
if (bench === undefined) {
  console.error(`usage: npm run bench -- ${Object.keys(benches).join('|')}`);
  process.exit(2);
}
await bench(args);
