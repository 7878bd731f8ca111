# The part of qemu-server's guest configuration that the real HA manager calls.
package PVE::QemuConfig;

use strict;
use warnings;

use PVE::INotify;
use PVE::Tools;

sub config_file {
    my (undef, $vmid, $node) = @_;
    return '/etc/pve/nodes/' . ($node // PVE::INotify::nodename()) . "/qemu-server/$vmid.conf";
}

sub load_config {
    my ($class, $vmid, $node) = @_;
    return { PVE::Tools::file_get_contents($class->config_file($vmid, $node)) =~ /^(\w+): (.*)$/mg };
}

sub get_derived_property {
    my (undef, undef, $name) = @_;
    return $name eq 'max-cpu' ? 1 : 512 << 20;
}

1;
