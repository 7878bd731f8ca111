# shellcheck shell=sh
# Installs the script of a monitoring key, and authorizes the key for it. Follows key-files.sh and the function `print_program`.

[ "$(setting permitrootlogin)" != no ] ||
  fail 'sshd allows no login as root. Set "PermitRootLogin forced-commands-only" in sshd_config, and reload sshd.'
[ "$(setting pubkeyauthentication)" = yes ] || fail 'sshd allows no login with a key (PubkeyAuthentication).'
[ "$(setting forcecommand)" = none ] || fail 'sshd has a ForceCommand for root, which would run in place of the capture.'
command -v flock >/dev/null || fail 'The program flock is missing. Install util-linux.'

# The last file is usually authorized_keys2, which other tools leave alone.
key_file=${own_files##* }
[ -n "$key_file" ] ||
  fail 'sshd reads the keys of root only from /etc/pve. Add .ssh/authorized_keys2 to AuthorizedKeysFile in sshd_config, and reload sshd.'
for file in $all_files; do
  timeout 5 grep -sF "${public_key#* }" "$file" | grep -v '^[[:blank:]]*#' | grep -qvF "command=\"$program\"" &&
    fail "$file already allows this key more than a capture. Create a new key for monitoring."
done

result=unchanged
mkdir -p "${program%/*}" "${key_file%/*}" && print_program >"$program.new" && chmod 700 "$program.new" || exit
if cmp -s "$program.new" "$program"; then
  rm "$program.new"
else
  sync "$program.new" && mv "$program.new" "$program" || exit
  result=changed
fi
line="restrict,command=\"$program\" $public_key ringmaster-monitor"
if ! grep -qsxF "$line" "$key_file"; then
  touch "$key_file" || exit
  replace_key "$key_file" "$line"
  result=changed
fi
! command -v restorecon >/dev/null || restorecon "$key_file" "$program"
echo "$result"
