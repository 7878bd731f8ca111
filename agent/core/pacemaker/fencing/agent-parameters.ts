/** Reads from the metadata of a fence agent (Fence Agent API) which parameters a person may give it. Pure. */
import { allIn, childOf, readXml, valueOf } from '../xml.ts';

export interface FenceParameter {
  readonly name: string;
  /** The agent's own words. */
  readonly description: string;
  readonly kind: 'text' | 'secret' | 'number' | 'switch' | 'choice';
  readonly isRequired: boolean;
  /** The value that the agent takes by itself; '' for none. */
  readonly usual: string;
  /** Empty unless it is a choice. */
  readonly choices: readonly string[];
}

/** Pacemaker sets these, or they only serve a person at the agent's command line. A verbose agent also logs its password. */
const NOT_FOR_A_DEVICE =
  /^(action|nodename|help|version|quiet|verbose.*|debug.*|.*separator|port_as_ip|disable_timeout)$/;
const KINDS: Readonly<Record<string, FenceParameter['kind']>> = {
  boolean: 'switch',
  select: 'choice',
  integer: 'number',
  second: 'number',
};

/** The metadata does not mark secrets, so their names have to tell. */
export const isSecret = (name: string): boolean =>
  /passw|secret|token|community|_kg$|key$/.test(name) && !/(script|file|path)$/.test(name);

/** Throws a sentence when the metadata is no XML. */
export function readParameters(agent: string, metadata: string): FenceParameter[] {
  const all = allIn(readXml(metadata, `the description of ${agent}`), 'parameter');
  // Such an agent lists plug only as another name for its address, and ignores it otherwise (process_input in fencing.py).
  const isForOneMachine = all.some((one) => valueOf(one, 'name') === 'port_as_ip');
  return all.flatMap((parameter) => {
    const name = valueOf(parameter, 'name');
    if (valueOf(parameter, 'deprecated') === '1' || NOT_FOR_A_DEVICE.test(name)) return [];
    if (isForOneMachine && (name === 'plug' || name === 'port')) return [];
    const content = childOf(parameter, 'content');
    const kind = KINDS[content?.getAttribute('type') ?? ''] ?? (isSecret(name) ? 'secret' : 'text');
    return {
      name,
      description: (childOf(parameter, 'shortdesc')?.textContent ?? '').replace(/\s+/g, ' ').trim(),
      kind,
      isRequired: valueOf(parameter, 'required') === '1' || (isForOneMachine && name === 'ip'),
      usual: content?.getAttribute('default') ?? '',
      choices: allIn(parameter, 'option').map((option) => valueOf(option, 'value')),
    };
  });
}

/** Hides the secrets among the options in what an agent has printed. */
export const withoutSecrets = (text: string, options: Readonly<Record<string, string>>): string =>
  Object.entries(options)
    .filter(([name, value]) => isSecret(name) && value !== '')
    .reduce((rest, [, value]) => rest.replaceAll(value, '***'), text);
