/** Random damage to a corosync.conf: slips of the keyboard, and edits that look right. Pure. */
import type { IncidentCause } from '../../agent/core/incidents/incident.ts';
import type { Chance } from '../../electron/simulator/chance.ts';
import { pick } from './choose.ts';
import { addressOf, LINKS, nodeIdOf, NODES } from './cluster.ts';

interface Damage {
  readonly label: string;
  readonly text: string;
}

type Damager = (chance: Chance, conf: string) => Damage;

/** Replaces a random line that matches. */
const editLine =
  (verb: string, pattern: RegExp, edit: (line: string, chance: Chance) => string[]): Damager =>
  (chance, conf) => {
    const lines = conf.split('\n');
    const candidates = [...lines.entries()].filter(([, line]) => pattern.test(line));
    const [index, line] = pick(chance, candidates);
    const edited = edit(line, chance);
    const result = edited.length === 1 ? ` to "${edited.join('').trim()}"` : '';
    return {
      label: `line ${index + 1} "${line.trim()}" ${verb}${result}`,
      text: lines.toSpliced(index, 1, ...edited).join('\n'),
    };
  };

function mistype(line: string, chance: Chance): string[] {
  const indent = line.search(/\S/);
  const at = indent + chance.below(line.length - indent);
  return [line.slice(0, at) + pick(chance, ['', '', 'x', '7', ' ', ';', '#']) + line.slice(at + 1)];
}

const addOption =
  (section: string, options: readonly string[]): Damager =>
  (chance, conf) => {
    const option = pick(chance, options);
    return { label: `"${option}" added`, text: conf.replace(`${section} {\n`, `${section} {\n  ${option}\n`) };
  };

const DAMAGERS: readonly Damager[] = [
  editLine('deleted', /\S/, () => []),
  editLine('deleted', /[{}]/, () => []),
  editLine('doubled', /\S/, (line) => [line, line]),
  editLine('mistyped', /\S/, mistype),
  editLine('mistyped', /name|nodeid|addr|provider/, mistype),
  editLine('changed', /:/, (line, chance) => [line.replace(/:.*/, pick(chance, [':', ': 0', ' = 1', ': none']))]),
  editLine('changed', /nodeid/, (line, chance) => [line.replace(/\d+/, `${1 + chance.below(5)}`)]),
  editLine('changed', /cluster_name/, (line) => [`${line}2`]),
  editLine('changed', /_addr/, (line, chance) => [line.replace(/\d+$/, pick(chance, ['1', '2', '3', '77']))]),
  editLine('changed', /secauth|crypto_cipher/, (line) => [line.replace(/ on$/, ' off').replace('aes256', 'aes128')]),
  addOption('quorum', ['two_node: 1', 'expected_votes: 7', 'wait_for_all: 1', 'last_man_standing: 1']),
  addOption('totem', ['transport: udpu', 'netmtu: 100', 'consensus: 10', 'ip_version: ipv6']),
  (chance, conf) => {
    const name = pick(chance, ['quorum', 'quorum', 'nodelist', 'totem']);
    return { label: `section ${name} deleted`, text: conf.replace(new RegExp(`^${name} \\{\\n[^]*?^\\}\\n`, 'm'), '') };
  },
  (chance, conf) => {
    const node = pick(chance, NODES);
    return {
      label: `${node} deleted`,
      text: conf.replace(new RegExp(` *node \\{\\n *name: ${node}\\n[^}]*\\}\\n`), ''),
    };
  },
  (chance, conf) => {
    const node = pick(chance, NODES);
    const nodeId = `nodeid: ${nodeIdOf(node)}\n`;
    const text = conf.replace(new RegExp(`${nodeId}( *quorum_votes.*\\n)?`), `${nodeId}    quorum_votes: 3\n`);
    return { label: `3 votes for ${node}`, text };
  },
  (chance, conf) => {
    const { network } = pick(chance, LINKS);
    return { label: `network ${network} renumbered`, text: conf.replaceAll(`${network}.`, '10.10.99.') };
  },
  (chance, conf) => {
    const node = pick(chance, NODES);
    const first = addressOf(node, LINKS[0]);
    const second = addressOf(node, LINKS[1]);
    const text = conf.replace(/10\.10\.\d+\.\d+/g, (old) => (old === first ? second : old === second ? first : old));
    return { label: `addresses of ${node} swapped`, text };
  },
  (chance, conf) => {
    const length = chance.happens(0.3) ? 0 : chance.below(conf.length);
    return { label: `truncated to ${length} bytes`, text: conf.slice(0, length) };
  },
];

/** The causes that are true of a node with this damaged file. */
export function causesOfDamage(intact: string, damaged: string): IncidentCause[] {
  const differs = (pattern: RegExp): boolean => String(intact.match(pattern)) !== String(damaged.match(pattern));
  return [
    'bad-config',
    ...(differs(/^ *(?:secauth|crypto_\w+): .*/gm) ? (['wrong-key'] as const) : []),
    ...(differs(/^ *config_version: .*/gm) ? (['old-config'] as const) : []),
    ...(differs(/^ *ring\d_addr: .*/gm) ? (['address'] as const) : []),
  ];
}

export function damageConf(chance: Chance, conf: string): Damage {
  const damage = pick(chance, DAMAGERS)(chance, conf);
  return damage.text === conf ? damageConf(chance, conf) : damage;
}
