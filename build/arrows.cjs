/**
 * The rules of `npm run check:arrows` (dependency-cruiser). Imports point one way: from renderer to the types of electron/host,
 * from there to the types of agent/rpc, and inside the agent from cli and rpc over the `floors` below to the pure folders.
 */

/** The pure folders of the agent. Each may import those after it, and none beside it. */
const pureFloors = [
  'repair|rolling|support-report',
  'may-stop|incidents',
  'ceph|updates',
  'health|firewall',
  'conf|replica',
  'quorum|tree',
  'totem',
];
const pure = `^agent/(${pureFloors.join('|')})/`;
const pureAndShared = `${pure}|^agent/(counted|lookup-table|result|secret-path|shell-word|text-encoding|visible-text)\\.ts$`;

/** The folders of the agent that do I/O. Each may import those after it. */
const floors = [
  'cli|rpc',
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
  'drivers',
  'network|incidents|task-log|guests|rolling',
  'fleet',
  'inspect',
  'agent',
  'ssh',
];

/** The folders of the page. Each may import those after it, and none beside it. */
const pageFloors = [
  'shell',
  'palette',
  'node',
  'topology',
  'overview|repair|rolling|timeline|upgrade',
  'configuration',
  'hosts|join|may-stop|ring|storage',
  'guests',
  'activity|firewall|ha|network|witness',
  'files|link-history|operation',
  'health',
  'addresses|bridge',
  'apply|drafts',
  'captures|console|demo|editor|help|marks|support-report',
  'ui',
  'stores',
  'connection',
  'design|routing|words',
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
          pureAndShared,
          '^node_modules/(zod|entities|ipaddr\\.js|node-diff3|modern-tar|fflate|fzstd|xz-decompress|@openpgp/unbzip2-stream)/',
        ],
      },
    ),
    ...pureFloors.map((folder, floor) =>
      forbid(
        `pure-${folder.replaceAll('|', '-')}-knows-only-folders-below-it`,
        'Each pure folder imports only pure folders below it.',
        { path: `^agent/(${folder})/` },
        { path: pure, pathNot: `^agent/(${['$1', ...pureFloors.slice(floor + 1)].join('|')})/` },
      ),
    ),
    forbid(
      'os-knows-no-procedure',
      'The lowest folder may use the pure readers and languages, but nothing that is built on the findings.',
      { path: '^agent/os/' },
      { path: `^agent/(${pureFloors.slice(0, pureFloors.indexOf('health|firewall')).join('|')})/` },
    ),
    forbid(
      'agent-folder-has-a-floor',
      'A new folder of the agent needs a place in floors or in pureFloors.',
      { path: '^(agent|electron|renderer)/' },
      { path: '^agent/[^/]+/.*\\.ts$', pathNot: `^agent/(${[...floors, ...pureFloors].join('|')})/` },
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
        `page-${folder.replaceAll('|', '-')}-knows-only-folders-below-it`,
        'Each folder of the page imports only folders below it.',
        { path: `^renderer/(${folder})/` },
        { path: '^renderer/', pathNot: `^renderer/(${['$1', ...pageFloors.slice(floor + 1)].join('|')})/` },
      ),
    ),
    forbid(
      'page-folder-has-a-floor',
      'A new folder of the page needs a place in pageFloors.',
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
      'The desktop imports only the listed files of the agent: its API, its pure folders and shared rules.',
      // The demo's thread and the simulator are on the side of the nodes.
      { path: '^electron/', pathNot: '^electron/(demo/(thread|past-day)\\.ts$|simulator/)' },
      {
        path: '^agent/',
        pathNot: [
          '^agent/(ceph|conf|firewall|health|incidents|may-stop|quorum|repair|rolling|support-report|updates)/',
          '^agent/totem/ids\\.ts$',
          '^agent/rpc/api\\.ts$',
          // The rules by which clusters without our agent are changed too: plans of an apply, new nodes, and the lead of a join.
          '^agent/(changes/(edit-conf/(plan|waiting-edits)|join/(lead-join|new-node))|rollout/(links|record))\\.ts$',
          // The app shows the answers of the dependents in the words of the commands.
          '^agent/changes/dependents/answer-words\\.ts$',
          // The app examines the nodes for a check-up as `pvecm doctor` does.
          '^agent/inspect/checkup/(ask-node|questions|read-answers)\\.ts$',
          // The app collects the observation of a host without our agent.
          '^agent/inspect/observation/',
          // A network test is planned and judged in the desktop: its hosts may not reach one another.
          '^agent/probe/(checks|plan|report|result)\\.ts$',
          // The app keeps tasks of hosts without our agent in the same format.
          '^agent/node/task-log/(task|task-files)\\.ts$',
          // The app follows the record of a rolling update, and logs its own runs as the nodes do.
          '^agent/node/rolling-run\\.ts$',
          // The app and the agent recognize a ban by sshd in the same way.
          '^agent/os/ssh-ban\\.ts$',
          // A rolling update on Proxmox VE reads the files of its guests.
          '^agent/guests/conf/(cloud-init|guest-conf|lxc-lines|named-volumes|properties|sizes)\\.ts$',
          '^agent/engine/(allowance|engine|startup-settings|read-back)\\.ts$',
          '^agent/pmxcfs/control\\.ts$',
          // The app saves its settings as the agent saves its files.
          '^agent/os/durable-file\\.ts$',
          // The app runs programs and waits as the agent does.
          '^agent/os/(run-program|wait)\\.ts$',
          // The app reads Pacemaker on hosts without our agent too.
          '^agent/pacemaker/(cib-copies|configuration|machine-files|monitor|node-references|read-cib|simulate|simulate-failure|standby-forecast|transition|xml|fencing/(can-fence|newcomer|quorum-risk|sbd|self-fencing|times))\\.ts$',
          // The rule by which disks are bound to a node, for guests of Proxmox VE too.
          '^agent/guests/storages/own-storages\\.ts$',
          // The page of a guest of Proxmox VE is read from the same files.
          '^agent/guests/details/(addresses|describe-guest)\\.ts$',
          // The trial of a firewall on Proxmox VE needs the servers of its storages.
          '^agent/guests/conf/storage-conf\\.ts$',
          // The form for backup jobs edits jobs.cfg by the rules of the nodes.
          '^agent/guests/conf/edit-jobs\\.ts$',
          // The schemas of what a node reports.
          '^agent/guests/reports/report-schemas\\.ts$',
          // The schemas of storages, and the script that stores uploads and downloads.
          '^agent/guests/storages/(schemas|receive-script)\\.ts$',
          // The groups of Proxmox VE's HA have the same format as its storages.
          '^agent/guests/conf/sections\\.ts$',
          // The page Files leaves the file of a locked guest alone, on Proxmox VE too.
          '^agent/changes/edit-files/locked-guests\\.ts$',
          // The order of a folder's entries, for hosts without our agent too.
          '^agent/tree/folder-order\\.ts$',
          // The desktop inspects a host before it uploads the agent.
          '^agent/os/(engine-preference|foreign-software|json-lines|process-state|sudo|witness-host)\\.ts$',
          // The app reboots a node without systemd by the same program as the agent.
          '^agent/os/reboot-program\\.ts$',
          '^agent/(counted|inferred|lookup-table|procedure|result|shell-word|text-encoding|visible-text)\\.ts$',
        ],
      },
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
      'The page imports the API of the back end, the languages of corosync.conf and the firewall, shared rules, and nothing else of ours.',
      { path: '^renderer/' },
      {
        path: '^(electron|agent|build|test)/',
        pathNot: [
          '^electron/host/api\\.ts$',
          // The forms for guests read and check values as the nodes do.
          '^agent/guests/conf/(calendar-event|properties|tables/checks)\\.ts$',
          // The help follows the links of the manual.
          '^agent/cli/manual/links\\.ts$',
          '^agent/(conf|firewall|health|incidents|may-stop|quorum|repair|rolling|support-report|updates)/',
          '^agent/(counted|lookup-table|result|secret-path|shell-word|text-encoding|visible-text)\\.ts$',
        ],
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
