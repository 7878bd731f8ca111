# shellcheck shell=sh
# Prints the write counter and the files of config.db. It runs beside a copy of the database, named db.

sqlite3 db "SELECT 'counter ' || ($counter_query)" || exit 1
state=$(ps -o state= -C pmxcfs)
if [ -n "$state" ] && [ "$state" != T ]; then
  # A write that hangs blocks its directory, and the reader may then ignore all signals.
  { timeout -s KILL 10 ls -R /etc/pve; : > listed; } </dev/null >/dev/null 2>&1 &
  for _ in $(seq 30); do [ -e listed ] || sleep 0.1; done
  [ -e listed ] || state=T
fi
if [ -n "$state" ] && [ "$state" != T ] && [ -e /etc/pve/.members ]; then
  [ -e /etc/pve/corosync.conf ] || grep -q '"cluster"' /etc/pve/.members || echo local-mode
else
  sqlite3 db "WITH RECURSIVE paths(inode, path) AS (SELECT 0, 'files' UNION ALL
    SELECT tree.inode, path || '/' || name FROM tree JOIN paths ON parent = paths.inode WHERE tree.inode != 0)
    SELECT writefile(path, coalesce(data, ''), 33152, mtime) FROM tree JOIN paths USING (inode) WHERE type = 8 AND inode != 0" >/dev/null || exit 1
fi
[ "$state" != T ] || mkdir -p files
cd files 2>/dev/null || cd /etc/pve || exit 1
find . -type f ! -path './.*' -printf 'time %T@ %p\n' -exec sha256sum {} + 2>/dev/null
for file in corosync.conf ha/resources.cfg ha/manager_status; do
  [ ! -e "$file" ] || { echo "file $file"; { cat "$file"; echo; } | sed -E "$hide_key_sed"'; s/^/ /'; }
done
