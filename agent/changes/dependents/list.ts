/**
 * Lists all that depends on the shape of the cluster, with its answer to each kind of change: it follows, warns, refuses, or is not
 * concerned. Every plan asks this list through ask.ts. Pure.
 */
import { guestsStayWords, qdeviceKnowsNameWords } from '../../core/conf/refusals/names.ts';
import { deviceOf, restingHost } from '../../core/conf/index.ts';
import { listed } from '../../core/conf/named-node.ts';
import { counted } from '../../core/counted.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { guestOfFile } from '../../core/firewall/conf/index.ts';
import { readJobs } from '../../core/guests/conf/backup-jobs.ts';
import { linesOf } from '../../core/guests/conf/lines.ts';
import { quote } from '../../core/shell-word.ts';
import { ENGINE_NAMES } from '../../core/conf/engines.ts';
import type { AddressChange, ChangeKind, DependentAnswer, ShapeChange } from '../../core/changes/dependents/change.ts';
import { follows, refuses, givenUp, idsOf, unconcernedBy, warns } from './dependent.ts';
import type { Answering, Dependent, Facts, Said } from './dependent.ts';
import { FENCE_DEVICES, HA, SBD } from './ha-and-fencing.ts';
import { sharedOf, STORAGES } from './storages.ts';

const guestsOn = async (facts: Facts, name: string): Promise<number[]> =>
  (await facts.guests()).filter(({ node }) => node === name).map(({ vmid }) => vmid);

const guestsStayUp = async (_change: unknown, facts: Facts): Promise<Said[]> =>
  (await facts.guests()).length === 0
    ? []
    : follows('Guests keep running, but cannot be changed while writes to /etc/pve are paused.');

async function guestsOfRenamed({ from, to }: ShapeChange<'rename-node'>, facts: Facts): Promise<Said[]> {
  // The process of such an operation has the old name, and a migration may have the node as its target.
  const locked = (await facts.guests()).find(({ conf, node }) => {
    const lock = conf.options.get('lock');
    return lock === 'migrate' || (node === from && /^(backup|clone|create|disk|rollback|snapshot)/.test(lock ?? ''));
  });
  if (locked !== undefined) {
    const { conf, kind, node, vmid } = locked;
    const waits = `Guest ${vmid} is locked (${conf.options.get('lock')}). Wait for that operation to finish.`;
    // A noted lock has a process, or ends by itself. So does that of a migration, and an absent node may still work.
    const isNoted = (await facts.published(node)).locks?.some((one) => one.vmid === vmid) === true;
    const isAway = facts.status.members.some(({ name, state }) => name === node && state !== 'member');
    if (isNoted || isAway || conf.options.get('lock') === 'migrate') return refuses(waits);
    return refuses(
      `${waits} If "pvecm log" shows that no operation is running, run "${kind === 'vm' ? 'qm' : 'pct'} unlock ${vmid}" on ${node}.`,
    );
  }
  const { length } = await guestsOn(facts, from);
  if (length === 0) return [];
  const [waiting] = (await facts.published(from)).starting ?? [];
  return waiting === undefined
    ? follows(`${counted(length, 'guest moves', 'guests move')} to /etc/pve/nodes/${to} without downtime.`)
    : refuses(`${from} has booted, and is still starting guest ${waiting}. Wait for this to finish.`);
}

/** A node that leaves gets another tree, in which its operations could not end. Any migration may have it as its target. */
async function operationsOn(name: string, facts: Facts): Promise<Said[]> {
  const { locks = [] } = await facts.published(name);
  const busy = (await facts.guests()).find(({ conf, vmid }) => {
    const lock = conf.options.get('lock');
    return lock === 'migrate' || locks.some((one) => one.vmid === vmid && one.word === lock);
  });
  return busy === undefined
    ? []
    : refuses(`Guest ${busy.vmid} is locked (${busy.conf.options.get('lock')}). Wait for that operation to finish.`);
}

async function guestsOfRemoved({ name, state }: ShapeChange<'remove'>['nodes'][number], facts: Facts): Promise<Said[]> {
  const busy = state === 'member' ? await operationsOn(name, facts) : [];
  if (busy.length > 0) return busy;
  const numbers = await guestsOn(facts, name);
  if (numbers.length === 0) return [];
  const has = `${name} has the ${numbers.length === 1 ? 'guest' : 'guests'} ${numbers.join(', ')}.`;
  return warns(
    state === 'member'
      ? `${has} Migrate them to another node first if they should remain in the cluster.`
      : `${has} "pvecm restore-files ${quote(name)}" restores ${numbers.length === 1 ? 'its' : 'their'} configuration from the archive. In the app, the Health panel offers that after the removal.`,
  );
}

const GUESTS: Dependent = {
  id: 'guests',
  title: 'Guests',
  to: {
    // A migration looks up the addresses of its target each time.
    ...unconcernedBy('addresses', 'bridge', 'join', 'key', 'qdevice'),
    // They keep running, and the tree may not answer while the engine is broken.
    ...unconcernedBy('restart'),
    conf: (step, facts) => (step.restarts ? guestsStayUp(step, facts) : []),
    engine: guestsStayUp,
    upgrade: guestsStayUp,
    'rename-node': guestsOfRenamed,
    'rename-cluster': async (_change, { guests }) =>
      (await guests()).some(({ kind }) => kind === 'vm') ? follows('VMs keep their UUIDs and MAC addresses.') : [],
    remove: async ({ nodes }, facts) => (await Promise.all(nodes.map((one) => guestsOfRemoved(one, facts)))).flat(),
    dissolve: async (_change, facts) => {
      if ((await facts.guests()).length === 0) return [];
      const [busy] = (await Promise.all(allNames(facts.status).map((name) => operationsOn(name, facts)))).flat();
      return busy === undefined ? follows('Each node keeps its own guests, and they keep running.') : [busy];
    },
    'leave-alone': async (_change, facts) => {
      const numbers = await guestsOn(facts, facts.self);
      return numbers.length === 0
        ? []
        : warns(
            `${facts.self} keeps guest ${numbers.join(', ')}. The cluster retains a copy of the configuration and may run the same guest on another node.`,
          );
    },
    'edit-nodes': async ({ removed, renamed }, facts) => {
      const said: Said[] = [];
      for (const { from, to } of renamed)
        if ((await guestsOn(facts, from)).length > 0) said.push(...refuses(guestsStayWords(from, to)));
      for (const name of removed)
        if ((await guestsOn(facts, name)).length > 0)
          said.push(...warns(`The guests of ${name} stay in /etc/pve/nodes/${name}, and no node starts them.`));
      return said;
    },
  },
};

/** Also one that rests, while the votes are odd. */
const qdeviceOf = ({ conf }: Facts): string | null => deviceOf(conf)?.host ?? restingHost(conf);

const withQDevice =
  <Kind extends ChangeKind>(
    answer: (change: ShapeChange<Kind>, host: string, facts: Facts) => Said[],
  ): Answering<Kind> =>
  (change, facts) => {
    const host = qdeviceOf(facts);
    return host === null ? [] : answer(change, host, facts);
  };

const QDEVICE: Dependent = {
  id: 'witness',
  title: 'QDevice',
  to: {
    // It knows the nodes by their ids, and has a key of its own. The nodes call it by their routes, not on a link.
    ...unconcernedBy('addresses', 'bridge', 'conf', 'key', 'rename-node', 'restart', 'upgrade', 'qdevice'),
    join: withQDevice(({ names }, host) =>
      follows(
        `The credentials for ${host} are installed on ${listed(names)}. A QDevice is inactive while the number of votes is odd.`,
      ),
    ),
    remove: withQDevice(({ after }, host) =>
      follows(
        deviceOf(after) === null
          ? `The QDevice ${host} becomes inactive, because the number of votes is odd.`
          : `The QDevice ${host} continues to vote for the remaining nodes.`,
      ),
    ),
    'edit-nodes': withQDevice(({ added, removed }, host) =>
      added.length === removed.length
        ? []
        : warns(`Editing corosync.conf does not adjust the votes of the QDevice ${host} to match the number of nodes.`),
    ),
    dissolve: withQDevice((_change, host) =>
      warns(`The QDevice service keeps running on ${host}, but this cluster no longer uses it.`),
    ),
    'leave-alone': withQDevice((_change, host) =>
      follows(`This host deletes its credentials for the QDevice server ${host}.`),
    ),
    'rename-cluster': withQDevice((_change, host) => refuses(qdeviceKnowsNameWords(host))),
    engine: withQDevice((_change, host, { status }) =>
      refuses(
        `The QDevice ${host} works only with ${ENGINE_NAMES[status.engine]}. Remove the QDevice ("pvecm qdevice remove"), switch the cluster engine, and then set up the QDevice again.`,
      ),
    ),
  },
};

async function oldAddressesIn(facts: Facts, ofGuests: boolean, changes: readonly AddressChange[]): Promise<Said[]> {
  const old = givenUp(changes);
  const isOld = (word: string): boolean => old.includes(word.replace(/\/(32|128)$/, ''));
  const namesOld = (line: string): boolean =>
    line
      .replace(/#.*/, '')
      .split(/[\s,!]+/)
      .some(isOld);
  const lines: string[] = [];
  for (const path of old.length === 0 ? [] : await facts.firewallFiles())
    if ((guestOfFile(path) !== null) === ofGuests)
      lines.push(
        ...linesOf(await facts.text(path)).flatMap((line, at) => (namesOld(line) ? `${path} line ${at + 1}` : [])),
      );
  return lines.length === 0
    ? []
    : warns(`These lines contain an old address and are not changed: ${lines.join(', ')}.`);
}

const firewallIsOn = async ({ nodes }: Facts): Promise<string[]> =>
  (await nodes()).flatMap(({ firewall, name }) => (firewall?.isOn === true ? name : []));

const ifFirewall = async (facts: Facts, sentence: string): Promise<Said[]> =>
  (await firewallIsOn(facts)).length === 0 ? [] : follows(sentence);

const allNames = ({ members }: EngineStatus): string[] => members.flatMap(({ name }) => name ?? []);

async function leavingFirewall(facts: Facts, names: readonly string[]): Promise<Said[]> {
  const on = await firewallIsOn(facts);
  const losing = names.filter((name) => on.includes(name));
  if (losing.length === 0) return [];
  const [loses, its] = losing.length === 1 ? ['loses its', 'its'] : ['lose their', 'their'];
  return warns(
    `${listed(losing)} ${loses} firewall on leaving the cluster: all of ${its} ports are open afterwards. Set up another firewall there first.`,
  );
}

const NODE_FIREWALL: Dependent = {
  id: 'firewall',
  title: 'Node firewall',
  to: {
    // Its given rules let the ports of every corosync.conf through, also of one on trial, and those of both engines.
    ...unconcernedBy('conf', 'engine', 'key', 'rename-cluster', 'restart', 'upgrade'),
    join: ({ names }, facts) =>
      ifFirewall(facts, `The firewall allows traffic from ${listed(names)} and is also enabled on each new node.`),
    remove: ({ nodes }, facts) =>
      leavingFirewall(
        facts,
        nodes.map(({ name }) => name),
      ),
    dissolve: (_change, facts) => leavingFirewall(facts, allNames(facts.status)),
    'leave-alone': (_change, facts) => leavingFirewall(facts, [facts.self]),
    qdevice: ({ host }, facts) =>
      host === null ? [] : ifFirewall(facts, `The firewall allows the nodes to reach ${host}.`),
    'rename-node': async ({ from }, { text }) =>
      (await text(`nodes/${from}/host.fw`)) === ''
        ? []
        : follows(`The host.fw file of ${from} is moved along with the node's directory.`),
    'edit-nodes': async ({ renamed }, { text }) => {
      const texts = await Promise.all(renamed.map(({ from }) => text(`nodes/${from}/host.fw`)));
      return renamed.flatMap(({ from }, index) => (texts[index] ? warns(`host.fw stays in nodes/${from}.`) : []));
    },
    addresses: async ({ changes }, facts) => [
      ...(await ifFirewall(
        facts,
        'The built-in firewall rules and the alias local_network are updated to match the links.',
      )),
      ...(await oldAddressesIn(facts, false, changes)),
    ],
    // Each node holds all its firewalls against the card, also foreign ones (changes/bridge/plan-node.ts).
    bridge: ({ bridge }, facts) =>
      ifFirewall(facts, `Every firewall rule that refers to the interface has an equivalent rule for ${bridge}.`),
  },
};

const GUEST_FIREWALL: Dependent = {
  id: 'guest-firewall',
  title: 'Guest firewall',
  to: {
    // Its files belong to the numbers of guests, and each node loads them for those that it runs.
    ...unconcernedBy('bridge', 'conf', 'edit-nodes', 'engine', 'join', 'key', 'rename-cluster', 'rename-node'),
    ...unconcernedBy('restart', 'upgrade', 'qdevice'),
    addresses: ({ changes }, facts) => oldAddressesIn(facts, true, changes),
    remove: ({ nodes }, facts) =>
      leavingGuestFirewalls(
        facts,
        nodes.flatMap(({ name, state }) => (state === 'member' ? name : [])),
      ),
    dissolve: (_change, facts) => leavingGuestFirewalls(facts, allNames(facts.status)),
    'leave-alone': (_change, facts) => leavingGuestFirewalls(facts, [facts.self]),
  },
};

async function leavingGuestFirewalls({ published }: Facts, names: readonly string[]): Promise<Said[]> {
  const reports = await Promise.all(names.map((name) => published(name)));
  const numbers = reports.flatMap(({ firewalls = {} }) => Object.keys(firewalls).filter((id) => firewalls[id]?.isOn));
  return numbers.length === 0
    ? []
    : warns(
        `The firewall of guest ${listed(numbers)} depends on cluster.fw. Check that firewall on the guest's host after this change.`,
      );
}

async function jobsOn({ text }: Facts, names: readonly string[], said: (ids: string) => Said[]): Promise<Said[]> {
  const jobs = readJobs(await text('jobs.cfg')).filter(({ node }) => node !== null && names.includes(node));
  return jobs.length === 0 ? [] : said(idsOf(jobs));
}

const neverRuns = (ids: string): Said[] =>
  warns(
    `${ids} is restricted to a node that will no longer be in the cluster under that name, so it will not back up any guests. Change "node" in jobs.cfg.`,
  );

const BACKUP_JOBS: Dependent = {
  id: 'backup-jobs',
  title: 'Backup jobs',
  to: {
    // Each node runs the jobs for the guests that it has.
    ...unconcernedBy('addresses', 'bridge', 'conf', 'dissolve', 'engine', 'join', 'key', 'rename-cluster'),
    ...unconcernedBy('restart', 'upgrade', 'qdevice'),
    'rename-node': ({ from, to }, facts) => jobsOn(facts, [from], (ids) => follows(`${ids} runs on ${to} afterwards.`)),
    remove: ({ nodes }, facts) =>
      jobsOn(
        facts,
        nodes.map(({ name }) => name),
        neverRuns,
      ),
    'leave-alone': async (_change, facts) => {
      const shared = (await sharedOf(facts)).map(({ id }) => id);
      const jobs = readJobs(await facts.text('jobs.cfg')).filter(
        ({ node, options }) => (node ?? facts.self) === facts.self && shared.includes(options.get('storage') ?? ''),
      );
      return jobs.length === 0
        ? []
        : warns(
            `${idsOf(jobs)} writes to a shared storage that is disabled on this node when it leaves the cluster. Change "storage" in jobs.cfg.`,
          );
    },
    'edit-nodes': ({ removed, renamed }, facts) =>
      jobsOn(facts, [...removed, ...renamed.map(({ from }) => from)], neverRuns),
  },
};

const serving = async ({ nodes }: Facts) => (await nodes()).filter(({ metrics }) => metrics !== undefined);

const METRICS: Dependent = {
  id: 'metrics',
  title: 'Metrics',
  to: {
    // Each scrape reads the names and the engine anew.
    ...unconcernedBy('bridge', 'conf', 'dissolve', 'edit-nodes', 'engine', 'key', 'restart', 'upgrade', 'qdevice'),
    ...unconcernedBy('leave-alone'),
    join: async ({ names }, facts) =>
      (await serving(facts)).length === 0
        ? []
        : warns(`Other nodes serve metrics. "pvecm metrics enable" enables them for ${listed(names)} too.`),
    remove: async ({ nodes }, facts) =>
      (await serving(facts))
        .filter(({ name }) => nodes.some((one) => one.name === name))
        .flatMap(({ name }) => warns(`Remove ${name} from the Prometheus targets.`)),
    'rename-node': async ({ to }, facts) =>
      (await serving(facts)).length === 0 ? [] : follows(`The metric labels use ${to} from the next scrape on.`),
    'rename-cluster': async ({ to }, facts) =>
      (await serving(facts)).length === 0 ? [] : follows(`The metric labels use ${to} from the next scrape on.`),
    addresses: async ({ changes }, facts) =>
      (await serving(facts))
        .filter(({ metrics = '' }) => givenUp(changes).includes(metrics))
        .flatMap(({ metrics, name }) =>
          warns(
            `${name} continues to serve metrics at ${metrics}. Before you remove that address, run "pvecm metrics enable --address" on that node.`,
          ),
        ),
  },
};

const SSH_TRUST: Dependent = {
  id: 'ssh',
  title: 'SSH between the nodes',
  to: {
    ...unconcernedBy('bridge', 'conf', 'engine', 'key', 'rename-cluster', 'restart', 'upgrade', 'qdevice'),
    join: ({ names }) => follows(`The keys of ${listed(names)} are added to /etc/pve/priv.`),
    remove: ({ nodes }) =>
      follows(`The keys of ${listed(nodes.map(({ name }) => name))} are removed from /etc/pve/priv.`),
    dissolve: () => warns('The hosts can no longer log in to each other with the keys of the cluster.'),
    'leave-alone': () =>
      warns(
        'The nodes of the cluster can no longer log in to this host. It can log in to them until it is removed there.',
      ),
    'rename-node': ({ to }) => follows(`The known SSH host keys are updated with the new node name ${to}.`),
    addresses: () =>
      follows(
        'The known SSH host keys are updated with the new addresses, and the addresses are looked up again for every connection.',
      ),
    'edit-nodes': ({ added, removed }) => [
      ...(added.length === 0 ? [] : warns(`Run "pvecm updatecerts" on ${listed(added)} when it is online.`)),
      ...(removed.length === 0
        ? []
        : warns(`The keys of ${listed(removed)} stay in /etc/pve/priv. "pvecm delnode" removes them.`)),
    ],
  },
};

const SERVICES: Dependent = {
  id: 'services',
  title: "Ringmaster's services",
  to: {
    // They read the members, their addresses and the key at each use. The plan itself says what restarts.
    ...unconcernedBy('addresses', 'bridge', 'conf', 'dissolve', 'engine', 'join', 'key', 'remove', 'rename-cluster'),
    ...unconcernedBy('restart', 'qdevice'),
    'rename-node': ({ from }) =>
      follows(
        `pmxcfs restarts on ${from}, so /etc/pve is unavailable there for about a second. The other services keep running.`,
      ),
    'edit-nodes': ({ renamed }) =>
      renamed.flatMap(({ from, to }) =>
        warns(`Editing corosync.conf does not change the host name of ${from}, which must also be changed to ${to}.`),
      ),
    'leave-alone': () => follows('pmxcfs restarts in local mode. Running guests keep running.'),
    upgrade: () => follows('The services restart on each upgraded node. Under systemd, Corosync keeps running.'),
  },
};

const DEPENDENTS: readonly Dependent[] = [
  GUESTS,
  HA,
  FENCE_DEVICES,
  SBD,
  QDEVICE,
  NODE_FIREWALL,
  GUEST_FIREWALL,
  STORAGES,
  BACKUP_JOBS,
  METRICS,
  SSH_TRUST,
  SERVICES,
];

const answerOf = <Kind extends ChangeKind>({ to }: Dependent, change: ShapeChange<Kind>, facts: Facts) =>
  (to[change.kind] as Answering<Kind>)(change, facts);

/**
 * At least one answer of each dependent, in the order of the list. `changes`: all that one plan changes. `awaited` may replace the
 * answer of a dependent that fails.
 */
export async function answersTo(
  changes: readonly ShapeChange[],
  facts: Facts,
  awaited = (said: Promise<Said[]>) => said,
): Promise<DependentAnswer[]> {
  const answers = await Promise.all(
    DEPENDENTS.map(async (dependent): Promise<DependentAnswer[]> => {
      const { id, title } = dependent;
      const asked = changes.map(async (change) => answerOf(dependent, change, facts));
      const said = (await Promise.all(asked.map(awaited))).flat();
      if (said.length === 0) return [{ id, title, verdict: 'unconcerned', detail: '' }];
      return [...Map.groupBy(said, ({ verdict }) => verdict)].map(([verdict, all]) => ({
        id,
        title,
        verdict,
        detail: [...new Set(all.map(({ sentence }) => sentence))].join(' '),
      }));
    }),
  );
  return answers.flat();
}
