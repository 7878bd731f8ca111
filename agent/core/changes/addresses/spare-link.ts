/** Adds the temporary link that carries a cluster while another link changes its addresses. Pure. */
import { addInterface, addLink, bundledLinks, linksOf, model, parse } from '../../conf/index.ts';
import { bundledTransportOf, withRingMode } from '../../conf/link-edits.ts';
import { ok, type Result } from '../../result.ts';

/** Adds a spare link to the text. `port`: null chooses a port that no other link uses. */
export function withSpare(
  text: string,
  link: number,
  addresses: ReadonlyMap<number, string>,
  port: number | null,
): Result<string, string> {
  const used = linksOf(text).map((one) => portOf(text, one));
  const added = withRingMode(addLink(text, link, addresses));
  if (!added.ok) return added;
  // With multicast the port below is used too (corosync.conf(5), mcastport).
  const isFree = (one: number): boolean => used.every((other) => Math.abs(one - other) > 1);
  let chosen = port ?? portOf(added.value, link);
  if (port === null && used.includes(chosen)) for (chosen += 1; !isFree(chosen);) chosen += 1;
  return ok(
    chosen === portOf(added.value, link) ? added.value : addInterface(added.value, link, { mcastport: String(chosen) }),
  );
}

export function portOf(text: string, link: number): number {
  const links = bundledLinks(model(parse(text)), bundledTransportOf(text));
  return links.find((one) => one.link === link)?.port ?? 5405 + link;
}
