/** The fields of a fence device: their words, and which of them come first. Pure. */
import { isPowerSwitch } from '../../../agent/core/pacemaker/fencing/fence-agents.ts';
import { capitalize } from '../../../agent/core/typography.ts';
import type { FenceParameter } from '../../../electron/host/api.ts';

export const LAB_AGENT = 'fence_lab';

const parameter = (name: string, kind: FenceParameter['kind'], isRequired: boolean): FenceParameter => ({
  name,
  description: '',
  kind,
  isRequired,
  usual: '',
  choices: [],
});
const LOGIN = [
  parameter('ip', 'text', true),
  parameter('username', 'text', true),
  parameter('password', 'secret', true),
];
const PORT = parameter('ipport', 'number', false);

/** These agents are offered before they are installed. The names are those of fence-agents 4.12. */
export const USUAL_PARAMETERS: Readonly<Record<string, readonly FenceParameter[]>> = {
  fence_ipmilan: [...LOGIN, parameter('lanplus', 'switch', false), PORT, parameter('cipher', 'text', false)],
  fence_redfish: [...LOGIN, PORT, parameter('systems_uri', 'text', false), parameter('ssl_insecure', 'switch', false)],
  fence_apc_snmp: [
    parameter('ip', 'text', true),
    parameter('plug', 'text', true),
    parameter('community', 'secret', false),
    PORT,
  ],
};

/** The lab's agent comes first, then the usual ones, then the others that all nodes have. */
export const offeredAgents = (installed: readonly string[]): string[] => [
  ...new Set([
    ...installed.filter((agent) => agent === LAB_AGENT),
    ...Object.keys(USUAL_PARAMETERS),
    ...installed.filter(isPowerSwitch),
  ]),
];

export interface FenceField extends FenceParameter {
  readonly label: string;
  readonly hint: string;
  /** `node`: each node has its own value. `more`: it is shown on request. */
  readonly place: 'node' | 'all' | 'more';
}

const FIRST = ['ip', 'username', 'password', 'community', 'lanplus'];
export const isPlug = (name: string): boolean => name === 'plug' || name === 'port';

/** Labels for the parameters that most fence agents have. */
const PARAMETER_LABELS: Readonly<Record<string, string>> = {
  ip: 'Device address',
  ipport: 'Network port',
  username: 'User',
  password: 'Password',
  plug: 'Plug or VM name',
  port: 'Plug or VM name',
  community: 'SNMP community',
  lanplus: 'IPMI 2.0',
  cipher: 'Cipher suite',
  auth: 'Authentication',
  privlvl: 'Privilege level',
  systems_uri: 'System URI',
  ssl_insecure: 'Accept any certificate',
};

/** `isSeparate`: the address and the login differ from node to node. */
export function fieldsOf(parameters: readonly FenceParameter[], isSeparate: boolean): FenceField[] {
  const hasPlugs = parameters.some(({ name }) => isPlug(name));
  const placeOf = ({ isRequired, kind, name }: FenceParameter): FenceField['place'] => {
    if (isPlug(name) || (name === 'ip' && !hasPlugs)) return 'node';
    if (!FIRST.includes(name)) return isRequired ? 'all' : 'more';
    return isSeparate && kind !== 'switch' ? 'node' : 'all';
  };
  const rank = ({ name }: FenceParameter): number => (FIRST.includes(name) ? FIRST.indexOf(name) : FIRST.length);
  return parameters
    .toSorted((a, b) => rank(a) - rank(b))
    .map((one) => {
      const label = PARAMETER_LABELS[one.name];
      return {
        ...one,
        // Without a plug, Pacemaker gives the device the name of the node.
        isRequired: one.isRequired && one.usual === '' && one.kind !== 'switch' && !isPlug(one.name),
        label: label ?? capitalize(one.name.replaceAll('_', ' ')),
        hint: label === undefined ? withoutFlags(one.description) : '',
        place: placeOf(one),
      };
    });
}

/** An agent describes some parameters by the flags of its command. */
const FLAG = /(^|[\s("'`/])--?[A-Za-z]/;
const withoutFlags = (description: string): string =>
  description
    .replace(/ ?\([^)]*\)/g, (aside) => (FLAG.test(aside) ? '' : aside))
    .split(/(?<=\.) /)
    .filter((part) => !FLAG.test(part))
    .join(' ');
