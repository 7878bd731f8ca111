/**
 * The rules of `npm run check:arrows` (dependency-cruiser). Imports point one way: from renderer to the types of electron/host,
 * from there to the types of agent/rpc, and inside the agent from cli and rpc over the `floors` below to agent/core.
 */

/** The folders of agent/core. Each may import those after it, and none beside it. */
const pureFloors = [
  'agent-upgrade|changes|drill|guard|read-host',
  'guests|pacemaker|pmxcfs|probe|rollout',
  'engine',
  'repair|rolling|support-report',
  'may-stop|incidents',
  'ceph|intake|updates',
  'health|firewall',
  'tool-output',
  'conf|replica',
  'quorum|task-log|tree',
  'totem',
];
const pure = '^agent/core/';

/** The folders of the agent that do I/O. Each may import those after it. */
const floors = [
  'cli|rpc',
  'migrations',
  'changes',
  'probe|inspect|guests|metrics|pacemaker',
  'rollout',
  'node',
  'pmxcfs',
  'engine',
  'os',
];

/** The folders of the desktop's back end. Each may import those after it. */
const hostFloors = [
  'calls',
  'build|drill',
  'drivers',
  'network|incidents|task-log|guests|rolling',
  'fleet',
  'read-host',
  'agent',
  'ssh',
  'stores',
];

/** The folders of renderer/features. Each may import those after it, none beside it, and renderer/shared. */
const featureFloors = [
  'intake|palette',
  'node',
  'topology',
  'overview|repair|rolling|shutdown|timeline|upgrade',
  'drill',
  'configuration',
  'diagram|hosts|join|may-stop|storage',
  'guests',
  'activity|firewall|ha|network|qdevice',
  'files|link-history|operation',
  'health',
  'addresses|bridge',
  'apply',
  'captures|color-and-read-only|console|demo|help|monitoring-key|support-report',
];

/** The folders of renderer/shared. Each may import those after it, and none beside it. */
const sharedFloors = ['drafts', 'editor', 'ui', 'stores', 'connection', 'design|routing|words'];

const pageFloors = [
  'shell',
  ...featureFloors.map((folders) => `features/(?:${folders})`),
  ...sharedFloors.map((folders) => `shared/(?:${folders})`),
];

/** The drivers of clusters without our agent, and the code that they share. */
const ADOPTED = 'adopted|proxmox|pacemaker';

/** @param {string} name @param {string} comment @param {object} from @param {object} to */
const forbid = (name, comment, from, to) => ({ name, comment, severity: 'error', from, to });

module.exports = {
  forbidden: [
    forbid('no-circles', 'No file imports itself through others.', {}, { circular: true }),
    forbid('resolvable', 'Every import must resolve.', {}, { couldNotResolve: true }),
    forbid(
      'pure-folders-have-no-edges',
      'Pure folders import each other only: no node: module, and no package but those that are pure too.',
      { path: pure },
      {
        pathNot: [
          pure,
          // It stands for the import of a text, and no bundle contains it.
          '^agent/os/read-script\\.ts$',
          '^node_modules/(zod|p-limit|leven|@exodus/bytes|@xmldom/xmldom|entities|ipaddr\\.js|node-diff3|modern-tar|fflate|fzstd|xz-decompress|@openpgp/unbzip2-stream)/',
        ],
      },
    ),
    ...pureFloors.map((folder, floor) =>
      forbid(
        `pure-${folder.replaceAll('|', '-')}-knows-only-folders-below-it`,
        'Each pure folder imports only pure folders below it.',
        { path: `${pure}(${folder})/` },
        { path: `${pure}[^/]+/`, pathNot: `${pure}(${['$1', ...pureFloors.slice(floor + 1)].join('|')})/` },
      ),
    ),
    forbid(
      'os-knows-no-procedure',
      'The lowest folder may use the pure readers and languages, but nothing that is built on the findings.',
      { path: '^agent/os/' },
      { path: `${pure}(changes|repair|rolling|support-report|may-stop|incidents|ceph|updates)/` },
    ),
    forbid(
      'agent-folder-has-a-floor',
      'A new folder of the agent needs a place in floors or in pureFloors.',
      { path: '^(agent|electron|renderer)/' },
      {
        path: '^agent/[^/]+/.*\\.ts$',
        pathNot: [`^agent/(${floors.join('|')})/`, `${pure}((${pureFloors.join('|')})/|[^/]+$)`],
      },
    ),
    ...floors
      .slice(1)
      .map((folder, above) =>
        forbid(
          `${folder.replaceAll('|', '-')}-knows-no-folder-above-it`,
          'Each folder of the agent imports only folders below it.',
          { path: `^agent/(${folder})/` },
          { path: `^agent/(${floors.slice(0, above + 1).join('|')})/` },
        ),
      ),
    ...hostFloors
      .slice(1)
      .map((folder, above) =>
        forbid(
          `host-${folder.replaceAll('|', '-')}-knows-no-folder-above-it`,
          'Each folder of the back end imports only folders below it.',
          { path: `^electron/host/(${folder})/` },
          { path: `^electron/host/(${hostFloors.slice(0, above + 1).join('|')})/` },
        ),
      ),
    ...pageFloors.map((folder, floor) =>
      forbid(
        `page-${folder.match(/\w+/g)?.join('-')}-knows-only-folders-below-it`,
        'Each folder of the page imports only folders below it.',
        { path: `^renderer/(${folder})/` },
        { path: '^renderer/', pathNot: `^renderer/(${['$1', ...pageFloors.slice(floor + 1)].join('|')})/` },
      ),
    ),
    forbid(
      'page-folder-has-a-floor',
      'A new folder of the page needs a place in featureFloors or sharedFloors.',
      { path: '^renderer/' },
      { path: '^renderer/[^/]+/', pathNot: `^renderer/(${pageFloors.join('|')})/` },
    ),
    forbid(
      'drivers-do-not-know-each-other',
      'What both drivers need stands beside them in drivers/, or below them.',
      { path: `^electron/host/drivers/(${ADOPTED})/` },
      { path: '^electron/host/drivers/(agent/|pick-driver)' },
    ),
    forbid(
      'agent-driver-knows-no-other',
      'What all drivers need stands beside them in drivers/, or below them.',
      { path: '^electron/host/drivers/agent/' },
      { path: `^electron/host/drivers/((${ADOPTED})/|pick-driver)` },
    ),
    forbid(
      'proxmox-and-pacemaker-stay-apart',
      'What Proxmox VE and Pacemaker both need stands beside them in drivers/adopted/.',
      { path: '^electron/host/drivers/(proxmox|pacemaker)/' },
      { path: '^electron/host/drivers/(proxmox|pacemaker)/', pathNot: '^electron/host/drivers/$1/' },
    ),
    forbid(
      'one-switch-picks-the-driver',
      'Calls reach a cluster through drivers/pick-driver.ts.',
      { path: '^electron/host/(calls/|drivers/[^/]+$)', pathNot: '^electron/host/drivers/pick-driver\\.ts$' },
      {
        path: `^electron/host/drivers/(agent|${ADOPTED})/`,
        // These serve a host, which may be in no cluster.
        pathNot: '^electron/host/drivers/agent/(single-host|file-history)\\.ts$',
      },
    ),
    forbid(
      'agent-stands-alone',
      'The agent never imports the desktop.',
      { path: '^agent/' },
      { path: '^(electron|renderer|build|test)/' },
    ),
    forbid(
      'simulator-knows-only-the-agent',
      'The simulator is a part of the product, below the demo and the tests.',
      { path: '^electron/simulator/' },
      { path: '^(electron|renderer|build|test)/', pathNot: '^electron/simulator/' },
    ),
    forbid(
      'simulator-stays-in-its-thread',
      "Only the demo's thread runs the simulator.",
      { path: '^(electron|renderer)/', pathNot: '^electron/(demo/(thread|past-day)\\.ts$|simulator/)' },
      { path: '^electron/simulator/' },
    ),
    forbid('product-imports-no-test', 'The product never imports a test.', { path: '^electron/' }, { path: '^test/' }),
    forbid(
      'host-speaks-to-agents-by-rpc',
      'The back end imports agent/core, the API of the agent, and agent/os for files, programs and waiting.',
      // The demo's thread and the simulator are on the side of the nodes.
      { path: '^electron/', pathNot: '^electron/(demo/(thread|past-day)\\.ts$|simulator/)' },
      { path: '^agent/', pathNot: [pure, '^agent/rpc/api\\.ts$', '^agent/os/'] },
    ),
    forbid(
      'host-does-not-know-renderer',
      "The desktop's back end does not import the page.",
      { path: '^electron/' },
      { path: '^renderer/' },
    ),
    forbid(
      'host-does-not-know-lab-inside',
      "The desktop's back end uses a lab through its interface only.",
      { path: '^electron/host/' },
      { path: '^electron/lab/', pathNot: '^electron/lab/lab\\.ts$' },
    ),
    forbid(
      'renderer-uses-one-interface',
      'The page imports the API of the back end, agent/core and the manual.',
      { path: '^renderer/', pathNot: '^renderer/vite\\.config\\.ts$' },
      {
        path: '^(electron|agent|build|test)/',
        pathNot: ['^electron/host/api\\.ts$', pure, '^agent/(cli/)?manual/'],
      },
    ),
    forbid(
      'renderer-takes-only-types-of-host',
      'The page imports types of the back end, no code.',
      { path: '^renderer/' },
      { path: '^electron/', dependencyTypesNot: ['type-only'] },
    ),
    forbid(
      'renderer-runs-in-a-browser',
      'The page runs in a browser, which has no node: modules.',
      { path: '^renderer/', pathNot: '^renderer/vite\\.config\\.ts$' },
      { dependencyTypes: ['core'] },
    ),
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^(dist|artefacts)/' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'require', 'node', 'default', 'types'],
      mainFields: ['module', 'main', 'types'],
    },
  },
};
