/** Loads the rules of guests into the kernel, and notes them in a file that lasts as long as they do. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { GUEST_TABLES, guestTables, PROBED_CHAIN, type GuestRules } from '../../core/firewall/guests/tables.ts';
import type { Inferred } from '../../core/inferred.ts';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';
import { ProgramError, runProgram, stderrOf } from '../../os/run-program.ts';
import { messageOf } from '../../core/result.ts';

const loadedGuest = z.object({
  /** Changes with everything from which the rules are made. */
  digest: z.string(),
  rules: z.object({
    devices: z.array(z.string()),
    sets: z.array(z.string()),
    chains: z.array(z.string()),
  }) satisfies z.ZodMiniType<GuestRules>,
});
const loadedGuests = z.record(z.string(), loadedGuest);

export type LoadedGuest = Inferred<typeof loadedGuest>;

/** By the numbers of the guests. */
export type LoadedGuests = ReadonlyMap<number, LoadedGuest>;

export interface GuestKernel {
  loaded(): LoadedGuests;
  /** Loads all of the rules, or none. Rejects with a sentence. */
  load(guests: LoadedGuests): Promise<void>;
  /** False when somebody has removed a table, as "nft flush ruleset" does, or has switched br_netfilter off. */
  isWhole(): Promise<boolean>;
}

/** pve-firewall sets the same three (enable_bridge_firewall in Firewall.pm). */
const SWITCHES = ['call-iptables', 'call-ip6tables', 'filter-vlan-tagged'].map(
  (name) => `/proc/sys/net/bridge/bridge-nf-${name}`,
);
const isSwitchedOn = (path: string): boolean => existsSync(path) && readFileSync(path, 'utf8').trim() === '1';

/** `run`: a folder that is gone after a restart of the machine. */
export function guestKernel(run: string): GuestKernel {
  const note = join(run, 'guest-firewalls.json');
  const script = join(run, 'guest-firewalls.nft');
  return {
    loaded: () => {
      const noted = loadedGuests.parse(JSON.parse(readFileOrNull(note)?.toString('utf8') ?? '{}'));
      return new Map(Object.entries(noted).map(([vmid, guest]) => [Number(vmid), guest]));
    },
    load: async (guests) => {
      if (guests.size > 0) await trackBridgedConnections();
      replaceFile(script, guestTables([...guests.values()].map(({ rules }) => rules)), 0o600);
      await runProgram('nft', ['-f', script]).catch((error: unknown) => {
        throw new Error(complaintOf(error), { cause: error });
      });
      replaceFile(note, JSON.stringify(Object.fromEntries(guests)), 0o600);
    },
    isWhole: async () => {
      const asked = GUEST_TABLES.map((table) =>
        runProgram('nft', ['list', 'chain', ...table.split(' '), PROBED_CHAIN]),
      );
      const answers = await Promise.allSettled(asked);
      return answers.every(({ status }) => status === 'fulfilled') && SWITCHES.every(isSwitchedOn);
    },
  };
}

async function trackBridgedConnections(): Promise<void> {
  try {
    if (!SWITCHES.every((path) => existsSync(path))) await runProgram('modprobe', ['br_netfilter']);
    for (const path of SWITCHES) if (!isSwitchedOn(path)) writeFileSync(path, '1\n');
  } catch (error) {
    throw new Error(`the kernel module br_netfilter cannot be enabled: ${messageOf(error)}`, { cause: error });
  }
}

/** nft prints its complaint first, and then the line with a mark under it. */
function complaintOf(error: unknown): string {
  if (error instanceof ProgramError && error.kind === 'missing')
    return 'nftables is not installed: run "apt-get install nftables"';
  const [, said] = /Error: (.*)/.exec(stderrOf(error)) ?? [];
  return said === undefined ? messageOf(error) : `nft: ${said}`;
}
