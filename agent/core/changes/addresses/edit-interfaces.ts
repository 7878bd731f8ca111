/**
 * Changes or adds an IPv4 address in the files of ifupdown and ifupdown2: interfaces(5), ifupdown-addons-interfaces(5). It replaces
 * single words, so every other byte stays. Pure.
 */
import { broadcastOf, networkOf } from '../../conf/address.ts';
import { listed } from '../../conf/named-node.ts';
import { err, ok, type Result } from '../../result.ts';
import { formatCidr, mentions, netmaskOf, type Cidr } from './cidr.ts';
import { isOf, parseInterfaces, STANZA, STARTS, type Line } from './interfaces-syntax.ts';
import { SDN_FILE, whyUntouchable, type NetworkFile } from './network-file.ts';

export interface InterfacesEdit {
  readonly before: NetworkFile;
  readonly text: string;
  /** The interface or its alias, as ifquery knows it. */
  readonly stanza: string;
}

/** The error is a clause that says what was not understood. */
type Edited = Result<InterfacesEdit, string>;

interface PlacedLine extends Line {
  readonly file: NetworkFile;
  /** The `iface` line above an option. */
  readonly head: Line | null;
}

function listLines(files: readonly NetworkFile[]): PlacedLine[] {
  return files.flatMap((file) => {
    let head: Line | null = null;
    return parseInterfaces(file).flatMap((line) => {
      const [keyword] = line.words;
      if (keyword === undefined) return [];
      const isOption = !STANZA.test(keyword) && keyword !== 'vlan';
      if (!isOption) head = keyword === 'iface' ? line : null;
      return { ...line, file, head: isOption ? head : null };
    });
  });
}

const placeOf = ({ file, number }: PlacedLine): string => `line ${number} of ${file.path}`;
const quoteLine = (line: PlacedLine, fault: string): string => `${placeOf(line)} ${fault}: ${line.words.join(' ')}`;

const withoutComment = ({ raw }: Line): string => raw.replace(/\s#.*/, '');

/** ifupdown2 runs Mako templates. These and the other keywords choose interfaces by a script, a pattern or a range. */
function findUnknownSyntax(lines: readonly PlacedLine[]): string | null {
  const unknown = lines.find(({ raw, words: [keyword = '', name = ''] }) => {
    if (keyword === 'iface') return /[$[]/.test(name) || /\sinherits\s/.test(raw);
    return /^(<?%|mapping$|rename$)/.test(keyword) || (STARTS.test(keyword) && /[/=[$]/.test(raw.replace(/#.*/, '')));
  });
  return unknown === undefined ? null : quoteLine(unknown, 'uses a template, a mapping or a pattern');
}

/** ifupdown2 needs neither a family nor a method. */
const isIpv4Head = ({ words: [, , family = 'inet'] }: Line): boolean => family === 'inet' || family.startsWith('#');

const optionsOf = (lines: readonly PlacedLine[], device: string): PlacedLine[] =>
  lines.filter(({ head }) => head !== null && isOf(device, head.words[1]));

/** Applies `change` to physical lines, by their numbers. A line keeps its carriage return. */
function editLines(file: NetworkFile, changes: ReadonlyMap<number, (line: string) => string>): string {
  return file.text
    .split('\n')
    .map((line, index) => changes.get(index + 1)?.(line) ?? line)
    .join('\n');
}

const withValue =
  (value: string) =>
  (line: string): string =>
    line.replace(/^(\s*\S+\s+)\S+/, (_, key: string) => key + value);

export interface AddressMove {
  readonly device: string;
  readonly from: Cidr;
  readonly to: Cidr;
  /** Null where the default gateway stays. */
  readonly gateway: { readonly from: string; readonly to: string } | null;
}

/** The new values of the options that follow from the subnet. */
function listSubnetValues(
  own: readonly PlacedLine[],
  { from, to }: AddressMove,
): Result<[PlacedLine, string][], string> {
  const [network = ''] = networkOf(to.address, to.prefix).split('/');
  if (networkOf(from.address, from.prefix) === `${network}/${to.prefix}`) return ok([]);
  const values: [PlacedLine, string][] = [];
  const isShared = own.filter(({ words }) => words[0] === 'address' && words[1]?.includes(':') !== true).length > 1;
  for (const line of own) {
    const [key, value = ''] = line.words;
    const next = {
      netmask: value.includes('.') ? netmaskOf(to.prefix) : String(to.prefix),
      network,
      broadcast: /^[+-]$/.test(value) ? value : (broadcastOf(to.address, to.prefix) ?? to.address),
    }[key ?? ''];
    if (next === undefined || next === value) continue;
    if (isShared) return err(quoteLine(line, 'applies to several addresses'));
    values.push([line, next]);
  }
  return ok(values);
}

const listOldAddresses = ({ from, gateway }: AddressMove): string[] =>
  gateway === null ? [from.address] : [from.address, gateway.from];

function listPlaces(lines: readonly { readonly file: NetworkFile; readonly number: number }[]): string {
  const places = [...Map.groupBy(lines, ({ file }) => file.path)].map(
    ([path, own]) =>
      `${own.length === 1 ? 'line' : 'lines'} ${listed(own.map(({ number }) => `${number}`))} of ${path}`,
  );
  return places.join(', and ');
}

/** Names all lines at once, because a host with port forwarding has dozens. */
function describeUsers(users: readonly PlacedLine[], move: AddressMove): string {
  const used = listOldAddresses(move)
    .filter((address) => users.some((line) => mentions(withoutComment(line), address)))
    .map((address) => (address === move.from.address ? address : 'the old gateway'))
    .join(' or ');
  const first = users[0]?.words.join(' ') ?? '';
  const advice =
    users.length === 1
      ? `${listPlaces(users)} also uses ${used}: ${first}. Comment out that line first. After the change, update it and put it into effect`
      : `${listPlaces(users)} also use ${used}. The first is: ${first}. Comment out these lines first. After the change, update them and put them into effect`;
  return users.some(({ file }) => file.path === SDN_FILE)
    ? `${advice}. SDN generates ${SDN_FILE}, and overwrites your edits there when you apply its configuration`
    : advice;
}

/** Returns the places of the hooks and other options that are commented out and have an old address; null without any. */
export function findDisabledLines(files: readonly NetworkFile[], move: AddressMove): string | null {
  const lines = files.flatMap((file) =>
    parseInterfaces(file).flatMap(({ number, raw }) => {
      const isOption = /^\s*#[#\s]*((pre-|post-)?(up|down)|[a-z]+[-_][\w-]+)\s/.test(raw);
      return isOption && listOldAddresses(move).some((address) => mentions(raw, address)) ? { file, number } : [];
    }),
  );
  return lines.length === 0 ? null : listPlaces(lines);
}

/** `files`: the main file first, then those that it includes. */
export function moveInterfacesAddress(files: readonly NetworkFile[], move: AddressMove): Edited {
  const { device, from, gateway, to } = move;
  const lines = listLines(files);
  const unknown = findUnknownSyntax(lines);
  if (unknown !== null) return err(unknown);
  const options = optionsOf(lines, device);
  const [found, second] = options.filter(
    ({ words: [key, value = ''] }) => key === 'address' && value.replace(/\/.*/, '') === from.address,
  );
  if (found === undefined || found.head === null) return err(`no stanza of ${device} has the address ${from.address}`);
  if (second !== undefined) return err(quoteLine(second, 'repeats the address'));
  const { file, head } = found;
  if (!isIpv4Head(head) || !/^(static|manual|#.*)$/.test(head.words[3] ?? 'static'))
    return err(`line ${head.number} of ${file.path} is not a static IPv4 stanza: ${head.words.join(' ')}`);
  const own = options.filter((line) => line.head === head);
  const peer = own.find(({ words }) => words[0] === 'pointopoint');
  if (peer !== undefined) return err(quoteLine(peer, 'sets a point-to-point peer'));

  const subnetValues = listSubnetValues(own, move);
  if (!subnetValues.ok) return subnetValues;
  const hasNetmask = own.some(({ words }) => words[0] === 'netmask') && found.words[1]?.includes('/') !== true;
  const values = new Map([[found, hasNetmask ? to.address : formatCidr(to)], ...subnetValues.value]);
  if (gateway !== null) {
    const named = options.filter(({ words }) => words[0] === 'gateway' && words[1] === gateway.from);
    if (named.length === 0) return err(`no gateway line of ${device} has ${gateway.from}`);
    for (const line of named) values.set(line, gateway.to);
  }

  const changes = new Map([...values].map(([{ number }, value]) => [number, withValue(value)]));
  const users: PlacedLine[] = [];
  for (const line of lines) {
    const [key = '', , comment = '#'] = line.words;
    const code = withoutComment(line);
    const isNameServer = /^dns[-_]/.test(key);
    const isEdited = values.has(line);
    if (isEdited && line.file !== file) return err(quoteLine(line, 'is in a different file than the address'));
    if (isEdited && (line.raw.includes('\n') || !comment.startsWith('#')))
      return err(quoteLine(line, 'is not a single value on one line'));
    if (isEdited) continue;
    if (isNameServer) {
      // A name server on this node follows its address. Another one may stay behind the new gateway.
      if (!mentions(code, from.address)) continue;
      if (line.file === file && !line.raw.includes('\n')) {
        changes.set(line.number, (text) =>
          text.replaceAll(/\S+/g, (word) => (word === from.address ? to.address : word)),
        );
        continue;
      }
    }
    if (listOldAddresses(move).some((address) => mentions(code, address))) users.push(line);
    else if (mentions(code, to.address)) return err(quoteLine(line, `already uses ${to.address}`));
  }
  // The rule, route or tunnel that such a line has created would keep the old address until the next boot.
  if (users.length > 0) return err(describeUsers(users, move));
  const untouchable = whyUntouchable(file);
  if (untouchable !== null) return err(untouchable);
  return ok({ before: file, text: editLines(file, changes), stanza: head.words[1] ?? device });
}

const PORTS = /^(bridge[-_]ports|(bond[-_])?slaves|ovs_(ports|bonds))$/;
const MASTER = /^(bond[-_]master|ovs_bridge|vrf)$/;

/** Gives an interface without an IPv4 address its first one, and starts it at boot. */
export function addInterfacesAddress(files: readonly NetworkFile[], device: string, to: Cidr): Edited {
  const lines = listLines(files);
  const unknown = findUnknownSyntax(lines);
  if (unknown !== null) return err(unknown);
  const isPortOf = ({ words: [key = '', ...names] }: PlacedLine): boolean =>
    PORTS.test(key) && names.some((name) => name === device || /^(all|regex|glob)$/.test(name));
  const options = optionsOf(lines, device);
  // An internal port of Open vSwitch belongs to a bridge, and exists to have an address.
  const isInternal = options.some(({ words }) => words[0] === 'ovs_type' && words[1] === 'OVSIntPort');
  const taken =
    (isInternal ? undefined : (lines.find(isPortOf) ?? options.find(({ words: [key = ''] }) => MASTER.test(key)))) ??
    options.find(({ words: [key, value = ''] }) => key === 'address' && !value.includes(':'));
  if (taken !== undefined) return err(quoteLine(taken, `already uses ${device}`));
  const [head, second] = lines.filter(
    (line) => line.words[0] === 'iface' && line.words[1] === device && isIpv4Head(line),
  );
  if (second !== undefined) return err(quoteLine(second, `is a second stanza of ${device}`));
  if (head !== undefined && !/^\s*iface\s+\S+([ \t]+inet([ \t]+(manual|static))?)?[ \t]*$/.test(withoutComment(head)))
    return err(quoteLine(head, `already configures ${device}`));
  const file = head?.file ?? files[0];
  if (file === undefined) return err('/etc/network/interfaces does not exist');
  const untouchable = whyUntouchable(file);
  if (untouchable !== null) return err(untouchable);

  const end = file.text.includes('\r\n') ? '\r\n' : '\n';
  const indent = lines.flatMap((line) => (line.file === file && line.head ? (/^[ \t]+/.exec(line.raw) ?? []) : []))[0];
  // Open vSwitch starts a port with its bridge: "allow-vmbr0 PORT".
  const isAuto = ({ words: [key = '', ...names] }: Line): boolean =>
    STARTS.test(key) && key !== 'allow-hotplug' && names.includes(device);
  const stanza = [
    ...(lines.some(isAuto) ? [] : [`auto ${device}`]),
    `iface ${device} inet static${head?.raw.slice(withoutComment(head).length) ?? ''}`,
    `${indent ?? '\t'}address ${formatCidr(to)}`,
  ].join(end);
  const text =
    head === undefined
      ? `${file.text}${file.text.endsWith('\n') ? '' : end}${end}${stanza}${end}`
      : editLines(file, new Map([[head.number, (line) => stanza + (line.endsWith('\r') ? '\r' : '')]]));
  return ok({ before: file, text, stanza: device });
}
