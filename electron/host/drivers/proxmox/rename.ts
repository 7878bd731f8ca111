/** Plans the rename of a Proxmox VE node. The node carries it out by itself (node-scripts/rename-proxmox.sh), and the app verifies it. */
import { formatEdits, sortUses, type NameUses } from '../../../../agent/core/changes/rename/name-uses.ts';
import { planRename, type Rename } from '../../../../agent/core/changes/rename/plan-rename.ts';
import { setConfigVersion } from '../../../../agent/core/conf/index.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { versionOf } from '../../../../agent/core/conf/read-model.ts';
import { hostnameOf, valueOf } from '../../../../agent/core/health/observation/observation.ts';
import { TREE_CONF } from '../../../../agent/core/read-host/observation/questions.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import { quote, quoteAll, withValues } from '../../../../agent/core/shell-word.ts';
import { NODE_SHELL, RENAME_PROXMOX_SHELL, RENAME_TRACES_SHELL } from '../../node-scripts/scripts.ts';
import { backupStep } from '../adopted/membership/backup.ts';
import { guardHealth } from '../adopted/membership/health-guard.ts';
import { checkNoJob, connectTo, newScriptDirectory, runJob, uploadJob } from '../adopted/membership/node-job.ts';
import { prepareProcedure, type HostStep } from '../adopted/membership/procedure.ts';
import { checkCluster, checkHostName, findName, HOST_NAME_FILES, listPaths, namesOn } from '../adopted/rename.ts';
import type { PlanRename } from '../adopted/rename.ts';
import { digestOf, type Survey, type SurveyedNode } from '../adopted/survey.ts';
import { firstMissing, until } from '../adopted/wait.ts';
import { failIf, refuse } from './checks.ts';
import { waitUntilArmed } from './disarm.ts';
import { formatFind } from './find-files.ts';
import { listGuestPaths, readFiles, readHostState } from './pve-contents.ts';
import { SETTLE_MS } from './pvecm-steps.ts';
import { findFilteredGuests, firewallStep } from './rename-firewall.ts';
import {
  checkRename,
  formatSshOptions,
  listResources,
  planHostsLine,
  type ProxmoxRenameFacts,
} from './rename-rules.ts';

const ASK_MS = 45_000;
/** If the renamed node was the HA master and has lost its power, the next one waits 120 s for its lock. */
const HA_MS = 240_000;
const OWN_FILES = [...HOST_NAME_FILES, '/root/.ssh/id_rsa.pub'];

/** Lists the files that may contain the old name. It skips secrets, status files, and files that the rename regenerates. */
const LIST_FILES = `${listPaths([...OWN_FILES, '/etc/pve/priv/known_hosts', '/etc/pve/priv/authorized_keys'])}
${formatFind(String.raw`/etc/pve \( -name priv -o -path '/etc/pve/.*' \) -prune -o -type f ! -name '*.key' ! -name '*.pem' ! -name '*.pub' \
  ! -name 'corosync.conf*' ! -name '*_status*' ! -name crm_commands ! -name ssh_known_hosts ! -name '*.tmp.*' -print`)}`;

const findUses = async (other: SurveyedNode, node: SurveyedNode, rename: Rename): Promise<NameUses> =>
  sortUses(
    await findName(connectTo(other.link), rename.from, other === node ? LIST_FILES : listPaths(['/etc/hosts'])),
    namesOn(other, node, rename),
  );

const addressOf = ({ observation }: SurveyedNode, nodeId: number): string | null =>
  valueOf(observation.pmxcfsView)?.nodes.find((node) => node.nodeId === nodeId)?.address ?? null;

interface Peer {
  readonly node: SurveyedNode;
  readonly uses: NameUses;
}

function renameStep(survey: Survey, node: SurveyedNode, facts: ProxmoxRenameFacts, peers: readonly Peer[]): HostStep {
  const { address, hostname, rename, uses } = facts;
  const { after, from, to } = rename;
  const isShared = ({ path }: { readonly path: string }): boolean => path.startsWith('/etc/pve/');
  const own = uses.edits.filter((edit) => !isShared(edit));
  const hosts = planHostsLine(address ?? '', to, own);
  const resources = listResources(facts);
  const newHostname = to + hostname.slice(from.length);
  const settings = {
    node_id: String(node.nodeId),
    old: from,
    new: to,
    new_hostname: newHostname,
    address: address ?? '',
    hosts_line: hosts.line,
    conf_digest: digestOf(survey.present),
  };
  const files = {
    'job.sh': `${NODE_SHELL}${RENAME_PROXMOX_SHELL}`,
    settings: withValues('', settings),
    'corosync.conf': setConfigVersion(after, (versionOf(survey.present) ?? 0) + 1),
    resources: resources.map(([id]) => `${id}\n`).join(''),
    'shared-edits': formatEdits(uses.edits.filter(isShared)),
    'own-edits': formatEdits([...own, ...hosts.edits]),
    peers: peers.map((peer) => `${peer.node.name} ${addressOf(node, peer.node.nodeId) ?? peer.node.name}\n`).join(''),
    ...Object.fromEntries(
      peers.map((peer) => [
        `peer-${peer.node.name}.sh`,
        `${NODE_SHELL}${RENAME_TRACES_SHELL}printf %s ${quote(formatEdits(peer.uses.edits))} | rename_traces ${quoteAll([from, to])}\n`,
      ]),
    ),
  };
  const job = { directory: newScriptDirectory('rename'), files };
  let failures: readonly string[] = [];
  return {
    id: 'rename',
    title: 'Rename the node, with a script that continues without this app and after a reboot',
    where: from,
    commits: true,
    command: [
      ...resources.map(([id]) => `ha-manager set ${quote(id)} --state ignored`),
      'systemctl stop pve-ha-lrm; systemctl stop pve-ha-crm',
      `editor ${TREE_CONF}`,
      `hostnamectl set-hostname ${quote(newHostname)}`,
      `for kind in qemu-server lxc; do mv /etc/pve/nodes/${quote(from)}/$kind/*.conf /etc/pve/nodes/${quote(to)}/$kind/; done`,
      'systemctl restart pve-cluster',
      ...(uses.edits.length === 0 ? [] : [`editor ${quoteAll([...new Set(uses.edits.map(({ path }) => path))])}`]),
      'pvecm updatecerts --force',
      'systemctl try-reload-or-restart pve-firewall proxmox-firewall pvedaemon pveproxy pvestatd pvescheduler spiceproxy postfix',
      `rm -r /etc/pve/nodes/${quote(from)}`,
      ...resources.map(([id, state]) => `ha-manager set ${quote(id)} --state ${quote(state)}`),
      'systemctl start pve-ha-crm pve-ha-lrm',
    ].join('\n'),
    async run({ log }) {
      await uploadJob(node.link, job);
      failures = await runJob(node.link, job, log, `${from} keeps its name.`);
    },
    outcome: () => failures.join(' ') || null,
  };
}

/** ssh_known_hosts has the name in its content too, and each migration fails while that is the old one. */
function loginStep(
  node: SurveyedNode,
  peers: readonly Peer[],
  { paths, rename: { from, to } }: ProxmoxRenameFacts,
): HostStep {
  const options = formatSshOptions(to, paths.includes(`nodes/${from}/ssh_known_hosts`));
  const script = String.raw`address=$(sed -n 's/.*"'${quote(to)}'": .*"online": 1, "ip": "\([^"]*\)".*/\1/p' /etc/pve/.members)
[ -n "$address" ] || { echo ${quote(`/etc/pve/.members has no address for ${to}`)}; exit 1; }
limited 30 ssh -n ${options} "root@$address" true 2>&1`;
  return {
    id: 'login',
    title: `Log in to ${to} from the other nodes, as a migration does`,
    where: listed(peers.map((peer) => peer.node.name)),
    command: `ssh ${options} root@${quote(addressOf(node, node.nodeId) ?? to)} true`,
    async run({ log }) {
      for (const { link, name } of peers.map((peer) => peer.node)) {
        const logIn = async (): Promise<null> =>
          connectTo(link)
            .shell(script, ASK_MS)
            .then(() => null);
        await until(SETTLE_MS, logIn).catch((error: unknown) => {
          const advice = `If migrations to it fail, run on ${to}: pvecm updatecerts --force`;
          throw new Error(`The node was renamed, but the login failed. ${fullSentence(error)} ${advice}`, {
            cause: error,
          });
        });
        log(`${name} can log in to ${to}.`);
      }
    },
  };
}

function haStep({ nodes }: Survey, facts: ProxmoxRenameFacts): HostStep {
  const { from, to } = facts.rename;
  const ids = listResources(facts).map(([id]) => id);
  return {
    id: 'ha',
    title: `Wait until HA manages the guests on ${to}`,
    where: to,
    command: 'ha-manager status',
    async run() {
      await until(HA_MS, () =>
        firstMissing(nodes.slice(0, 1), (_, { observation }) => {
          const services = valueOf(observation.proxmoxHa)?.manager?.services ?? [];
          const stale = services.find(({ node }) => node === from);
          if (stale !== undefined)
            return `HA still has ${stale.sid} on ${from}. Set it to ignored, and back after a minute`;
          const missing = ids.filter(
            (id) => !services.some((found) => found.sid === id && /^st(?:arted|opped)$/.test(found.state)),
          );
          return missing.length === 0 ? null : `HA does not manage ${listed(missing)} yet`;
        }),
      ).catch((error: unknown) => {
        throw new Error(`The node was renamed, but ${fullSentence(error)}`, { cause: error });
      });
      await waitUntilArmed(nodes.map(({ link }) => link));
    },
  };
}

function searchStep(node: SurveyedNode, peers: readonly Peer[], rename: Rename): HostStep {
  const { from, to } = rename;
  let others: readonly string[] = [];
  return {
    id: 'search',
    title: 'Search the configuration for the old name',
    where: to,
    command: `grep -rwF ${quote(from)} /etc/pve /etc/hostname ${OWN_FILES.join(' ')}`,
    async run({ log }) {
      const own = await findUses(node, node, rename);
      const onPeers = await Promise.all(
        peers.map(async (peer) =>
          (await findUses(peer.node, node, rename)).edits.map(({ path }) => `${path} on ${peer.node.name}`),
        ),
      );
      const script = `[ ! -e /etc/pve/nodes/${quote(from)} ] || echo /etc/pve/nodes/${quote(from)}
[ "$(cut -d . -f 1 /etc/hostname)" = ${quote(to)} ] || echo /etc/hostname
openssl x509 -noout -checkhost ${quote(to)} -in /etc/pve/nodes/${quote(to)}/pve-ssl.pem 2>&1 | grep -q 'does match' || echo 'the node certificate'`;
      const rest = (await connectTo(node.link).shell(script, ASK_MS)).split('\n').filter((line) => line !== '');
      const left = [...new Set([...own.edits.map(({ path }) => path), ...onPeers.flat(), ...rest])];
      if (left.length > 0)
        throw new Error(
          `The node was renamed, but ${from} is still used in ${listed(left)}. Change it to ${to} there.`,
        );
      ({ others } = own);
      log(`No setting refers to the node ${from}.`);
    },
    outcome: () => (others.length === 0 ? null : `The word ${from} still occurs in ${listed(others)}.`),
  };
}

export const planProxmoxRename: PlanRename = async (survey, node, to) => {
  const { host, nodeId, observation } = node;
  const contents = await readHostState(host);
  const filesOf = (name: string): string[] =>
    contents.paths.flatMap((path) =>
      path.startsWith(`nodes/${name}/`) && !path.endsWith('/') ? path.slice(`nodes/${name}/`.length) : [],
    );
  const hostname = hostnameOf(observation);
  const planned = planRename(
    { present: survey.present, members: survey.status.members, filesOf, hostname },
    node.name,
    to,
  );
  if (!planned.ok) return refuse(failIf('name', 'New name', fullSentence(planned.error)));
  const rename = planned.value;
  const obstacles = [...checkCluster(survey, rename), ...(await checkNoJob(host))];
  if (obstacles.length > 0) return refuse(obstacles);

  const question = `limited 20 getent ahosts ${quote(to)} | sed 's/ .*//; s/^/address /' | sort -u
awk '/^(search|domain)[ \\t]/ { domain = $2 } END { print "search " domain }' /etc/resolv.conf 2>/dev/null
for service in /var/lib/ceph/mon/* /var/lib/ceph/mgr/* /var/lib/ceph/mds/* /var/lib/ceph/osd/*; do [ ! -d "$service" ] || echo ceph; done`;
  const others = survey.nodes.filter((other) => other !== node);
  const [answers, filtered, guests, uses, peers] = await Promise.all([
    host.shell(question, ASK_MS),
    findFilteredGuests(node),
    readFiles(host, listGuestPaths(contents)),
    findUses(node, node, rename),
    Promise.all(others.map(async (other) => ({ node: other, uses: await findUses(other, node, rename) }))),
  ]);
  const facts: ProxmoxRenameFacts = {
    rename,
    hostname,
    address: addressOf(node, nodeId),
    resolved: answers.match(/(?<=^address ).*/gm) ?? [],
    searchDomain: /^search (\S+)/m.exec(answers)?.[1] ?? null,
    hasCephServices: /^ceph$/m.test(answers),
    paths: contents.paths,
    guests,
    ha: valueOf(observation.proxmoxHa),
    uses,
  };
  const checks = checkRename(facts);
  if (checks.some(({ state }) => state === 'fail')) return refuse(checks);
  const refusals = await checkHostName(survey, node, rename, to + hostname.slice(rename.from.length));
  if (refusals.length > 0) return refuse(refusals);
  return prepareProcedure({
    tool: null,
    checks,
    losses: [
      'The node gets a new certificate, so its fingerprint changes.',
      `Old tasks and logs keep the name ${rename.from}, and the HA status lists it for another hour.`,
    ],
    // HA no longer has a node with the old name. A step of its own checks the new one.
    health: guardHealth(survey, { after: rename.after, accepted: ['ha-nodes'] }),
    steps: [
      backupStep(host, 'before-rename', ['/etc/pve', '/etc/hostname', ...HOST_NAME_FILES]),
      renameStep(survey, node, facts, peers),
      ...(filtered.length === 0 ? [] : [firewallStep(node, to, filtered)]),
      ...(peers.length === 0 ? [] : [loginStep(node, peers, facts)]),
      ...(listResources(facts).length === 0 ? [] : [haStep(survey, facts)]),
      searchStep(node, peers, rename),
    ],
  });
};
