/** The sections that the editor inserts, with values that fit the file. They use the snippet syntax of VS Code, and a tab for each level. */
import { linksOf, model } from './model.ts';
import { suggestAlgorithm } from './qdevice-edits.ts';
import { suggestAddresses, suggestNodeId, suggestNodeName } from './suggestions.ts';
import { parse, sectionsAt } from './syntax.ts';

const placeholder = (position: number, value: string): string => `\${${position}:${value.replace(/[$}\\]/g, '\\$&')}}`;

const block = (name: string, lines: readonly string[]): string[] => [
  `${name} {`,
  ...lines.map((line) => `\t${line}`),
  '}',
];

/** The keys are in the order of the last node, and quorum_votes is there only if that node has it. */
function listNodeLines(text: string): string[] {
  const document = parse(text);
  const { nodelist } = model(document);
  const name = suggestNodeName(nodelist.flatMap((node) => node.name ?? []));
  const values = new Map([
    ['name', name],
    ['nodeid', String(suggestNodeId(nodelist.map(({ nodeId }) => nodeId)))],
    ...suggestAddresses(nodelist, name).map(({ address, link }) => [`ring${link}_addr`, address] as const),
  ]);
  const usual =
    sectionsAt(document, 'nodelist.node')
      .at(-1)
      ?.entries.map((entry) => entry.name) ?? [];
  const keys = [...new Set([...usual.filter((key) => values.has(key) || key === 'quorum_votes'), ...values.keys()])];
  return keys.map((key, index) => `${key}: ${values.has(key) ? placeholder(index + 1, values.get(key) ?? '') : 1}`);
}

function listDeviceLines(text: string): string[] {
  const { nodelist } = model(parse(text));
  const algorithm = suggestAlgorithm(text, { dialect: 'corosync3' });
  const votes = algorithm === 'ffsplit' ? 1 : Math.max(1, nodelist.length - 1);
  const net = [`algorithm: ${algorithm}`, `host: ${placeholder(1, 'qnetd.example.com')}`, 'tls: on'];
  return ['model: net', `votes: ${votes}`, ...block('net', net)];
}

function listInterfaceLines(text: string): string[] {
  const taken = model(parse(text)).totem.interfaces.map(({ linkNumber }) => linkNumber);
  const link = linksOf(text).find((number) => !taken.includes(number)) ?? taken.length;
  return [`linknumber: ${placeholder(1, String(link))}`];
}

const BODIES: Readonly<Record<string, (text: string) => string[]>> = {
  'nodelist.node': listNodeLines,
  'quorum.device': listDeviceLines,
  'totem.interface': listInterfaceLines,
};

/** `text`: the file without the word that is being completed. */
export const buildSnippet = (text: string, path: string): string =>
  block(path.split('.').at(-1) ?? path, BODIES[path]?.(text) ?? ['$0']).join('\n');
