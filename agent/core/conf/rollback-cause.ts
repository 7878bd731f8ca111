/** Why a change was refused or rolled back, for programs. It is stored beside the reason, which is for people. */
import * as z from 'zod/mini';

const cause = z.object({
  /**
   * `person`: somebody asked for it. `unconfirmed`: the time to confirm it ran out. `membership`: nodes lost each other, or the quorum.
   * `not-in-effect`: an engine did not take the file. `sbd`: an armed sbd would have reset a node.
   */
  code: z.enum(['person', 'unconfirmed', 'membership', 'not-in-effect', 'sbd', 'other']),
  /** The line of the new file that a node has rejected, with the reason without that number. */
  rejected: z.optional(z.object({ line: z.number(), reason: z.string() })),
  /** The settings that did not take effect: `totem.token`. */
  keys: z.optional(z.array(z.string())),
});

export type RollbackCause = z.infer<typeof cause>;

/** Older releases store none, and a code of a newer release must not make the record unreadable. */
export const storedCause = z.optional(z.catch(z.optional(cause), undefined));
