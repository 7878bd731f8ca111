# shellcheck shell=sh
# Prints the files among the arguments. A link among the allowed names may lead to a key.

for file; do
  [ -f "$file" ] || continue
  case $(readlink -f "$file") in */priv/* | *authkey* | *.key | *.pem | *.keyring | */.ssh/* | */ssh_host_* | */shadow) continue ;; esac
  printf '\n%s file %s\n' "$file_mark" "${file#"$RINGMASTER_ROOT"}"
  head -c "$max_file_bytes" "$file" 2>/dev/null || printf '\n%s unreadable' "$file_mark"
done
