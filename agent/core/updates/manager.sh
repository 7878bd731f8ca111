# shellcheck shell=sh
# Finds the package manager of this node.
# shellcheck disable=SC2034 # The caller reads the variables.

manager='' status='' lists=''
[ -z "$RINGMASTER_ROOT" ] || export APT_CONFIG="$RINGMASTER_ROOT/etc/apt/root.conf"
if [ -z "$RINGMASTER_ROOT" ] || [ -f "$APT_CONFIG" ]; then
  eval "$(apt-config shell status Dir::State::status/f lists Dir::State::lists/d 2>/dev/null)"
fi
if [ -s "$status" ]; then manager=apt
elif [ -z "$RINGMASTER_ROOT" ] && { [ -d /var/lib/rpm ] || [ -d /usr/lib/sysimage/rpm ]; }; then
  for one in dnf zypper; do ! command -v "$one" >/dev/null || manager=$one; done
fi
