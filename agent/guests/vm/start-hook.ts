/**
 * Installs a hook with which libvirt refuses to start a guest by hand without quorum, or on a node that does not have its file
 * (libvirt.org/hooks.html). The hook ignores machines of other people. It also ignores everything except a start: if it failed
 * while the daemon restarts, libvirt would end the running guest.
 */
import { rmSync } from 'node:fs';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';

const FILE = '/etc/libvirt/hooks/qemu.d/ringmaster';

const HOOK = `#!/bin/sh
# Installed by Ringmaster. Arguments: the domain, and what happens to it. Its definition is on standard input.
cat > /dev/null
id=\${1#vm-}
case $1 in vm-[1-9]*) ;; *) exit 0 ;; esac
case $id in *[!0-9]*) exit 0 ;; esac
arriving=/run/ringmaster/arriving-$id
case $2 in
  # It comes from another node, which still has its file. Its start follows at once.
  migrate) mkdir -p /run/ringmaster && : > "$arriving"; exit 0 ;;
  prepare) ;;
  *) exit 0 ;;
esac
if [ -n "$(find "$arriving" -mmin -1 2> /dev/null)" ]; then
  rm -f "$arriving"
  exit 0
fi
node=$(uname -n)
refuse() {
  echo "$1 does not start: $2" >&2
  exit 1
}
members=$(timeout 5 cat /etc/pve/.members 2> /dev/null) || refuse "$1" "/etc/pve of $node does not answer"
case $members in *'"quorate": 0'* | *'"quorate":0'*) refuse "$1" "$node has no quorum" ;; esac
timeout 5 test -e "/etc/pve/nodes/$node/qemu-server/$id.conf" ||
  refuse "$1" "/etc/pve/nodes/$node/qemu-server/$id.conf does not exist"
exit 0
`;

/** Returns true when the hook was not there before: the daemon must then restart to find it. */
export function installStartHook(): boolean {
  const former = readFileOrNull(FILE)?.toString('utf8');
  if (former !== HOOK) replaceFile(FILE, HOOK, 0o755);
  return former === undefined;
}

export const removeStartHook = (): void => rmSync(FILE, { force: true });
