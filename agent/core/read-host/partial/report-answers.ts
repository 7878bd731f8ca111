/** Rewrites the outputs and files of one host as the answers that `readObservation` reads. Pure. */
import type { ToolOutput } from '../../intake/tool-outputs.ts';
import { formatAddresses, formatDevices, listStacks, readDevices } from '../../tool-output/ip-address-text.ts';
import type { Answer } from '../../tool-output/sections.ts';
import { readUnitStatus } from '../../tool-output/unit-status.ts';
import { DAEMONS, PACKAGES } from '../observation/questions.ts';
import type { PlacedHost } from './memberships.ts';
import type { ReadHost } from './sent-nodes.ts';

/** The lines of dpkg -l, rpm -qa, pveversion and a crm report. */
const PACKAGE = new RegExp(
  `^(?:ii +)?(${PACKAGES.replaceAll(' ', '|')})(?::[a-z]\\w+)?(?::? +|-)(\\d\\S*?)(?:\\.(?:x86_64|aarch64|ppc64le|s390x|noarch))?(?:\\s|$)`,
  'gm',
);

/** The command follows the processor time, and in a tree the marks of its branch. As a plugin of Corosync 1, Pacemaker has only crmd. */
const PROCESS = new RegExp(
  `\\d:\\d\\d [ |\\\\_]*(?:/\\S*/)?(corosync|crmd|${DAEMONS.replaceAll(' ', '|')})(?:[: ]|$)`,
  'gm',
);

export const outputsOf = ({ outputs }: ReadHost, wanted: ToolOutput['kind']): ToolOutput[] =>
  outputs.filter(({ kind }) => kind === wanted);

export const lastTextOf = (host: ReadHost, kind: ToolOutput['kind']): string =>
  outputsOf(host, kind).at(-1)?.text ?? '';

/** With further arguments, or through a pipe, `ip address` lists only some devices. */
export const findDevices = (host: ReadHost) =>
  outputsOf(host, 'addresses')
    .filter(
      ({ command, isFragment }) => !isFragment && /^(?:(?:sudo )?ip(?: -[dsc]\w*)* a\w*(?: s\w*)?)?$/.test(command),
    )
    .map(({ text }) => readDevices(text))
    .findLast((devices) => devices !== null) ?? [];

/** /etc/hosts comes before DNS, so it answers for the names that it has, and for no others. */
function lookUpNames(host: ReadHost, names: readonly string[]): string[] {
  const { isFragment = false, text = '' } = outputsOf(host, 'hosts').at(-1) ?? {};
  const lines = text.split('\n').map((line) => line.replace(/#.*/, '').trim().toLowerCase().split(/\s+/));
  return [...new Set(isFragment ? [] : names)].flatMap((name) => {
    const addresses = lines.flatMap(([address = '', ...aliases]) =>
      aliases.includes(name.toLowerCase()) ? address : [],
    );
    return addresses.length === 0 ? [] : [name, ...addresses].join(' ');
  });
}

function formatUnits(host: ReadHost): string {
  const daemons = [...(host.pacemaker?.output.text ?? '').matchAll(/^\W*([a-z]+): (\w+)\/(\w+)$/gm)];
  return [
    ...daemons.map(([, name, state, boot]) => ({ name, state, boot })),
    ...outputsOf(host, 'unit').map(({ text }) => readUnitStatus(text)),
  ]
    .map(({ boot, name, state }) => `Id=${name}\nLoadState=loaded\nActiveState=${state}\nUnitFileState=${boot}\n`)
    .join('\n');
}

/** `names`: the host's own, and those that corosync.conf has as addresses. */
function listOwnTexts(host: ReadHost, names: readonly string[]): Record<string, string> {
  const { cmap, parts } = host;
  const { packages = lastTextOf(host, 'packages'), processes = '' } = parts;
  const versions = [...packages.matchAll(PACKAGE)].map(([, name, version]) => `${name} ${version}`);
  const proxmox = /^pve-manager(?:: |\/)([\d.-]+)/m.exec(packages)?.[1];
  const corosync = versions.find((line) => line.startsWith('corosync '))?.match(/\d+(?:\.\d+)+/)?.[0];
  const hasProcesses = / TIME COMMAND$/m.test(processes);
  const devices = findDevices(host);
  const stacks = outputsOf(host, 'interfaces').flatMap(({ command, text }) =>
    listStacks(/\/etc\/network\/\S+/.exec(command)?.[0] ?? '/etc/network/interfaces', text),
  );
  const existing = devices.flatMap(({ kind, name }) => (kind === 'bridge' || kind === 'bond' ? `- ${name}` : []));
  const logs = outputsOf(host, 'unit').flatMap(({ text }) => {
    const { log, name, state } = readUnitStatus(text);
    return state === 'active' ? [] : log.map((line) => `${name} ${line}`);
  });
  return {
    packages: versions.join('\n') || (proxmox === undefined ? '' : `pve-manager ${proxmox}`),
    'pve-version': proxmox === undefined ? '' : `pve-manager/${proxmox}`,
    'corosync-version':
      corosync === undefined
        ? ''
        : `Corosync Cluster Engine, version '${corosync}'\n${packages.match(/^Built-in features:.*/m)?.[0] ?? ''}`,
    addresses: formatAddresses(devices) || (parts.addresses?.match(/^\d+: .* scope global\b.*/gm)?.join('\n') ?? ''),
    cabling: devices.length === 0 ? '' : formatDevices(devices),
    'network-nics': devices.map(({ line }) => line).join('\n'),
    'network-stacks': [...stacks, ...existing].join('\n'),
    'host-names': lookUpNames(host, names).join('\n'),
    units: formatUnits(host),
    'unit-log': logs.join('\n'),
    'tree-transfers':
      lastTextOf(host, 'datacenter')
        .match(/^(?:migration|replication).*/gm)
        ?.join('\n') ?? '',
    running: hasProcesses
      ? `${[...processes.matchAll(PROCESS)].map(([, name]) => (name === 'crmd' ? 'pacemakerd' : name)).join('\n')}\n`
      : '',
    cmap: cmap.has('totem.version') ? (parts.cmap ?? '') : '',
  };
}

/** A part that is missing, or only an error message, gives no answer. Its facts then stay unknown. */
export function toAnswers(host: PlacedHost, names: readonly string[]): Map<string, Answer> {
  const texts: [string, string][] = [
    ...Object.entries(host.isProxy ? {} : listOwnTexts(host, names)),
    ...host.confs.flatMap(({ isFragment, isShared, text }): [string, string][] =>
      isFragment ? [] : [[isShared ? 'tree-conf' : 'conf', text]],
    ),
    ['cib', lastTextOf(host, 'cib')],
  ];
  return new Map(
    texts.flatMap(([name, text]) => (text === '' ? [] : [[name, { kind: 'said', code: 0, text }] as const])),
  );
}
