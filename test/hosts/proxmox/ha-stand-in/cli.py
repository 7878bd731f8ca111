"""ha-manager, and the paths of pvesh below /cluster/ha. A change only writes the configuration or queues a command for the master."""
import contextlib
import errno
import json
import sys

import cluster
import status
from cluster import RESOURCES

STATES = ('started', 'stopped', 'enabled', 'disabled', 'ignored')
RULES = 'ha/rules.cfg'


class Failure(Exception):
    pass


def require(condition, message):
    if not condition:
        raise Failure(message)


def parse_sid(word):
    return word if ':' in word else f'vm:{word}'


@contextlib.contextmanager
def edit_sections(path):
    with cluster.lock_domain():
        sections = cluster.read_sections(path)
        yield sections
        cluster.write_sections(path, sections)


def set_options(path, name, options):
    with edit_sections(path) as sections:
        require(name in sections, f"update failed: no such entry '{name}'")
        sections[name] |= options


def queue_command(command):
    with cluster.lock_domain():
        cluster.write(cluster.COMMANDS, f'{cluster.read(cluster.COMMANDS)}{command}\n')


def require_no_error(sid):
    service = cluster.read_json(cluster.MANAGER_STATUS).get('service_status', {}).get(sid, {})
    require(service.get('state') != 'error', f"service '{sid}' in error state, must be disabled and fixed first")


def add_resource(sid, options):
    require(sid.split(':')[1] in cluster.read_guests(), f"resource '{sid}' does not exist in cluster")
    with edit_sections(RESOURCES) as resources:
        require(sid not in resources, f"create resource failed: resource ID '{sid}' already defined")
        resources[sid] = options


def remove_resource(sid):
    with edit_sections(RESOURCES) as resources:
        require(resources.pop(sid, None) is not None, f"cannot delete service '{sid}', not HA managed!")


def queue_for_resource(verb, sid, argument):
    is_ignored = cluster.read_json(cluster.MANAGER_STATUS).get('disarm', {}).get('mode') == 'ignore'
    state = cluster.read_resources().get(sid, {'state': 'ignored'})['state']
    require(state != 'ignored' and not is_ignored, f"resource '{sid}' is not HA managed")
    require_no_error(sid)
    queue_command(f'{verb} {sid} {argument}')


def dispatch(words, options):
    require(options.get('state', 'started') in STATES, '400 Parameter verification failed.')
    match words:
        case ['pvesh', 'get', '/cluster/ha/status/current']:
            print(json.dumps(status.list_entries()))
        case ['pvesh', 'get', '/cluster/ha/rules'] if cluster.CAN_DISARM:
            rules = cluster.read_sections(RULES).items()
            print(json.dumps([dict(zip(('type', 'rule'), name.split(':'))) | rule for name, rule in rules]))
        case ['ha-manager', 'status']:
            for entry in status.list_entries():
                print(entry['type'], entry['status'])
        case ['ha-manager', 'config']:
            for sid, resource in sorted(cluster.read_sections(RESOURCES).items()):
                print(sid, *(f'\t{key} {value}' for key, value in sorted(resource.items())), '', sep='\n')
        case ['ha-manager', 'add', sid]:
            add_resource(parse_sid(sid), options)
        case ['ha-manager', 'set', sid]:
            if options.get('state', 'disabled') != 'disabled':
                require_no_error(parse_sid(sid))
            set_options(RESOURCES, parse_sid(sid), options)
        case ['ha-manager', 'remove', sid]:
            remove_resource(parse_sid(sid))
        case ['ha-manager', 'groupset', group]:
            set_options('ha/groups.cfg', f'group:{group}', options)
        case ['ha-manager', 'rules', 'set', kind, rule] if cluster.CAN_DISARM:
            set_options(RULES, f'{kind}:{rule}', options)
        case ['ha-manager', *prefix, ('migrate' | 'relocate') as verb, sid, node] if prefix in ([], ['crm-command']):
            queue_for_resource(verb, parse_sid(sid), node)
        case ['ha-manager', 'crm-command', 'stop', sid, timeout]:
            queue_for_resource('stop', parse_sid(sid), timeout)
        case ['ha-manager', 'crm-command', 'node-maintenance', ('enable' | 'disable') as verb, node]:
            require(node in cluster.read_members(), f"no such cluster node '{node}'")
            queue_command(f'{verb}-node-maintenance {node}')
        case ['ha-manager', 'crm-command', 'disarm-ha', ('freeze' | 'ignore') as mode] if cluster.CAN_DISARM:
            queue_command(f'disarm-ha {mode}')
        case ['ha-manager', 'crm-command', 'arm-ha'] if cluster.CAN_DISARM:
            queue_command('arm-ha')
        case _:
            raise Failure(f"ERROR: unknown command '{' '.join(words)}'")


def run(program, arguments):
    """Returns the exit code. Every option has a value."""
    words, options, arguments = [program], {}, iter(arguments)
    for word in arguments:
        if word.startswith('-'):
            key, has_value, value = word.lstrip('-').partition('=')
            options[key] = value if has_value else next(arguments, '1')
        else:
            words.append(word)
    try:
        cluster.require_mount()
        dispatch(words, options)
        return 0
    except (Failure, OSError) as error:
        is_down = isinstance(error, ConnectionRefusedError)
        print('ipcc_send_rec[1] failed: Connection refused' if is_down else error, file=sys.stderr)
        return errno.ECONNREFUSED if is_down else 255
