/** Validates the UDP ports of the links against the sockets of other programs. */
import { familyOf, plainAddress } from '../address.ts';
import { bundledLinks, transportOf } from '../defaults.ts';
import { linkOfKey, model, wholeNumber } from '../model.ts';
import { listed } from '../named-node.ts';
import { type Dialect, type Report, replacing } from '../rules/report.ts';
import { type ConfDocument, type Entry, sectionsAt, valueRange } from '../syntax.ts';
import type { PlacedNode, TakenPort } from './machine.ts';

export function linksIn(document: ConfDocument, dialect: Dialect): ReturnType<typeof bundledLinks> {
  return bundledLinks(model(document), transportOf({ document, dialect }) === 'knet' ? 'knet' : 'udpu');
}

/** The links whose port the running file does not use. Only they can find it taken. */
export function linksOnNewPorts(
  document: ConfDocument,
  running: ConfDocument,
  dialect: Dialect,
): ReturnType<typeof linksIn> {
  const used = new Set(linksIn(running, dialect).map(({ port }) => port));
  return linksIn(document, dialect).filter(({ port }) => !used.has(port));
}

/** A setting in the interface section of a link. */
export const entryOfLink = (document: ConfDocument, link: number, key: string): Entry | undefined =>
  sectionsAt(document, 'totem.interface')
    .filter(({ entries }) => {
      const number = entries.findLast(({ name }) => name === 'linknumber' || name === 'ringnumber');
      return (wholeNumber(number?.value ?? null) ?? 0) === link;
    })
    .flatMap(({ entries }) => entries)
    .findLast(({ name }) => name === key);

function holder({ node, machine }: PlacedNode, link: number, port: number): TakenPort | undefined {
  const word = node.addresses.find((one) => one.link === link)?.address ?? '';
  const own = machine?.resolved?.find(({ name }) => name === word)?.addresses ?? [word];
  const covers = (taken: string, address: string): boolean =>
    taken === '*' ||
    taken === (familyOf(address) === 6 ? '::' : '0.0.0.0') ||
    plainAddress(taken) === plainAddress(address);
  return machine?.ports?.find((taken) => taken.port === port && own.some((one) => covers(taken.address, one)));
}

const MAX_PORT = 65_535;

export function checkPorts(
  { document, running, dialect }: { document: ConfDocument; running: ConfDocument; dialect: Dialect },
  nodes: readonly PlacedNode[],
  report: Report,
): void {
  const links = linksIn(document, dialect);
  for (const { link, port } of linksOnNewPorts(document, running, dialect)) {
    const users = nodes.flatMap((one) => {
      const taken = holder(one, link, port);
      return taken === undefined ? [] : [`${one.machine?.name} (${taken.program ?? 'the kernel'})`];
    });
    const entry = entryOfLink(document, link, 'mcastport');
    const place = entry ?? nodes.flatMap(({ section }) => section.entries).find(({ name }) => linkOfKey(name) === link);
    if (users.length === 0 || place === undefined) continue;
    // Transport udp also uses the port below, so every second one is tried (corosync.conf(5), mcastport).
    let free = port + 2;
    const isTaken = (): boolean =>
      links.some((one) => one.port === free) || nodes.some((one) => holder(one, link, free));
    while (isTaken()) free += 2;
    report.error({
      rule: 'port-in-use',
      at: valueRange(place),
      message: `UDP port ${port} of link ${link} is in use on ${listed(users)}.`,
      why: 'The link would be unable to bind to that port. Set a different mcastport for the link.',
      fix: entry === undefined || free > MAX_PORT ? null : replacing(`Change to ${free}`, valueRange(entry), `${free}`),
    });
  }
}
