# shellcheck shell=sh
# The executable of a version of the agent.

here=$(readlink -f "$0")
here=${here%/*}
case $(uname -m) in
  x86_64 | amd64) runtime="$x64_runtime" ;;
  aarch64 | arm64) runtime="$arm64_runtime" ;;
  *) echo "ringmaster-agent: no runtime for $(uname -m)" >&2; exit 1 ;;
esac
node="$here/../../runtimes/$runtime/node"
# Node links to libatomic, which a minimal system lacks. Every installation and upgrade runs this check before it switches to the new agent.
lacks_libatomic() { "$node" --version 2>&1 | grep -q libatomic; }
if [ "$1" = install ] && lacks_libatomic; then
  if command -v apt-get > /dev/null; then
    apt_get() { DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get -qq -y -o DPkg::Lock::Timeout=60 "$@" < /dev/null > /dev/null 2>&1; }
    apt_get install --no-remove libatomic1 || { apt_get update; apt_get install --no-remove libatomic1; }
    advice='apt-get could not install it. Run "apt-get install libatomic1" there'
  else
    advice='Install it there, for example with "dnf install libatomic"'
  fi
  if lacks_libatomic; then
    echo "install: the agent needs libatomic, which this host lacks. $advice, and try again." >&2
    exit 1
  fi
  echo 'install: note: The package libatomic1 was installed, because the agent needs it.' >&2
fi
# The program keeps its compiled code there.
NODE_COMPILE_CACHE="$here/compile-cache"
case $here in /usr/*) NODE_COMPILE_CACHE=/var/cache/ringmaster-agent ;; esac
export NODE_COMPILE_CACHE
# V8 would let the space for new objects grow to tens of megabytes in a process that stays. The supervisor also needs no compiler.
case $1 in
  rpc | guests | metrics) options=--max-semi-space-size=2 ;;
  supervise) options='--max-semi-space-size=1 --no-opt --no-maglev --no-sparkplug' ;;
  # A command ends before it has filled this space, and so collects no garbage.
  pvecm | qm | pct) options=--min-semi-space-size=8 ;;
  *) options= ;;
esac
if [ "$1" = pmxcfs ]; then
  # malloc(3) keeps freed memory for the next large buffer: writes of 512 KiB are twice as fast then. pmxcfs returns it later.
  MALLOC_ARENA_MAX=2 MALLOC_MMAP_THRESHOLD_=4194304 MALLOC_TRIM_THRESHOLD_=8388608
  export MALLOC_ARENA_MAX MALLOC_MMAP_THRESHOLD_ MALLOC_TRIM_THRESHOLD_
  # --no-track-field-types: without it V8 13 can recompile one function endlessly (--trace-opt then prints "Maps became deprecated
  # during optimization"). The option does not slow writes or reads (measured).
  options='--max-semi-space-size=2 --no-track-field-types'
fi
# shellcheck disable=SC2086 # The options are several words.
exec "$node" $options "$here/agent.mjs" "$@"
