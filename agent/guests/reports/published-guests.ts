/**
 * Publishes the guests of each node to the other nodes, in one file for each node in the tree. A guest is entered before it
 * starts, so that no other node starts it as well, even when somebody has moved its file by hand.
 */
import * as z from 'zod/mini';
import { firewallRefusal } from '../../core/rollout/kinds/firewall-change.ts';
import type { TreeAccess } from '../../node/node.ts';
import { makeFolder, namesIn, readOrNull, removeAll, toBase64 } from '../../node/tree/tree-files.ts';
import { err, ok, type Result } from '../../core/result.ts';
import { FOLDER } from '../../core/tree/file-calls.ts';
import { readGuest } from '../../core/guests/conf/guest-conf.ts';
import { vmSettings } from '../../core/guests/conf/vm-settings.ts';

/** Raised when an older agent would misread the file. */
const FORMAT = 1;

const guest = z.object({
  /** `failed`: it could not start; `detail` says why. */
  state: z.enum(['running', 'failed']),
  /** Milliseconds since 1970, by the clock of its node. */
  sinceMs: z.number(),
  detail: z.optional(z.string()),
  /** The running machine has this much memory, in bytes. Its file may already name another size for the next start. */
  memory: z.optional(z.number()),
});

const lock = z.object({
  vmid: z.number(),
  /** The word after `lock:` in the guest's file: backup. */
  word: z.string(),
  /** The process that carries the operation out (os/process-state.ts). */
  process: z.string(),
});

const refusal = z.omit(firewallRefusal, { sinceMs: true });

const firewall = z.object({
  /** The kernel has rules for the guest. */
  isOn: z.boolean(),
  /** A digest of the firewall files that the node has read last. */
  files: z.string(),
  /** Why the guest does not have the rules of these files. */
  refusal: z.nullable(refusal),
});

const published = z.object({
  format: z.literal(FORMAT),
  /** The epoch of the tree in which the node wrote this. Reports of an earlier epoch may be from before a power cut. */
  epoch: z.number(),
  /** The guests, by their numbers. */
  guests: z.record(z.string(), guest),
  /** Numbers of the guests that are still to start after this boot. */
  starting: z.optional(z.array(z.number())),
  /** Operations that lock a guest of this node, or are about to. */
  locks: z.optional(z.array(lock)),
  /** Files that a process is making for a guest (unfinished-disks.ts). */
  unfinished: z.optional(z.array(z.object({ vmid: z.number(), path: z.string(), process: z.string() }))),
  /** The guests that have a firewall file, by their numbers. */
  firewalls: z.optional(z.record(z.string(), firewall)),
});

export type PublishedGuests = z.infer<typeof published>;
export type PublishedGuest = z.infer<typeof guest>;
export type PublishedFirewall = z.infer<typeof firewall>;
export type PublishedRefusal = z.infer<typeof refusal>;
export type PublishedLock = z.infer<typeof lock>;

const GUESTS = `${FOLDER}/guests`;
const fileOf = (node: string): string => `${GUESTS}/${node}.json`;

const NOTHING: PublishedGuests = { format: FORMAT, epoch: 0, guests: {} };

export async function publishedBy(tree: Pick<TreeAccess, 'read'>, node: string): Promise<PublishedGuests> {
  return parsed(await readOrNull(tree, fileOf(node)));
}

/** The reports of all nodes, by the name of the node. */
export async function allPublished(tree: TreeAccess): Promise<ReadonlyMap<string, PublishedGuests>> {
  const nodes = (await namesIn(tree, GUESTS)).flatMap((name) => /^(.+)\.json$/.exec(name)?.[1] ?? []);
  return new Map(await Promise.all(nodes.map(async (node) => [node, await publishedBy(tree, node)] as const)));
}

/**
 * Changes this node's report, on condition that the files in `held` are as they were read. Resolves to false, and writes
 * nothing, when one has changed.
 */
export async function publishGuests(
  tree: TreeAccess,
  node: string,
  change: (present: PublishedGuests) => PublishedGuests,
  held: readonly { readonly path: string; readonly contents: string | null }[] = [],
): Promise<boolean> {
  for (const folder of [FOLDER, GUESTS]) await makeFolder(tree, folder);
  for (;;) {
    const text = await readOrNull(tree, fileOf(node));
    const next = `${JSON.stringify(change(parsed(text)))}\n`;
    if (next === text) return true;
    const own = { path: fileOf(node), contents: text === null ? null : toBase64(text) };
    if (await tree.changeIf([own, ...held], { path: fileOf(node), contents: toBase64(next) })) return true;
    // Another process of this node may have changed the report: then try again. Give up only when a file of the caller has
    // changed.
    for (const { path, contents } of held) {
      const present = await readOrNull(tree, path);
      if ((present === null ? null : toBase64(present)) !== contents) return false;
    }
  }
}

/** Gives the report of a node its new name. Under the old name it would say for good that the guests run on a node that is away. */
export async function renamePublished(tree: TreeAccess, from: string, to: string): Promise<void> {
  const text = await readOrNull(tree, fileOf(from));
  if (text === null) return;
  await tree.changeIf([{ path: fileOf(to), contents: null }], { path: fileOf(to), contents: toBase64(text) });
  await removeAll(tree, fileOf(from));
}

function parsed(text: string | null): PublishedGuests {
  try {
    return text === null ? NOTHING : published.parse(JSON.parse(text));
  } catch {
    return NOTHING;
  }
}

/** Tells whether another node has reported that it runs the guest, and has not reported its end. Pure. */
export function runningElsewhere(
  published: ReadonlyMap<string, PublishedGuests>,
  self: string,
  vmid: number,
  present: ReadonlySet<string>,
): Result<null, { readonly isPresent: boolean; readonly reason: string }> {
  const [other] = [...published].find(([node, { guests }]) => node !== self && guests[vmid]?.state === 'running') ?? [];
  if (other === undefined) return ok(null);
  return err(
    present.has(other)
      ? {
          isPresent: true,
          reason: `guest ${vmid} is still being stopped on ${other}: try again in a moment`,
        }
      : {
          isPresent: false,
          reason:
            `guest ${vmid} was running on ${other}, which is offline and may still be running it. ` +
            `Make sure that ${other} is powered off, then start the guest with --skiplock`,
        },
  );
}

/** `started`: the file with which a machine was started; null for a container, and when it is unknown. */
export function runningSince(sinceMs: number, started: string | null): PublishedGuest {
  const settings = started === null ? null : vmSettings(readGuest(started));
  return { state: 'running', sinceMs, ...(settings?.ok === true && { memory: settings.value.memory * 2 ** 20 }) };
}

/** Makes the change for `publishGuests` that sets the guest's entry, or removes it with null. */
export const withGuest =
  (vmid: number, entry: PublishedGuest | null) =>
  (present: PublishedGuests): PublishedGuests => {
    const guests = Object.fromEntries(Object.entries(present.guests).filter(([key]) => key !== String(vmid)));
    return { ...present, guests: entry === null ? guests : { ...guests, [vmid]: entry } };
  };
