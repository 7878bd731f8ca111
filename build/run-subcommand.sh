# shellcheck shell=sh
# Passes the subcommands in $commands to command.cjs in $here.

if [ "${1-}" = watch ]; then
  # shellcheck disable=SC2086 # They are lists of plain words.
  exec env $watch_variables "$here/node" $watch_options "$here/command.cjs" "$@"
fi
for name in $commands; do
  if [ "${1-}" = "$name" ]; then exec "$here/node" "$here/command.cjs" "$@"; fi
done
