"""
Stand-ins for the programs of pve-ha-manager: 5.2.0, or 4.0.7 if /etc/pve-release says 8. The first argument names the program.

They use the same files, locks and timings as the real programs. They manage VMs only, place them by their number on each node, and
ignore HA groups, HA rules and the shutdown policy of datacenter.cfg, which is always "conditional".
"""
import importlib
import os
import sys

DAEMONS = {'pve-ha-crm': 'crm', 'pve-ha-lrm': 'lrm', 'watchdog-mux': 'watchdog_mux'}

program, *arguments = sys.argv[1:]
if program not in DAEMONS:
    import cli

    sys.exit(cli.run(program, arguments))

# pidof and the journal must show the name of the daemon.
if sys.orig_argv[0] != program:
    os.execve(sys.executable, [program, *sys.orig_argv[1:]], {**os.environ, 'PYTHONHOME': sys.prefix})
os.environ.pop('PYTHONHOME', None)
with open('/proc/self/comm', 'w') as file:
    file.write(program)
importlib.import_module(DAEMONS[program]).run()
