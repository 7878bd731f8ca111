/**
 * The desktop app as a Debian package, made of electron-builder's folder. electron-builder's own target would download fpm from
 * GitHub. The package needs no maintainer scripts: triggers of dpkg register the desktop entry and the icon.
 */
import { chmod, cp, mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LINK_SCHEME } from '../electron/links.ts';
import { buildCommand, RUN_SUBCOMMAND } from './command-bundle.ts';
import { packDebian, placeFile, runPacker, type DebianPackage } from './debian-package.ts';
import { NOTICES_FILE } from './notices/text.ts';
import { project } from './project.ts';

/** /usr/lib/ringmaster belongs to the agent's package, and /opt/ringmaster to the folder for the browser. */
const HOME = '/usr/lib/ringmaster-app';

/**
 * The libraries that Electron links (readelf -d), without those that GTK brings, and those that it loads later: for notifications, for
 * the keyring, and libX11-xcb, without which it dies of SIGTRAP before its window opens.
 * Debian 13 and Ubuntu 24.04 have renamed some to …t64. Without that name apt may choose an imitation of ALSA there.
 */
const FIELDS = `Depends: libc6 (>= 2.28), libgcc-s1, libgtk-3-0t64 | libgtk-3-0, libasound2t64 | libasound2, libnss3, libgbm1,
 libudev1, libnotify4, libsecret-1-0, libx11-xcb1, xdg-utils
Recommends: openssh-client
Description: form Linux servers into a cluster, see it, and change it
 A desktop app that works over SSH. It edits corosync.conf with an automatic
 rollback, shows the running cluster, and adds nodes. It also works on existing
 clusters of Proxmox VE and Pacemaker, and installs nothing on them.
`;

/** Its file is named as `desktopName` in electron-builder.yml, by which a desktop finds the icon of the window. */
const DESKTOP_ENTRY = `[Desktop Entry]
Type=Application
Name=Ringmaster
Comment=Form a group of Linux servers into a cluster, see it, and change it
Exec=ringmaster %U
Icon=ringmaster
Terminal=false
Categories=System;
Keywords=cluster;corosync;Proxmox;Pacemaker;
MimeType=x-scheme-handler/${LINK_SCHEME};
StartupWMClass=ringmaster
`;

const LAUNCHER = `#!/bin/sh
here=${HOME}/command
${RUN_SUBCOMMAND}
exec ${HOME}/ringmaster "$@"
`;

/** The packaged Electron cannot run as Node, so the subcommands get the Node of the agent's runtime. */
async function addCommand(root: string, runtime: string): Promise<void> {
  const folder = join(root, HOME, 'command');
  await mkdir(folder);
  await runPacker('tar', ['-xzf', runtime, '-C', folder, 'node']);
  await buildCommand(join(folder, 'command.cjs'));
  await placeFile(join(root, 'usr/bin/ringmaster'), LAUNCHER, 0o755);
}

/** Writes ringmaster_VERSION_ARCH.deb into `output` and resolves to its path. Needs dpkg-deb. */
export function buildAppPackage(
  folder: string,
  { version, arch, compression }: Pick<DebianPackage, 'version' | 'arch' | 'compression'>,
  output: string,
): Promise<string> {
  // With a tilde, dpkg sorts 1.0.0-rc.1 before 1.0.0, as npm does.
  const about = { name: 'ringmaster', version: version.replaceAll('-', '~'), arch, fields: FIELDS, compression };
  return packDebian(about, output, async (root) => {
    await cp(folder, join(root, HOME), { recursive: true, verbatimSymlinks: true });
    // Chromium's sandbox uses this helper where a user may make no namespaces, as on Ubuntu since 24.04.
    await chmod(join(root, HOME, 'chrome-sandbox'), 0o4755);
    await addCommand(root, join(folder, 'resources', 'agent', `runtime-linux-${arch}.tar.gz`));
    await placeFile(join(root, 'usr/share/applications/ringmaster.desktop'), DESKTOP_ENTRY);
    const icon = await readFile(join(project, 'build', 'icon.png'));
    await placeFile(join(root, 'usr/share/icons/hicolor/512x512/apps/ringmaster.png'), icon);
    const notices = await readFile(join(folder, 'resources', NOTICES_FILE), 'utf8');
    const copyright = `Ringmaster, by the Ringmaster authors.\n\n${notices}`;
    await placeFile(join(root, 'usr/share/doc/ringmaster/copyright'), copyright);
  });
}
