/** `npm run bench -- NAME`: measures a part of Ringmaster and a comparable program in the same run. Prints figures only: no figure makes it fail. */
import { benchAddress } from './address.ts';
import { benchApply } from './apply.ts';
import { benchAssessment } from './assessment.ts';
import { benchCheck } from './check.ts';
import { benchCommands } from './commands.ts';
import { benchDrag } from './drag.ts';
import { benchEditor } from './editor.ts';
import { benchEngines } from './engines.ts';
import { benchExplain } from './explain.ts';
import { benchFailover } from './failover.ts';
import { benchFirstPicture } from './first-picture.ts';
import { benchForecast } from './forecast.ts';
import { benchFrames } from './frames.ts';
import { benchFs } from './fs.ts';
import { benchHistory } from './history.ts';
import { benchIdle } from './idle.ts';
import { benchIncidents } from './incidents.ts';
import { benchLargePage } from './large-page.ts';
import { benchNodes } from './nodes.ts';
import { benchOpenFile } from './open-file.ts';
import { benchRepair } from './repair.ts';
import { benchRing } from './ring.ts';
import { benchSizes } from './sizes.ts';
import { benchVisits } from './visits.ts';
import { benchWatching } from './watching.ts';
import { benchWindow } from './window.ts';

const benches: Readonly<Record<string, (args: readonly string[]) => Promise<void>>> = {
  address: benchAddress,
  apply: benchApply,
  assessment: benchAssessment,
  check: benchCheck,
  commands: benchCommands,
  drag: benchDrag,
  editor: benchEditor,
  engines: benchEngines,
  explain: benchExplain,
  failover: benchFailover,
  'first-picture': benchFirstPicture,
  forecast: benchForecast,
  frames: benchFrames,
  fs: benchFs,
  history: benchHistory,
  idle: benchIdle,
  incidents: benchIncidents,
  'large-page': benchLargePage,
  nodes: benchNodes,
  'open-file': benchOpenFile,
  repair: benchRepair,
  ring: benchRing,
  sizes: benchSizes,
  visits: benchVisits,
  watching: benchWatching,
  window: benchWindow,
};

const [name, ...args] = process.argv.slice(2);
const bench = name === undefined ? undefined : benches[name];
if (bench === undefined) {
  console.error(`usage: npm run bench -- ${Object.keys(benches).join('|')}`);
  process.exit(2);
}
await bench(args);
