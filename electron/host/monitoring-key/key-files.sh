# shellcheck shell=sh
# Finds root's files of authorized keys, for add-key.sh, revoke-key.sh and list-keys.sh.

PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
umask 077
fail() { echo "$1" >&2; exit 1; }
[ "$(id -u)" = 0 ] || fail 'This needs root.'
settings=$(sshd -T -C user=root,host=localhost,addr=127.0.0.1) || fail 'The settings of sshd cannot be read.'
setting() { printf '%s\n' "$settings" | sed -n "s/^$1 //p"; }

# A file in /etc/pve is missing while pmxcfs is stopped, and a join merges it with the files of other nodes.
home=$(getent passwd root | cut -d : -f 6)
all_files=
own_files=
for file in $(setting authorizedkeysfile | sed "s,%h,$home,g; s/%u/root/g; s/%U/0/g"); do
  case $file in none) continue ;; /*) ;; *) file=$home/$file ;; esac
  all_files="$all_files $file"
  case $(readlink "$file" || echo "$file") in */etc/pve/*) ;; *) own_files="$own_files $file" ;; esac
done

# replace_key FILE [LINE]: removes the lines that run $program, and appends LINE. sshd never sees half of the file.
replace_key() {
  target=$(readlink -f "$1") && cp -p "$target" "$target.ringmaster" || exit
  { grep -vF "command=\"$program\"" "$target" || [ $? = 1 ]; } >"$target.ringmaster" &&
    { [ $# = 1 ] || echo "$2" >>"$target.ringmaster"; } &&
    sync "$target.ringmaster" && mv "$target.ringmaster" "$target" && return
  rm -f "$target.ringmaster"
  fail "$target cannot be written."
}
