/** Builds small Debian packages, and a flat repository of them, with dpkg-deb alone. */
import { quote } from '../../../agent/core/shell-word.ts';

export interface OwnPackage {
  readonly name: string;
  readonly version: string;
  /** More lines of the control file, such as `Conflicts: corosync`. */
  readonly fields?: readonly string[];
  /** Texts by absolute path. The files below /etc are configuration files. */
  readonly files?: Readonly<Record<string, string>>;
  /** Lines of shell that run when the package is configured. */
  readonly postinst?: string;
}

function buildScript({ fields = [], files = {}, name, postinst, version }: OwnPackage): string {
  const control = [
    `Package: ${name}`,
    `Version: ${version}`,
    'Architecture: all',
    'Maintainer: Test <test@example.com>',
  ];
  const configuration = Object.keys(files).filter((path) => path.startsWith('/etc/'));
  const texts = {
    ...files,
    '/DEBIAN/control': [...control, ...fields, 'Description: a package of a test', ''].join('\n'),
    ...(configuration.length > 0 && { '/DEBIAN/conffiles': `${configuration.join('\n')}\n` }),
    ...(postinst !== undefined && { '/DEBIAN/postinst': `#!/bin/sh\nset -e\n${postinst}\n` }),
  };
  const file = `${name}_${version.replace(/^\d+:/, '')}_all.deb`;
  return `${Object.entries(texts)
    .map(([path, text]) => `put ${quote(`tree${path}`)} ${quote(text)}`)
    .join('\n')}
[ ! -f tree/DEBIAN/postinst ] || chmod 755 tree/DEBIAN/postinst
dpkg-deb --root-owner-group -Znone --build tree ${file} > /dev/null
{ cat tree/DEBIAN/control; printf 'Filename: ./%s\\nSize: %s\\nSHA256: %s\\n\\n' ${file} $(wc -c < ${file}) $(sum ${file}); } >> Packages
rm -r tree`;
}

/** A script after which `deb [trusted=yes] file:FOLDER ./` offers these packages and no others. Each is FOLDER/NAME_VERSION_all.deb. */
export const publishScript = (folder: string, packages: readonly OwnPackage[]): string => `(set -e
umask 022
put() { mkdir -p "\${1%/*}"; printf %s "$2" > "$1"; }
sum() { sha256sum < "$1" | cut -c 1-64; }
mkdir -p ${quote(folder)}
cd ${quote(folder)}
: > Packages
${packages.map(buildScript).join('\n')}
printf 'Date: %s\\nSHA256:\\n %s %s Packages\\n' "$(LC_ALL=C date -Ru)" $(sum Packages) $(wc -c < Packages) > Release)`;
