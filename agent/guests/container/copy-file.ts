/**
 * Copies a file into a running container, or out of it. A process with the container's root folder and users opens the file, so
 * the kernel resolves every link inside the container and maps the owners. It is the node's perl, because a container may have no
 * tools, and Node has no chroot(2).
 */
import { randomBytes } from 'node:crypto';
import { readlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DISK_JOB_MS, runProgram, stderrOf } from '../../os/run-program.ts';
import { createNew, exists, findFile, realPath, removeFile, renameFile, setMode } from '../storages/storage-files.ts';

export interface FileCopy {
  /** The path on the node. */
  readonly outside: string;
  /** The path in the container. */
  readonly inside: string;
  /** A name or a number, as the side that gets the file knows them. */
  readonly user?: string | undefined;
  readonly group?: string | undefined;
  /** Octal digits. */
  readonly perms?: string | undefined;
}

/** Loads its module before chroot: afterwards, perl would load the container's. */
// shellcheck skip: This is Perl.
const PRELUDE = String.raw`
use strict; use Fcntl;
my ($pid, $path, $user, $group, $perms, $draft) = @ARGV;
chroot("/proc/$pid/root") and chdir('/') or die "the container cannot be entered: $!\n";
sub regular {
  my ($name) = @_;
  stat($name) or die "$name in the container: $!\n";
  -f _ or die "$name in the container is not a regular file\n";
  sysopen(my $file, $name, O_RDONLY | O_NONBLOCK | O_NOCTTY) or die "$name in the container: $!\n";
  -f $file or die "$name in the container is not a regular file\n";
  return $file;
}
sub pass {
  my ($from, $to) = @_;
  while (1) {
    my $left = sysread($from, my $data, 1 << 20) // die "$path could not be read: $!\n";
    return if $left == 0;
    $left -= syswrite($to, $data, $left, -$left) // die "$path could not be written: $!\n" while $left > 0;
  }
}
`;

const PULL = String.raw`${PRELUDE}pass(regular($path), \*STDOUT);`;

/** Writes a draft and renames it, so that a full disk leaves the former file whole. */
// shellcheck skip: This is Perl.
const PUSH = String.raw`${PRELUDE}
sub id {
  my ($name, $list, $former) = @_;
  return $former // 0 if $name eq '';
  return $name if $name =~ /^[0-9]+$/;
  my $file = regular($list);
  while (<$file>) { return $1 if /^\Q$name\E:[^:]*:([0-9]+):/ }
  die "$list in the container has no $name\n";
}
for (my $links = 0; defined(my $target = readlink($path)); $links++) {
  $links < 40 or die "$path in the container is a loop of links\n";
  $path = $target =~ m{^/} ? $target : ($path =~ s{[^/]*\z}{}r) . $target;
}
my @former = stat($path);
!@former or -f _ or die "$path in the container is not a regular file\n";
my @owner = (id($user, '/etc/passwd', $former[4]), id($group, '/etc/group', $former[5]));
$draft = ($path =~ s{[^/]*\z}{}r) . $draft;
sysopen(my $file, $draft, O_WRONLY | O_CREAT | O_EXCL, 0600) or die "$path in the container: $!\n";
$SIG{$_} = sub { die "interrupted\n" } for qw(INT TERM HUP);
eval {
  pass(\*STDIN, $file);
  chown(@owner, $file) or die "the container has no user and group @owner: $!\n";
  chmod($perms ne '' ? oct($perms) : @former ? $former[2] & 07777 : 0644, $file) and close($file)
    and rename($draft, $path) or die "$path in the container: $!\n";
} or do { my $why = $@; unlink($draft); die $why };
`;

const draftName = (): string => `.pct-${randomBytes(8).toString('hex')}`;

/** `file`: on the node. It becomes the standard input or output before the process gives up the node's users. */
async function inContainer(
  pid: number,
  script: typeof PUSH | typeof PULL,
  file: string,
  { group = '', inside, perms = '', user = '' }: FileCopy,
  signal: AbortSignal,
): Promise<void> {
  const hasOwnUsers = readlinkSync(`/proc/${pid}/ns/user`) !== readlinkSync('/proc/self/ns/user');
  const line = [
    ...(hasOwnUsers ? ['nsenter', `--target=${pid}`, '--user', '--'] : []),
    'perl',
    '-e',
    script,
    '--',
    String(pid),
    inside,
    user,
    group,
    perms,
    draftName(),
  ];
  const shell = `exec "$@" ${script === PUSH ? '<' : '>'} "$0"`;
  await runProgram('sh', ['-c', shell, file, ...line], { timeoutMs: DISK_JOB_MS, signal, cwd: '/' }).catch(
    (error: unknown) => {
      throw stderrOf(error) === '' ? error : new Error(stderrOf(error), { cause: error });
    },
  );
}

function refuseWrong({ group, outside, perms, user }: FileCopy): void {
  if (!outside.startsWith('/')) throw new Error(`${outside} is not an absolute path`);
  if (perms !== undefined && !/^(?:0o?)?[0-7]{1,4}$/.test(perms))
    throw new Error(`perms: "${perms}" is not an octal mode like 0644`);
  for (const name of [user, group])
    if (name !== undefined && !/^(?:[0-9]{1,9}|[A-Za-z_][\w.-]*\$?)$/.test(name))
      throw new Error(`"${name}" is neither the name nor the number of a user or group`);
}

/** `pid`: the container's first process. */
export async function pushFile(pid: number, copy: FileCopy, signal: AbortSignal): Promise<void> {
  refuseWrong(copy);
  if ((await findFile(copy.outside))?.kind !== 'file')
    throw new Error(`${copy.outside} is not a regular file on this node`);
  await inContainer(pid, PUSH, copy.outside, { ...copy, perms: copy.perms?.replace('o', '') }, signal);
}

export async function pullFile(pid: number, copy: FileCopy, signal: AbortSignal): Promise<void> {
  refuseWrong(copy);
  const { group, outside, perms, user } = copy;
  const path = (await exists(outside)) ? await realPath(outside) : outside;
  const former = await findFile(path);
  if (former !== null && former.kind !== 'file') throw new Error(`${outside} is not a regular file on this node`);
  if (!(await exists(dirname(path)))) throw new Error(`${dirname(path)} does not exist on this node`);
  const draft = join(dirname(path), draftName());
  try {
    if (!(await createNew(draft, 'file', 0o600))) throw new Error(`${draft} already exists`);
    await inContainer(pid, PULL, draft, copy, signal);
    // chown refuses a number with a colon and no group behind it.
    const owner = `${user ?? former?.uid ?? ''}:${group ?? former?.gid ?? ''}`.replace(/:$/, '');
    await runProgram('chown', ['--', owner, draft]);
    await setMode(
      draft,
      perms === undefined ? (former?.mode ?? 0o644) & 0o777 : Number.parseInt(perms.replace('o', ''), 8),
    );
    await runProgram('sync', ['--', draft], { timeoutMs: DISK_JOB_MS });
    await renameFile(draft, path);
  } finally {
    await removeFile(draft);
  }
}
