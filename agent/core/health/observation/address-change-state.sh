# shellcheck shell=sh
# Prints the state of an address change. It runs in the directory of the trial.

if [ -e address-change.sh ]; then
  [ ! -s outcome ] && { [ -e added ] || [ -e linked ]; } || exit 0
  echo address-change
  for name in decided obstacle commands; do [ ! -e "$name" ] || sed "s/^/$name /" "$name"; done
  grep '^link_addresses=' settings
  exit 0
fi
