#!/bin/sh
# The beginning of the capture script. captures/capture-script.ts appends the questions, and fills in the expression for the key.

PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
LC_ALL=C
export PATH LC_ALL
# Only a test lab sets this prefix for paths.
unset RINGMASTER_ROOT
[ "$(id -u)" = 0 ] || { echo 'Run this script as root.' >&2; exit 1; }
cd / || exit

# A random word separates the answers, so no file can imitate their end.
mark="=$(od -An -N12 -tx1 /dev/urandom | tr -d ' \n')="

# ask NAME SECONDS [COMMAND]: runs the command, or else the lines that follow, with a time limit, and prints the output.
ask() {
  command=${3-$(cat)}
  echo "$mark begin $1"
  timeout -k 1 "$2" sh -c "$command" </dev/null 2>&1
  printf '\n%s end %s %s\n' "$mark" "$1" "$?"
}

# All output passes through this filter, and no question encodes its answer. The CIB loses its values earlier, in observation/cib.
hide_secrets() {
  quoted='"([^"\\]|\\.)*"'
  secret='passw|passphrase|pwd|secret|credential|token=|COMMAND=|CMD | -[pP] '
  sed -E \
    -e 'HIDE_KEY_SED' \
    -e 's,[A-Za-z0-9+/=]{100}[A-Za-z0-9+/=]*,(hidden),g' \
    -e 's,://[^/@[:blank:]"]*@,://(hidden)@,g' \
    -e "/^$mark begin .*(conf|backup|staged|log|check|store)\$/,/^$mark end /{
          /^(time |[0-9a-f]{64}  \\.)/!s,(^|[^A-Za-z0-9+/])[A-Za-z0-9+][A-Za-z0-9+/]{39}[A-Za-z0-9+/=]*,\\1(hidden),g
        }" \
    -e "/^$mark begin .*(log|repair.check|backups)\$/,/^$mark end /s/($secret|--notes-template).*/\\1 (hidden)/I" \
    -e "/^$mark begin .*monitor\$/,/^$mark end /s/ (description|image|value)=\"[^\"]*\"//g" \
    -e "s/(exit-?reason=\")[^\"]*($secret)[^\"]*/\\1(hidden)/I" \
    -e "s/(\"(comment|ifalias)\": ?| --comment )($quoted|[^ ]+)/\\1\"(hidden)\"/g" \
    -e "s/\"(changes|warnings)\":\\[($quoted,?)*\\]/\"\\1\":[]/g" \
    -e 's/(\\ +alias ).*/\1(hidden)/; s/^([[:blank:]]+comment )[^:].*/\1(hidden)/' \
    -e 's,^[0-9a-f]{64}(  \./(priv/|corosync\.conf)),0000000000000000000000000000000000000000000000000000000000000000\1,' \
    -e "/^$mark done\$/q" |
    awk -v mark="$mark" -v names=" $names " '
      function is_plain(word) {
        gsub(/^[^A-Za-z0-9\/]+|[^A-Za-z0-9]+$/, "", word)
        return word ~ /^([A-Z]?[a-z]*([-_.\/][a-z]+)*(\.[0-9])?|[A-Z][A-Z]?[A-Z]?[A-Z]?|ring[0-7]_addr|aes(128|192|256)|sha(1|256|512)|IPv[46])$/ && length(word) < 32 ||
          word ~ /^([0-9][0-9]?[0-9]?[0-9]?[0-9]?(m?s)?|[0-9]+\.[0-9]+\.[0-9]+\.[0-9]+|20[0-9][0-9]-[0-9][0-9]-[0-9][0-9])$/ || index(names, " " word " ")
      }
      # A comment keeps only its ordinary words. After a word such as "password", the adjoining comment lines go too.
      function filter_comment(text,  kept, word) {
        if (tolower(text) ~ /pass[wpc]|secret|credential|kennwort|[^a-z](pass|pwd?|psk|pin|log[io]n|user(name)?|admin|root|auth|key|creds?|community|ipmi|idrac|ilo|bmc)([^a-z]|$)/) is_secret = 1
        if (is_secret) return "# (hidden)"
        for (kept = ""; match(text, /[^ \t\r]+/); text = substr(text, RSTART + RLENGTH)) {
          word = substr(text, RSTART, RLENGTH)
          kept = kept substr(text, 1, RSTART - 1) (is_plain(word) ? word : word ~ /^#/ ? "#(hidden)" : "(hidden)")
        }
        return kept text
      }
      # The arguments of a QDevice heuristic may hold a password, and so may a setting that Corosync does not know.
      function filter_setting(text) {
        if (match(text, /^[ \t]*([a-z.]*\.)?exec_[^:=]*[:=][ \t]*[^ \t]+[ \t]+/) && RLENGTH < length(text) && substr(text, 1, RLENGTH) !~ /\/ping6?[ \t]+$/ ||
          match(tolower(text), /^[ \t]*[a-z0-9_.-]*(passw|passphrase|secret|credential|pwd)[a-z0-9_.-]*( \(str\))?[ \t:=]+/) && text !~ /\{/)
          return substr(text, 1, RLENGTH) "(hidden)"
        return text
      }
      $1 == mark { section = $3; is_secret = 0 }
      $1 != mark && (section ~ /(conf|backup|staged|hosts|sbd|sbd-details|cmap|objects)$/ || section ~ /store$/ && /^ /) {
        at = index($0, "#")
        if (!at && NF) is_secret = 0
        $0 = at ? filter_setting(substr($0, 1, at - 1)) filter_comment(substr($0, at)) : filter_setting($0)
        if (/\(hidden\)/) has_hidden[section] = 1
      }
      # The whole checksum of a file would let a reader test guesses of its hidden part.
      section == "repair/digest" && has_hidden["observation/conf"] && length($1) == 64 { $0 = substr($0, 1, 4) }
      { print }'
}

# Adds a checksum to the last line of each answer, and the number of answers to the last line of all. With them, Ringmaster
# notices a capture that was changed. The checksum ignores line ends, blanks at the end of a line, and the character encoding.
add_checksums() {
  awk -v mark="$mark" '
    function add(line) { gsub(/\r/, "", line); sub(/[ \t]+$/, "", line); gsub(/[^\t\f -~]+/, "?", line); print line | sum }
    BEGIN { sum = "sha256sum | cut -c 1-8" }
    $0 == mark " done" { print $0, count; exit }
    $1 == mark && $2 == "end" { printf "%s ", $0; fflush(); add($0); close(sum); is_open = 0; count++; next }
    $1 == mark && $2 == "begin" { is_open = 1 }
    { print }
    is_open { add($0) }'
}

# The values of a setting in corosync.conf, in its copies, and in the running Corosync.
configuration=$(
  timeout -k 1 4 cat /etc/corosync/corosync.conf /etc/corosync/corosync.conf.bak 2>/dev/null
  timeout -k 1 4 corosync-cmapctl nodelist quorum 2>/dev/null | sed -E 's/^[^ ]*\.([a-z0-9_]+) \(.*\) =/\1:/'
)
values_of() {
  printf '%s\n' "$configuration" | sed -nE "s/^[[:space:]]*($1)[[:space:]]*:[[:space:]]*([A-Za-z0-9_:][A-Za-z0-9_.:-]*)[[:space:]]*\$/\\2/p" |
    awk '!seen[$0]++' | head -n 128
}
resolve_all() {
  while read -r word; do
    case $word in
      *:*) echo "$word" ;;
      *[!0-9.]*) timeout 3 getent ahosts "$word" | awk '{ print $1; exit }' ;;
      *) echo "$word" ;;
    esac
  done | tr '\n' ' '
}

names=$(values_of 'name|host|ring[0-7]_addr' | grep -vE '^[0-9.]*$|:' | tr '\n' ' ')
peers=$(values_of 'ring[0-7]_addr' | while read -r word; do
  address=$(echo "$word" | resolve_all)
  [ -n "$address" ] && [ -n "$(ip -o address show to "${address% }" 2>/dev/null)" ] || printf '%s ' "$word"
done)
first_peer=${peers%% *}
addresses=$(values_of 'ring[0-7]_addr' | resolve_all)
for link in 0 1 2 3 4 5 6 7; do export "link$link=$(values_of "ring${link}_addr" | resolve_all)"; done
qnetd_host=$(values_of host | head -n 1)
qnetd_port=$(values_of port | head -n 1)
key_file=$(sed -nE 's/^[[:space:]]*keyfile[[:space:]]*:[[:space:]]*(.*[^[:space:]]).*/\1/p' /etc/corosync/corosync.conf 2>/dev/null | tail -n 1)
export names peers first_peer addresses qnetd_host qnetd_port="${qnetd_port:-5403}" key_file="${key_file:-/etc/corosync/authkey}"
