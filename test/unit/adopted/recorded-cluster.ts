/** The cluster "payroll", from the answers that a real Corosync gave (test/fixtures/adopt). */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { newConf, setValue } from '../../../agent/core/conf/index.ts';
import { NO_FILE, type Answer } from '../../../agent/core/tool-output/sections.ts';
import { readObservation, readSecrets } from '../../../agent/core/read-host/observation/read-observation.ts';
import { hostReportOf, type HostReport } from '../../../electron/host/fleet/host-report.ts';
import { toReading, type HostReading } from '../../../electron/host/read-host/host-reading.ts';

export const recorded = (name: string): string =>
  readFileSync(join(import.meta.dirname, '../../fixtures/adopt', `${name}.txt`), 'utf8');
export const digest = (text: string): string => createHash('sha256').update(text).digest('hex');
export const said = (text: string, code = 0): Answer => ({ kind: 'said', code, text });

export const NAMES = ['db1', 'db2', 'db3'];
const listed = NAMES.map((name, index) => {
  return { name, nodeId: index + 1, votes: 1, addresses: [{ link: 0, address: `10.243.114.${index + 1}` }] };
});
const made = newConf({ clusterName: 'payroll', transport: 'knet', nodes: listed, secauth: 'on' });
export const conf = setValue(made, 'totem', 'token', '1000');

export const NO_SUCH_FILE = said('', NO_FILE);

/** A question that is not among `answers` has the answer of a host that lacks its subject. Null leaves it without an answer. */
export function observe(
  answers: Readonly<Record<string, Answer | string | null>>,
  previous?: HostReading,
  nowMs = 0,
): HostReading {
  const all = {
    now: '1700000000\n1000.5 3\n',
    running: '',
    packages: '',
    units: '',
    sbd: '',
    'tree-mount': said('', 1),
  };
  const files = { conf: NO_SUCH_FILE, cib: NO_SUCH_FILE, trial: NO_SUCH_FILE };
  const told = new Map(
    Object.entries({ ...all, ...files, ...answers }).flatMap(([name, answer]): [string, Answer][] =>
      answer === null ? [] : [[name, typeof answer === 'string' ? said(answer) : answer]],
    ),
  );
  return toReading(readObservation(told, nowMs, previous?.observation), readSecrets(told));
}

export const reportOf = (hostId: string, { observation }: HostReading, isLive = true): HostReport =>
  hostReportOf(hostId, observation, isLive);

/** The answers of db1 as recorded; `more` puts others in their place. */
export function facts(
  name: string,
  more: Readonly<Record<string, Answer | null>> = {},
  previous?: HostReading,
  nowMs = 0,
): HostReading {
  const id = NAMES.indexOf(name) + 1;
  // This node would have reported it like this.
  const own = (text: string): string =>
    text
      .replace(/Node ID: +1/, `Node ID: ${id}`)
      .replace(/this_node_id \(u32\) = 1/, `this_node_id (u32) = ${id}`)
      .replace(/local_node_pos \(u32\) = 0/, `local_node_pos (u32) = ${id - 1}`);
  const answers = new Map<string, Answer>([
    ['now', said('1700000000\n1000.5 3\n')],
    ['system', said(`${name}\n`)],
    ['os', said('Debian GNU/Linux 12 (bookworm)')],
    ['addresses', said(`2: eth0    inet 10.243.114.${id}/24 brd 10.243.114.255 scope global eth0\n`)],
    ['corosync-version', said("Corosync Cluster Engine, version '3.1.7'\n")],
    ['packages', said('corosync 3.1.7-1+deb12u2 install ok installed\n')],
    ['running', said('corosync\n')],
    ['conf', said(conf)],
    ['cmap', said(own(recorded('knet.cmap')))],
    ['stats', said(recorded('knet.stats'))],
    ['quorum', said(own(recorded('knet.quorum-s')))],
    ['links', said(recorded('knet.cfg-s'))],
  ]);
  return observe({ ...Object.fromEntries(answers), ...more }, previous, nowMs);
}

interface PacemakerScene {
  readonly dc?: string;
  /** The node that runs the resource "app". */
  readonly on?: string;
  /** Attributes of crm_mon's elements. */
  readonly options?: string;
  readonly resource?: string;
  /** The cluster options in the CIB. */
  readonly properties?: Readonly<Record<string, string>>;
}

/** The answers of a host with Pacemaker. Written by hand after test/fixtures/pacemaker. */
export function pacemaker(scene: PacemakerScene = {}): Record<string, Answer> {
  const { dc = 'db1', on = 'db1', options = '', properties = {}, resource = '' } = scene;
  const nodes = NAMES.map((name, index) => `<node name="${name}" id="${index + 1}" online="true" type="member"/>`);
  const state = on === '' ? 'role="Stopped" active="false">' : `role="Started" active="true"><node name="${on}"/>`;
  const pairs = Object.entries(properties).map(([name, value]) => `<nvpair name="${name}" value="${value}"/>`);
  return {
    running: said('corosync\npacemakerd\n'),
    packages: said('corosync 3.1.7-1 install ok installed\npacemaker 2.1.5-1 install ok installed\n'),
    cib: said(`<cib><configuration><crm_config><cluster_property_set>${pairs.join('')}</cluster_property_set></crm_config>
<resources><primitive id="power" class="stonith" type="fence_ipmilan"/></resources></configuration><status><node_state id="1"/></status></cib>`),
    monitor: said(`<pacemaker-result><summary><current_dc present="${dc !== ''}" name="${dc}" with_quorum="true"/>
<cluster_options ${options}/></summary><nodes>${nodes.join('')}</nodes><resources>
<resource id="app" resource_agent="ocf:pacemaker:Dummy" ${resource.includes('managed') ? '' : 'managed="true"'} ${resource} ${state}</resource></resources></pacemaker-result>`),
  };
}

/** The output of corosync-quorumtool on the first of these members. */
export function partition(members: readonly number[], expected = 3, local = members[0]): Answer {
  const needed = Math.floor(expected / 2) + 1;
  return said(
    recorded('knet.quorum-s')
      .replace(/(Node ID: +)1/, `$1${local}`)
      .replace(/(Ring ID: +)1/, `$1${members[0]}`)
      .replace(/(Quorate: +)Yes/, `$1${members.length >= needed ? 'Yes' : 'No'}`)
      .replace(/(Expected votes: +)3/, `$1${expected}`)
      .replace(/(Highest expected: +)3/, `$1${expected}`)
      .replace(/(Total votes: +)3/, `$1${members.length}`)
      .replace(/(Quorum: +)2/, `$1${needed}`)
      .replace(/^ +(\d) +1 .*\n/gm, (row, id: string) => (members.includes(Number(id)) ? row : '')),
  );
}

export const STOPPED: Record<string, Answer> = {
  running: said(''),
  cmap: said('', 1),
  quorum: said('', 1),
  stats: said('', 1),
};

interface ProxmoxScene {
  /** The guests that are running on this node. */
  readonly guests?: string;
  /** The state of vm:100, which HA keeps on db1. */
  readonly state?: string;
  /** More fields of the manager's status. */
  readonly manager?: object;
}

/** The answers of a node of Proxmox VE with HA. Written by hand after flush_master_status in src/PVE/HA/Manager.pm. */
export function proxmox({ guests = '', manager = {}, state = 'started' }: ProxmoxScene = {}): Record<string, Answer> {
  const services = { 'vm:100': { node: 'db1', state, running: 1 } };
  return {
    running: said('corosync\npmxcfs\nwatchdog-mux\n'),
    'tree-mount': said('/dev/fuse /etc/pve fuse'),
    'tree-conf': said(conf),
    'tree-members': said('{}'),
    'ha-node': said('watchdog armed\nlrm running'),
    'ha-files': said('ha/resources.cfg:vm: 100\n'),
    'ha-manager': said(JSON.stringify({ timestamp: 1_700_000_000, service_status: services, ...manager })),
    guests: said(guests),
  };
}
