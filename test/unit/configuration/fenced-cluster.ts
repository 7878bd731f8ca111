/**
 * A model of a Pacemaker cluster with sbd, which follows printed advice as an administrator would. It shares no formula with the product.
 * Its rules are those of sbd-inquisitor.c and sbd-cluster.c (sbd 1.5.2), and of lib/common/watchdog.c and options.c (Pacemaker 3.0.2).
 */
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { newConf, setValue } from '../../../agent/core/conf/index.ts';
import { listed, type Answers } from '../health/checked-cluster.ts';

type Pairs = Record<string, string>;

export interface FencedCluster {
  conf: string;
  /** Pacemaker 3.0.2 or later. */
  isModern: boolean;
  isVm: boolean;
  properties: Pairs;
  device: { agent: string; options: Pairs } | null;
  disks: { watchdogS: number; msgwaitS: number }[];
  /** `settings` is null without sbd. */
  nodes: { settings: Pairs | null; startTimeoutS: number }[];
}

export const withQDevice = (conf: string, syncS: number): string =>
  conf
    .replace(/ *two_node: 1\n/, '')
    .replace(
      'corosync_votequorum',
      `$&\n  device {\n    model: net\n    votes: 1\n    sync_timeout: ${syncS * 1000}\n    net {\n      host: q\n      algorithm: ffsplit\n    }\n  }`,
    );

const oneOf = <const Value>(...values: Value[]) => fc.constantFrom(...values);

const nodeSettings = fc.record({
  watchdog: oneOf('5', '15', '35', '35s', '70'),
  delay: oneOf('no', 'yes', 'yes', '20', '71', '90000ms', '2m'),
  startTimeoutS: oneOf(90, 90, 144, 600),
});

/** Mostly clusters that work, and some with the faults that the health check has advice for. */
export const fencedClusters: fc.Arbitrary<FencedCluster> = fc
  .record({
    count: oneOf(2, 2, 3),
    syncS: oneOf(0, 0, 30, 30, 60),
    totem: oneOf<Pairs>(
      {},
      { token: '5000', consensus: '6000' },
      { token: '250' },
      { token: '30000', consensus: '36000' },
    ),
    sbd: oneOf('diskless', 'diskless', 'diskless', 'disk', 'disk', 'none'),
    disks: fc.array(oneOf([5, 10], [15, 30], [15, 20], [60, 120]), { minLength: 1, maxLength: 2 }),
    usual: nodeSettings,
    odd: fc.oneof(fc.constant(null), fc.constant(null), nodeSettings),
    more: oneOf<Pairs>({}, {}, {}, { SBD_PACEMAKER: 'no' }, { SBD_OPTS: '-1 10' }),
    names: oneOf('old', 'old before the rename', 'new', 'new', 'both', 'both before the rename'),
    wait: oneOf('twice', 'twice', 'twice', '-1', '0', 'equal'),
    timeout: oneOf('', '20s', '150', 'PT2M', '900'),
    agent: oneOf('', '', 'fence_ipmilan', 'fence_azure_arm'),
    isEnabled: oneOf(true, true, true, true, false),
    isVm: fc.boolean(),
  })
  .map(({ agent, count, disks, isEnabled, isVm, more, names, odd, sbd, syncS, timeout, totem, usual, wait }) => {
    const plain = newConf({
      clusterName: 'payroll',
      transport: 'knet',
      nodes: listed().slice(0, count),
      secauth: 'on',
    });
    const timed = Object.entries(totem).reduce((text, [name, value]) => setValue(text, 'totem', name, value), plain);
    const nodes = Array.from({ length: count }, (_, index) => {
      const { delay, startTimeoutS, watchdog } = (index === 1 && odd) || usual;
      const device = sbd === 'disk' ? { SBD_DEVICE: disks.map((_disk, at) => `/dev/sd${at}`).join(';') } : {};
      const settings = { SBD_WATCHDOG_TIMEOUT: watchdog, SBD_DELAY_START: delay, ...device, ...more };
      return { settings: sbd === 'none' ? null : settings, startTimeoutS };
    });
    const longestS = Math.max(10, ...nodes.map(({ settings }) => toSeconds(settings?.SBD_WATCHDOG_TIMEOUT)));
    const waitS = { twice: sbd === 'disk' ? 0 : 2 * longestS, equal: longestS, '-1': -1, '0': 0 }[wait];
    const values = { enabled: String(isEnabled), timeout, 'watchdog-timeout': sbd === 'none' ? '' : String(waitS) };
    const prefixes = names.startsWith('old') ? ['stonith'] : names === 'new' ? ['fencing'] : ['stonith', 'fencing'];
    const pairs = Object.entries(values).filter(([, value]) => value !== '');
    return {
      conf: syncS > 0 && count === 2 ? withQDevice(timed, syncS) : timed,
      isModern: !names.endsWith('rename'),
      isVm,
      properties: Object.fromEntries(
        prefixes.flatMap((prefix) => pairs.map(([name, value]) => [`${prefix}-${name}`, value])),
      ),
      device:
        sbd === 'disk'
          ? { agent: 'fence_sbd', options: { pcmk_delay_max: '30s' } }
          : agent === ''
            ? null
            : { agent, options: {} },
      disks: sbd === 'disk' ? disks.map(([watchdogS, msgwaitS]) => ({ watchdogS, msgwaitS })) : [],
      nodes,
    };
  });

const toXml = (pairs: Pairs): string =>
  Object.entries(pairs)
    .map(([name, value]) => `<nvpair id="${name}" name="${name}" value="${value}"/>`)
    .join('');

/** What node `id` answers to the questions of the app. */
export function answersOf(
  { conf, device, disks, isModern, isVm, nodes, properties }: FencedCluster,
  id: number,
): Answers {
  const { settings = null, startTimeoutS = 90 } = nodes[id - 1] ?? {};
  const file = Object.entries(settings ?? {})
    .map(([name, value]) => `${name}="${value}"\n`)
    .join('');
  const dumps = disks.map(
    ({ msgwaitS, watchdogS }, at) =>
      `disk /dev/sd${at}\nUUID               : ${at}\nTimeout (watchdog) : ${watchdogS}\nTimeout (msgwait)  : ${msgwaitS}\n`,
  );
  const primitive =
    device &&
    `<primitive id="fence" class="stonith" type="${device.agent}"><instance_attributes id="a">${toXml(device.options)}</instance_attributes></primitive>`;
  return {
    conf,
    running: `corosync\npacemakerd\n${settings === null ? '' : 'sbd\n'}`,
    'host-settings': `platform ${isVm ? 'vm' : 'metal'}\ntime-service chrony\n`,
    monitor:
      '<pacemaker-result><summary><current_dc present="true" name="db1" with_quorum="true"/></summary></pacemaker-result>',
    cib: `<cib crm_feature_set="${isModern ? '3.20.5' : '3.16.2'}"><configuration><crm_config><cluster_property_set id="cib-bootstrap-options">${toXml(properties)}</cluster_property_set></crm_config><nodes/><resources>${primitive ?? ''}</resources><constraints/></configuration><status/></cib>`,
    ...(settings !== null && {
      sbd: `sbd-runs\nsbd-enabled\nsbd-file\n${file}`,
      'sbd-details': `${file}start-timeout ${Math.floor(startTimeoutS / 60)}min ${startTimeoutS % 60}s\n${dumps.join('')}`,
    }),
  };
}

function toSeconds(text = '0'): number {
  if (text === 'PT2M') return 120;
  return (Number.parseInt(text, 10) || 0) * (text.endsWith('ms') ? 0.001 : text.endsWith('m') ? 60 : 1);
}

const effectiveName = ({ isModern, properties }: FencedCluster, name: string): string =>
  isModern && `fencing-${name}` in properties ? `fencing-${name}` : `stonith-${name}`;

const NO_START = 'systemd gives up the start of sbd';
const RESET = 'sbd distrusts the QDevice, and resets the node';

/** The ways in which the cluster fails, now and after an upgrade of Pacemaker. */
export const listHarms = (cluster: FencedCluster): string[] => [
  ...listHarmsNow(cluster),
  ...listHarmsNow({ ...cluster, isModern: true }).map((harm) => `${harm} (with Pacemaker 3.0.2)`),
];

function listHarmsNow(cluster: FencedCluster): string[] {
  const { conf, disks, nodes, properties } = cluster;
  const waitS = toSeconds(properties[effectiveName(cluster, 'watchdog-timeout')]);
  const timeoutS = toSeconds(properties[effectiveName(cluster, 'timeout')] ?? '60');
  const syncS = Number(/sync_timeout: (\d+)/.exec(conf)?.[1] ?? 0) / 1000;
  const watchdogOf = (settings: Pairs): number =>
    disks[0]?.watchdogS ??
    toSeconds(/-1 (\d+)/.exec(settings['SBD_OPTS'] ?? '')?.[1] ?? settings['SBD_WATCHDOG_TIMEOUT']);
  const timeouts = new Set(nodes.flatMap(({ settings }) => (settings === null ? [] : watchdogOf(settings))));
  return nodes.flatMap(({ settings, startTimeoutS }, index) => {
    if (settings === null) return [];
    const watchdogS = watchdogOf(settings);
    const delay = settings['SBD_DELAY_START'];
    const isDiskless = disks.length === 0;
    const harms = {
      [NO_START]: (delay === 'yes' ? (disks[0]?.msgwaitS ?? 2 * watchdogS) : toSeconds(delay)) >= startTimeoutS,
      [RESET]: isDiskless && settings['SBD_PACEMAKER'] !== 'no' && syncS > watchdogS,
      'Pacemaker exits': isDiskless && waitS > 0 && waitS < toSeconds(settings['SBD_WATCHDOG_TIMEOUT']),
      'the node counts as fenced too early': waitS > 0 ? waitS < 2 * watchdogS : waitS < 0 && timeouts.size > 1,
      'msgwait is too short': disks.some((disk) => disk.msgwaitS < 2 * disk.watchdogS),
      'fencing times out': timeoutS <= (isDiskless ? waitS : Math.max(...disks.map(({ msgwaitS }) => msgwaitS))),
    };
    return Object.entries(harms).flatMap(([harm, happens]) => (happens ? `db${index + 1}: ${harm}` : []));
  });
}

const STEP = new RegExp(
  [
    /crm_attribute --name (?<name>[\w-]+) --(?:update (?<value>\w+)|delete)/,
    /sbd (?:-d \S+ )+-1 (?<watchdog>\d+) -4 (?<msgwait>\d+) create/,
    /(?<raised>[\w-]+)(?: of sbd\.service)? from \d+ s to (?<to>\d+) s/,
    /(?<![\w-])(?<key>[\w-]+)=(?<assigned>\w+)(?<option> and remove -1 from SBD_OPTS|\|' -e \S+SBD_OPTS=\|)?/,
    /(?<restart>restart Corosync|start the cluster again|systemctl (?:re)?start corosync)/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
);

/** Carries out each step of the text, node by node. Fails when a step does harm, has no effect, or restarts a node that cannot run. */
export function follow(start: FencedCluster, advice: string): FencedCluster {
  const cluster = structuredClone(start);
  let known = listHarms(cluster);
  const check = (step: string): void => {
    const harms = listHarms(cluster);
    assert.deepEqual(
      harms.filter((harm) => !known.includes(harm)),
      [],
      `after "${step}" in: ${advice}`,
    );
    known = harms;
  };
  const onEachNode = (step: string, change: (node: FencedCluster['nodes'][number], settings: Pairs) => void): void => {
    for (const node of cluster.nodes) {
      change(node, node.settings ?? {});
      check(step);
    }
  };
  const setProperty = (name: string, value: string): void => {
    const [, prefix, rest = ''] = /^(stonith|fencing)-(.*)/.exec(name) ?? [];
    const usesNewNames = Object.keys(start.properties).every((own) => !own.startsWith('stonith-'));
    const isNew = !(name in cluster.properties);
    cluster.properties[name] = value;
    if (prefix === undefined) return;
    // A new name that is set already takes effect with the upgrade.
    const isRead =
      effectiveName({ ...cluster, isModern: cluster.isModern || (!isNew && prefix === 'fencing') }, rest) === name;
    assert.ok(isRead && !(usesNewNames && prefix === 'stonith'), `the CIB does not use ${name}: ${advice}`);
  };
  for (const { 0: step, groups = {} } of advice.matchAll(STEP)) {
    const { assigned, key, msgwait, name, option, raised, restart, to, value, watchdog } = groups;
    const target = name ?? raised ?? key ?? '';
    const wanted = value ?? to ?? assigned;
    if (restart !== undefined) {
      const fatal = known.filter((harm) => harm.endsWith(NO_START) || harm.endsWith(RESET));
      assert.deepEqual(fatal, [], `at the restart in: ${advice}`);
    } else if (watchdog !== undefined) {
      cluster.disks = cluster.disks.map(() => ({ watchdogS: Number(watchdog), msgwaitS: Number(msgwait) }));
    } else if (wanted === undefined) {
      cluster.properties = Object.fromEntries(Object.entries(cluster.properties).filter(([own]) => own !== target));
    } else if (target === 'TimeoutStartSec') {
      onEachNode(step, (node) => (node.startTimeoutS = Number(wanted)));
    } else if (target.startsWith('SBD_')) {
      onEachNode(step, (_node, settings) => Object.assign(settings, { [target]: wanted }, option && { SBD_OPTS: '' }));
    } else if (target.includes('_')) {
      Object.assign(cluster.device?.options ?? {}, { [target]: wanted });
    } else setProperty(target, wanted);
    check(step);
  }
  return cluster;
}
