/** Debian packages that are installed once on a machine, as a layer over the Debian that all hosts start from. */
import { createHash } from 'node:crypto';
import { mkdir, rename, rm } from 'node:fs/promises';
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { withLock } from '../../../electron/lab/lock.ts';
import { must } from '../../../electron/lab/run.ts';
import { serveMirror } from './debian-mirror.ts';
import { endsWithUs, IN_OWN_NAMESPACES } from './ends-with-us.ts';

/** Nothing starts here: policy-rc.d of invoke-rc.d(8). The unsafe I/O of dpkg(1) is for a disk that may be lost. */
const INSTALL = `
set -e
base=$1 layer=$2 repository=$3; shift 3
mount -t overlay overlay -o "lowerdir=$base,upperdir=$layer/root,workdir=$layer/work" "$layer/mount"
cd "$layer/mount"
mount -t proc proc proc
printf '#!/bin/sh\\nexit 101\\n' > usr/sbin/policy-rc.d
chmod 755 usr/sbin/policy-rc.d
. ./etc/os-release
echo "deb $repository $VERSION_CODENAME main" > tmp/sources.list
for task in update "install -y --no-install-recommends $*"; do
  DEBIAN_FRONTEND=noninteractive chroot . apt-get -q -o Dir::Etc::SourceList=/tmp/sources.list -o Dpkg::Options::=--force-unsafe-io $task
done
chroot . apt-get clean
rm -rf usr/sbin/policy-rc.d tmp/sources.list var/lib/apt/lists/*
`;

/** Resolves to the layer's directory, which is read-only to callers. `base` is the directory of the Debian below. */
export async function packageLayer(
  base: string,
  packages: readonly string[],
  say: (line: string) => void,
): Promise<string> {
  const recipe = createHash('sha256').update(packages.join()).digest('hex').slice(0, 8);
  // The layer is in the same directory as its base system, so that both are deleted together.
  const home = join(dirname(base), `packages-${recipe}`);
  const waiting = (holder: string): void => say(`waiting for ${holder}`);
  await withLock(`hosts-packages-${basename(dirname(base))}`, 'installs packages for the tests', waiting, async () => {
    if (existsSync(home)) return;
    say(`installing ${packages.join(', ')} for the hosts (a minute, once)`);
    const made = `${home}.new`;
    await rm(made, { recursive: true, force: true });
    for (const directory of ['root', 'work', 'mount']) await mkdir(join(made, directory), { recursive: true });
    const mirror = await serveMirror('127.0.0.1', 0);
    try {
      const [program, ...args] = endsWithUs([
        ...IN_OWN_NAMESPACES,
        'sh',
        '-c',
        INSTALL,
        'sh',
        base,
        made,
        `http://127.0.0.1:${mirror.port}/`,
        ...packages,
      ]);
      await must(program, args);
    } finally {
      mirror.close();
    }
    await rename(made, home);
  });
  return join(home, 'root');
}
