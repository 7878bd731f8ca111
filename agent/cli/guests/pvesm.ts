/** `pvesm`: the storages of the cluster and their images, with the options of Proxmox VE's pvesm(1) and of its API. */
import { Argument, Option, type Command } from 'commander';
import { storageContent } from '../../changes/storage/calls.ts';
import { changeStorage } from '../../changes/storage/change-storage.ts';
import { ALGORITHMS, DOWNLOAD_CONTENT, type Checksum, type WantedFile } from '../../changes/storage/download-file.ts';
import { downloadImage, type DownloadRequest } from '../../changes/storage/download-image.ts';
import { FIXED, type StorageChange } from '../../changes/storage/plan-change.ts';
import { filenameOf, sourceOf, USUAL_IMAGES } from '../../changes/storage/usual-images.ts';
import {
  allocateVolume,
  freeVolume,
  VOLUME_FORMATS,
  volumeNamed,
  type Allocation,
} from '../../changes/storage/volumes.ts';
import { abilitiesOf, USABLE_KINDS } from '../../conf/storage-kinds.ts';
import { refuseWithoutRoot } from '../../guests/needs/prepare-node.ts';
import { ALL_CONTENT, contentOf, storageNotes } from '../../guests/conf/storage-conf.ts';
import { onOff, wordsOf } from '../../guests/conf/tables/checks.ts';
import { STORAGE_TABLE } from '../../guests/conf/tables/storage-table.ts';
import { storagesOf } from '../../guests/guest-files.ts';
import { storageReports } from '../../guests/storages/status.ts';
import type { NodeLayout } from '../../os/layout.ts';
import type { Watcher } from '../../procedure.ts';
import { applyEffects } from '../command-effects.ts';
import { addUnsupported } from './guest-changing.ts';
import {
  answerIn,
  flag,
  formatOption,
  guestNumber,
  guestProgram,
  notes,
  runGuestProgram,
  type FormatOption,
  type GuestContext,
} from './guest-context.ts';
import { addManualHelp } from '../manual/add-help.ts';
import { contentTable, isEnabled, statusTable, statusValues, volumeValues } from './pvesm-output.ts';
import { complain, print } from '../terminal.ts';

export const run = (args: string[], layout: NodeLayout): Promise<number> => runGuestProgram(args, layout, pvesmProgram);

export function pvesmProgram(context: GuestContext): Command {
  const program = guestProgram('pvesm', 'show and change the storages of the cluster, and download images');
  applyEffects(program, context.node, context.signal);
  const command = (name: string, description: string): Command => program.command(name).description(description);
  addReading(command, context);
  addChanging(command, context);
  addVolumes(command, context);
  addDownloading(command, context);
  for (const one of program.commands)
    one
      .addOption(formatOption())
      .addOption(new Option('--json', 'the same as --output-format json').implies({ outputFormat: 'json' }));
  addUnsupported(program, [
    ...['apiinfo', 'cifsscan', 'export', 'extractconfig', 'import', 'iscsiscan', 'lvmscan'],
    ...['lvmthinscan', 'nfsscan', 'prune-backups', 'scan', 'zfsscan'],
  ]);
  addManualHelp(program);
  return program;
}

type NewCommand = (name: string, description: string) => Command;

const storageArgument = (): Argument => new Argument('<storage>', 'the name of the storage');
const contentOption = (meaning: string): Option => new Option('--content <content>', meaning).choices(ALL_CONTENT);

/** Prints each line when it is said. Beside a JSON document the lines go to standard error. */
function printing({ signal }: GuestContext, { outputFormat = 'text' }: FormatOption): Watcher {
  let printed = 0;
  return {
    signal,
    onStep: ({ output, state }) => {
      // The last line of a failed step is its error, which the program prints.
      if (state !== 'running') return;
      for (const line of output.slice(printed)) (outputFormat === 'text' ? print : complain)(`${line}\n`);
      printed = output.length;
    },
  };
}

interface StatusOptions extends FormatOption {
  readonly storage?: string;
  readonly content?: string;
  readonly enabled?: boolean;
  readonly target?: string;
}

function addReading(command: NewCommand, { node }: GuestContext): void {
  command('status', 'show the state of the storages on this node, and how full they are')
    .option('--storage <storage>', 'only this one')
    .addOption(contentOption('only those that take this content'))
    .addOption(flag('enabled', 'only those that are enabled on this node'))
    .option('--target <node>', 'only the shared ones that this other node has too')
    .action(async (options: StatusOptions) => {
      const { content, enabled, storage, target = node.hostname } = options;
      refuseWithoutRoot(node);
      const all = await storagesOf(node.tree);
      if (storage !== undefined && !all.some(({ id }) => id === storage))
        throw new Error(`storage '${storage}' does not exist`);
      const chosen = all.filter(
        (one) =>
          one.id === (storage ?? one.id) &&
          (content === undefined || contentOf(one).includes(content)) &&
          (target === node.hostname || (one.isShared && (one.nodes.length === 0 || one.nodes.includes(target)))),
      );
      const reports = (await storageReports(chosen, node.hostname)).filter((one) => enabled !== true || isEnabled(one));
      notes(storageNotes(chosen.map((one) => ({ ...one, fault: null }))));
      notes(reports.flatMap(({ why }) => why ?? []));
      answerIn(options, reports.map(statusValues), statusTable(reports));
    });
  command('list', 'list what is on a storage')
    .addArgument(storageArgument())
    .addOption(contentOption('only this content'))
    .option('--vmid <vmid>', 'only the disks and backups of this guest', guestNumber)
    .action(async (id: string, options: FormatOption & { readonly content?: string; readonly vmid?: number }) => {
      const volumes = (await storageContent(node, id)).filter(
        ({ content, vmid }) => content === (options.content ?? content) && vmid === (options.vmid ?? vmid),
      );
      answerIn(options, volumes.map(volumeValues), contentTable(volumes));
    });
}

/** Gives the command the options of storage.cfg. Returns the values that are typed. */
function addStorageOptions(command: Command, hidden: readonly string[]): Record<string, string> {
  const typed: Record<string, string> = {};
  for (const [name, { check, handling, meaning }] of Object.entries(STORAGE_TABLE)) {
    const value = check === onOff || name === 'is_mountpoint' ? '[0|1]' : name === 'nodes' ? '<node>' : '<value>';
    command.addOption(
      new Option(`--${name} ${value}`, meaning).hideHelp(handling === 'named' || hidden.includes(name)),
    );
    command.on(`option:${name}`, (text: string | null | undefined) => {
      const former = name === 'content' || name === 'nodes' ? (typed[name] ?? []) : [];
      typed[name] = [former, text ?? '1'].flat().join(',');
    });
  }
  return typed;
}

function addChanging(command: NewCommand, context: GuestContext): void {
  const change = async (wanted: StorageChange, options: FormatOption): Promise<void> => {
    await context.settled();
    answerIn(options, await changeStorage(context.node, wanted, undefined, printing(context, options)), '');
  };
  // Other types have other options, and their error must name the type.
  const add = command('add', 'add a storage; a shared one is proven first')
    .argument('<type>', USABLE_KINDS.join(' or '))
    .addArgument(storageArgument())
    .allowUnknownOption()
    .allowExcessArguments();
  const added = addStorageOptions(add, []);
  add.action((type: string, id: string, options: FormatOption) => {
    const stray = add.args[2];
    if (stray !== undefined && abilitiesOf(type).isUsable) throw new Error(`no such option '${stray}'`);
    return change({ kind: 'add', id, type, options: added }, options);
  });

  const set = command('set', 'change the options of a storage').addArgument(storageArgument());
  const changed = addStorageOptions(set, FIXED);
  set
    .option('--delete <options>', 'remove these options', (text, former = '') => `${former},${text}`)
    .action((id: string, options: FormatOption & { readonly delete?: string }) => {
      const deleted = wordsOf(options.delete ?? '');
      const both = deleted.find((key) => Object.hasOwn(changed, key));
      if (both !== undefined) throw new Error(`cannot set and delete property '${both}' at the same time!`);
      const empty = Object.fromEntries(deleted.map((key) => [key, '']));
      return change({ kind: 'set', id, options: { ...changed, ...empty } }, options);
    });

  command('remove', 'remove a storage from storage.cfg; its files stay')
    .addArgument(storageArgument())
    .action((id: string, options: FormatOption) => change({ kind: 'remove', id }, options));
}

function addVolumes(command: NewCommand, context: GuestContext): void {
  const { node, ports } = context;
  const volumeArgument = (): Argument => new Argument('<volume>', 'like local:100/vm-100-disk-0.qcow2');
  command('alloc', 'make an empty disk; an existing one is never overwritten')
    .addArgument(storageArgument())
    .argument('<vmid>', 'the guest that owns it, which need not exist yet', guestNumber)
    .argument('<filename>', "like vm-100-disk-0.qcow2; '' takes the next free name")
    .argument('<size>', 'in KiB, or with M or G')
    .addOption(new Option('--format <format>', 'that of the filename when not given').choices(VOLUME_FORMATS))
    .action(
      async (
        storage: string,
        vmid: number,
        filename: string,
        size: string,
        options: FormatOption & Pick<Allocation, 'format'>,
      ) => {
        const request = { storage, vmid, filename, size, format: options.format };
        const volid = await allocateVolume(node, request, printing(context, options));
        answerIn(options, { volid }, `successfully created '${volid}'\n`);
      },
    );
  command('path', 'print the path of a volume on this node')
    .addArgument(volumeArgument())
    .action(async (volid: string, options: FormatOption) => {
      const { path } = await volumeNamed(node, volid);
      answerIn(options, { volid, path }, `${path}\n`);
    });
  command('free', 'delete a disk, image, template or backup that no guest uses')
    .addArgument(volumeArgument())
    .option('--storage <storage>', 'the storage, for a volume that is named without it')
    .action(async (name: string, options: FormatOption & { readonly storage?: string }) => {
      const { storage } = options;
      const volid = storage === undefined || name.includes(':') ? name : `${storage}:${name}`;
      if (storage !== undefined && !volid.startsWith(`${storage}:`))
        throw new Error(`storage ID mismatch: ${volid} is not on ${storage}`);
      await context.settled();
      const changed = await freeVolume(node, ports, volid, printing(context, options));
      if (!changed) complain(`volume '${volid}' does not exist\n`);
      answerIn(options, { volid, changed }, changed ? `Removed volume '${volid}'\n` : '');
    });
}

interface DownloadOptions extends FormatOption {
  readonly filename?: string;
  readonly verifyCertificates?: boolean;
}

interface UrlOptions extends DownloadOptions {
  readonly url: string;
  readonly content: WantedFile['content'];
  readonly checksum?: string;
  readonly checksumAlgorithm?: Checksum['algorithm'];
}

function addDownloading(command: NewCommand, context: GuestContext): void {
  const download = async (request: DownloadRequest, options: DownloadOptions): Promise<void> => {
    const whole = { ...request, filename: options.filename, verifiesCertificates: options.verifyCertificates };
    answerIn(options, await downloadImage(context.node, whole, undefined, printing(context, options)), '');
  };
  const certificates = (): Option => flag('verify-certificates', '0 accepts any certificate');

  command('download-url', 'download an image or a template into a storage of this node')
    .addArgument(storageArgument())
    .requiredOption('--url <url>', 'http:// or https://')
    .addOption(new Option('--content <content>', 'what it is').choices(DOWNLOAD_CONTENT).makeOptionMandatory())
    .option('--filename <name>', 'its name on the storage; that in the URL when not given')
    .option('--checksum <sum>', 'the file is kept only when it has this checksum')
    .addOption(new Option('--checksum-algorithm <algorithm>', 'that of the checksum').choices(Object.keys(ALGORITHMS)))
    .addOption(certificates())
    .action((id: string, options: UrlOptions) => {
      const { checksum: sum, checksumAlgorithm: algorithm, content, url } = options;
      if ((sum === undefined) !== (algorithm === undefined))
        throw new Error('--checksum and --checksum-algorithm need each other');
      const checksum = sum === undefined || algorithm === undefined ? null : { algorithm, sum };
      return download({ kind: 'download-url', id, url, content, checksum }, options);
    });

  command('available', 'list the usual cloud images and container templates').action((options: FormatOption) => {
    const images = USUAL_IMAGES.map((image) => {
      const { content, name, title } = image;
      return { name, content, title, filename: filenameOf(image), source: sourceOf(image) };
    });
    const rows = [{ name: 'Name', content: 'Type', title: 'Description' }, ...images];
    const lines = rows.map(({ content, name, title }) => `${name.padEnd(24)} ${content.padEnd(7)} ${title}\n`);
    answerIn(options, images, lines.join(''));
  });

  command('download', 'download one of the usual images, with the checksum that its publisher lists now')
    .addArgument(storageArgument())
    .addArgument(new Argument('<name>', 'the image').choices(USUAL_IMAGES.map(({ name }) => name)))
    .option('--filename <name>', 'its name on the storage; NAME.qcow2 or NAME.tar.xz when not given')
    .option('--mirror <url>', "a server that has the publisher's paths below this URL")
    .addOption(certificates())
    .action((id: string, name: string, options: DownloadOptions & { readonly mirror?: string }) =>
      download({ kind: 'download', id, name, mirror: options.mirror }, options),
    );
}
