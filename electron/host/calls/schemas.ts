/** The schemas of arguments that several features share. */
import { z } from 'zod';
import { words } from '../../words/index.ts';

export const id = z.string().min(1).max(200);

/** No control characters and no leading dash, because these values reach ssh, shells and configuration files. */
export const word = (what: string, most: number): z.ZodString =>
  z
    .string()
    .trim()
    .min(1, words.isMissing(what))
    .max(most, words.isTooLong(what, most))
    .regex(/^[^\p{Cc}]*$/u, words.hasControlCharacter(what))
    .regex(/^[^-]/, words.beginsWithDash(what));

export const address = word(words.theAddress, 253).regex(/^[A-Za-z0-9._:%[\]-]+$/, words.addressForm);

/** A path below /etc/pve: relative, without `..`; '' is the root. */
export const treePath = z
  .string()
  .max(4096, words.isTooLong(words.thePath, 4096))
  .regex(/^(?!\/)[^\0]*$/, words.pathIsRelative)
  .refine((path) => !path.split('/').includes('..'), words.pathClimbs);

export const clusterName = z
  .string()
  .trim()
  .regex(/^[A-Za-z0-9](?:[A-Za-z0-9-]{0,13}[A-Za-z0-9])?$/, words.clusterNameForm);

export const engine = z.enum(['totem', 'corosync'], words.engineForm);

export const nodeId = z.number().int().min(1, words.nodeIdTooLow).max(0xffffffff);

export const nodeName = z.string().regex(/^[A-Za-z0-9](?:[A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$/, words.notANodeName);

/** Corosync takes any text for a name, and a cluster that has such a name can be changed like any other. */
export const presentName = z
  .string()
  .min(1)
  .max(255, words.isTooLong(words.theName, 255))
  .regex(/^[^\p{Cc}]*$/u, words.hasControlCharacter(words.theName));

export const link = z.number().int().min(0, words.linkNumbers).max(7, words.linkNumbers);

export const priority = z.union([z.null(), z.number().int().min(0).max(255, words.priorityTooHigh)]);

export const confText = z.string().max(1024 * 1024, words.confTooLarge);

export const digest = z.string().regex(/^[0-9a-f]{64}$/, words.notADigest);

export const seenFile = z.union([z.null(), digest]);

/** sudo reads one line as the password; anything after a line break would become input of the command. */
export const secret = z
  .string()
  .min(1, words.isEmpty)
  .max(1000, words.tooLong)
  .regex(/^[^\r\n\0]*$/, words.hasLineBreak);

export const terminalSize = z.object({
  columns: z.number().int().min(2).max(2000),
  rows: z.number().int().min(1).max(2000),
});

export const optionName = z.string().regex(/^[a-z][a-z0-9_-]{0,40}$/, words.notAnOption);
