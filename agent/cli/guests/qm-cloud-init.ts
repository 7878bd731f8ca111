/** `qm cloudinit`: the data that cloud-init gets in a virtual machine. */
import { Argument, type Command } from 'commander';
import { seedPlace, updateCloudInit } from '../../guests/cloud-init/update-cloud-init.ts';
import { seedOf } from '../../guests/cloud-init/nocloud.ts';
import { nodeResolver, readSnippets } from '../../guests/cloud-init/write-drive.ts';
import { isCloudInitOption, SEED_PARTS, type SeedPart } from '../../guests/conf/cloud-init.ts';
import { pendingText } from '../../guests/conf/pending.ts';
import { vmSettings } from '../../guests/conf/vm-settings.ts';
import { notes, type GuestContext } from './guest-context.ts';
import { pendingOf, vmidArgument } from './guest-reading.ts';
import { print } from '../terminal.ts';

export function addCloudInitCommands(program: Command, context: GuestContext): void {
  const { node, ports, watcher } = context;
  const group = program.command('cloudinit').description('the data that cloud-init gets in a virtual machine');
  group
    .command('dump')
    .description('print a part of the data for cloud-init, as the next start writes it')
    .addArgument(vmidArgument())
    .addArgument(new Argument('<type>', 'the part').choices(SEED_PARTS))
    .action(async (vmid: number, part: SeedPart) => {
      const { conf, path } = await context.own('vm', vmid);
      const settings = vmSettings(conf);
      if (!settings.ok) throw new Error(`${path}: ${settings.error}`);
      const place = await seedPlace(node, ports, vmid);
      print(seedOf(settings.value, place, nodeResolver(), await readSnippets(settings.value.cloudInit, place))[part]);
    });
  group
    .command('pending')
    .description('print the options of cloud-init in the drive (cur), and those that wait (new, del)')
    .addArgument(vmidArgument())
    .action(async (vmid: number) =>
      print(pendingText((await pendingOf(context, 'vm', vmid)).filter(({ key }) => isCloudInitOption(key)))),
    );
  group
    .command('update')
    .description('generate the cloud-init drive now, as each start does')
    .addArgument(vmidArgument())
    .action(async (vmid: number) =>
      notes(await updateCloudInit(node, ports, await context.own('vm', vmid), {}, watcher)),
    );
}
