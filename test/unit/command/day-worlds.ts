/** The clusters of watch-day.long.test.ts: what their nodes answer, and what may happen to them. */
import { setConfigVersion } from '../../../agent/core/conf/index.ts';
import { NO_FILE } from '../../../agent/core/tool-output/sections.ts';
import { prepareAnswers } from '../../../electron/demo/proxmox/answers.ts';
import { SimulatedCluster } from '../../../electron/demo/proxmox/cluster.ts';
import { conf, NAMES, partition, recorded, STOPPED } from '../adopted/recorded-cluster.ts';
import type { ScriptedAnswer } from '../adopted/scripted-shell.ts';
import { formatCib, formatMonitor, type Invented } from '../health/invented-pacemaker.ts';

export interface World {
  readonly nodes: readonly string[];
  /** Each makes a change, and returns the function that ends it. */
  readonly events: Readonly<Record<string, (node: string) => () => void>>;
  /** Lets the time pass. The result changes whenever a real node would show a sign of a change. */
  advance(): string;
  /** Null while the node is off. */
  answers(node: string): ((question: string) => ScriptedAnswer) | null;
}

const stay = (): void => undefined;

export function createProxmoxWorld(): World {
  const cluster = new SimulatedCluster(Date.now());
  const members = cluster.servers.filter(({ diskConf }) => diskConf !== null);
  const set = (node: string, fields: object): void => void Object.assign(cluster.server(node), fields);
  let version = 100;
  return {
    nodes: members.map(({ name }) => name),
    events: {
      'power cut': (node) => (cluster.powerOff(cluster.server(node)), () => cluster.boot(cluster.server(node))),
      'link drill': (node) => (set(node, { cutLinks: [1] }), () => set(node, { cutLinks: [] })),
      isolation: (node) => (set(node, { isIsolated: true }), () => set(node, { isIsolated: false })),
      apply() {
        version += 1;
        const text = setConfigVersion(members[0]?.diskConf ?? '', version);
        for (const { name } of members) set(name, { diskConf: text, runningConf: text, sharedConf: text });
        return stay;
      },
    },
    advance() {
      cluster.advance(Date.now());
      const states = cluster.guests.map((guest) => cluster.haStateOf(guest));
      return JSON.stringify([cluster.servers, cluster.guests, states], (key, value: unknown) =>
        key === 'lastQuorateMs' || key === 'files' ? undefined : value,
      );
    },
    answers: (node) => (cluster.server(node).bootMs === null ? null : prepareAnswers(cluster, cluster.server(node))),
  };
}

const said = (text: string, code = 0): ScriptedAnswer => ({ text, code });
const OK_WITHOUT_OUTPUT = ['units', 'sbd', 'ha-node', 'trial-timer', 'load'];

/** `hasAgent`: the nodes have the /etc/pve of our agent, where some questions about Proxmox VE succeed too. */
export function createPacemakerWorld(hasAgent: boolean): World {
  const state = { version: 1, home: 'db1', stopped: '', hasPcsdFault: false };
  /** A busy node answers late or in part, and nothing tells when that is over. */
  let overload: 'none' | 'cut short' | 'timed out' = 'none';
  const failOver = (node: string): void => void (state.home = NAMES.find((name) => name !== node) ?? '');
  const drillUnder = (load: typeof overload) => () => {
    failOver(state.home);
    overload = load;
    return () => void (overload = 'none');
  };
  const formatScheduler = (online: readonly string[]): string => {
    const target = online.find((name) => name !== state.home);
    const loss = `= loss ${state.home}\n * Fence (reboot) ${state.home} 'gone'\n * Move web ( ${state.home} -> ${target} )\n`;
    return `= next\n${overload === 'none' ? loss : ''}= times\n0m0.2s 0m0.1s\n`;
  };
  function answersOf(node: string): Record<string, ScriptedAnswer> {
    const id = NAMES.indexOf(node) + 1;
    const online = NAMES.filter((name) => name !== state.stopped);
    const resources: Invented[] = [
      { id: 'power', agent: 'stonith:fence_ipmilan', node: state.home },
      { id: 'web', agent: 'ocf:heartbeat:Dummy', node: state.home },
    ];
    const uptime = `${Date.now() / 1000 - 1e9} 0`;
    const quorum = partition(
      online.map((name) => NAMES.indexOf(name) + 1),
      3,
      id,
    );
    const texts = {
      now: `${Math.floor(Date.now() / 1000)}\n${uptime}`,
      uptime,
      system: node,
      key: `${'a'.repeat(64)}  -\n256`,
      addresses: `2: eth0    inet 10.243.114.${id}/24 scope global eth0`,
      'corosync-version': "Corosync Cluster Engine, version '3.1.7'",
      packages: 'corosync 3.1.7-1 install ok installed\npacemaker 2.1.5-1 install ok installed',
      running: 'corosync\npacemakerd',
      conf: `${conf}# edit ${state.version}\n`,
      cmap: recorded('knet.cmap').replace(/(this_node_id \(u32\) = )1/, `$1${id}`),
      stats: recorded('knet.stats'),
      quorum: quorum.kind === 'said' ? quorum.text : '',
      cib: formatCib(resources),
      monitor: formatMonitor(resources).replace(
        new RegExp(`(name="${state.stopped}" id="\\d" online=)"true"`),
        '$1"false"',
      ),
      scheduler: formatScheduler(online),
      'resource-support': 'script ocf:heartbeat:Dummy /Dummy installed\nunits',
      pcsd: NAMES.map((name) => `  ${name}: ${state.hasPcsdFault && name === 'db3' ? 'Offline' : 'Online'}`).join('\n'),
      ...(hasAgent && { 'ha-ties': '' }),
    };
    return {
      ...Object.fromEntries([
        ...OK_WITHOUT_OUTPUT.map((name) => [name, said('')]),
        ...Object.entries(texts).map(([name, text]) => [name, said(text)]),
      ]),
      'tree-mount': said('', 1),
      ...(overload === 'timed out' && { scheduler: said('', 124) }),
      ...(node === state.stopped && { ...STOPPED, monitor: said('', 102), scheduler: said('', NO_FILE) }),
    };
  }
  const stop = (node: string): void => {
    state.stopped = node;
    if (state.home === node) failOver(node);
  };
  return {
    nodes: NAMES,
    events: {
      drill: drillUnder('none'),
      'drill on busy nodes': drillUnder('cut short'),
      'drill on overloaded nodes': drillUnder('timed out'),
      'cluster stop': () => (stop('db2'), () => stop('')),
      'pcsd fault': () => ((state.hasPcsdFault = true), () => void (state.hasPcsdFault = false)),
      apply: () => ((state.version += 1), stay),
    },
    advance: () => JSON.stringify({ ...state, hasPcsdFault: undefined }),
    answers(node) {
      const all = answersOf(node);
      return (question) => all[question] ?? said('', NO_FILE);
    },
  };
}
