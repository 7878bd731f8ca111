# shellcheck shell=sh
# The steps of trial.sh for systemd-networkd.

# networkctl needs D-Bus, which a small system may lack.
reload_networkd() { networkctl reload || systemctl restart systemd-networkd.service; }

switch() {
  install_files
  reload_networkd
}

switch_back() {
  restore_files
  ip link delete "$bridge"
  reload_networkd
  networkctl reconfigure "$card"
  sleep 3
}
