/** Plans the rename of a node with pcs. The node carries it out by itself (node-scripts/rename-pcs.sh), and the app verifies it. */
import { formatEdits, sortUses } from '../../../../../agent/core/changes/rename/name-uses.ts';
import { planRename, type Rename } from '../../../../../agent/core/changes/rename/plan-rename.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { hostnameOf } from '../../../../../agent/core/health/observation/observation.ts';
import { fullSentence } from '../../../../../agent/core/procedure.ts';
import { quote, quoteAll } from '../../../../../agent/core/shell-word.ts';
import type { Check } from '../../../api.ts';
import { EDIT_FILES_SHELL, NODE_SHELL, RENAME_PCS_SHELL } from '../../../node-scripts/scripts.ts';
import { backupStep } from '../../adopted/membership/backup.ts';
import { guardHealth } from '../../adopted/membership/health-guard.ts';
import { checkNoJob, connectTo, newScriptDirectory, runJob, uploadJob } from '../../adopted/membership/node-job.ts';
import { prepareProcedure, failOn, type HostAction, type HostStep } from '../../adopted/membership/procedure.ts';
import { checkCluster, checkHostName, describeOtherUses, findName, HOST_NAME_FILES } from '../../adopted/rename.ts';
import { listPaths, namesOn, type PlanRename } from '../../adopted/rename.ts';
import type { SurveyedNode } from '../../adopted/survey.ts';
import { checkConf, describeRewrite } from './checks.ts';
import { collectNodes } from './collect.ts';
import { checkPcsRename, DEPENDENT_FILES, findCibUses, listConfirmations, readRenameStatus } from './rename-rules.ts';
import { renameHost, stageEdits, whyPcsCannotRename } from './rename-rules.ts';
import { CONF_FILE, PCS_MS, scriptOnEach, withAdvice } from './steps.ts';
import { planTrust } from './trust.ts';

const READ_CIB = 'limited 30 cibadmin --query --scope configuration';
/** Waits for resources that start slowly, which the health comparison would report as stopped. */
const SETTLE_S = 600;

const describeElements = (ids: readonly string[]): string[] =>
  ids.length === 0 ? [] : [`the CIB (${ids.join(', ')})`];
const refuse = (checks: readonly Check[]) => prepareProcedure({ tool: 'pcs', checks, steps: [] });

interface NodeEdits {
  readonly node: SurveyedNode;
  readonly edits: ReturnType<typeof stageEdits>;
  /** The places that have the name and keep it, such as the line of a BMC. */
  readonly others: readonly string[];
}

interface JobFacts {
  readonly hostname: string | null;
  readonly peers: readonly SurveyedNode[];
  readonly active: readonly string[];
}

function renameStep({ edits, node }: NodeEdits, { from, to }: Rename, { active, hostname, peers }: JobFacts): HostStep {
  const files = {
    'job.sh': `${NODE_SHELL}${RENAME_PCS_SHELL}`,
    settings: `old=${quote(from)} new=${quote(to)} new_hostname=${quote(hostname ?? '')}\n`,
    peers: peers.map(({ name }) => `${name}\n`).join(''),
    active: active.map((name) => `${name}\n`).join(''),
    'edits.done': formatEdits(edits.done),
    'edits.undone': formatEdits(edits.undone),
  };
  const job = { directory: newScriptDirectory('rename'), files };
  const names = quoteAll([from, to]);
  let failures: readonly string[] = [];
  return {
    id: 'rename',
    title: 'Rename the node, with a script that continues without this app and after a reboot',
    where: from,
    commits: true,
    command: [
      'pcs node standby --all --wait',
      'pcs cluster stop --all',
      `pcs cluster node rename-corosync ${names}`,
      ...(hostname === null ? [] : [`hostnamectl set-hostname ${quote(hostname)}`]),
      'pcs cluster start --all',
      `pcs cluster node rename-cib ${names}`,
      `pcs node unstandby ${quoteAll(active.map((name) => (name === from ? to : name)))}`,
      `pcs host deauth ${quote(from)}`,
    ].join('\n'),
    async run({ log }) {
      await uploadJob(node.link, job);
      failures = await runJob(node.link, job, log, `${from} keeps its name, and the cluster runs again.`);
    },
    outcome: () => failures.join(' ') || null,
  };
}

/** Returns no step if no node has such edits. */
function editSteps(all: readonly NodeEdits[], stage: keyof NodeEdits['edits'], title: string): HostAction[] {
  const found = all.filter(({ edits }) => edits[stage].length > 0);
  if (found.length === 0) return [];
  return [
    {
      id: `files-${stage}`,
      title,
      where: listed(found.map(({ node }) => node.name)),
      command: `editor ${quoteAll([...new Set(found.flatMap(({ edits }) => edits[stage].map(({ path }) => path)))])}`,
      async run() {
        for (const { edits, node } of found)
          await connectTo(node.link).shell(`${EDIT_FILES_SHELL}apply_edits 2>&1`, PCS_MS, formatEdits(edits[stage]));
      },
    },
  ];
}

/**
 * The job removes the old token on all nodes, but a node ignores that update if its own known-hosts file has the same or a higher
 * version. Each node gets a step of its own, because pcs sends its result to all nodes and two calls at once would conflict.
 */
function deauthStep({ host, name }: SurveyedNode, { from, to }: Rename): HostAction {
  const command = `pcs host deauth ${quote(from)}`;
  const isGone = `! pcs_knows ${quote(from)}`;
  const title = `Remove the token for ${from} if this node still has it`;
  const script = `for _ in 1 2; do ${isGone} || ${command}; done; ${isGone}`;
  return withAdvice(
    scriptOnEach([host], { id: `deauth-${name}`, title, command, script, timeoutMs: PCS_MS }),
    `The node is called ${to} now. The old token does not affect the cluster.`,
  );
}

function verifyStep({ link }: SurveyedNode, { from, to }: Rename): HostStep {
  let others: readonly string[] = [];
  return {
    id: 'search',
    title: 'Wait for the resources, and search the configuration for the old name',
    where: to,
    command: `crm_resource --wait; pcs status pcsd; pcs config | grep -wF ${quote(from)}`,
    async run({ log }) {
      const host = connectTo(link);
      log(
        await host.shell(
          `crm_resource --wait --timeout ${SETTLE_S}s 2>&1; pcs status pcsd 2>&1`,
          SETTLE_S * 1000 + PCS_MS,
        ),
      );
      const cib = await host.shell(READ_CIB, PCS_MS);
      const uses = findCibUses(cib, from);
      const left = [...uses.following, ...(cib.includes(`uname="${from}"`) ? ['the node list'] : [])];
      if (left.length > 0) throw new Error(`The node was renamed, but the CIB still has ${from} in ${listed(left)}.`);
      ({ others } = uses);
    },
    outcome: () => (others.length === 0 ? null : `The word ${from} still occurs in the CIB, in ${listed(others)}.`),
  };
}

export const planPcsRename: PlanRename = async (survey, node, to) => {
  const { host, name, observation } = node;
  const version = await host.shell('limited 60 pcs --version --full 2>&1; exit 0', PCS_MS);
  const oldHostname = hostnameOf(observation);
  const planned = planRename(
    { present: survey.present, members: survey.status.members, filesOf: null, hostname: oldHostname },
    name,
    to,
  );
  const tooOld = failOn('pcs', 'pcs can rename a node', [whyPcsCannotRename(name, version)]);
  if (tooOld.length > 0) return refuse(tooOld);
  if (!planned.ok) return refuse(failOn('name', 'New name', [fullSentence(planned.error)]));
  const rename = planned.value;
  const hostname = renameHost(oldHostname, rename);
  const obstacles = [
    ...checkCluster(survey, rename),
    ...checkConf(survey, { changesVotes: false }),
    ...(await checkNoJob(host)),
    ...(hostname === null ? [] : await checkHostName(survey, node, rename, hostname)),
  ];
  if (obstacles.some(({ state }) => state === 'fail')) return refuse(obstacles);

  const findEdits = async (other: SurveyedNode): Promise<NodeEdits> => {
    const paths = listPaths(other === node ? HOST_NAME_FILES : ['/etc/hosts']);
    const found = hostname === null ? [] : await findName(other.host, name, paths);
    const { edits, others } = sortUses(found, namesOn(other, node, rename));
    return { node: other, edits: stageEdits(edits), others };
  };
  const peers = survey.nodes.filter((other) => other !== node);
  const [members, cib, monitor, resolved, dependents, ownEdits, peerEdits] = await Promise.all([
    collectNodes(survey, [node, ...peers]),
    host.shell(READ_CIB, PCS_MS),
    host.shell('limited 30 crm_mon -1 --inactive --output-as=xml', PCS_MS),
    host.shell(`limited 20 getent ahosts ${quote(to)} | cut -d ' ' -f 1 | sort -u`, PCS_MS),
    findName(host, name, listPaths(DEPENDENT_FILES)),
    findEdits(node),
    Promise.all(peers.map(findEdits)),
  ]);
  const [own] = members;
  const trust = planTrust({ members, others: [{ ...own, name: to }] });
  const uses = findCibUses(cib, name);
  const status = readRenameStatus(monitor);
  const checks = [
    ...trust.checks,
    ...checkPcsRename({
      rename,
      uses,
      status,
      addresses: own.facts.addresses,
      resolved: resolved.split('\n').filter(Boolean),
      sbdDevices: own.facts.sbd.devices,
      dependents,
    }),
  ];
  if (checks.length > 0) return refuse(checks);

  const edits = [ownEdits, ...peerEdits];
  const [undo] = editSteps(edits, 'undone', `Remove ${to} from /etc/hosts`);
  const paths = new Set(edits.flatMap((found) => found.edits.done.map(({ path }) => path)));
  const follows = [
    'corosync.conf',
    'the pcsd tokens',
    ...(hostname === null ? [] : ['the host name']),
    ...paths,
    ...describeElements(uses.following),
  ];
  return prepareProcedure({
    tool: 'pcs',
    checks: [
      { id: 'follows', title: `These get the name ${to}`, state: 'pass', detail: `${listed(follows)}.` },
      {
        id: 'outage',
        title: 'All resources stop',
        state: 'warn',
        detail: `If ${name} fails during the rename, they stay stopped until it has booted again.`,
      },
      describeOtherUses(rename, [...describeElements(uses.others), ...ownEdits.others]),
    ],
    confirmations: listConfirmations(rename, uses),
    passwords: trust.passwords,
    losses: describeRewrite(survey.present),
    health: guardHealth(survey, { after: rename.after, accepted: ['ha-nodes'] }),
    steps: [
      backupStep(host, 'before-rename', [
        CONF_FILE,
        '/var/lib/pacemaker/cib/cib.xml',
        '/etc/hostname',
        ...HOST_NAME_FILES,
      ]),
      ...editSteps(edits, 'add', `Add ${to} to /etc/hosts`).map((step) => ({ ...step, ...(undo && { undo }) })),
      ...trust.steps,
      renameStep(ownEdits, rename, { hostname, peers, active: status.active }),
      ...editSteps(peerEdits, 'done', `Remove ${name} from /etc/hosts`),
      ...peers.map((peer) => deauthStep(peer, rename)),
      verifyStep(node, rename),
    ],
  });
};
