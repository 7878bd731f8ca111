/** Seeded files, and every edit that the diagram offers for them. */
import { linksOf, model, parse, recogniseDialect, setValue, type ConfFacts } from '../../../agent/core/conf/index.ts';
import { nextLink, withLink, withoutLink } from '../../../agent/core/conf/link-edits.ts';
import { suggestNode, withNode, withNodeName, withoutNode } from '../../../agent/core/conf/node-edits.ts';
import {
  suggestAlgorithm,
  withoutQDevice,
  withQDevice,
  withQDeviceAlgorithm,
} from '../../../agent/core/conf/qdevice-edits.ts';
import { withQDeviceHost, withQDeviceTieBreaker } from '../../../agent/core/conf/qdevice-edits.ts';
import { linkSetting, nodeSetting, withQuorumFlag, withTyped } from '../../../agent/core/conf/setting-edits.ts';
import { err, ok, type Result } from '../../../agent/core/result.ts';
import { seeded, type Chance } from '../../../electron/simulator/chance.ts';
import { generateForm, generateText } from './cluster-forms.ts';
import { addComments } from './commented-files.ts';

export interface DiagramEdit {
  readonly name: string;
  /** The keys that it may change. A node's key is `node ID.KEY`, and a link's is `link NUMBER.KEY`. */
  readonly intended: RegExp;
  /** It adjusts what depends on it, so it must not make a valid file invalid. */
  readonly keepsValid: boolean;
  readonly result: Result<string, string>;
}

const COROSYNC_2 = (nodes: string): string =>
  `totem {\n\tversion: 2\n\tcluster_name: old\n\ttransport: udpu\n\trrp_mode: passive\n}\nnodelist {\n${nodes}}\nquorum {\n\tprovider: corosync_votequorum\n}\n`;

export function generateFile(seed: number): { readonly text: string; readonly facts: ConfFacts } {
  const chance = seeded(seed + 1000);
  const generated = generateForm(seed);
  const form = { ...generated, nodes: generated.nodes.slice(0, 6) };
  const oldNodes = form.nodes.map(
    (_, index) =>
      `\tnode {\n\t\tring0_addr: 10.0.0.${index + 1}\n\t\tring1_addr: 10.0.1.${index + 1}\n\t\tnodeid: ${index + 1}\n\t}\n`,
  );
  let text = seed % 7 === 0 ? COROSYNC_2(oldNodes.join('')) : generateText(form);
  if (chance.happens(0.2)) text = setValue(text, 'quorum', 'expected_votes', String(form.nodes.length));
  if (chance.happens(0.5)) text = addComments(text, chance, { above: 0.4, trailing: 0 });
  if (chance.happens(0.2)) text = text.replaceAll('\n', '\r\n');
  const { dialect } = recogniseDialect(text);
  return {
    text,
    facts: { dialect, hasTree: false, proxmox: seed % 7 !== 0 && form.target === 'proxmox', running: text },
  };
}

const QUORUM =
  'quorum\\.(two_node|expected_votes|wait_for_all|auto_tie_breaker_node|device\\.(votes|net\\.tie_breaker))';

export function pickEdit(text: string, facts: ConfFacts, chance: Chance): DiagramEdit {
  const { nodelist, quorum } = model(parse(text));
  const pick = <Item>(items: readonly Item[]): Item => items[chance.below(items.length)] as Item;
  const index = chance.below(nodelist.length);
  const node = `node ${nodelist[index]?.nodeId}\\.`;
  const link = pick(linksOf(text));
  const spare = nextLink(text, facts.dialect);
  const added = suggestNode(text, facts);
  const flag = pick(['two_node', 'auto_tie_breaker', 'last_man_standing', 'wait_for_all'] as const);
  const ifDevice = (edit: () => Result<string, string>) => () => (quorum.device === null ? err('no QDevice') : edit());
  const addressesOn = (number: number) =>
    new Map(nodelist.map(({ nodeId }) => [nodeId ?? 0, `172.16.${number}.${nodeId}`]));
  const fitted = quorum.device === null ? QUORUM : `${QUORUM}|quorum\\.auto_tie_breaker`;
  const edits: readonly (readonly [string, string, boolean, () => Result<string, string>])[] = [
    ['add node', `node ${added.nodeId}\\..*|${fitted}`, true, () => withNode(text, added, facts)],
    ['remove node', `${node}.*|${fitted}`, true, () => withoutNode(text, index, facts)],
    ['rename node', `${node}name`, true, () => withNodeName(text, index, `host${chance.below(99)}`, facts)],
    [
      'add QDevice',
      'quorum\\.(?!provider).*',
      true,
      () => withQDevice(text, { host: 'qnetd', algorithm: suggestAlgorithm(text, facts) }, facts),
    ],
    ['remove QDevice', `quorum\\.device\\..*|${QUORUM}`, true, ifDevice(() => ok(withoutQDevice(text, facts)))],
    [
      'set algorithm',
      'quorum\\.(expected_votes|device\\.(votes|net\\.algorithm))',
      true,
      ifDevice(() => withQDeviceAlgorithm(text, pick(['ffsplit', 'lms'] as const), facts)),
    ],
    ['set QDevice host', 'quorum\\.device\\.net\\.host', true, ifDevice(() => withQDeviceHost(text, '192.0.2.9'))],
    [
      'set tie-breaker',
      'quorum\\.device\\.net\\.tie_breaker',
      true,
      ifDevice(() => ok(withQDeviceTieBreaker(text, String(nodelist[index]?.nodeId)))),
    ],
    [
      'set votes',
      `${node}quorum_votes`,
      false,
      () => withTyped(text, nodeSetting(index, 'quorum_votes'), String(chance.below(4))),
    ],
    [
      `switch ${flag}`,
      `quorum\\.(${flag}|auto_tie_breaker_node)`,
      false,
      () => ok(withQuorumFlag(text, flag, chance.happens(0.6))),
    ],
    [
      'set priority',
      `link ${link}\\.(linknumber|knet_link_priority)`,
      false,
      () => withTyped(text, linkSetting(link, 'knet_link_priority'), '20'),
    ],
    [
      'remove link',
      `node \\d+\\.ring\\d_addr|link \\d\\..*|totem\\.rrp_mode`,
      false,
      () => withoutLink(text, link, facts.dialect),
    ],
    [
      'add link',
      `node \\d+\\.ring${spare.ok && spare.value}_addr|link \\d\\.(link|ring)number|totem\\.rrp_mode`,
      false,
      () => (spare.ok ? withLink(text, spare.value, addressesOn(spare.value)) : spare),
    ],
  ];
  const [name, intended, keepsValid, edit] = pick(edits);
  return { name, intended: new RegExp(`^(${intended})$`), keepsValid, result: edit() };
}
