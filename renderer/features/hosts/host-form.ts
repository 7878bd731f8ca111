/** The form to add a host, and its validation. Pure. */
import type { HostAddress } from '../../../electron/host/api.ts';
import type { HostForm } from '../../shared/stores/dialog-kinds.ts';

export const emptyForm = (): HostForm => ({
  address: '',
  port: '22',
  user: 'root',
  identityFile: '',
  jump: '',
  name: '',
});

/** The form of a host that is in the list. `typedName` is the one that the user gave it. */
export const formOf = ({ address, port, user, identityFile, jump }: HostAddress, typedName = ''): HostForm => ({
  name: typedName,
  address,
  port: String(port),
  user,
  identityFile: identityFile ?? '',
  jump: jump ?? '',
});

/** Values for another node of a known cluster: the login is that of the node that lists it. The host goes by the node's name. */
export function offeredForm({ address }: Pick<HostAddress, 'address'>, from: HostAddress | null): Partial<HostForm> {
  return from === null ? { address } : { ...formOf(from), address };
}

type HostProblems = Partial<Record<keyof HostForm, string>>;

/** One sentence for each invalid field. */
export function hostProblems({ address, port, user, jump }: HostForm): HostProblems {
  const problems: HostProblems = {};
  const typed = address.trim();
  if (typed === '') problems.address = 'Enter a host name or an IP address.';
  else if (typed.startsWith('-')) problems.address = 'An address cannot start with a dash.';
  else if (!/^[A-Za-z0-9._:%[\]-]+$/.test(typed)) {
    problems.address = typed.includes('@')
      ? 'Enter only the address here. The user name has its own field.'
      : 'A host name or an IP address cannot contain spaces or special characters.';
  } else if (typed.split(':').length === 2)
    problems.address = 'Enter only the address here. The port has its own field.';
  const number = Number(port.trim());
  if (!/^\d+$/.test(port.trim()) || number < 1 || number > 65535) problems.port = 'Enter a number from 1 to 65535.';
  if (!/^(?:[A-Za-z0-9_][A-Za-z0-9._\\@-]*)?$/.test(user.trim())) {
    problems.user = 'The user name contains an invalid character.';
  }
  if (!/^(?:(?:[^\s,:]+@)?(?:[A-Za-z0-9._-]+|\[[0-9a-fA-F:]+\])(?::\d+)?(?:\s*,\s*(?=.)|$))*$/.test(jump.trim())) {
    problems.jump = 'Enter hosts such as admin@gate:22, separated by commas.';
  }
  return problems;
}

/** The host of a valid form. */
export function hostOf({ address, port, user, identityFile, jump, name }: HostForm): HostAddress {
  return {
    name: name.trim(),
    address: address.trim(),
    port: Number(port.trim()),
    user: user.trim(),
    identityFile: identityFile.trim() === '' ? null : identityFile.trim(),
    ...(jump.trim() === '' ? {} : { jump: jump.trim().replace(/\s*,\s*/g, ',') }),
  };
}

const TARGET = /^(?:([^\s@:]+)@)?(?:\[([\w:%.]+)\](?::(\d+))?|([\w.-]+)(?::(\d+))?|((?:[\da-f]*:){2}[\w:%.]*))$/i;
const PORT_OPTION = /\s+-p\s*(\d+)/;

/** `root@10.0.0.5:2222` or an ssh command in the address field, split into the parts that it has; null for a plain address. */
export function splitAddress(typed: string): Partial<HostForm> | null {
  const target = typed
    .trim()
    .replace(PORT_OPTION, '')
    .replace(/^ssh(?:\s+|:\/\/)/, '');
  const [, user, bracketed, portOfBracketed, name, portOfName, ipv6] = TARGET.exec(target) ?? [];
  const address = bracketed ?? name ?? ipv6;
  const port = portOfBracketed ?? portOfName ?? PORT_OPTION.exec(typed)?.[1];
  if (address === undefined || address === typed.trim()) return null;
  return { ...(user !== undefined && { user }), address, ...(port !== undefined && { port }) };
}
