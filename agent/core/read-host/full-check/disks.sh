# shellcheck shell=sh
# Prints the size, the free space and the mode of the file system of each data folder.

for one in $data_folders /var/log/ringmaster /var/log; do
  folder=$RINGMASTER_ROOT$one
  [ -d "$folder" ] || continue
  [ -w "$folder" ] && mode=rw || mode=ro
  echo "$(stat -L -c %d "$folder") $(stat -f -c '%S %b %a %c %d' "$folder") $mode $one"
done
