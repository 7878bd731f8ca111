/** Loads the rules into the kernel through nft(8). */
import * as z from 'zod/mini';
import { loggedInSetName, nftText, TABLE } from '../../core/firewall/rules/nft-text.ts';
import type { Login } from '../../core/firewall/rules/surroundings.ts';
import { ProgramError, tryProgram } from '../../os/run-program.ts';
import { messageOf } from '../../core/result.ts';

export interface Kernel {
  /** Asks nft(8) whether it would take these rules. Resolves to its complaint, or to null. */
  check(text: string): Promise<string | null>;
  /** Loads all of the rules, or none. Rejects with a sentence. */
  load(text: string): Promise<void>;
  /** Rejects when nft(8) does not answer, and so does `loggedIn`. */
  isLoaded(): Promise<boolean>;
  /** The addresses whose SSH is let through because an administrator was there. */
  loggedIn(): Promise<Login[]>;
}

/** A busy machine with thousands of rules takes a second. */
const ANSWER_MS = 30_000;

/** A lab node without root shares its network with other nodes and with the machine. */
const SHARED = 'this node shares its network stack with other nodes, so it has no firewall';
export const noKernel: Kernel = {
  check: () => Promise.resolve(SHARED),
  load: () => Promise.reject(new Error(SHARED)),
  isLoaded: () => Promise.resolve(false),
  loggedIn: () => Promise.resolve([]),
};

export const nftKernel: Kernel & { remove(): Promise<void> } = {
  check: async (text) => {
    const { code, said } = await nft(['-c', '-f', '-'], text);
    return code === 0 ? null : said;
  },
  load: async (text) => {
    const { code, said } = await nft(['-f', '-'], text);
    if (code !== 0) throw new Error(said);
  },
  remove: () => nftKernel.load(nftText('off')),
  // Lists the shortest chain, because the others may have thousands of rules.
  isLoaded: async () => (await nft(['list', 'chain', ...TABLE.split(' '), 'refuse'])).code === 0,
  loggedIn: async () => {
    // Asks for these sets by name, because the other sets of the table may have many thousands of addresses.
    const answers = await Promise.all(
      ([4, 6] as const).map((family) => nft(['-j', 'list', 'set', ...TABLE.split(' '), loggedInSetName(family)])),
    );
    return answers.flatMap(({ code, printed }) => (code === 0 ? loginsIn(printed) : []));
  },
};

const listed = z.object({
  nftables: z.array(
    z.object({
      set: z.optional(
        z.object({
          elem: z.optional(z.array(z.object({ elem: z.object({ val: z.string(), expires: z.number() }) }))),
        }),
      ),
    }),
  ),
});

/** Reads what nft(8) lists of the sets of administrators. */
export function loginsIn(json: string): Login[] {
  return listed
    .parse(JSON.parse(json))
    .nftables.flatMap(({ set }) => (set?.elem ?? []).map(({ elem }) => ({ from: elem.val, leftS: elem.expires })));
}

interface Ended {
  readonly code: number | null;
  readonly printed: string;
  /** The first complaint of nft(8), without its line number: no person sees that text. */
  readonly said: string;
}

async function nft(args: readonly string[], input = ''): Promise<Ended> {
  try {
    const { code, stderr, stdout } = await tryProgram('nft', args, { input, timeoutMs: ANSWER_MS });
    const first = stderr.split('\n').find((line) => line !== '') ?? `it exited with ${code ?? 'a signal'}`;
    return { code, printed: stdout, said: `nft: ${first.replace(/^\S*:\d+:\d+-\d+: /, '')}` };
  } catch (error) {
    if (!(error instanceof ProgramError && error.kind === 'missing')) throw error;
    return { code: null, printed: '', said: messageOf(error) };
  }
}
