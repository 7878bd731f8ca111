/** `pvesh`: the paths of Proxmox VE's API that scripts read most, with the options of its pvesh(1). */
import { Argument, Option, type Command } from 'commander';
import type { NodeLayout } from '../../os/layout.ts';
import { addUnsupported } from './guest-changing.ts';
import { flag, guestNumber, guestProgram, runGuestProgram, type GuestContext } from './guest-context.ts';
import { addManualHelp } from '../manual/add-help.ts';
import { formatAnswer, OUTPUT_FORMATS, type Style } from './pvesh-output.ts';
import { API_PATHS, RESOURCE_TYPES, type ApiPath, type Parameters } from './pvesh-paths.ts';
import { print } from '../terminal.ts';

export const run = (args: string[], layout: NodeLayout): Promise<number> => runGuestProgram(args, layout, pveshProgram);

interface GetOptions extends Parameters {
  readonly outputFormat?: Style['format'];
  readonly noborder?: boolean;
  readonly noheader?: boolean;
  readonly humanReadable?: boolean;
  readonly quiet?: boolean;
}

export function pveshProgram(context: GuestContext): Command {
  const program = guestProgram('pvesh', 'query the cluster state through Proxmox VE API paths');
  // Other paths have other options, and their error must name the path: `pathOf` checks both, and commander does not.
  const get = program
    .command('get')
    .description('read an API path')
    .addArgument(new Argument('<path>', 'API path').choices(Object.keys(API_PATHS)).argParser(String))
    .option('--vmid <vmid>', 'for /cluster/nextid: fail if this VMID is in use', guestNumber)
    .addOption(new Option('--type <type>', 'for /cluster/resources: filter by resource type').choices(RESOURCE_TYPES))
    .addOption(new Option('--output-format <format>', 'output format').choices(OUTPUT_FORMATS))
    .addOption(flag('noborder', 'omit the table borders'))
    .addOption(flag('noheader', 'omit the column headers'))
    .addOption(flag('human-readable', 'set to 0 to print bytes and seconds as plain numbers'))
    .addOption(flag('quiet', 'suppress the output'))
    .allowUnknownOption()
    .allowExcessArguments();
  get.action(async (_path: string, options: GetOptions) => {
    const { columns, get: read, takes } = pathOf(get.args);
    const stray = (['vmid', 'type'] as const).find((name) => options[name] !== undefined && !takes.includes(name));
    if (stray !== undefined) throw new Error(`${get.args[0]} has no option '--${stray}'`);
    await context.settled();
    const answer = await read(context, options);
    const { humanReadable = true, noborder = false, noheader = false, outputFormat: format = 'text' } = options;
    const style = {
      format,
      hasBorder: !noborder,
      hasHeader: !noheader,
      isHumanReadable: humanReadable,
      isUtf8: isUtf8(),
    };
    if (options.quiet !== true) print(formatAnswer(answer, columns, style));
  });
  addUnsupported(program, ['create', 'delete', 'ls', 'set', 'usage']);
  addManualHelp(program);
  return program;
}

function pathOf([typed = '', stray]: readonly string[]): ApiPath {
  const found = API_PATHS[`/${typed.split('/').filter(Boolean).join('/')}`];
  if (found === undefined)
    throw new Error(`pvesh get ${typed} is not supported here. Supported paths: ${Object.keys(API_PATHS).join(', ')}`);
  if (stray !== undefined) throw new Error(`${typed} has no option '${stray}'`);
  return found;
}

/** The first of these variables that is set chooses the encoding: locale(7). */
const isUtf8 = (): boolean =>
  /utf-?8/i.test(['LC_ALL', 'LC_CTYPE', 'LANG'].map((name) => process.env[name]).find(Boolean) ?? '');
