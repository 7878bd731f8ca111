/** Pacemaker's resources in a cut. Each prerequisite of a failover has a resource that meets it, and a flaw. Pure. */
import { serviceId, serviceXml } from '../../agent/core/pacemaker/written.ts';
import { writeFile } from '../broken-states/fault.ts';
import { RUN_LOG } from '../hosts/lab/host-lab.ts';
import { PRIVATE_NETWORKS } from '../hosts/lab/rack.ts';
import { listRoles, type Roles, type Workload } from './target.ts';

const UNITS = '/etc/systemd/system';
const OWN_AGENTS = '/usr/lib/ocf/resource.d/site';
/** Only the victim gets an address in it. */
const RARE_NETWORK = '10.10.30';
const MEMORY = { victim: 8192, other: 2048, third: 2048 } as const;

type Role = keyof Roles;

export interface Resources {
  readonly workloads: readonly Workload[];
  readonly xml: string;
  readonly constraints: string;
  /** Shell scripts that prepare the nodes. */
  readonly scripts?: Partial<Record<Role, string>>;
}

/** Removes what any of the resources leaves on a node. */
export const REMOVE_RESOURCES = `systemctl stop 'shop-*'
rm -rf ${UNITS}/shop-* ${UNITS}/*.wants/shop-* ${OWN_AGENTS} /run/Dummy-* /run/Stateful-* /run/resource-agents/*
ip address flush to ${RARE_NETWORK}.0/24
ip address flush to ${PRIVATE_NETWORKS.net10}.100`;

const pair = (owner: string, set: string, name: string, value: string | number): string =>
  `<${set} id="${owner}-${set}"><nvpair id="${owner}-${name}" name="${name}" value="${value}"/></${set}>`;

const locate = (id: string, { name }: Roles[Role], score: string): string =>
  `<rsc_location id="${id}-on-${name}" rsc="${id}" node="${name}" score="${score}"/>`;

function primitive(id: string, agent = 'pacemaker:Dummy', inside = ''): string {
  const [provider, type] = agent.split(':');
  const monitor = `<operations><op id="${id}-monitor" name="monitor" interval="30s" timeout="60s"/></operations>`;
  return `<primitive id="${id}" class="ocf" provider="${provider}" type="${type}">${inside}${monitor}</primitive>`;
}

const single = (id: string, node: Roles[Role], xml = primitive(id)): Resources => ({
  workloads: [{ name: id, logId: id }],
  xml,
  constraints: locate(id, node, '50'),
});

const constrain = (resources: Resources, more: string): Resources => ({
  ...resources,
  constraints: resources.constraints + more,
});

export function writeUnit(unit: string): string {
  const log = (action: string): string => `/bin/sh -c 'echo "$$(date +%%s%%3N) ${action} ${unit} %H" >> ${RUN_LOG}'`;
  const text = `[Service]
ExecStart=/bin/sleep infinity
ExecStartPost=${log('start')}
ExecStop=${log('stop')}
[Install]
WantedBy=multi-user.target
`;
  return writeFile(`${UNITS}/${unit}.service`, text);
}

/** `prepare` gets the script that installs the unit. */
function service(unit: string, { victim }: Roles, prepare: (install: string) => Resources['scripts']): Resources {
  const id = serviceId(unit);
  return {
    ...single(id, victim, serviceXml(unit)),
    workloads: [{ name: id, logId: unit }],
    scripts: prepare(writeUnit(unit)) ?? {},
  };
}

const onAll = (script: string): Record<Role, string> => ({ victim: script, other: script, third: script });

const address = (id: string, network: string, { victim }: Roles): Resources =>
  single(id, victim, primitive(id, 'heartbeat:IPaddr2', pair(id, 'instance_attributes', 'ip', `${network}.100`)));

const sized = (id: string, memory: number, { victim }: Roles): Resources =>
  single(id, victim, primitive(id, undefined, pair(id, 'utilization', 'memory', memory)));

const INSTALL_AGENT = `mkdir -p ${OWN_AGENTS}; cp /usr/lib/ocf/resource.d/pacemaker/Dummy ${OWN_AGENTS}/Own`;

export const listSoundResources = (roles: Roles): Resources[] => [
  {
    workloads: ['volume', 'webapp'].map((id) => ({ name: id, logId: id })),
    xml: `<group id="stack">${primitive('volume')}${primitive('webapp')}</group>`,
    constraints: locate('stack', roles.victim, '50'),
  },
  {
    workloads: [{ name: 'db', logId: 'db' }],
    xml: `<clone id="db-clone">${pair('db', 'meta_attributes', 'promotable', 'true')}${primitive('db', 'pacemaker:Stateful')}</clone>`,
    constraints: locate('db-clone', roles.victim, '50'),
  },
  service('shop-sound', roles, onAll),
  address('vip', PRIVATE_NETWORKS.net10, roles),
  sized('small', 512, roles),
  single('neighbor', roles.other),
  single('bystander', roles.third),
];

export const FLAWS: Readonly<Record<string, (roles: Roles) => Resources[]>> = {
  'unit-missing': (roles) => [
    service('shop-missing', roles, (install) => ({ victim: install })),
    constrain(
      single('follower', roles.victim),
      `<rsc_colocation id="follows" rsc="follower" with-rsc="${serviceId('shop-missing')}" score="INFINITY"/>`,
    ),
  ],
  'unit-missing-on-one': (roles) => [
    constrain(
      service('shop-partial', roles, (install) => ({ victim: install, third: install })),
      locate(serviceId('shop-partial'), roles.other, '20'),
    ),
  ],
  'unit-masked': (roles) => [
    service('shop-masked', roles, (install) => ({
      ...onAll(`ln -s /dev/null ${UNITS}/shop-masked.service`),
      victim: install,
    })),
  ],
  'unit-file-missing': (roles) => [
    service('shop-unset', roles, (install) => {
      const needy = `${install}\nsed -i '/^ExecStart=/i EnvironmentFile=${UNITS}/shop-unset.env' ${UNITS}/shop-unset.service`;
      return { ...onAll(needy), victim: `${needy}\ntouch ${UNITS}/shop-unset.env` };
    }),
  ],
  'unit-needs-missing': (roles) =>
    Object.entries({
      'shop-user': '[Service]\nUser=no-such-user',
      'shop-folder': '[Service]\nWorkingDirectory=/srv/no-such-folder',
      'shop-after': '[Unit]\nRequires=no-such.service',
    }).map(([unit, lines]) =>
      service(unit, roles, (install) => ({
        ...onAll(`${install}\necho '${lines}' >> ${UNITS}/${unit}.service`),
        victim: install,
      })),
    ),
  'unit-enabled': (roles) => [
    service('shop-enabled', roles, (install) =>
      onAll(`${install}\nsystemctl --quiet --no-reload enable shop-enabled.service`),
    ),
  ],
  'agent-missing': ({ victim }) => [
    { ...single('custom', victim, primitive('custom', 'site:Own')), scripts: { victim: INSTALL_AGENT } },
  ],
  'network-missing': (roles) => [
    {
      ...address('rare-vip', RARE_NETWORK, roles),
      scripts: { victim: `ip address add ${RARE_NETWORK}.1/24 dev net20` },
    },
  ],
  'memory-short': (roles) => [sized('large', 4096, roles)],
  banned: ({ other, third, victim }) => [
    constrain(
      single('pinned', victim),
      [...new Set([other, third])].map((node) => locate('pinned', node, '-INFINITY')).join(''),
    ),
    constrain(single('dependent', third), '<rsc_order id="depends" first="pinned" then="dependent"/>'),
  ],
};

/** The capacities of the nodes. A node's ID is the number of its host. */
export const formatNodes = (roles: Roles): string =>
  listRoles(roles)
    .map((role) => {
      const { name, number } = roles[role];
      return `<node id="${number}" uname="${name}">${pair(name, 'utilization', 'memory', MEMORY[role])}</node>`;
    })
    .join('');
