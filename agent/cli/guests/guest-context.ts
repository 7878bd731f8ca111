/** Shared by qm, pct, vzdump, qmrestore and pvesm: the node they act on, their exit codes, and how they read their options. */

import { Command, CommanderError, InvalidArgumentError, Option } from 'commander';
import type { GuestFile, GuestKind } from '../../core/guests/conf/guest-file.ts';
import { TURN_STEP } from '../../guests/gate/gate.ts';
import { openGuests } from '../../guests/open-guests.ts';
import { NoSuchGuest, ownGuest } from '../../guests/guest-files.ts';
import type { GuestPorts } from '../../guests/guest-ports.ts';
import type { NodeLayout } from '../../os/layout.ts';
import type { Watcher } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { openTrial } from '../../rollout/trial-disk.ts';
import { NodeEngine } from '../../node/node-engine.ts';
import type { Node } from '../../node/node.ts';
import { thisNode } from '../../node/this-node.ts';
import { TreeClient } from '../../node/tree/tree-client.ts';
import { complain, print } from '../terminal.ts';

/** Proxmox VE's tools end with 2 when the configuration file does not exist, and with 255 for every other failure. */
const EXIT_NO_GUEST = 2;
const EXIT_FAILED = 255;

export interface GuestContext extends AsyncDisposable {
  readonly node: Node;
  /** The paths of this node, for the folder of sockets. */
  readonly layout: NodeLayout;
  readonly signal: AbortSignal;
  readonly ports: GuestPorts;
  /** Prints what the steps say to standard output, as Proxmox VE's tools do. */
  readonly watcher: Watcher;
  /** Resolves when the engine has told the members, or has not answered in time. */
  settled(): Promise<unknown>;
  /** Rejects with NoSuchGuest. */
  own(kind: GuestKind, vmid: number): Promise<GuestFile>;
  /** The exit code; 0 unless a command sets another one. */
  exitCode: number;
}

/** How long a command waits for the engine's first answer. */
const ANSWER_MS = 3_000;

export function openGuestContext(layout: NodeLayout, signal: AbortSignal): GuestContext {
  const engine = new NodeEngine(layout);
  const tree = new TreeClient(layout);
  const node = thisNode(layout, engine, tree, { isQuiet: true, onTrial: () => openTrial(layout) });
  const ports = openGuests(layout, node);
  return {
    layout,
    node,
    ports,
    signal,
    exitCode: 0,
    watcher: {
      signal,
      onStep: ({ id, output, state, title }) => {
        if (id === TURN_STEP && state === 'running') complain(`${title}\n`);
        if (state === 'done') for (const text of output) print(`${text}\n`);
      },
    },
    settled: () => engine.settled(ANSWER_MS),
    own: async (kind, vmid) => {
      await engine.settled(ANSWER_MS);
      const found = await ownGuest(tree, node.hostname, kind, vmid);
      if (!found.ok) throw new NoSuchGuest(found.error);
      return found.value;
    },
    [Symbol.asyncDispose]: async () => {
      tree.close();
      await engine.close();
    },
  };
}

/**
 * Makes one of these programs. Its commands must be added afterwards: they inherit that errors are thrown, which
 * runGuestProgram turns into exit codes.
 */
export const guestProgram = (name: string, description: string): Command =>
  new Command(name).description(description).exitOverride().configureOutput({ writeErr: complain });

/** Runs one of these programs, and resolves to its exit code. */
export async function runGuestProgram(
  args: readonly string[],
  layout: NodeLayout,
  program: (context: GuestContext) => Command,
): Promise<number> {
  const interrupted = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => interrupted.abort());
  // A lost console must not end the command in the middle: it has a guest to thaw, and files to remove.
  process.on('SIGHUP', () => interrupted.abort());
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  await using context = openGuestContext(layout, interrupted.signal);
  try {
    const command = program(context);
    await command.parseAsync(asLongOptions(args, command), { from: 'user' });
    return context.exitCode;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : EXIT_FAILED;
    complain(`${messageOf(error)}\n`);
    return error instanceof NoSuchGuest ? EXIT_NO_GUEST : EXIT_FAILED;
  }
}

/**
 * Writes options out, because Proxmox VE's tools also accept one dash (-net0) and a beginning that only one option has (--sshkey).
 * Other words that begin with a dash are values, or belong to a command that runs in the guest.
 */
export function asLongOptions(args: readonly string[], program: Command): string[] {
  const named = (parent: Command, [name, ...rest]: readonly string[]): Command => {
    const below = parent.commands.find((one) => one.name() === name);
    return below === undefined ? parent : named(below, rest);
  };
  const { options } = named(program, args);
  const end = args.findIndex((arg) => arg === '--' || arg === 'exec');
  let isValue = false;
  return args.map((arg, index) => {
    const [, name, value = ''] = /^--?([a-z][^=]*)(=.*)?$/s.exec(arg) ?? [];
    const isOption = name !== undefined && !isValue && (end === -1 || index < end);
    const exact = options.filter(({ long }) => long === `--${name}`);
    const begun = options.filter(({ long }) => (name?.length ?? 0) > 2 && long?.startsWith(`--${name}`) === true);
    const [option, other] = isOption ? (exact.length > 0 ? exact : begun) : [];
    isValue = option?.required === true && other === undefined && value === '';
    return option === undefined || other !== undefined ? arg : `${option.long}${value}`;
  });
}

/** Reads the argument `vmid`. */
export function guestNumber(text: string): number {
  if (/^[1-9][0-9]{2,8}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('It must be a VMID from 100 to 999999999.');
}

/** An option that may stand alone, or with 1 or 0: --skiplock, --skiplock 1. */
export const flag = (name: string, meaning: string): Option =>
  new Option(`--${name} [0|1]`, meaning).argParser((text) => {
    if (/^(?:1|on|yes|true)$/i.test(text)) return true;
    if (/^(?:0|off|no|false)$/i.test(text)) return false;
    throw new InvalidArgumentError('It must be 0 or 1.');
  });

const FORMATS = ['text', 'json', 'json-pretty'] as const;

export interface FormatOption {
  readonly outputFormat?: (typeof FORMATS)[number];
}
export const formatOption = (): Option => new Option('--output-format <format>', 'output format').choices(FORMATS);

export function answerIn({ outputFormat = 'text' }: FormatOption, value: unknown, text: string): void {
  if (outputFormat === 'text') print(text);
  else print(`${JSON.stringify(value, null, outputFormat === 'json' ? 0 : 2)}\n`);
}

export const notes = (lines: readonly string[]): void => {
  for (const line of lines) complain(`${line}\n`);
};

/** Names the flags that a person has given, and that have no effect. `given`: their values, by their names. */
export const noteUnused = (given: Readonly<Record<string, unknown>>, why: string): void =>
  notes(Object.entries(given).flatMap(([name, value]) => (value ? [`--${name} has no effect: ${why}`] : [])));
