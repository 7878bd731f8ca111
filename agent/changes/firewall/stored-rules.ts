/**
 * Keeps the firewall of a node on its own disk. Without that copy, a node that starts alone would let everybody in, or nobody.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { firewallRefusal } from '../../core/rollout/kinds/firewall-change.ts';

const texts = z.object({ cluster: z.string(), host: z.string() });

const trial = z.object({
  /** Id of the rollout; null for files that somebody wrote into /etc/pve. */
  id: z.nullable(z.string()),
  texts,
  /** The address of the person who asked for it, who may be logged in to another node. */
  from: z.nullable(z.string()),
  sinceMs: z.number(),
  /** When the node ends the trial by itself, in milliseconds since 1970. */
  deadlineWallMs: z.number(),
  /** The same by the machine's monotonic clock, which is enough: no trial outlives a boot. Earlier agents write none. */
  deadlineMonotonicMs: z.optional(z.number()),
  /** True while the trial waits for the administrator to confirm it. Missing in the files of earlier agents. */
  confirming: z.optional(z.boolean()),
  /** When the rules were loaded, as the kernel counts the start of processes (proc(5), starttime). */
  startTime: z.number(),
  /** The boot id of the machine. After a restart the node has the rules from before the trial. */
  boot: z.string(),
  /** The change has no file of this node, which keeps the rules from before its upgrade. */
  keepsOldRules: z.optional(z.boolean()),
  /** Ids of the nodes that were in the ring. */
  ring: z.array(z.number()),
});

const stored = z.object({
  format: z.literal(1),
  /** The files that this node follows; '' where there is none. */
  texts,
  /** The node has loaded these files with the meaning that Proxmox VE gives them. Earlier agents write none. */
  isReadLikeProxmox: z.optional(z.literal(true)),
  /** Since when, in milliseconds since 1970; null when there never were any. */
  sinceMs: z.nullable(z.number()),
  trial: z.nullable(trial),
  /** Files that this node refuses to use, and the reason. */
  refused: z.nullable(z.object({ texts, refusal: firewallRefusal, isFinal: z.boolean() })),
  loggedIn: z.array(z.object({ from: z.string(), leftS: z.number() })),
});

export type StoredFirewall = z.infer<typeof stored>;
export type FirewallTrial = z.infer<typeof trial>;

export const NO_FIREWALL: StoredFirewall = {
  format: 1,
  texts: { cluster: '', host: '' },
  sinceMs: null,
  trial: null,
  refused: null,
  loggedIn: [],
};

export interface RulesDisk {
  read(): StoredFirewall;
  write(stored: StoredFirewall): void;
  /** The rules with which the machine starts; null: none. */
  readAtBoot(): string | null;
  writeAtBoot(text: string | null): void;
}

const recordFile = ({ home }: Pick<NodeLayout, 'home'>): string => join(home, 'firewall.json');
/** The rules that systemd loads at boot; build/units/ringmaster-firewall.service names the same path. */
export const bootFile = ({ home }: Pick<NodeLayout, 'home'>): string => join(home, 'firewall.nft');

/** Reads the record. A damaged one, or one of a newer format, counts as missing, because the tree has the files too. */
export function storedFirewall(layout: Pick<NodeLayout, 'home'>): StoredFirewall {
  try {
    return stored.parse(JSON.parse(readFileOrNull(recordFile(layout))?.toString('utf8') ?? ''));
  } catch {
    return NO_FIREWALL;
  }
}

export const rulesDisk = (layout: Pick<NodeLayout, 'home'>): RulesDisk => ({
  read: () => storedFirewall(layout),
  write: (record) => replaceFile(recordFile(layout), JSON.stringify(record), 0o600),
  readAtBoot: () => readFileOrNull(bootFile(layout))?.toString('utf8') ?? null,
  writeAtBoot: (text) => {
    if (text === null) rmSync(bootFile(layout), { force: true });
    else replaceFile(bootFile(layout), text, 0o600);
  },
});

export function forgetRules(layout: Pick<NodeLayout, 'home'>): void {
  for (const file of [recordFile(layout), bootFile(layout)]) rmSync(file, { force: true });
}

/** Milliseconds until the node ends the trial by itself. */
export const trialLeftMs = (
  { deadlineMonotonicMs, deadlineWallMs }: FirewallTrial,
  { monotonic, now }: { now(): number; monotonic(): number },
): number =>
  Math.max(0, deadlineMonotonicMs === undefined ? deadlineWallMs - now() : deadlineMonotonicMs - monotonic());
