# Tells the real HA manager whether a guest of the stand-in for qm runs.
package PVE::QemuServer;

use strict;
use warnings;

use PVE::Tools;

sub check_running {
    my ($vmid) = @_;
    my $pid = PVE::Tools::file_read_firstline("/run/qemu-server/$vmid.pid");
    return $pid && (PVE::Tools::file_read_firstline("/proc/$pid/cmdline") // '') =~ m{/$vmid\.pid};
}

1;
