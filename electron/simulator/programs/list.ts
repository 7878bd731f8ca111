/** All programs of a simulated machine, and the few that run other programs or tell about the machine. */
import { posix } from 'node:path';
import { AGENT_PROGRAM } from '../../../agent/os/engine-preference.ts';
import { KERNEL_HOSTNAME } from '../machine/disk.ts';
import { MEMORY } from '../machine/place.ts';
import { codeOf, readFile, reasonOf, type Call, type Program } from './call.ts';
import { CONTAINER_TOOLS } from './containers.ts';
import { FILE_TOOLS } from './file-tools.ts';
import { IMAGE_TOOLS } from './images.ts';
import { LIBVIRT_TOOLS } from './libvirt.ts';
import { NETWORK_TOOLS } from './network-tools.ts';
import { sh } from './shell.ts';
import { printLines, TEXT_TOOLS } from './text-tools.ts';

const LATE = 124;
const NOT_FOUND = 127;
const SIGNALLED = 128;

/** The agent runs in a process of its own, which ends with its caller. */
const agent: Program = async ({ args, computer, env, process, stderr, stdin, stdout }) => {
  const child = computer.start([AGENT_PROGRAM, ...args], { env, parent: process });
  if (child === null) return NOT_FOUND;
  const forget = process.hold(() => child.signal('SIGKILL'));
  void stdin.copyTo((chunk) => child.stdin.write(chunk)).then(() => child.stdin.end());
  child.stderr.on('data', stderr);
  await new Promise((resolve) => child.stdout.on('data', stdout).once('end', resolve));
  forget();
  return (await child.ended).code ?? SIGNALLED;
};

/** Returns the command behind the options of a program. `plain` has those that take no value. */
function commandIn(args: readonly string[], ...plain: readonly string[]): readonly string[] {
  const [first = '', ...rest] = args;
  return first.startsWith('-') ? commandIn(rest.slice(plain.includes(first) ? 0 : 1), ...plain) : args;
}

const timeout: Program = (call) => {
  const [seconds, ...args] = commandIn(call.args);
  return new Promise((resolve) => {
    const limit = call.process.timers.setTimeout(() => resolve(LATE), Number(seconds) * 1000);
    void call
      .run({ ...call, args })
      .then(resolve)
      .finally(limit.close);
  });
};

/** The agent's services are known by their command. */
const processesNamed = ({ computer }: Call, name = '') =>
  [...computer.processes].filter(([{ argv }]) => argv[argv[1] === AGENT_PROGRAM ? 2 : 0] === name);

export const PROGRAMS: ReadonlyMap<string, Program> = new Map(
  Object.entries<Program>({
    ...TEXT_TOOLS,
    ...FILE_TOOLS,
    ...NETWORK_TOOLS,
    ...IMAGE_TOOLS,
    ...LIBVIRT_TOOLS,
    ...CONTAINER_TOOLS,
    sh,
    pvecm: (call) => agent({ ...call, args: ['pvecm', ...call.args] }),
    timeout,
    ':': () => true,
    true: () => true,
    false: () => false,
    sleep: ({ args, process }) => process.sleep<void>(Number(args[0]) * 1000),
    setpriv: (call) => call.run({ ...call, args: commandIn(call.args, '--clear-groups') }),
    xargs: async (call) => {
      const more = (await call.stdin.all()).toString().split('\0');
      return call.run({ ...call, args: [...commandIn(call.args, '-0'), ...more] });
    },
    env: ({ args: [option = '', ...args], ...call }) => {
      if (!option.startsWith('--chdir=')) throw new Error('the simulated program only changes the folder');
      return call.run({ ...call, args, cwd: option.slice('--chdir='.length) });
    },
    uname: (call) => {
      const option = call.args[0];
      const name = readFile(call, KERNEL_HOSTNAME).toString();
      printLines(call, [option === '-m' ? 'x86_64' : option === '-a' ? `Linux ${name} simulated x86_64` : name]);
    },
    reboot: ({ computer }) => computer.reboot(),
    uptime: (call) => printLines(call, [`up ${Math.floor(call.computer.uptime() / 60)} min`]),
    free: (call) => {
      const total = MEMORY / 1024 ** 2;
      const used = Math.round(call.computer.usage().memory / 1024 ** 2);
      printLines(call, ['\ttotal\tused\tfree', `Mem:\t${total}\t${used}\t${total - used}`]);
    },
    pidof: (call) => {
      const found = processesNamed(call, call.args[0]).map(([{ pid }]) => pid);
      return found.length > 0 && printLines(call, [found.join(' ')]);
    },
    // It prints the ages of the processes with a name.
    ps: (call) => {
      const ages = processesNamed(call, call.args.at(-1)).map(([, sinceS]) =>
        Math.floor(call.computer.uptime() - sinceS),
      );
      return ages.length > 0 && printLines(call, ages);
    },
  }),
);

/** Runs the program that the first argument names, within the process of the caller. Never rejects. */
export async function runCommand(call: Call): Promise<number> {
  const [path = '', ...args] = call.args;
  const program = path === AGENT_PROGRAM ? agent : PROGRAMS.get(posix.basename(path));
  if (program === undefined) {
    call.stderr(`sh: ${path}: not found\n`);
    return NOT_FOUND;
  }
  try {
    return codeOf(await program({ ...call, args }));
  } catch (error) {
    const stderr = reasonOf(error);
    call.stderr(`${/^error: /i.test(stderr) ? '' : `${path}: `}${stderr}\n`);
    return 1;
  }
}
