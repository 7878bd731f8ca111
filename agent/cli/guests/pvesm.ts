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
import { abilitiesOf, USABLE_KINDS } from '../../core/conf/storage-kinds.ts';
import { refuseWithoutRoot } from '../../guests/needs/prepare-node.ts';
import { ALL_CONTENT, contentOf, storageNotes } from '../../core/guests/conf/storage-conf.ts';
import { onOff, wordsOf } from '../../core/guests/conf/tables/checks.ts';
import { STORAGE_TABLE } from '../../core/guests/conf/tables/storage-table.ts';
import { storagesOf } from '../../guests/guest-files.ts';
import { storageReports } from '../../guests/storages/status.ts';
import type { NodeLayout } from '../../os/layout.ts';
import type { Watcher } from '../../core/procedure.ts';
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
  const program = guestProgram('pvesm', "manage the cluster's storage and download images");
  applyEffects(program, context.node, context.signal);
  const command = (name: string, description: string): Command => program.command(name).description(description);
  addReading(command, context);
  addChanging(command, context);
  addVolumes(command, context);
  addDownloading(command, context);
  for (const one of program.commands)
    one
      .addOption(formatOption())
      .addOption(new Option('--json', 'alias for --output-format json').implies({ outputFormat: 'json' }));
  addUnsupported(program, [
    'apiinfo',
    'cifsscan',
    'export',
    'extractconfig',
    'import',
    'iscsiscan',
    'lvmscan',
    'lvmthinscan',
    'nfsscan',
    'prune-backups',
    'scan',
    'zfsscan',
  ]);
  addManualHelp(program);
  return program;
}

type NewCommand = (name: string, description: string) => Command;

const storageArgument = (): Argument => new Argument('<storage>', 'storage ID');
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
  command('status', 'show the status and usage of each storage on this node')
    .option('--storage <storage>', 'show only this storage')
    .addOption(contentOption('show only storage that supports this content type'))
    .addOption(flag('enabled', 'show only storage that is enabled on this node'))
    .option('--target <node>', 'show only shared storage that is also available on the given node')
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
  command('list', 'list the contents of a storage')
    .addArgument(storageArgument())
    .addOption(contentOption('list only this content type'))
    .option('--vmid <vmid>', 'list only the disks and backups of this guest', guestNumber)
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
  const add = command('add', 'add a storage; shared storage is tested first')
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

  const set = command('set', "change a storage's options").addArgument(storageArgument());
  const changed = addStorageOptions(set, FIXED);
  set
    .option('--delete <options>', 'options to remove', (text, former = '') => `${former},${text}`)
    .action((id: string, options: FormatOption & { readonly delete?: string }) => {
      const deleted = wordsOf(options.delete ?? '');
      const both = deleted.find((key) => Object.hasOwn(changed, key));
      if (both !== undefined) throw new Error(`cannot set and delete property '${both}' at the same time!`);
      const empty = Object.fromEntries(deleted.map((key) => [key, '']));
      return change({ kind: 'set', id, options: { ...changed, ...empty } }, options);
    });

  command('remove', 'remove a storage from storage.cfg without deleting its data')
    .addArgument(storageArgument())
    .action((id: string, options: FormatOption) => change({ kind: 'remove', id }, options));
}

function addVolumes(command: NewCommand, context: GuestContext): void {
  const { node, ports } = context;
  const volumeArgument = (): Argument => new Argument('<volume>', 'volume ID, such as local:100/vm-100-disk-0.qcow2');
  command('alloc', 'allocate an empty disk image; never overwrites an existing one')
    .addArgument(storageArgument())
    .argument('<vmid>', 'ID of the owning guest, which need not exist yet', guestNumber)
    .argument('<filename>', "file name, such as vm-100-disk-0.qcow2; '' uses the next free name")
    .argument('<size>', 'size in KiB, or with the suffix M or G')
    .addOption(
      new Option('--format <format>', 'image format, by default taken from the file name').choices(VOLUME_FORMATS),
    )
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
  command('free', 'delete an unused disk, image, template or backup')
    .addArgument(volumeArgument())
    .option('--storage <storage>', 'storage ID, if the volume name does not include it')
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
  const certificates = (): Option => flag('verify-certificates', 'set to 0 to disable TLS certificate verification');

  command('download-url', 'download an image or template from a URL to a storage on this node')
    .addArgument(storageArgument())
    .requiredOption('--url <url>', 'HTTP or HTTPS URL')
    .addOption(new Option('--content <content>', 'content type').choices(DOWNLOAD_CONTENT).makeOptionMandatory())
    .option('--filename <name>', 'file name on the storage (default: taken from the URL)')
    .option('--checksum <sum>', 'expected checksum; the file is discarded if it does not match')
    .addOption(new Option('--checksum-algorithm <algorithm>', 'checksum algorithm').choices(Object.keys(ALGORITHMS)))
    .addOption(certificates())
    .action((id: string, options: UrlOptions) => {
      const { checksum: sum, checksumAlgorithm: algorithm, content, url } = options;
      if ((sum === undefined) !== (algorithm === undefined))
        throw new Error('--checksum and --checksum-algorithm must be used together');
      const checksum = sum === undefined || algorithm === undefined ? null : { algorithm, sum };
      return download({ kind: 'download-url', id, url, content, checksum }, options);
    });

  command('available', 'list the cloud images and container templates available for download').action(
    (options: FormatOption) => {
      const images = USUAL_IMAGES.map((image) => {
        const { content, name, title } = image;
        return { name, content, title, filename: filenameOf(image), source: sourceOf(image) };
      });
      const rows = [{ name: 'Name', content: 'Type', title: 'Description' }, ...images];
      const lines = rows.map(({ content, name, title }) => `${name.padEnd(24)} ${content.padEnd(7)} ${title}\n`);
      answerIn(options, images, lines.join(''));
    },
  );

  command('download', "download an available image and verify it against its publisher's current checksum")
    .addArgument(storageArgument())
    .addArgument(new Argument('<name>', 'image name').choices(USUAL_IMAGES.map(({ name }) => name)))
    .option('--filename <name>', 'file name on the storage (default: NAME.qcow2 or NAME.tar.xz)')
    .option('--mirror <url>', "base URL of a mirror with the publisher's directory layout")
    .addOption(certificates())
    .action((id: string, name: string, options: DownloadOptions & { readonly mirror?: string }) =>
      download({ kind: 'download', id, name, mirror: options.mirror }, options),
    );
}
