/** Runs the cluster's own tools on a node, and parses what they print. It shares no code with the app. Pure. */
import { AUTHKEY, CONF, type ClusterType } from './cluster.ts';

/** A file takes the output, because a program that hangs in /etc/pve would keep a pipe open. A paused daemon is not asked. */
const PRELUDE = `out=$(mktemp)
paused=" $(ps -eo state=,comm= | sed -n 's/^T //p' | xargs) "
ask() {
  name=$1 daemon=$2; shift 2
  case $paused in *" $daemon "*) echo "@@ $name paused"; return ;; esac
  timeout -s KILL 6 "$@" > $out 2>&1 < /dev/null
  echo "@@ $name $?"; echo "$(< $out)"
}
exec 2> /dev/null
trap 'rm $out' EXIT
ask quorum corosync corosync-quorumtool -s
ask cmap corosync corosync-cmapctl runtime.members nodelist.node totem.cluster_name quorum.provider
ask links corosync corosync-cfgtool -s
ask file - cat ${CONF}
ask check - corosync -t
ask key - cksum ${AUTHKEY}`;

export const READ_TOOLS: Readonly<Record<ClusterType, string>> = {
  pcs: `${PRELUDE}
ask crm_mon pacemaker-based crm_mon -1 --inactive --output-as=xml
ask resources - grep -H '' /dev/null /run/Stateful-*.state
ask dummies - find /run -maxdepth 1 -name 'Dummy-*.state'`,
  // One read each, because a second one could return the tail of a newer file.
  proxmox: `${PRELUDE}
ask members pmxcfs dd status=none bs=128K count=1 if=/etc/pve/.members
ask manager pmxcfs dd status=none bs=128K count=1 if=/etc/pve/ha/manager_status
ask lrm pmxcfs dd status=none bs=128K count=1 if=/etc/pve/local/lrm_status
ask units - systemctl is-active pve-ha-crm pve-ha-lrm
ask guests - pgrep -af '^(/bin/sh )?(/usr)?/bin/kvm -(id|name) '
ask paused - echo "$paused"
ask clock - date +%s`,
};

interface Corosync {
  readonly nodeId: number;
  readonly clusterName: string;
  readonly ringId: string;
  /** Sorted node IDs. */
  readonly members: readonly number[];
  /** The nodelist that it runs with. */
  readonly listed: readonly { readonly nodeId: number; readonly name: string }[];
  /** Null without a quorum provider. */
  readonly votes: { readonly isQuorate: boolean; readonly total: number; readonly expected: number } | null;
  readonly links: readonly { readonly link: number; readonly address: string; readonly down: readonly number[] }[];
}

interface Pacemaker {
  readonly dc: string | null;
  readonly isQuorate: boolean;
  readonly online: readonly string[];
  readonly isInMaintenance: boolean;
  /** One for each instance. */
  readonly resources: readonly {
    readonly id: string;
    readonly role: string;
    readonly nodes: readonly string[];
    readonly isFailed: boolean;
  }[];
}

interface Proxmox {
  /** Null on a standalone node. */
  readonly isQuorate: boolean | null;
  readonly offline: readonly string[];
  readonly master: string | null;
  /** `ha-manager status` calls a master dead after 30 s. */
  readonly isMasterAlive: boolean;
  readonly isDisarmed: boolean;
  readonly services: readonly { readonly id: string; readonly node: string; readonly state: string }[];
  /** The nodes that the master does not have as online. */
  readonly missed: readonly string[];
  readonly isLrmActive: boolean;
}

/** What the tools say on one node. A part is null when its daemon does not answer. */
export interface NodeReading {
  readonly name: string;
  readonly isOn: boolean;
  /** The tools that ran out of time, which proves nothing on a busy machine. */
  readonly timedOut: readonly string[];
  readonly file: string | null;
  readonly isFileValid: boolean;
  readonly key: string | null;
  readonly corosync: Corosync | null;
  readonly pacemaker: Pacemaker | null;
  readonly proxmox: Proxmox | null;
  readonly stoppedHaUnits: readonly string[];
  readonly isLrmPaused: boolean;
  /** The guests that have a process here, and the resources that have a state file. */
  readonly running: readonly string[];
  readonly promoted: readonly string[];
}

const find = (text: string, pattern: RegExp): string | null => pattern.exec(text)?.[1] ?? null;
const findAll = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map((match) => match[1] ?? '');

function parseCorosync(cmap: string, quorum: string, links: string): Corosync | null {
  const nodeId = find(links, /^Local node ID (\d+)/m);
  if (nodeId === null || !cmap.includes('runtime.members')) return null;
  const readKey = (key: string): string => find(cmap, new RegExp(`^${key} \\(\\w+\\) = (.*)`, 'm')) ?? '';
  const expected = find(quorum, /^Expected votes: *(\d+)/m);
  return {
    nodeId: Number(nodeId),
    clusterName: readKey('totem.cluster_name'),
    ringId: find(quorum, /^Ring ID: *(\S+)/m) ?? '',
    members: findAll(cmap, /^runtime\.members\.(\d+)\.status \(str\) = joined/gm)
      .map(Number)
      .sort((a, b) => a - b),
    listed: findAll(cmap, /^(nodelist\.node\.\d+)\.nodeid /gm).map((key) => ({
      nodeId: Number(readKey(`${key}.nodeid`)),
      name: readKey(`${key}.name`),
    })),
    votes:
      expected === null
        ? null
        : {
            isQuorate: /^Quorate: *Yes/m.test(quorum),
            total: Number(find(quorum, /^Total votes: *(\d+)/m)),
            expected: Number(expected),
          },
    links: links
      .split(/^LINK ID /m)
      .slice(1)
      .map((text) => ({
        link: parseInt(text),
        address: find(text, /addr\s*= (\S+)/) ?? '',
        down: findAll(text, /nodeid:? +(\d+):\s*disconnected/g).map(Number),
      })),
  };
}

function parsePacemaker(xml: string): Pacemaker | null {
  if (!xml.includes('<summary>')) return null;
  const attribute = (element: string, name: string): string => find(element, new RegExp(` ${name}="([^"]*)"`)) ?? '';
  const nodes = findAll(xml, /(<node name="[^"]*" id="[^"]*" online=.*)/g);
  return {
    dc: find(xml, /<current_dc present="true".* name="([^"]*)"/),
    isQuorate: /<current_dc .* with_quorum="true"/.test(xml),
    online: nodes
      .filter((node) => / online="true".* pending="false" unclean="false"/.test(node))
      .map((node) => attribute(node, 'name')),
    isInMaintenance: /maintenance-mode="true"/.test(xml) || nodes.some((node) => / maintenance="true"/.test(node)),
    resources: findAll(xml, /(<resource id=[^>]*\/>|<resource id=[^]*?<\/resource>)/g).map((element) => ({
      id: attribute(element, 'id'),
      role: attribute(element, 'role'),
      nodes: findAll(element, /<node name="([^"]*)"/g),
      isFailed: attribute(element, 'failed') === 'true',
    })),
  };
}

interface Members {
  readonly cluster?: { readonly quorate: number };
  readonly nodelist?: Readonly<Record<string, { readonly online: number }>>;
}

interface ManagerStatus {
  readonly master_node?: string;
  readonly timestamp?: number;
  readonly disarm?: unknown;
  readonly node_status?: Readonly<Record<string, string>>;
  readonly service_status?: Readonly<Record<string, { readonly node: string; readonly state: string }>>;
}

function parseProxmox(members: string, manager: string, lrm: string, nowS: number): Proxmox | null {
  if (members === '') return null;
  const { cluster, nodelist = {} } = JSON.parse(members) as Members;
  const status = JSON.parse(manager.trim() || '{}') as ManagerStatus;
  const local = JSON.parse(lrm.trim() || '{}') as { readonly state?: string; readonly timestamp?: number };
  const isRecent = ({ timestamp = 0 }): boolean => nowS - timestamp <= 30;
  return {
    isQuorate: cluster === undefined ? null : cluster.quorate === 1,
    offline: Object.keys(nodelist).filter((name) => nodelist[name]?.online !== 1),
    master: status.master_node ?? null,
    isMasterAlive: isRecent(status),
    isDisarmed: status.disarm !== undefined,
    services: Object.entries(status.service_status ?? {})
      .map(([id, { node, state }]) => ({ id, node, state }))
      .sort((a, b) => a.id.localeCompare(b.id)),
    missed: Object.entries(status.node_status ?? {})
      .flatMap(([name, state]) => (state === 'online' ? [] : [name]))
      .sort(),
    isLrmActive: local.state === 'active' && isRecent(local),
  };
}

/** `output` is that of `READ_TOOLS`, and empty for a node that is off. */
function parseReading(name: string, output: string): NodeReading {
  const answers = output
    .split(/^@@ /m)
    .slice(1)
    .map((part) => {
      const [, tool = '', code = '', text = ''] = /^(\S+) (\S+)\n([^]*)/.exec(part) ?? [];
      return { tool, code, text };
    });
  const answerOf = (wanted: string) => answers.find(({ tool }) => tool === wanted);
  const textOf = (tool: string): string => answerOf(tool)?.text ?? '';
  const resultOf = (tool: string): string | null => (answerOf(tool)?.code === '0' ? textOf(tool) : null);
  const unitStates = textOf('units').split('\n');
  return {
    name,
    isOn: answers.length > 0,
    timedOut: answers.filter(({ code }) => code === '137').map(({ tool }) => tool),
    file: resultOf('file'),
    isFileValid: resultOf('check') !== null,
    key: resultOf('key'),
    corosync: parseCorosync(textOf('cmap'), textOf('quorum'), textOf('links')),
    pacemaker: parsePacemaker(textOf('crm_mon')),
    proxmox: parseProxmox(
      resultOf('members') ?? '',
      resultOf('manager') ?? '',
      resultOf('lrm') ?? '',
      Number(textOf('clock')),
    ),
    stoppedHaUnits:
      answerOf('units') === undefined
        ? []
        : ['pve-ha-crm', 'pve-ha-lrm'].filter((_, at) => unitStates[at] !== 'active'),
    // The stand-in is a Python script.
    isLrmPaused: / (pve-ha-lrm|python3) /.test(textOf('paused')),
    running: [
      ...new Set(findAll(textOf('guests'), /(?: -id | -pidfile \S*\/)(\d+)/g).map((vmid) => `vm:${vmid}`)),
      ...findAll(textOf('dummies') + textOf('resources'), /^\/run\/\w+-([a-z]+)[^/\n]*\.state(?::\w*)?$/gm),
    ].sort(),
    promoted: findAll(textOf('resources'), /^\/run\/Stateful-([a-z]+).*:(?:Promoted|master)$/gim),
  };
}

export const parseReadings = (outputs: Readonly<Record<string, string>>): NodeReading[] =>
  Object.entries(outputs).map(([name, output]) => parseReading(name, output));
