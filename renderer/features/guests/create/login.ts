/** The login to a new guest: what a person types, what is wrong with it, and the options that it becomes. Pure. */
import { plainAddress } from '../../../../agent/core/conf/address.ts';

export interface LoginForm {
  user: string;
  /** A public key; null for none. */
  key: string | null;
  /** '' for none. */
  password: string;
  repeated: string;
  /** With its prefix; '' for DHCP. */
  address: string;
  gateway: string;
  /** '' for those of the node. */
  nameServers: string;
}

/** The users that the cloud images of these systems have. */
const USERS = ['debian', 'ubuntu', 'rocky', 'almalinux', 'fedora', 'alpine', 'arch'];
/** Ubuntu names its images after the release. */
const UBUNTU = /-server-cloudimg-/;

export const usualUser = (image: string): string =>
  UBUNTU.test(image) ? 'ubuntu' : (USERS.find((user) => image.toLowerCase().includes(user)) ?? 'user');

const BYTE = '(?:25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])';
const IPV4 = new RegExp(`^(?:${BYTE}\\.){3}${BYTE}$`);
const isIpv6 = (text: string): boolean => /^[0-9a-f:]+$/i.test(text) && URL.canParse(`http://[${text}]`);

function keyProblem(key: string): string | null {
  if (/PRIVATE KEY|^PuTTY-User-Key-File/.test(key))
    return 'This is a private key. Paste the public key from the .pub file.';
  return /^(?:ssh|ecdsa|sk)-[\w@.-]+\s+AAAA[A-Za-z0-9+/]{16,}={0,2}(?:\s|$)/.test(key)
    ? null
    : 'Paste the contents of a .pub file, such as ssh-ed25519 AAAA….';
}

const nameServersOf = (form: LoginForm | null): string[] =>
  (form?.nameServers ?? '').split(/[\s,;]+/).filter((one) => one !== '');

/** `taken`: the name of the guest that has each address. */
export function loginProblems(
  form: LoginForm,
  taken: ReadonlyMap<string, string> = new Map(),
): Readonly<Record<keyof LoginForm, string | null>> {
  const address = form.address.trim();
  const gateway = form.gateway.trim();
  const [, ip = '', prefix = ''] = /^(.+)\/([0-9]{1,3})$/.exec(address) ?? [];
  const isV6 = address.includes(':');
  const isIp = (text: string): boolean => (isV6 ? isIpv6(text) : IPV4.test(text));
  const isAddress = isIp(ip) && Number(prefix) >= 1 && Number(prefix) <= (isV6 ? 128 : 32);
  const [, owner] = [...taken].find(([other]) => isAddress && plainAddress(other) === plainAddress(ip)) ?? [];
  const inUse = owner === undefined ? null : `This address is already used by ${owner}.`;
  return {
    user: /^[a-z_][a-z0-9_.-]{0,31}$/.test(form.user.trim())
      ? null
      : 'Use lowercase letters, digits, - and _, starting with a letter.',
    key: form.key === null ? null : keyProblem(form.key.trim()),
    // The node would take it for the hash of another password (agent/guests/cloud-init/password.ts).
    password: /^\s*\$\w{1,2}\$.*\$/.test(form.password) ? 'This looks like a hash. Enter the password itself.' : null,
    repeated: form.password === '' || form.password === form.repeated ? null : 'The passwords do not match.',
    address: address === '' || isAddress ? inUse : 'Enter an address with a prefix length, such as 192.168.15.40/24.',
    gateway:
      address === '' || gateway === '' || isIp(gateway)
        ? null
        : 'Enter an address of the same IP version, without a prefix length.',
    nameServers: nameServersOf(form).every((one) => IPV4.test(one) || isIpv6(one))
      ? null
      : 'Enter IP addresses, separated by spaces.',
  };
}

/** The parts of `ipconfig0` for a machine, and of `net0` for a container. */
export function addressParts(form: LoginForm | null): string {
  const address = form?.address.trim() ?? '';
  const gateway = form?.gateway.trim() ?? '';
  if (address === '') return 'ip=dhcp';
  const family = address.includes(':') ? '6' : '';
  return `ip${family}=${address}${gateway === '' ? '' : `,gw${family}=${gateway}`}`;
}

/** Machines and containers have the same option. */
export const nameServerOption = (form: LoginForm | null): Record<string, string> =>
  nameServersOf(form).length === 0 ? {} : { nameserver: nameServersOf(form).join(' ') };

export const passwordOf = (form: LoginForm | null): { readonly password?: string } =>
  form === null || form.password === '' ? {} : { password: form.password };

export const cloudInitOptions = (form: LoginForm): Record<string, string> => ({
  ciuser: form.user.trim(),
  ipconfig0: addressParts(form),
  ...nameServerOption(form),
  ...(form.key !== null && { sshkeys: form.key.trim() }),
});
