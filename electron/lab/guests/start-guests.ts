/** Starts three guests in a new lab, so that the app has some to show. */
import type { LabBackend } from '../lab.ts';
import { run, type Ran } from '../run.ts';
import { containerScript, SHARED_STORAGE_SCRIPT, sharedVmScript, vmScript } from './tiny-guests.ts';

const GUESTS = [
  { node: 'pve1', vmid: 100, program: 'qm', script: sharedVmScript },
  { node: 'pve2', vmid: 101, program: 'qm', script: vmScript },
  { node: 'pve1', vmid: 102, program: 'pct', script: containerScript },
] as const;

/** Starts the guests that are missing; those of an earlier start stay as they are. Rejects with a sentence. */
export async function startGuests(
  members: number,
  enter: (node: string, command: readonly string[]) => ReturnType<LabBackend['enter']>,
  onProgress: (line: string) => void,
): Promise<void> {
  const onNode = (node: string, text: string): Promise<Ran> => {
    const { program, args, cwd } = enter(node, ['sh', '-c', text]);
    return run(program, args, { cwd });
  };
  const begin = async ({ node, program, script, vmid }: (typeof GUESTS)[number]): Promise<void> => {
    if ((await onNode(node, `ls /etc/pve/nodes/*/*/${vmid}.conf`)).code === 0) return;
    const made = await onNode(node, script(node, vmid, ['onboot: 1', `startup: order=${vmid - 99}`]));
    const started = made.code === 0 ? await onNode(node, `${program} start ${vmid}`) : made;
    if (started.code !== 0)
      throw new Error(`The guest ${vmid} did not start on ${node}: ${started.stderr.trim() || started.stdout.trim()}`);
    onProgress(`${node}: guest ${vmid} is running`);
  };
  const added = await onNode('pve1', SHARED_STORAGE_SCRIPT);
  if (added.code !== 0) throw new Error(`The shared storage was not added: ${added.stderr.trim()}`);
  await Promise.all(GUESTS.filter(({ node }) => node === 'pve1' || members > 1).map(begin));
}
