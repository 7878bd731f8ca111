# shellcheck shell=sh
# `print_routes ADDRESSES` prints the route to each other address of one link.

print_routes() {
  own=
  for address in $1; do [ -z "$(ip -o address show to "$address")" ] || own=$address; done
  for address in $1; do
    [ "$address" != "$own" ] || continue
    echo "$address|$(ip -o route get "$address" ${own:+from "$own"} 2>&1)|$(ip -o route get fibmatch "$address" ${own:+from "$own"} 2>/dev/null)"
  done
}
