# Passes the calls of the real HA manager on to the stand-in for qm. Each runs as a real task, and returns its UPID.
package PVE::API2::Qemu;

use strict;
use warnings;

use PVE::RPCEnvironment;
use PVE::Tools;

sub run_task {
    my ($command, $vmid, @arguments) = @_;
    # The real task dies with the error itself, and not with the exit code of a command.
    my $work = sub {
        my $error = 'unknown error';
        my @command = ('env', 'PVE_CALLER=ha', '/usr/sbin/qm', $command, $vmid, @arguments);
        die "$error\n" if PVE::Tools::run_command(\@command, errfunc => sub { $error = shift }, noerr => 1);
    };
    return PVE::RPCEnvironment::get()->fork_worker("qm$command", $vmid, 'root@pam', $work);
}

sub options {
    my ($parameters, @names) = @_;
    return map { ("--$_", $parameters->{$_}) } grep { defined $parameters->{$_} } @names;
}

sub vm_start { run_task('start', $_[1]{vmid}) }
sub vm_stop { run_task('stop', $_[1]{vmid}) }
sub vm_shutdown { run_task('shutdown', $_[1]{vmid}, options($_[1], 'timeout', 'forceStop')) }
sub migrate_vm { run_task('migrate', $_[1]{vmid}, $_[1]{target}, options($_[1], 'online')) }

1;
