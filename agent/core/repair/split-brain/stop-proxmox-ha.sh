# shellcheck shell=sh
# Stops HA and the guests of a node on the discarded side.

systemctl stop --no-block pve-ha-lrm
systemctl kill --kill-who=main pve-ha-lrm 2>/dev/null
sleep 1
(stop_guests)
timeout "$ha_stop_s" systemctl stop pve-ha-lrm && timeout "$ha_stop_s" systemctl stop pve-ha-crm
[ ! -d /run/watchdog-mux.active ] || echo 'The watchdog is still armed, and will reset this node. It stays held.'
(stop_guests)
