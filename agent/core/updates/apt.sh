# shellcheck shell=sh
# Functions that simulate and check an upgrade with apt. Needs manager.sh.

unfinished() {
  dpkg-query --admindir="${status%/*}" -W -f='${db:Status-Abbrev} ${Package}\n' | awk '/^.[HUFWt]/ || /^..R/ { print $NF }'
}
repair_option() { [ -z "$(unfinished)" ] || echo --fix-broken; }
simulate() {
  # shellcheck disable=SC2046 # repair_option prints one word or none.
  apt-get --simulate -o Debug::NoLocking=1 -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o Dir::Log::Planner= \
    $(repair_option) dist-upgrade
}
judge() {
  awk -v vital=" $vital_packages " -v agreed=" $1 " '
    function release(name, version) {
      sub(/^[0-9]+:/, "", version)
      if (name == "base-files" && match(version, /^[0-9.]+ubuntu[0-9]+/)) return substr(version, 1, RLENGTH)
      if (name == "libc6") match(version, /^[0-9]+[.][0-9]+/); else match(version, /^[0-9]+/)
      return substr(version, 1, RLENGTH)
    }
    { name = $2; sub(/:.*/, "", name) }
    ($1 == "Remv" || $1 == "Purg") && (index(vital, " " name " ") || (agreed != " any " && !index(agreed, " " name " "))) { removed[name] = 1 }
    $1 == "Inst" { delete removed[name] }
    $1 == "Inst" && name == "corosync" && index(agreed, " corosync=") {
      new = substr($3 ~ /^[[]/ ? $4 : $3, 2)
      if (!index(agreed, " corosync=" new " ")) print "unchecked", new
    }
    $1 == "Inst" && $3 ~ /^[[]/ && name ~ /^(base-files|libc6|proxmox-ve|pve-manager|ceph-mon|ceph-osd)$/ {
      old = substr($3, 2, length($3) - 2); new = substr($4, 2)
      if (release(name, old) != release(name, new) && !told[name]++) print "release", name, old, new
    }
    END { for (name in removed) print "removes", name }'
}
