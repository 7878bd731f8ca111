/** The schemas of arguments that several features share. */
import * as z from 'zod';
import { ENGINES } from '../../../agent/core/conf/engines.ts';

export const id = z.string().min(1).max(200);

export const TOO_LONG = 'The value is too long.';
export const TOO_SHORT = 'The value is too short.';
export const TOO_MANY_NODES = 'Too many nodes are selected.';
export const isMissing = (what: string): string => `${what} is missing.`;
export const isTooLong = (what: string, most: number): string => `${what} is longer than ${most} characters.`;
const hasControlCharacter = (what: string): string => `${what} contains a control character.`;

/** No control characters and no leading dash, because these values reach ssh, shells and configuration files. */
export const word = (what: string, most: number): z.ZodString =>
  z
    .string()
    .trim()
    .min(1, isMissing(what))
    .max(most, isTooLong(what, most))
    .regex(/^[^\p{Cc}]*$/u, hasControlCharacter(what))
    .regex(/^[^-]/, `${what} may not begin with a dash.`);

export const address = word('The address', 253).regex(
  /^[A-Za-z0-9._:%[\]-]+$/,
  'The address must be a host name or an IP address, without spaces.',
);

/** A path below /etc/pve: relative, without `..`; '' is the root. */
export const treePath = z
  .string()
  .max(4096, isTooLong('The path', 4096))
  .regex(/^(?!\/)[^\0]*$/, 'The path must be relative to /etc/pve.')
  .refine((path) => !path.split('/').includes('..'), 'The path may not contain "..".');

export const clusterName = z
  .string()
  .trim()
  .regex(
    /^[A-Za-z0-9](?:[A-Za-z0-9-]{0,13}[A-Za-z0-9])?$/,
    'A cluster name must be 1 to 15 letters, digits and dashes, and must begin and end with a letter or digit.',
  );

export const engine = z.enum(ENGINES, 'The engine must be "totem" or "corosync".');

export const nodeId = z.number().int().min(1, 'A node ID must be at least 1.').max(0xffffffff);

export const nodeName = z
  .string()
  .regex(/^[A-Za-z0-9](?:[A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$/, 'This is not a valid node name.');

/** Corosync takes any text for a name, and a cluster that has such a name can be changed like any other. */
export const presentName = z
  .string()
  .min(1)
  .max(255, isTooLong('The name', 255))
  .regex(/^[^\p{Cc}]*$/u, hasControlCharacter('The name'));

export const link = z
  .number()
  .int()
  .min(0, 'The link number must be between 0 and 7.')
  .max(7, 'The link number must be between 0 and 7.');

export const priority = z.union([z.null(), z.number().int().min(0).max(255, 'The priority must be at most 255.')]);

export const confText = z.string().max(1024 * 1024, 'The file is larger than 1 MiB.');

export const digest = z.string().regex(/^[0-9a-f]{64}$/, 'This is not a SHA-256 digest.');

export const seenFile = z.union([z.null(), digest]);

/** sudo reads one line as the password; anything after a line break would become input of the command. */
export const secret = z
  .string()
  .min(1, 'This field cannot be empty.')
  .max(1000, TOO_LONG)
  .regex(/^[^\r\n\0]*$/, 'This field cannot contain a line break.');

export const terminalSize = z.object({
  columns: z.number().int().min(2).max(2000),
  rows: z.number().int().min(1).max(2000),
});

export const optionName = z.string().regex(/^[a-z][a-z0-9_-]{0,40}$/, 'is not a valid option name');

export const fenceAgent = z
  .string()
  .regex(/^fence_[a-z0-9_]{1,60}$/, 'is not a fence agent name such as fence_ipmilan');

export const fenceDeviceRequest = z.object({
  kind: z.literal('agent'),
  agent: fenceAgent,
  options: z.record(optionName, secret),
  nodeOptions: z.record(presentName, z.record(optionName, secret)),
});
