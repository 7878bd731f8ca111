#!/bin/sh
# Functions that identify a node in corosync.conf. A name alone does not: another host may get it while a job's node is off.

# has_node FILE KEY=VALUE...: succeeds if one node has all of these settings.
has_node() (
  file=$1; shift
  wanted="$*" awk '
    /^[ \t]*#/ { next }
    /^[ \t]*node[ \t]*\{/ { settings = " "; next }
    /\}/ && settings != "" {
      matches = 1
      for (at = split(ENVIRON["wanted"], wanted, " "); at > 0; at--) if (!index(settings, " " wanted[at] " ")) matches = 0
      if (matches) found = 1
      settings = ""
    }
    settings != "" { gsub(/[ \t\r]/, ""); sub(/:/, "="); settings = settings $0 " " }
    END { exit !found }' "$file"
)
